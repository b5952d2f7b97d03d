package holdfast.transport.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/// The TLS settings shared by clients and servers: TLS 1.3, its cipher suites, and the ALPN names.
public final class TlsSettings {
  /// The first byte of a TLS connection: a handshake record. No line of text begins with it.
  public static final byte FIRST_BYTE = 0x16;

  /// The ALPN name of Holdfast's own clients and servers. A client that offers it gets the
  /// certificate issued by the cluster's authority. Other clients get the public certificate, if
  /// there is one.
  static final String APPLICATION_PROTOCOL = "holdfast";

  /// The ALPN name of HTTP/2.
  public static final String HTTP_2 = "h2";

  /// The ALPN name with which an ACME server validates a domain name (RFC 8737).
  static final String ACME_PROTOCOL = "acme-tls/1";

  private static final List<String> CIPHER_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /// Part of the JDK's error message when it receives plain text instead of TLS.
  private static final String NOT_TLS = "nrecognized SSL message";

  static {
    // Servers ask for no client certificates, so they do not need the `certificate_authorities`
    // extension. If a client sent it, the JDK would keep the parsed list of authorities in memory,
    // at over 30 times its size on the wire.
    System.setProperty("jdk.tls.server.disableExtensions", "certificate_authorities");
  }

  private TlsSettings() {}

  /// Returns whether a handshake failed because the peer does not speak TLS.
  static boolean isNotTls(IOException failure) {
    return failure instanceof SSLException
        && String.valueOf(failure.getMessage()).contains(NOT_TLS);
  }

  /// Layers the client's side of TLS on a connected socket.
  static SSLSocket client(Socket connected, TrustManager trust) throws IOException {
    SSLSocket tls =
        (SSLSocket)
            context(new KeyManager[0], trust)
                .getSocketFactory()
                .createSocket(
                    connected,
                    connected.getInetAddress().getHostAddress(),
                    connected.getPort(),
                    true);
    SSLParameters parameters = tls.getSSLParameters();
    apply(parameters);
    parameters.setApplicationProtocols(new String[] {APPLICATION_PROTOCOL});
    tls.setSSLParameters(parameters);
    return tls;
  }

  /// Returns a context without keys or trusted authorities, which is cheap to create.
  public static SSLContext emptyContext() {
    return context(new KeyManager[0]);
  }

  static SSLContext context(KeyManager[] keys, TrustManager... trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(keys, trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support TLS 1.3", e);
    }
  }

  static void apply(SSLParameters parameters) {
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setCipherSuites(CIPHER_SUITES.toArray(String[]::new));
    parameters.setUseCipherSuitesOrder(true);
  }
}

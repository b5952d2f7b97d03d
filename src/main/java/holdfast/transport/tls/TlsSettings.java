package holdfast.transport.tls;

import java.io.IOException;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/// What both sides of a connection agree on: TLS 1.3, and how Holdfast's own clients name
/// themselves.
final class TlsSettings {
  /// The first byte of a TLS connection: a handshake record. No line of text begins with it.
  static final byte FIRST_BYTE = 0x16;

  /// The application protocol (ALPN) of Holdfast's clients and servers. Who names it is shown the
  /// certificate of the cluster's authority, who does not the public one, if there is one.
  static final String APPLICATION_PROTOCOL = "holdfast";

  /// The ALPN protocol with which a public authority validates a domain name (RFC 8737).
  static final String PROOF_PROTOCOL = "acme-tls/1";

  private static final List<String> CIPHER_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /// In what Java's socket and its engine say when plain text comes.
  private static final String NOT_TLS = "nrecognized SSL message";

  private TlsSettings() {}

  /// Whether a handshake failed since the other side sent something else than TLS.
  static boolean isNotTls(IOException failure) {
    return failure instanceof SSLException
        && String.valueOf(failure.getMessage()).contains(NOT_TLS);
  }

  /// The side that dials.
  static SSLEngine client(SSLContext context) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    applyToClient(parameters);
    engine.setSSLParameters(parameters);
    return engine;
  }

  static void applyToClient(SSLParameters parameters) {
    apply(parameters);
    parameters.setApplicationProtocols(new String[] {APPLICATION_PROTOCOL});
  }

  static void apply(SSLParameters parameters) {
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setCipherSuites(CIPHER_SUITES.toArray(String[]::new));
    parameters.setUseCipherSuitesOrder(true);
  }
}

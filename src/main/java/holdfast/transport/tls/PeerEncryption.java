package holdfast.transport.tls;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.channels.SocketChannel;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// TLS between servers. The dates of certificates play no part, so that no clock and no renewal can
/// part them: each side proves the secret over what only the two ends of the connection know
/// (`TlsStream.binding`), the dialler only to a server of the cluster's authority.
///
/// @param certificates what this server shows; empty: it cannot be dialled from another machine
/// @param isHere which addresses need none
public record PeerEncryption(
    Optional<ServerCertificates> certificates, Predicate<InetAddress> isHere) {
  /// The first byte of a connection that is encrypted.
  public static final byte FIRST_BYTE = TlsSettings.FIRST_BYTE;

  public PeerEncryption(Optional<ServerCertificates> certificates) {
    this(certificates, ServerTrust::isHere);
  }

  /// The side that dialled, on a connected blocking socket with this input.
  public TlsStream dial(SocketChannel channel, InputStream in) {
    return TlsStream.blocking(channel, in, TlsSettings.client(trustingAnybody()));
  }

  /// The side that was dialled, the same way.
  public Optional<TlsStream> accept(SocketChannel channel, InputStream in) {
    return certificates.map(shown -> TlsStream.blocking(channel, in, shown.engine()));
  }

  /// Whether a handshake failed since the other side sent something else than TLS.
  public static boolean isNotTls(IOException failure) {
    return TlsSettings.isNotTls(failure);
  }

  private static SSLContext trustingAnybody() {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(new KeyManager[0], new TrustManager[] {new ChainCheck(_ -> {})}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has TLS 1.3", e);
    }
  }
}

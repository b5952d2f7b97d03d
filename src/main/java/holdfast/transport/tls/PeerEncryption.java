package holdfast.transport.tls;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;

/// TLS between servers. The dates of certificates play no part, so that no clock and no renewal can
/// part them: each side proves the secret over keying material that only the two ends of the
/// connection know, the dialler only to a server of the cluster's authority.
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

  /// Performs the handshake as the side that dialled. Accepts any certificate; see `isVouchedFor`.
  public SecuredSocket dial(Socket socket) throws IOException {
    return SecuredSocket.handshake(socket, TlsSettings.client(socket, new ChainCheck(_ -> {})));
  }

  /// Performs the handshake as the side that was dialled. Requires `certificates`.
  ///
  /// @param in all input of `socket`, including bytes that were read from it already
  public SecuredSocket accept(Socket socket, InputStream in) throws IOException {
    return SecuredSocket.handshake(socket, certificates.orElseThrow().socket(socket, in));
  }

  /// Whether one of these authorities vouches for the server at the other end of `tls`.
  ///
  /// @param fingerprints of the authorities with a salt
  public static boolean isVouchedFor(SSLSocket tls, Function<KeySalt, List<String>> fingerprints)
      throws IOException {
    List<X509Certificate> chain =
        Stream.of(tls.getSession().getPeerCertificates()).map(X509Certificate.class::cast).toList();
    List<String> shown = ClusterAuthority.of(chain);
    return !shown.isEmpty()
        && !Collections.disjoint(shown, fingerprints.apply(KeySalt.of(chain.get(1))));
  }

  /// Whether a handshake failed because the other side does not speak TLS.
  public static boolean isNotTls(IOException failure) {
    return TlsSettings.isNotTls(failure);
  }
}

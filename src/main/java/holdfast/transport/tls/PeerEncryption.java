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

/// TLS between servers.
///
/// Servers do not rely on certificates alone to authenticate each other. Each side proves that it
/// knows the cluster secret, with a proof that is valid only on this TLS connection. The dialer
/// sends its proof only to a server whose certificate is from the cluster's authority. Certificate
/// dates are ignored, so neither a wrong clock nor a renewal can break a link.
///
/// @param certificates this server's certificates, or empty if it cannot be dialed from another
///   machine
/// @param isLocal tests whether an address needs no encryption
public record PeerEncryption(
    Optional<ServerCertificates> certificates, Predicate<InetAddress> isLocal) {
  /// The first byte of a TLS connection.
  public static final byte FIRST_BYTE = TlsSettings.FIRST_BYTE;

  public PeerEncryption(Optional<ServerCertificates> certificates) {
    this(certificates, ServerTrust::isLocal);
  }

  /// Performs the dialing side of the TLS handshake. Any certificate is accepted here, so the
  /// caller must check it afterwards with `isIssuedBy`.
  public SecuredSocket dial(Socket socket) throws IOException {
    return SecuredSocket.handshake(socket, TlsSettings.client(socket, new ChainCheck(_ -> {})));
  }

  /// Performs the accepting side of the TLS handshake. Requires `certificates`.
  ///
  /// @param in the whole input of `socket`, including bytes that were already read
  public SecuredSocket accept(Socket socket, InputStream in) throws IOException {
    return certificates.orElseThrow().accept(socket, in, new LimitedRecords.Listener() {});
  }

  /// Returns whether one of the given authorities has signed the peer's certificate chain.
  ///
  /// @param fingerprints returns the fingerprints of the trusted authorities for a salt
  public static boolean isIssuedBy(SSLSocket tls, Function<KeySalt, List<String>> fingerprints)
      throws IOException {
    List<X509Certificate> chain =
        Stream.of(tls.getSession().getPeerCertificates()).map(X509Certificate.class::cast).toList();
    List<String> presented = ClusterAuthority.of(chain);
    return !presented.isEmpty()
        && !Collections.disjoint(presented, fingerprints.apply(KeySalt.of(chain.get(1))));
  }

  /// Returns whether a handshake failed because the peer does not speak TLS.
  public static boolean isNotTls(IOException failure) {
    return TlsSettings.isNotTls(failure);
  }
}

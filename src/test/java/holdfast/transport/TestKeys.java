package holdfast.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.transport.PeerLinks.PeerKeys;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.KeySalt;
import java.util.stream.Stream;

/// Creates a server's keys without the cost of key stretching.
final class TestKeys {
  static final KeySalt SALT = KeySalt.ofCluster("0123456789abcdef0123456789abcdef");

  private TestKeys() {}

  /// @param secrets the valid secrets, newest first
  static PeerKeys of(String... secrets) {
    return new PeerKeys(
        () -> SALT,
        salt -> Stream.of(secrets).map(secret -> key(secret, salt)).toList(),
        salt -> Stream.of(secrets).map(secret -> authority(secret, salt).fingerprint()).toList());
  }

  static ClusterAuthority authority(String secret) {
    return authority(secret, SALT);
  }

  private static ClusterAuthority authority(String secret, KeySalt salt) {
    return ClusterAuthority.of("home", salt, key(secret, salt));
  }

  private static byte[] key(String secret, KeySalt salt) {
    return (secret + " and the salt " + salt.text()).getBytes(UTF_8);
  }
}

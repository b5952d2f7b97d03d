package holdfast.config;

import holdfast.replication.log.ServerId;
import holdfast.util.Hmac;
import java.util.HexFormat;

/// The key with which an operator command authenticates to a server, by HMAC challenge-response. It
/// is derived from the cluster secret and from a salt sent by the server.
public final class OperatorKey {

  private final String salt;
  private final byte[] key;

  public OperatorKey(ClusterSecret secret, String salt) {
    this.salt = salt;
    this.key = secret.key(ClusterSecret.Use.OPERATORS, salt);
  }

  public String salt() {
    return salt;
  }

  /// Returns the response to the challenge `nonce` from server `id`: an HMAC-SHA-256 in hex.
  public String proof(String nonce, ServerId id) {
    return HexFormat.of().formatHex(Hmac.sha256(key, "admin" + nonce + id));
  }
}

package holdfast.config;

import holdfast.replication.log.ServerId;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The key with which an operator command authenticates to a server, by HMAC challenge-response. It
/// is derived from the cluster secret and from a salt sent by the server.
public final class OperatorKey {
  private static final String ALGORITHM = "HmacSHA256";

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
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key, ALGORITHM));
      String text = "admin" + nonce + id;
      return HexFormat.of().formatHex(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support " + ALGORITHM, e);
    }
  }
}

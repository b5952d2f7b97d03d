package holdfast.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import holdfast.replication.log.ServerId;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

final class ClusterSecretTest {
  private static final String CHOSEN = "correct horse battery";

  private static String key(String text, String salt, ClusterSecret.Use use) {
    return HexFormat.of().formatHex(new ClusterSecret(text).key(use, salt));
  }

  /// Every derived key costs 100,000 PBKDF2 rounds. The expected value was computed in Python with
  /// hashlib.pbkdf2_hmac followed by HKDF-Expand.
  @Test
  void eachGuessCostsAHundredThousandHashes() {
    assertEquals(
        "71eb7f5024585dbca625e43bf2d5cb9fbcc2a9ec23266c11e9730ce441b06986",
        key(CHOSEN, "home", ClusterSecret.Use.PEERS));
    assertEquals(
        "f61041be18e633a55cb2c0bb45ebb7f5bfd7e26139b82e278790cfcbc87318f5",
        key(CHOSEN, "home", ClusterSecret.Use.OPERATORS));
  }

  /// A precomputed table for one cluster must be useless against another.
  @Test
  void keysDifferByUseAndSaltAndSecret() {
    Set<String> keys = new HashSet<>();
    for (String text : new String[] {CHOSEN, "another secret of a person"}) {
      // One instance stretches each salt only once.
      ClusterSecret secret = new ClusterSecret(text);
      for (String salt : new String[] {"home", "away"}) {
        for (ClusterSecret.Use use : ClusterSecret.Use.values()) {
          keys.add(HexFormat.of().formatHex(secret.key(use, salt), 0, 32));
        }
      }
    }
    assertEquals(4 * ClusterSecret.Use.values().length, keys.size());
  }

  /// An attacker who impersonates a server can supply any number of salts.
  @Test
  void keysStayCorrectAfterCacheEviction() {
    ClusterSecret secret = new ClusterSecret(ClusterSecret.generate(new byte[32]));
    byte[] first = secret.key(ClusterSecret.Use.PEERS, "0");
    for (int salt = 1; salt < 100; salt++) {
      assertArrayEquals(first, secret.key(ClusterSecret.Use.PEERS, Integer.toString(salt)));
    }
  }

  /// An attacker who obtains an operator's proof must not be able to test guesses with one hash
  /// each.
  @Test
  void anOperatorsProofIsNotKeyedWithTheSecretItself() throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(CHOSEN.getBytes(UTF_8), "HmacSHA256"));
    String bare = HexFormat.of().formatHex(mac.doFinal("adminnonce1".getBytes(UTF_8)));
    OperatorKey key = new OperatorKey(new ClusterSecret(CHOSEN), "home");
    assertNotEquals(bare, key.proof("nonce", new ServerId(1)));
  }

  @Test
  void theSecretIsNotPrinted() {
    assertFalse(Arrays.asList(new ClusterSecret(CHOSEN)).toString().contains("horse"));
  }
}

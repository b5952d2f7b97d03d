package holdfast.service.token;

import holdfast.util.Hmac;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Login tokens, valid on every server. A token is `h1.` + base64url(account id, generation, begin,
/// session, HMAC-SHA-256). While the cluster secret is being rotated, a token has two HMACs, so
/// that servers with either secret accept it.
///
/// The signing key combines a key from the replicated state with a key derived from the cluster
/// secret. Forging a token therefore requires both the database and the current secret, and
/// replacing the secret revokes all tokens.
///
/// Tokens are not stored. Incrementing an account's generation revokes all of its tokens.
public final class LoginTokens {
  private static final String PREFIX = "h1.";
  private static final int FIELDS_BYTES = 4 * Long.BYTES;
  private static final int MAC_BYTES = 32;
  private static final int MACS_MAX = 2;

  private static final long SESSION_MIN = 100_000_000;
  private static final long SESSION_END = 1_000_000_000;

  private final SecureRandom random = new SecureRandom();
  private final Supplier<List<byte[]>> secretKeys;

  /// @param secretKeys supplies one key for each valid cluster secret
  public LoginTokens(Supplier<List<byte[]>> secretKeys) {
    this.secretKeys = secretKeys;
  }

  /// The content of a token whose signature is valid. The caller must still check that `generation`
  /// is the account's current generation, and that the token has not expired.
  ///
  /// @param begin the cluster time of the sign-in, in ms since the epoch
  /// @param session the id of the login session
  public record Claims(long account, long generation, long begin, long session) {}

  /// Returns a random session id of nine digits, short enough to type. It is not a secret.
  public long newSession() {
    return random.nextLong(SESSION_MIN, SESSION_END);
  }

  /// Returns a signed token with these claims.
  ///
  /// @param key the token key from the replicated state
  public String issue(byte[] key, Claims claims) {
    byte[] fields =
        ByteBuffer.allocate(FIELDS_BYTES)
            .putLong(claims.account())
            .putLong(claims.generation())
            .putLong(claims.begin())
            .putLong(claims.session())
            .array();
    return PREFIX + sign(key, fields);
  }

  /// Signs the fields of a token, a ticket or a file link. The fields of the three kinds differ in
  /// length, so a signed value of one kind is never accepted as another kind.
  ///
  /// @param key the token key from the replicated state
  public String sign(byte[] key, byte[] fields) {
    List<byte[]> macs = macs(key, fields);
    ByteBuffer signed = ByteBuffer.allocate(fields.length + macs.size() * MAC_BYTES).put(fields);
    macs.forEach(signed::put);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(signed.array());
  }

  /// Signs an authentic token again, with all valid secrets.
  public String signAgain(byte[] key, String token) {
    byte[] bytes = Base64.getUrlDecoder().decode(token.substring(PREFIX.length()));
    List<byte[]> macs = macs(key, Arrays.copyOf(bytes, FIELDS_BYTES));
    return macs.stream().allMatch(mac -> has(bytes, FIELDS_BYTES, mac))
        ? token
        : issue(key, verify(key, token).orElseThrow());
  }

  private static boolean has(byte[] signed, int fieldsBytes, byte[] mac) {
    boolean found = false;
    for (int from = fieldsBytes; from < signed.length; from += MAC_BYTES) {
      found |= MessageDigest.isEqual(mac, Arrays.copyOfRange(signed, from, from + MAC_BYTES));
    }
    return found;
  }

  /// Returns the claims of a token that was signed with `key`, or empty for any other text.
  public Optional<Claims> verify(byte[] key, String token) {
    if (!token.startsWith(PREFIX)) {
      return Optional.empty();
    }
    return open(key, token.substring(PREFIX.length()), FIELDS_BYTES)
        .map(ByteBuffer::wrap)
        .map(values ->
            new Claims(values.getLong(), values.getLong(), values.getLong(), values.getLong()));
  }

  /// Verifies a value that `sign` created with `key`, and returns its fields. Returns empty if the
  /// value is malformed or its signature is invalid.
  public Optional<byte[]> open(byte[] key, String signed, int fieldsBytes) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(signed);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    int macs = (bytes.length - fieldsBytes) / MAC_BYTES;
    if (macs < 1 || macs > MACS_MAX || bytes.length != fieldsBytes + macs * MAC_BYTES) {
      return Optional.empty();
    }
    byte[] fields = Arrays.copyOf(bytes, fieldsBytes);
    return macs(key, fields).stream().anyMatch(mac -> has(bytes, fieldsBytes, mac))
        ? Optional.of(fields)
        : Optional.empty();
  }

  private List<byte[]> macs(byte[] key, byte[] fields) {
    return secretKeys.get().stream()
        .map(secret -> Hmac.sha256(Hmac.sha256(secret, key), fields))
        .toList();
  }
}

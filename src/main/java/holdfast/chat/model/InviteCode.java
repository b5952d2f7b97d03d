package holdfast.chat.model;

import java.util.HexFormat;
import java.util.regex.Pattern;

/// A secret word with which new people register, and enter a room. Only its digest is stored.
///
/// @param room the room that its users enter; 0: none
/// @param by the room's owner or the administrator who made it; 0: an operator, or an administrator
///   before command version 3
/// @param uses how many more accounts may use it
/// @param until the time when it ends, in milliseconds since the epoch
/// @param made the id of the command that made it: members removed later cannot use it
public record InviteCode(Digest code, long room, long by, long uses, long until, long made) {
  /// The most accounts that one code is for.
  public static final int USES_MAX = 1_000;

  public static final int DAYS_MAX = 365;
  public static final long DAYS_DEFAULT = 7;

  public static final String NOT_VALID =
      "that invite code is not valid, or no longer; check it, or ask for a new one";

  private static final String ID_PREFIX = "id-";
  private static final Pattern ID_PATTERN = Pattern.compile(ID_PREFIX + "[0-9a-f]{16}");

  /// The digest of the word.
  public static Digest digest(String code) {
    return Digest.of(Digest.bytesOf("invite code"), Digest.bytesOf(code));
  }

  /// The name of a code for those who may end it but do not know the word: the first half of its
  /// digest.
  public String id() {
    return idOf(code.high());
  }

  /// The id of the code whose digest begins so.
  public static String idOf(long high) {
    return ID_PREFIX + HexFormat.of().toHexDigits(high);
  }

  /// The digest of a code that is to end, given by its word or by its id.
  public static Digest digestToRevoke(String codeOrId) {
    return isId(codeOrId) ? new Digest(digestHighOf(codeOrId), 0) : digest(codeOrId);
  }

  public static boolean isId(String text) {
    return ID_PATTERN.matcher(text).matches();
  }

  /// The first half of the digest, from an id.
  public static long digestHighOf(String id) {
    return HexFormat.fromHexDigitsToLong(id, ID_PREFIX.length(), id.length());
  }

  /// Whether an operator or an administrator made it.
  public boolean isOfficial() {
    return by == 0 || room == 0;
  }

  /// This code after one more use.
  public InviteCode used() {
    return new InviteCode(code, room, by, uses - 1, until, made);
  }
}

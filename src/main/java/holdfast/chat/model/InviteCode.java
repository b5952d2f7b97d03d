package holdfast.chat.model;

import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/// A secret code that lets a user sign up and join a room. Only its digest is stored.
///
/// @param room the room to join, or 0 if the code only allows signing up
/// @param by the room owner or administrator who created the code. It is 0 for an operator and,
///   before command version 3, also for an administrator
/// @param uses how many more accounts may use the code
/// @param until when the code expires, in ms since the epoch
/// @param made the id of the command that created the code; a member who is kicked after that
///   command cannot rejoin with the code
/// @param externalRooms for a link that creates external accounts, the rooms that they join; `room`
///   is then 0. Rooms that have since been closed stay in the list
public record InviteCode(
    Digest code, long room, long by, long uses, long until, long made, List<Long> externalRooms) {
  /// The maximum number of rooms of a link for external accounts.
  public static final int EXTERNAL_ROOMS_MAX = 20;

  /// The maximum number of uses of one code.
  public static final int USES_MAX = 1_000;

  public static final int DAYS_MAX = 365;
  public static final long DAYS_DEFAULT = 7;

  public static final String NOT_VALID =
      "that invite code is invalid or has expired; check it, or ask for a new one";

  private static final String ID_PREFIX = "id-";
  private static final Pattern ID_PATTERN = Pattern.compile(ID_PREFIX + "[0-9a-f]{16}");

  public InviteCode {
    externalRooms = List.copyOf(externalRooms);
  }

  /// Creates a code for ordinary accounts.
  public InviteCode(Digest code, long room, long by, long uses, long until, long made) {
    this(code, room, by, uses, until, made, List.of());
  }

  public boolean isExternal() {
    return !externalRooms.isEmpty();
  }

  /// Returns the digest under which a code is stored.
  public static Digest digest(String code) {
    return Digest.of(Digest.bytesOf("invite code"), Digest.bytesOf(code));
  }

  /// Returns the code's public id, which is the first half of its digest. The id lets users revoke
  /// a code without knowing the code itself.
  public String id() {
    return idOf(code.high());
  }

  /// Returns an invite code's public id, given the first half of the code's digest.
  public static String idOf(long high) {
    return ID_PREFIX + HexFormat.of().toHexDigits(high);
  }

  /// Returns the digest to put into a command that revokes an invite code. If the argument is the
  /// code's id rather than the code itself, only the first half of the digest is known, and the
  /// second half is set to 0.
  public static Digest digestToRevoke(String codeOrId) {
    return isId(codeOrId) ? new Digest(digestHighOf(codeOrId), 0) : digest(codeOrId);
  }

  public static boolean isId(String text) {
    return ID_PATTERN.matcher(text).matches();
  }

  /// Decodes an invite code's id into the first half of the code's digest.
  public static long digestHighOf(String id) {
    return HexFormat.fromHexDigitsToLong(id, ID_PREFIX.length(), id.length());
  }

  /// Returns whether an operator or an administrator created this code.
  public boolean isOfficial() {
    return by == 0 || room == 0;
  }

  /// Returns a copy with one use fewer.
  public InviteCode used() {
    return new InviteCode(code, room, by, uses - 1, until, made, externalRooms);
  }
}

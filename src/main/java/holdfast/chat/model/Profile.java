package holdfast.chat.model;

/// The real name and the face of an account. Neither is unique, so clients show the account's name
/// beside them.
///
/// @param name empty: none
/// @param folded `name` in the form that searches compare
/// @param face a JPEG in base64; empty: none
/// @param faceId the id of the command that set the face; 0: none
/// @param changes the recent changes, which are limited
public record Profile(
    long account, String name, String folded, String face, long faceId, Changes changes) {
  /// Each change is sent to many people, and each face is stored by every server.
  public static final int NAMES_PER_DAY = 20;

  public static final int AVATARS_PER_DAY = 5;

  /// How many names and faces were set in the day that began at the time `since`.
  public record Changes(long since, int names, int faces) {}

  /// The profile of an account that has never set one.
  public static Profile empty(long account) {
    return new Profile(account, "", "", "", 0, new Changes(0, 0, 0));
  }
}

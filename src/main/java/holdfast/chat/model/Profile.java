package holdfast.chat.model;

/// The real name and the avatar of an account. Neither is unique, so clients show the username next
/// to them.
///
/// @param name the real name, or an empty string if there is none
/// @param folded the real name, normalized for searching
/// @param face the avatar as a JPEG in base64, or an empty string if there is none
/// @param faceId the id of the command that set the avatar, or 0 if there is no avatar
/// @param changes counts recent changes for the rate limit
public record Profile(
    long account, String name, String folded, String face, long faceId, Changes changes) {
  /// How often an account may change its real name per day. Profile changes are rate-limited
  /// because each one is sent to many users, and because every server stores each avatar.
  public static final int NAMES_PER_DAY = 20;

  public static final int AVATARS_PER_DAY = 5;

  /// The number of names and avatars that were set in the 24 hours that started at `since`.
  public record Changes(long since, int names, int faces) {}

  /// Returns the profile of an account that has never set one.
  public static Profile empty(long account) {
    return new Profile(account, "", "", "", 0, new Changes(0, 0, 0));
  }
}

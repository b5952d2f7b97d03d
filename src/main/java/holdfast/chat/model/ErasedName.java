package holdfast.chat.model;

/// The name that replaces an erased account's, such as `deleted~03f`. It has the syntax of a former
/// guest's name, which clients already accept, and which no user can take. The leading zero tells
/// the two apart.
public final class ErasedName {
  public static final String PREFIX = "deleted~0";

  private ErasedName() {}

  public static String of(long account) {
    return PREFIX + Long.toString(account, Character.MAX_RADIX);
  }

  public static boolean matches(String username) {
    return username.startsWith(PREFIX);
  }
}

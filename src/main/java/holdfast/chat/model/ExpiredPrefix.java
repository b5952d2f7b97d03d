package holdfast.chat.model;

/// The messages at the start of a conversation that retention has deleted.
///
/// @param seq the seq of the last of them, which is also their number
/// @param message the id of the last of them
public record ExpiredPrefix(long seq, long message) {
  public static final ExpiredPrefix NONE = new ExpiredPrefix(0, 0);
}

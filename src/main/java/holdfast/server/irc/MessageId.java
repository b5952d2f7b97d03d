package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.zip.CRC32;

/// The `msgid` of a message, which is the same on every server, live and in history. It names the
/// conversation, the `seq` and the time: a room that everybody left may begin again with seq 1.
///
/// @param conversation a checksum of the conversation's name
public record MessageId(long conversation, long seq, long time) {
  private static final int RADIX = 36;

  /// The id of a message.
  ///
  /// @param conversation `#room` or `@account`, as the account `own` names it
  public static MessageId of(String conversation, String own, long seq, long time) {
    return new MessageId(checksum(conversation, own), seq, time);
  }

  /// Both sides of a direct conversation have the same.
  private static long checksum(String conversation, String own) {
    String name = conversation;
    if (conversation.startsWith("@")) {
      String other = conversation.substring(1);
      name = other.compareTo(own) < 0 ? other + " " + own : own + " " + other;
    }
    CRC32 sum = new CRC32();
    sum.update(name.getBytes(UTF_8));
    return sum.getValue();
  }

  /// Reads an id; empty if it is none.
  public static Optional<MessageId> parse(String text) {
    String[] parts = text.split("-", -1);
    if (parts.length != 3) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new MessageId(
              Long.parseLong(parts[0], RADIX),
              Long.parseLong(parts[1], RADIX),
              Long.parseLong(parts[2], RADIX)));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /// Whether the message is of this conversation.
  public boolean isIn(String name, String own) {
    return checksum(name, own) == conversation;
  }

  @Override
  public String toString() {
    return Long.toString(conversation, RADIX)
        + "-"
        + Long.toString(seq, RADIX)
        + "-"
        + Long.toString(time, RADIX);
  }
}

package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.zip.CRC32;

/// The `msgid` of a message, which is the same on every server, live and in history. It names the
/// conversation, the `seq` and the time: a room that everybody left may begin again with seq 1.
///
/// @param conversation a checksum of the conversation's name
record MessageId(long conversation, long seq, long time) {
  private static final int RADIX = 36;

  /// A message that a client was shown.
  record Shown(MessageId id, String sender) {}

  /// The messages that clients of this server were shown last. Events name another message by its
  /// `seq` only, and its id has its time, too. Thread-safe.
  static final class Recent {
    private static final int MESSAGES_MAX = 16_384;

    /// Has the whole name: anybody can make a room whose checksum is that of others' conversation.
    private record Key(String conversation, long seq) {}

    /// The oldest first.
    private final SequencedMap<Key, Shown> newest = new LinkedHashMap<>();

    synchronized void add(String conversation, String own, MessageId id, String sender) {
      newest.put(new Key(commonName(conversation, own), id.seq()), new Shown(id, sender));
      if (newest.size() > MESSAGES_MAX) {
        newest.pollFirstEntry();
      }
    }

    /// @param conversation `#room` or `@account`, as the account `own` names it
    synchronized Optional<Shown> find(String conversation, String own, long seq) {
      return Optional.ofNullable(newest.get(new Key(commonName(conversation, own), seq)));
    }
  }

  /// The id of a message.
  ///
  /// @param conversation `#room` or `@account`, as the account `own` names it
  static MessageId of(String conversation, String own, long seq, long time) {
    return new MessageId(checksum(conversation, own), seq, time);
  }

  /// Both sides of a direct conversation have the same.
  private static String commonName(String conversation, String own) {
    if (!conversation.startsWith("@")) {
      return conversation;
    }
    String other = conversation.substring(1);
    return other.compareTo(own) < 0 ? other + " " + own : own + " " + other;
  }

  private static long checksum(String conversation, String own) {
    CRC32 sum = new CRC32();
    sum.update(commonName(conversation, own).getBytes(UTF_8));
    return sum.getValue();
  }

  /// Reads an id; empty if it is none.
  static Optional<MessageId> parse(String text) {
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
  boolean isIn(String name, String own) {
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

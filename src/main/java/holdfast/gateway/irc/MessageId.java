package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ServerEvent;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32;

/// The `msgid` of a message. It is the same on every server, and the same in live events as in
/// history. It consists of the conversation, the `seq` and the time. The time keeps the id unique:
/// after all members have left a room, a new room with the same name starts again at seq 1. A
/// message that was delivered before a rename keeps its id while it is in [Recent].
///
/// @param conversation a checksum of the conversation's name
record MessageId(long conversation, long seq, long time) {
  private static final int RADIX = 36;

  /// A message that was delivered to a client.
  record Shown(MessageId id, String sender) {}

  /// A cache of the messages most recently delivered to this server's clients. It is used to find
  /// the msgid of the message that an event refers to. The msgid cannot be computed from the event,
  /// because the event contains the message's `seq` but not its time. Thread-safe.
  static final class Recent {
    private static final int MESSAGES_MAX = 16_384;

    /// A cache key. It holds the conversation's full name rather than the checksum, because anyone
    /// could create a room whose checksum collides with that of another conversation.
    private record Key(String conversation, long seq) {}

    /// In insertion order, oldest first.
    private final SequencedMap<Key, Shown> newest = new LinkedHashMap<>();

    /// The cursor of the last rename, which the stream of each receiver reports.
    private String lastRename = "";

    /// Returns the id under which a message was delivered, or else computes it.
    synchronized MessageId idOf(String conversation, String own, long seq, long time) {
      return find(conversation, own, seq)
          .map(Shown::id)
          .filter(id -> id.time() == time)
          .orElseGet(() -> of(conversation, own, seq, time));
    }

    /// Moves the messages of a renamed room or account to its new name. They keep their ids.
    synchronized void onRenamed(ServerEvent.Renamed event) {
      if (event.cursor().equals(lastRename)) {
        return;
      }
      lastRename = event.cursor();
      String old = event.oldName().replace("@", "");
      UnaryOperator<String> moved = name -> name.equals(old) ? event.name().replace("@", "") : name;
      SequencedMap<Key, Shown> before = new LinkedHashMap<>(newest);
      newest.clear();
      before.forEach((key, shown) -> {
        String name = key.conversation();
        int space = name.indexOf(' ');
        String renamed =
            space < 0
                ? moved.apply(name)
                : commonName(
                    "@" + moved.apply(name.substring(0, space)),
                    moved.apply(name.substring(space + 1)));
        newest.put(new Key(renamed, key.seq()), new Shown(shown.id(), moved.apply(shown.sender())));
      });
    }

    synchronized void add(String conversation, String own, MessageId id, String sender) {
      newest.put(new Key(commonName(conversation, own), id.seq()), new Shown(id, sender));
      if (newest.size() > MESSAGES_MAX) {
        newest.pollFirstEntry();
      }
    }

    /// @param conversation `#room` or `@account`, from the point of view of the account `own`
    synchronized Optional<Shown> find(String conversation, String own, long seq) {
      return Optional.ofNullable(newest.get(new Key(commonName(conversation, own), seq)));
    }
  }

  /// Returns the id of a message.
  ///
  /// @param conversation `#room` or `@account`, from the point of view of the account `own`
  static MessageId of(String conversation, String own, long seq, long time) {
    return new MessageId(checksum(conversation, own), seq, time);
  }

  /// Returns a name for the conversation that is the same for both sides of a direct conversation.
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

  /// Parses an id. Returns empty if the text is malformed.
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

  /// Returns whether the message belongs to this conversation.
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

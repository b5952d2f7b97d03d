package holdfast.storage;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.RoomRole;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Reads accounts, rooms and messages from a server's database file or a backup. A running server
/// is neither changed nor blocked. All methods pass on one row at a time, outside of any read
/// transaction: the receiver may wait for long, and an open transaction would let the server's
/// write-ahead log grow. Rows that a running server writes at the same time may or may not be
/// included.
public final class ChatDump implements AutoCloseable {
  private static final int CACHE_KIB = 8 * 1024;

  /// Rows read in one step, each in a read transaction of its own.
  private static final int STEP_ROWS = 4_096;

  /// The value of `low` in the conversation of a room.
  private static final long ROOM = 0;

  /// Joins the names of the conversation `m`.
  private static final String NAMES =
      " LEFT JOIN account a ON a.id = m.low LEFT JOIN account b ON b.id = m.high AND m.low > 0"
          + " LEFT JOIN room r ON r.id = m.high AND m.low = 0";

  private final Sqlite sqlite;

  private ChatDump(Sqlite sqlite) {
    this.sqlite = sqlite;
  }

  /// The state of the database.
  ///
  /// @param time the time of the last applied command, ms since the epoch
  public record Summary(String clusterId, long appliedIndex, long time) {}

  /// An account without its password.
  public record AccountRow(String username, long created, long lastSeen) {}

  /// A room with its members.
  ///
  /// @param closed whether the last member has left
  public record StoredRoom(
      String name, String topic, boolean isPrivate, boolean closed, List<StoredMember> members) {}

  /// A member of a room.
  ///
  /// @param role owner, moderator or member
  public record StoredMember(String username, RoomRole role) {}

  /// A conversation with the number of its messages.
  ///
  /// @param name `#room`, or the two accounts as `@alice @bob`
  public record ConversationSummary(String name, long messages, long lastSeq, long lastTime) {}

  /// A message.
  public record StoredMessage(
      String conversation,
      long seq,
      String sender,
      long time,
      Optional<Long> replyTo,
      String text) {}

  /// Opens a database file for reading.
  ///
  /// @param file `holdfast.db` of a server, or a backup
  public static ChatDump open(Path file) throws StoreException {
    if (!Files.isRegularFile(file)) {
      throw new StoreException(Kind.REFUSED, file + " does not exist or is not a file");
    }
    try {
      Sqlite sqlite = Sqlite.openUntouched(file, CACHE_KIB);
      try {
        Schema.MAIN.verifyKnown(sqlite, file);
        return new ChatDump(sqlite);
      } catch (StoreException | RuntimeException e) {
        sqlite.close();
        throw e;
      }
    } catch (DiskFailedException e) {
      throw new StoreException(
          Kind.REFUSED, "%s cannot be read: %s".formatted(file, e.getMessage()), e);
    }
  }

  public Summary summary() {
    return sqlite
        .prepare("SELECT cluster_id, applied_index, time FROM state")
        .first(row -> new Summary(row.getString(1), row.getLong(2), row.getLong(3)))
        .orElseThrow(() -> new DiskFailedException(sqlite.file(), "the state row is missing"));
  }

  /// Passes on all accounts, ordered by name.
  public void accounts(Consumer<AccountRow> taker) {
    PreparedQuery step =
        sqlite.prepare(
            "SELECT username, created, last_seen FROM account WHERE username > ?"
                + " ORDER BY username LIMIT "
                + STEP_ROWS);
    String last = "";
    List<AccountRow> found;
    do {
      found =
          step.set(1, last)
              .list(row -> new AccountRow(row.getString(1), row.getLong(2), row.getLong(3)));
      found.forEach(taker);
      last = found.isEmpty() ? last : found.getLast().username();
    } while (found.size() == STEP_ROWS);
  }

  /// Passes on all rooms, ordered by name. Several closed rooms can have the same name.
  public void rooms(Consumer<StoredRoom> taker) {
    PreparedQuery members =
        sqlite.prepare(
            "SELECT username, role FROM room_member JOIN account ON account.id = account"
                + " WHERE room = ? ORDER BY username");
    PreparedQuery room =
        sqlite.prepare("SELECT name, topic, private, closed FROM room WHERE id = ?");
    for (long id :
        sqlite.prepare("SELECT id FROM room ORDER BY name, id").list(r -> r.getLong(1))) {
      List<StoredMember> inside =
          members
              .with(id)
              .list(member ->
                  new StoredMember(member.getString(1), ChatRows.roleOf(member.getInt(2))));
      room.with(id)
          .first(row ->
              new StoredRoom(
                  row.getString(1), row.getString(2), row.getBoolean(3), row.getBoolean(4), inside))
          .ifPresent(taker);
    }
  }

  /// The messages of a conversation.
  private record Total(long messages, long lastSeq, long lastTime) {
    Total and(Total later) {
      return new Total(
          messages + later.messages,
          Math.max(lastSeq, later.lastSeq),
          Math.max(lastTime, later.lastTime));
    }
  }

  /// Passes on every conversation with messages.
  public void conversations(Consumer<ConversationSummary> taker) {
    PreparedQuery name =
        sqlite.prepare(
            "SELECT m.low, a.username, b.username, r.name FROM (SELECT ? AS low, ? AS high) m"
                + NAMES);
    totals()
        .forEach((id, total) ->
            taker.accept(
                new ConversationSummary(
                    name.with(id.low(), id.high()).first(row -> name(row, 1)).orElseThrow(),
                    total.messages(),
                    total.lastSeq(),
                    total.lastTime())));
  }

  private Map<ConversationId, Total> totals() {
    PreparedQuery step =
        sqlite.prepare(
            "SELECT low, high, count(*), max(seq), max(time), max(id) FROM"
                + " (SELECT low, high, seq, time, id FROM message WHERE id > ? ORDER BY id LIMIT %d)"
                    .formatted(STEP_ROWS)
                + " GROUP BY low, high");
    Map<ConversationId, Total> totals = new TreeMap<>();
    long[] last = {0};
    long before;
    do {
      before = last[0];
      step.with(before)
          .visit(row -> {
            totals.merge(
                new ConversationId(row.getLong(1), row.getLong(2)),
                new Total(row.getLong(3), row.getLong(4), row.getLong(5)),
                Total::and);
            last[0] = Math.max(last[0], row.getLong(6));
            return true;
          });
    } while (last[0] > before);
    return totals;
  }

  /// Passes on all messages in the order in which they were sent, or only those of the conversation
  /// `of`, which is named as in `ConversationSummary`.
  public void messages(Optional<String> of, Consumer<StoredMessage> taker) {
    long[] last = {0};
    List<StoredMessage> found;
    do {
      found = sqlite.inSnapshot(() -> messagesAfter(last));
      for (StoredMessage message : found) {
        if (of.isEmpty() || of.get().equals(message.conversation())) {
          taker.accept(message);
        }
      }
    } while (found.size() == STEP_ROWS);
  }

  /// Reads the next messages after the id `last[0]`, and advances that id.
  private List<StoredMessage> messagesAfter(long[] last) {
    return sqlite
        .query(
            "SELECT m.low, a.username, b.username, r.name, m.id, m.seq, s.username, m.time,"
                + " m.reply_to_seq, m.text, m.request_id, "
                + (Schema.isAtLeast(sqlite, Schema.VERSION_1_2) ? "m.original_time" : "0")
                + " FROM message m LEFT JOIN account s ON s.id = m.sender"
                + NAMES
                + " WHERE m.id > ? ORDER BY m.id LIMIT "
                + STEP_ROWS)
        .with(last[0])
        .list(row -> {
          last[0] = row.getLong(5);
          return new StoredMessage(
              name(row, 1),
              row.getLong(6),
              orUnknown(row.getString(7)),
              Message.sentAt(row.getString(11), row.getLong(8), row.getLong(12)),
              row.getLong(9) == 0 ? Optional.empty() : Optional.of(row.getLong(9)),
              row.getString(10));
        });
  }

  /// The name of the conversation whose `low` is in column `first`, followed by its names.
  private static String name(ResultSet row, int first) throws SQLException {
    return row.getLong(first) == ROOM
        ? orUnknown(row.getString(first + 3))
        : "@" + orUnknown(row.getString(first + 1)) + " @" + orUnknown(row.getString(first + 2));
  }

  /// A missing name means that the database is damaged; the rest is still read.
  private static String orUnknown(String name) {
    return Optional.ofNullable(name).orElse("?");
  }

  @Override
  public void close() {
    sqlite.close();
  }
}

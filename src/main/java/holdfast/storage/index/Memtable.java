package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.util.Check;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/// The in-memory index rows for a range of the log. The writer adds rows before its transaction
/// commits. To avoid seeing uncommitted rows, readers pass the id of the last command that is
/// visible to them. Readers may call only `run` and `readSeq`.
final class Memtable {
  /// The maximum number of ids in one row of `message_index`. With more, a row would need an
  /// overflow page.
  static final int ROW_IDS_MAX = 120;

  /// The weight of one index row. Weight approximates memory use: each message and each read mark
  /// weighs 1, and each index row weighs this much in addition. A row takes about 150 bytes, and a
  /// message id takes 8 to 16 bytes.
  private static final int ROW_WEIGHT = 2;

  private final Map<ConversationId, Run> runs = new ConcurrentHashMap<>();
  private final Map<Row, Position> positions = new ConcurrentHashMap<>();

  /// The keys of the index rows that remain to be merged. They are sorted, so that consecutive
  /// writes go to the same database page. After a rollback, a key may remain here although its row
  /// no longer has any data.
  final NavigableSet<Row> unmerged = new TreeSet<>();

  private long weight;
  private long lastId;
  private long committedWeight;
  private long committedId;

  /// The key of an index row. If `account` is not 0, the row holds that account's read position.
  /// Otherwise it holds the conversation's message ids, starting at position `offset` in its `Run`.
  record Row(ConversationId conversation, long account, int offset) implements Comparable<Row> {
    @Override
    public int compareTo(Row other) {
      int order = conversation.compareTo(other.conversation);
      order = order != 0 ? order : Long.compare(account, other.account);
      return order != 0 ? order : Integer.compare(offset, other.offset);
    }

    /// Mixes the bits, because the default hash code would collide for small account ids.
    @Override
    public int hashCode() {
      long mix = 0x9E3779B97F4A7C15L;
      return Long.hashCode(
          ((conversation.low() * mix + conversation.high()) * mix + account) * mix);
    }
  }

  /// Consecutive messages of one conversation: the one with seq `firstSeq + i` has the id `ids[i]`.
  /// Appending an id creates a new `Run` that may share the array, so each instance reads only its
  /// first `count` elements.
  record Run(long firstSeq, int count, long[] ids) {
    long lastSeq() {
      return firstSeq + count - 1;
    }

    private Run plus(long id) {
      long[] grown = count == ids.length ? Arrays.copyOf(ids, 2 * count) : ids;
      grown[count] = id;
      return new Run(firstSeq, count + 1, grown);
    }

    private Run upTo(long id) {
      int kept = count;
      while (kept > 0 && ids[kept - 1] > id) {
        kept--;
      }
      return kept == count ? this : new Run(firstSeq, kept, ids);
    }
  }

  /// An account's read position, which the command `id` set to `seq`.
  ///
  /// @param before the position for queries that cannot see the command `id` yet. It is the last
  ///   position that was committed when that command was applied, or 0 if this memtable held no
  ///   such position
  private record Position(long id, long seq, long before) {
    long upTo(long lastId) {
      return id <= lastId ? seq : before;
    }
  }

  void addMessage(long id, ConversationId conversation, long seq) {
    Run run = runs.get(conversation);
    run = run == null ? new Run(seq, 0, new long[2]) : run;
    Check.that(
        seq == run.lastSeq() + 1,
        "cannot index seq %d: the last indexed seq of its conversation is %d",
        seq,
        run.lastSeq());
    if (run.count % ROW_IDS_MAX == 0) {
      addRow(new Row(conversation, 0, run.count));
    }
    runs.put(conversation, run.plus(id));
  }

  /// Moves a read position. Called once for each message and each read mark.
  void addPosition(long id, long account, ConversationId conversation, long seq) {
    Row row = new Row(conversation, account, 0);
    Position old = positions.get(row);
    if (old == null) {
      addRow(row);
      positions.put(row, new Position(id, seq, 0));
    } else {
      positions.put(row, new Position(id, Math.max(seq, old.seq), old.upTo(committedId)));
    }
    weight++;
    lastId = id;
  }

  private void addRow(Row row) {
    unmerged.add(row);
    weight += ROW_WEIGHT;
  }

  /// Returns the messages of a conversation with ids up to `upToId`, if there are any.
  Optional<Run> run(ConversationId conversation, long upToId) {
    return Optional.ofNullable(runs.get(conversation))
        .map(run -> run.upTo(upToId))
        .filter(run -> run.count > 0);
  }

  /// Returns the read position as of the command `upToId`, or 0 if there is none. Old positions are
  /// not kept, so the result may be a newer position that is already committed.
  long readSeq(long account, ConversationId conversation, long upToId) {
    Position position = positions.get(new Row(conversation, account, 0));
    return position == null ? 0 : position.upTo(upToId);
  }

  /// Returns a measure of the memory used.
  long weight() {
    return weight;
  }

  /// Returns the id of the last message or read mark.
  long lastId() {
    return lastId;
  }

  void committed() {
    committedId = lastId;
    committedWeight = weight;
  }

  /// Removes what was added since the last commit.
  void rolledBack() {
    if (weight > committedWeight) {
      runs.replaceAll((_, run) -> run.upTo(committedId));
      runs.values().removeIf(run -> run.count == 0);
      positions.replaceAll((_, old) ->
          old.id <= committedId ? old : new Position(committedId, old.before, old.before));
      positions.values().removeIf(position -> position.seq == 0);
      lastId = committedId;
      weight = committedWeight;
    }
  }
}

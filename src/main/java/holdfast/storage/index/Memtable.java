package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.check.Check;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// A range of the log's rows in memory, organized like the index, until it is merged into the
/// index. One thread adds rows while others read. Rows are never removed.
public final class Memtable {
  /// The weight of an account's first row in a conversation; any other row weighs 1. The first one
  /// takes about 300 bytes, the others 8 to 16, and merging a conversation with one message takes
  /// as long as with a hundred.
  static final int FIRST_WEIGHT = 4;

  private final ConcurrentHashMap<ConversationId, Run> runs = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<ReadKey, Long> reads = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, Set<ConversationId>> started = new ConcurrentHashMap<>();
  private int size;
  private int weight;
  private long lastId;

  /// The key of a read position.
  public record ReadKey(long account, ConversationId conversation) implements Comparable<ReadKey> {
    @Override
    public int compareTo(ReadKey other) {
      int byAccount = Long.compare(account, other.account);
      return byAccount != 0 ? byAccount : conversation.compareTo(other.conversation);
    }
  }

  /// Consecutive messages of one conversation: the one with seq `firstSeq + i` has the id `ids[i]`.
  /// A run and its successors share the array; each reads only its own `count` ids.
  public record Run(long firstSeq, int count, long[] ids) {
    private static final int CAPACITY_FIRST = 4;

    static Run of(long seq, long id) {
      long[] ids = new long[CAPACITY_FIRST];
      ids[0] = id;
      return new Run(seq, 1, ids);
    }

    Run plus(long seq, long id) {
      Check.that(seq == lastSeq() + 1, "seq %d after %d", seq, lastSeq());
      long[] room = count == ids.length ? Arrays.copyOf(ids, 2 * count) : ids;
      room[count] = id;
      return new Run(firstSeq, count + 1, room);
    }

    public long lastSeq() {
      return firstSeq + count - 1;
    }

    public long lastId() {
      return ids[count - 1];
    }

    boolean holds(long seq) {
      return seq >= firstSeq && seq <= lastSeq();
    }

    long idOf(long seq) {
      Check.that(holds(seq), "seq %d is not in %d..%d", seq, firstSeq, lastSeq());
      return ids[(int) (seq - firstSeq)];
    }
  }

  /// Adds a committed row. Other threads may read in between, so the parts of a message are added
  /// in the opposite order in which readers look them up: its sender's read position first, then
  /// the conversation's head, then the new conversation. So a message never counts as unread for
  /// its sender.
  void add(MemtableRow row) {
    ConversationId conversation = row.conversation();
    ReadKey reader = new ReadKey(row.account(), conversation);
    Long readBefore = reads.get(reader);
    if (readBefore == null || readBefore < row.seq()) {
      reads.put(reader, row.seq());
    }
    if (row instanceof MemtableRow.Sent) {
      Run run = runs.get(conversation);
      runs.put(
          conversation, run == null ? Run.of(row.seq(), row.id()) : run.plus(row.seq(), row.id()));
      if (row.seq() == 1 && !conversation.isRoom()) {
        start(conversation.low(), conversation);
        start(conversation.high(), conversation);
      }
    }
    size++;
    weight += readBefore == null ? FIRST_WEIGHT : 1;
    lastId = row.id();
  }

  private void start(long account, ConversationId conversation) {
    started.computeIfAbsent(account, _ -> ConcurrentHashMap.newKeySet()).add(conversation);
  }

  /// The messages of a conversation in the newest of `memtables` that has any.
  public static Optional<Run> newestRun(List<Memtable> memtables, ConversationId conversation) {
    for (Memtable memtable : memtables.reversed()) {
      Run run = memtable.runs.get(conversation);
      if (run != null) {
        return Optional.of(run);
      }
    }
    return Optional.empty();
  }

  /// The id of a message, if one of `memtables` has it.
  public static OptionalLong idOf(List<Memtable> memtables, ConversationId conversation, long seq) {
    for (Memtable memtable : memtables) {
      Run run = memtable.runs.get(conversation);
      if (run != null && run.holds(seq)) {
        return OptionalLong.of(run.idOf(seq));
      }
    }
    return OptionalLong.empty();
  }

  /// The read position of `account`, if one of `memtables` has it.
  public static OptionalLong readSeq(
      List<Memtable> memtables, long account, ConversationId conversation) {
    ReadKey key = new ReadKey(account, conversation);
    for (Memtable memtable : memtables.reversed()) {
      Long seq = memtable.reads.get(key);
      if (seq != null) {
        return OptionalLong.of(seq);
      }
    }
    return OptionalLong.empty();
  }

  /// The direct conversations of `account` whose first message is in this memtable.
  public Set<ConversationId> started(long account) {
    return started.getOrDefault(account, Set.of());
  }

  /// The number of rows. Only for the thread that adds them, or for a full memtable.
  int size() {
    return size;
  }

  /// The total weight, which limits memory. Only for the thread that adds rows, or for a full
  /// memtable.
  int weight() {
    return weight;
  }

  /// The id of the last row's command. Only for the thread that adds rows, or for a full memtable.
  long lastId() {
    return lastId;
  }

  /// All runs in the order of the index. Only for a full memtable.
  Map<ConversationId, Run> sortedRuns() {
    return new TreeMap<>(runs);
  }

  Map<ReadKey, Long> sortedReads() {
    return new TreeMap<>(reads);
  }

  Map<Long, Set<ConversationId>> sortedStarted() {
    return new TreeMap<>(started);
  }

  /// A message or read mark to be added to the index. Sending a message also moves the sender's
  /// read position.
  public sealed interface MemtableRow {
    long id();

    ConversationId conversation();

    /// The seq of the message, or the read position of `account`.
    long seq();

    long account();

    record Sent(long id, ConversationId conversation, long seq, long account)
        implements MemtableRow {}

    record Read(long id, ConversationId conversation, long seq, long account)
        implements MemtableRow {}
  }
}

package holdfast.storage.index;

import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Compares all indexes of a database with its rows. This covers SQLite's own indexes and the
/// tables of `ConversationIndex`. The check reads the messages once, and keeps only a few numbers
/// in memory for each conversation and each of its participants.
public final class IndexCheck {
  private static final int FAULTS_MAX = 10;

  /// An odd multiplier, so that flipping any bit of an id changes the hash.
  private static final long HASH_FACTOR = 0x9E3779B97F4A7C15L;

  private final Sqlite main;
  private final long mergePoint;
  private final Map<Key, Conversation> conversations = new HashMap<>();
  private final List<String> faults = new ArrayList<>();

  /// The two halves of a conversation id. Unlike a `ConversationId`, it accepts the invalid values
  /// that a corrupt row may contain.
  private record Key(long low, long high) {
    static Key of(ResultSet row) throws SQLException {
      return new Key(row.getLong(1), row.getLong(2));
    }

    @Override
    public String toString() {
      return "conversation (%d, %d)".formatted(low, high);
    }
  }

  /// The state of one conversation, as derived from the rows.
  private static final class Conversation {
    /// The seq of the oldest stored message. It is greater than 1 after a purge, although the index
    /// may still list the purged messages.
    long firstSeq;

    long lastSeq;

    /// A checksum over the (seq, id) pairs of the messages up to the merge point. The hash of each
    /// pair in the rows is added, and that of each pair in the index is subtracted. The result is 0
    /// if they agree.
    long hash;

    /// Each account's read position as of the merge point (`readMerged`), and as of the last row
    /// (`read`). The position stored in the index may be anywhere between the two.
    final Map<Long, Long> readMerged = new HashMap<>();

    final Map<Long, Long> read = new HashMap<>();
  }

  private IndexCheck(Sqlite main) {
    this.main = main;
    mergePoint = main.query("SELECT id FROM merge_point").first(row -> row.getLong(1)).orElse(-1L);
  }

  /// Returns descriptions of the first faults, or an empty list if all indexes agree with the rows.
  /// Runs in one read transaction.
  public static List<String> faults(Sqlite main) {
    main.run("BEGIN");
    try {
      IndexCheck check = new IndexCheck(main);
      check.sqlIndexes();
      check.readRows();
      check.messageIndex();
      check.readPositions();
      check.directConversations();
      return List.copyOf(check.faults);
    } finally {
      main.rollBack();
    }
  }

  private void add(String fault) {
    if (faults.size() < FAULTS_MAX && !faults.contains(fault)) {
      faults.add(fault);
    }
  }

  private void sqlIndexes() {
    main.query(
            """
            SELECT integrity_check FROM (SELECT DISTINCT tbl_name FROM sqlite_master WHERE type = 'index'),
              pragma_integrity_check(tbl_name) WHERE integrity_check <> 'ok'
            """)
        .list(row -> row.getString(1).replace('\n', ' '))
        .forEach(this::add);
    if (mergePoint < 0 || mergePoint > main.number("SELECT applied_id FROM state")) {
      add("the merge point of the conversation index is missing or out of range");
    }
  }

  private void readRows() {
    boolean hasReplies = Schema.isAtLeast(main, Schema.VERSION_1_1);
    String broadcastColumn = ReplyIndex.broadcastColumn(main);
    main.query(
            "SELECT low, high, id, seq, sender, reply_to_seq, "
                + broadcastColumn
                + ", reply_to FROM message")
        .visit(row -> {
          Key key = Key.of(row);
          long id = row.getLong(3);
          long seq = row.getLong(4);
          Conversation rows = conversations.computeIfAbsent(key, _ -> new Conversation());
          if (rows.firstSeq == 0) {
            rows.firstSeq = seq;
          } else if (seq != rows.lastSeq + 1) {
            add(
                "message %d of %s is out of sequence: it follows message %d"
                    .formatted(seq, key, rows.lastSeq));
          }
          rows.lastSeq = seq;
          rows.hash += hash(seq, id);
          addRead(rows, id, row.getLong(5), seq);
          if (hasReplies && ReplyIndex.isReply(seq, row.getLong(6))) {
            long root =
                new ReplyIndex(main).rootAbove(key.low, key.high, row.getLong(8), row.getLong(6));
            reply(
                key,
                id,
                seq,
                new ReplyIndex.Entry(root, row.getLong(5), row.getBoolean(7)),
                broadcastColumn);
          }
          return true;
        });
    main.query(new ClearedRows(main).allMarks("SELECT low, high, id, seq, account FROM %s"))
        .visit(row -> {
          Conversation rows = conversations.get(Key.of(row));
          if (rows != null) {
            addRead(rows, row.getLong(3), row.getLong(5), row.getLong(4));
          }
          return true;
        });
  }

  /// Checks the entry of a reply in the `reply` table. A reply after the merge point (see
  /// `ConversationIndex`) may have no entry. That is the case in a backup, which is not indexed
  /// until a server first starts from it. If the conversation has ended
  /// (`ConversationIndex.hasEnded`), a mismatch is tolerated, because the parent message may have
  /// been purged.
  private void reply(
      Key key, long id, long seq, ReplyIndex.Entry expected, String broadcastColumn) {
    boolean agrees =
        new ReplyIndex(main)
            .entry(key.low, key.high, seq, broadcastColumn)
            .map(expected::equals)
            .orElse(id > mergePoint);
    if (!agrees && !ConversationIndex.hasEnded(main, key.low, key.high)) {
      add("rows and index disagree about a thread in " + key);
    }
  }

  private void addRead(Conversation rows, long id, long account, long seq) {
    rows.read.merge(account, seq, Math::max);
    if (id <= mergePoint) {
      rows.readMerged.merge(account, seq, Math::max);
    }
  }

  private long hash(long seq, long id) {
    long mixed = (seq * HASH_FACTOR + id) * HASH_FACTOR;
    return id <= mergePoint ? mixed ^ (mixed >>> Integer.SIZE) : 0;
  }

  private void messageIndex() {
    main.query("SELECT low, high, last_seq, ids FROM message_index WHERE length(ids) > 0")
        .visit(row -> {
          Conversation rows = conversations.get(Key.of(row));
          ByteBuffer ids = ByteBuffer.wrap(row.getBytes(4));
          long seq = row.getLong(3) - ids.capacity() / Long.BYTES;
          while (rows != null && ids.remaining() >= Long.BYTES) {
            long id = ids.getLong();
            seq++;
            rows.hash -= seq >= rows.firstSeq ? hash(seq, id) : 0;
          }
          return true;
        });
    conversations.forEach((key, rows) -> {
      if (rows.hash != 0) {
        add("rows and index disagree about the messages of " + key);
      }
      long expired = new ExpiredRows(main).prefix(key.low, key.high).seq();
      if (rows.firstSeq != expired + 1 && !ConversationIndex.hasEnded(main, key.low, key.high)) {
        add("%s lacks the messages before seq %d".formatted(key, rows.firstSeq));
      }
    });
  }

  private void readPositions() {
    main.query("SELECT low, high, account, seq FROM read_position")
        .visit(row -> {
          Conversation rows = conversations.get(Key.of(row));
          long account = row.getLong(3);
          long seq = row.getLong(4);
          if (rows != null && (rows.firstSeq > 1 || seq <= rows.read.getOrDefault(account, 0L))) {
            rows.readMerged.computeIfPresent(account, (_, least) -> seq >= least ? null : least);
          } else if (rows != null) {
            add("rows and index disagree about a read position in " + Key.of(row));
          }
          return true;
        });
    conversations.forEach((key, rows) -> {
      if (!rows.readMerged.isEmpty()) {
        add("rows and index disagree about a read position in " + key);
      }
    });
  }

  private void directConversations() {
    conversations
        .keySet()
        .forEach(key -> {
          if (key.low != 0 && isMerged(key) && !isListed(key)) {
            add(
                "%s is missing from the conversation list of at least one of its participants"
                    .formatted(key));
          }
        });
  }

  /// Returns whether the stored index contains any message of the conversation. This is false in a
  /// backup, for example, because a backup is not indexed until a server first starts from it.
  private boolean isMerged(Key key) {
    return main.query("SELECT EXISTS (SELECT 1 FROM message_index WHERE low = ? AND high = ?)")
            .with(key.low, key.high)
            .number()
        != 0;
  }

  private boolean isListed(Key key) {
    return main.query(
                "SELECT count(*) FROM account_conversation"
                    + " WHERE account IN (?1, ?2) AND low = ?1 AND high = ?2")
            .with(key.low, key.high)
            .number()
        == (key.low == key.high ? 1 : 2);
  }
}

package holdfast.storage.salvage;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ExpiredPrefix;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.ExpiredRows;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.PreparedQuery.RowReader;
import holdfast.storage.sqlite.Sqlite;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The part of a `Salvage` that restores consecutive seqs in each conversation. Lost messages are
/// replaced with deleted placeholders, so that replies, pins and read positions stay valid.
final class MessageSalvage {
  /// An SQL condition for rows with an impossible id or conversation.
  static final String INVALID_LOCATION =
      "id NOT BETWEEN 1 AND (SELECT applied_id FROM state) OR low NOT BETWEEN 0 AND high OR high < 1";

  private final CorruptDatabase source;
  private final Sqlite target;
  private final ExpiredRows expired;
  private final List<String> losses = new ArrayList<>();

  /// The last seq of each conversation, according to the old index.
  private final Map<ConversationId, Long> heads = new HashMap<>();

  /// A range of missing messages in one conversation. Their seqs were `from` to `to`, and their ids
  /// were between `afterId` and `beforeId`.
  private record Gap(
      ConversationId conversation, long from, long to, long afterId, long beforeId) {}

  private record Location(long low, long high, long seq) {}

  MessageSalvage(CorruptDatabase source, Sqlite target) {
    this.source = source;
    this.target = target;
    expired = new ExpiredRows(target);
  }

  /// Repairs the messages in `target`. Returns a description of each loss.
  List<String> run() {
    int invalid =
        target
            .query(
                "DELETE FROM message WHERE "
                    + INVALID_LOCATION
                    + " OR sender < 1 OR notice NOT BETWEEN 0 AND ?")
            .with(ChatRows.NOTICE_COLUMN_MAX)
            .update();
    if (invalid > 0) {
      losses.add("table message: invalid rows were dropped (rows affected: %d)".formatted(invalid));
    }
    dropInvalidFiles();
    compareWithOldIndex();
    repairExpiredPrefixes();
    List<Gap> gaps = gaps();
    // Each gap is filled with placeholder messages, which need unused ids. The id ranges of gaps
    // can overlap. Fill the gap whose range ends first, because the other gaps can still use later
    // ids.
    gaps.sort(Comparator.comparingLong(Gap::beforeId));
    gaps.forEach(this::fill);
    renumber();
    return losses;
  }

  private void dropInvalidFiles() {
    for (long id :
        target.query("SELECT id FROM message WHERE files <> ''").list(row -> row.getLong(1))) {
      try {
        target
            .query("SELECT files FROM message WHERE id = ?")
            .with(id)
            .first(row -> FilesColumn.decode(row.getString(1)));
      } catch (DiskFailedException e) {
        target.query("UPDATE message SET files = '' WHERE id = ?").with(id).update();
        losses.add(
            "%s: its attachments are lost".formatted(describe(locationOf(id).orElseThrow())));
      }
    }
  }

  /// Compares the message rows with the corrupt database's `message_index`, and drops a message if
  /// the two place it in different conversations. The row may be the corrupt one, and keeping it
  /// would then show the message to the wrong users.
  private void compareWithOldIndex() {
    Map<Long, Location> disputed = new HashMap<>();
    readOldIndex(row -> {
      compare(row, disputed);
      return true;
    });
    if (disputed.isEmpty()) {
      return;
    }
    readOldIndex(row -> {
      locationsIn(row).forEach((id, location) -> disputed.remove(id, location));
      return true;
    });
    disputed.forEach((id, location) -> {
      target.query("DELETE FROM message WHERE id = ?").with(id).update();
      losses.add(
          "dropped the message with id %d: its row and the index disagree about its conversation"
              .formatted(id));
    });
  }

  /// Reads `message_index`. Skips pages that fail their checksum, so that they cost no message.
  private void readOldIndex(RowReader<Boolean> visitor) {
    if (source.isVerifiable()) {
      var _ = source.readVerified("message_index", visitor);
    } else {
      var _ = source.read("message_index", visitor);
    }
  }

  /// Compares one entry of the old index with the rows of the messages listed in it. If exactly one
  /// row contradicts the entry and names another conversation, adds that row to `disputed`. If
  /// several rows contradict the entry, the entry itself is corrupt and is ignored.
  private void compare(ResultSet entry, Map<Long, Location> disputed) throws SQLException {
    Map<Long, Location> contradicting = new HashMap<>();
    Map<Long, Location> indexed = locationsIn(entry);
    indexed.forEach((id, location) ->
        locationOf(id)
            .filter(own -> !own.equals(location))
            .ifPresent(own -> contradicting.put(id, own)));
    long low = entry.getLong("low");
    long high = entry.getLong("high");
    if (contradicting.size() > 1) {
      return;
    }
    contradicting.values().removeIf(own -> own.low == low && own.high == high);
    disputed.putAll(contradicting);
    boolean isPlausible =
        indexed.size() > 1 || indexed.keySet().stream().allMatch(id -> locationOf(id).isEmpty());
    if (isPlausible && low >= 0 && low <= high && high > 0) {
      heads.merge(new ConversationId(low, high), entry.getLong("last_seq"), Math::max);
    }
  }

  /// Decodes one row of `message_index`. Returns a map from each message id in that row to the
  /// message's conversation and seq.
  private static Map<Long, Location> locationsIn(ResultSet entry) throws SQLException {
    Map<Long, Location> locations = new HashMap<>();
    ByteBuffer ids =
        ByteBuffer.wrap(Optional.ofNullable(entry.getBytes("ids")).orElse(new byte[0]));
    long seq = entry.getLong("last_seq") - ids.capacity() / Long.BYTES;
    while (ids.remaining() >= Long.BYTES) {
      locations.put(
          ids.getLong(), new Location(entry.getLong("low"), entry.getLong("high"), ++seq));
    }
    return locations;
  }

  private Optional<Location> locationOf(long id) {
    return target
        .query("SELECT low, high, seq FROM message WHERE id = ?")
        .with(id)
        .first(row -> new Location(row.getLong(1), row.getLong(2), row.getLong(3)));
  }

  /// Derives each conversation's expired prefix from the newest intact record of it: its own row,
  /// or a change of the kind EXPIRED. A wrong prefix would renumber the remaining messages.
  private void repairExpiredPrefixes() {
    if (!expired.exist()) {
      return;
    }
    target.runAll(
        """
        CREATE TEMP TABLE oldest(low, high, id, PRIMARY KEY (low, high)) WITHOUT ROWID;
        INSERT INTO oldest SELECT low, high, min(id) FROM message GROUP BY low, high;
        DELETE FROM expired_prefix AS p WHERE %1$s OR seq < 1
          OR message >= (SELECT id FROM oldest WHERE low = p.low AND high = p.high);
        INSERT INTO expired_prefix(low, high, seq, message, id, part)
          SELECT low, high, seq, max(message), id, (SELECT count(DISTINCT concat(low, ' ', high))
              FROM message_change WHERE id = c.id AND (low, high) < (c.low, c.high))
            FROM message_change c
            WHERE kind = 6 AND NOT (%1$s) AND message < coalesce(
              (SELECT id FROM oldest WHERE low = c.low AND high = c.high), id)
            GROUP BY low, high
          ON CONFLICT DO UPDATE SET seq = excluded.seq, message = excluded.message, id = excluded.id, part = excluded.part
            WHERE excluded.message >= message;
        DROP TABLE oldest;
        """
            .formatted(INVALID_LOCATION));
  }

  /// Finds the gaps in the seqs of each conversation. A jump in the seq is not treated as a gap if
  /// the next message has a lower seq again, because that indicates one corrupt seq rather than
  /// lost messages.
  private List<Gap> gaps() {
    List<Gap> gaps =
        target
            .query(
                """
                SELECT low, high, highest + 1, seq - 1, before, id FROM (
                  SELECT low, high, seq, id, lag(id, 1, 0) OVER talk AS before,
                    lead(seq, 1, seq + 1) OVER talk AS next,
                    coalesce(max(seq) OVER (talk ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING), 0) AS highest
                  FROM message WINDOW talk AS (PARTITION BY low, high ORDER BY id))
                WHERE seq > highest + 1 AND next > seq
                """)
            .list(row ->
                new Gap(
                    new ConversationId(row.getLong(1), row.getLong(2)),
                    row.getLong(3),
                    row.getLong(4),
                    row.getLong(5),
                    row.getLong(6)));
    Map<ConversationId, Gap> ends = new HashMap<>();
    long endId = target.number("SELECT applied_id + 1 FROM state");
    heads.forEach(
        (conversation, head) -> ends.put(conversation, new Gap(conversation, 1, head, 0, endId)));
    target
        .query("SELECT low, high, max(seq) + 1, max(id) FROM message GROUP BY low, high")
        .visit(row -> {
          ConversationId conversation = new ConversationId(row.getLong(1), row.getLong(2));
          ends.put(
              conversation,
              new Gap(
                  conversation,
                  row.getLong(3),
                  heads.getOrDefault(conversation, 0L),
                  row.getLong(4),
                  endId));
          return true;
        });
    gaps.addAll(ends.values());
    gaps.removeIf(gap -> gap.from == 1 && hasEnded(gap.conversation));
    gaps.replaceAll(this::withoutExpired);
    gaps.removeIf(gap -> gap.from > gap.to);
    return gaps;
  }

  private Gap withoutExpired(Gap gap) {
    ExpiredPrefix prefix = expiredOf(gap.conversation);
    return new Gap(
        gap.conversation,
        Math.max(gap.from, prefix.seq() + 1),
        gap.to,
        Math.max(gap.afterId, prefix.message()),
        gap.beforeId);
  }

  private ExpiredPrefix expiredOf(ConversationId conversation) {
    return expired.prefix(conversation.low(), conversation.high());
  }

  private boolean hasEnded(ConversationId conversation) {
    return ConversationIndex.hasEnded(target, conversation.low(), conversation.high());
  }

  /// Fills a gap with placeholder messages that are marked as deleted. They get unused ids, and a
  /// sender id that belongs to no account. If there are too few unused ids, the missing messages
  /// cannot have existed, so the gap is due to a corrupt seq and is not filled.
  private void fill(Gap gap) {
    long count = gap.to - gap.from + 1;
    if (count >= gap.beforeId - gap.afterId) {
      return;
    }
    List<Long> ids = new ArrayList<>();
    for (long id = gap.afterId + 1; id < gap.beforeId && ids.size() < count; id++) {
      if (isFree(id)) {
        ids.add(id);
      }
    }
    if (ids.size() < count) {
      return;
    }
    for (int i = 0; i < ids.size(); i++) {
      target
          .query(
              """
              INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq,
                  request_id, payload_high, payload_low, deleted)
                VALUES (?1, ?2, ?3, ?4, ?1,
                  coalesce((SELECT time FROM message WHERE id < ?1 ORDER BY id DESC), 0),
                  '', 0, 0, '', 0, 0, 1)
              """)
          .with(ids.get(i), gap.conversation.low(), gap.conversation.high(), gap.from + i)
          .update();
    }
    losses.add(
        "%s: %s lost, and shown as deleted"
            .formatted(
                nameOf(gap.conversation.low(), gap.conversation.high()),
                count == 1
                    ? "message %d is".formatted(gap.from)
                    : "messages %d to %d are".formatted(gap.from, gap.to)));
  }

  private boolean isFree(long id) {
    return target
            .query(
                "SELECT NOT EXISTS (SELECT 1 FROM message WHERE id = ?1"
                    + " UNION ALL SELECT 1 FROM request WHERE id = ?1"
                    + " UNION ALL "
                    + new ClearedRows(target).allMarks("SELECT 1 FROM %s WHERE id = ?1")
                    + ")")
            .with(id)
            .number()
        != 0;
  }

  /// Numbers the messages of each conversation in the order of their ids.
  private void renumber() {
    Map<ConversationId, Long> lastSeqs = new HashMap<>();
    Map<Long, Long> newSeqs = new HashMap<>();
    Map<ConversationId, Integer> counts = new HashMap<>();
    target
        .query("SELECT id, low, high, seq FROM message ORDER BY id")
        .visit(row -> {
          ConversationId conversation = new ConversationId(row.getLong(2), row.getLong(3));
          long stored = row.getLong(4);
          boolean followsPurged =
              !lastSeqs.containsKey(conversation) && stored > 1 && hasEnded(conversation);
          long seq =
              followsPurged
                  ? stored
                  : lastSeqs.computeIfAbsent(conversation, _ -> expiredOf(conversation).seq()) + 1;
          lastSeqs.put(conversation, seq);
          if (seq != stored) {
            newSeqs.put(row.getLong(1), seq);
            counts.merge(conversation, 1, Integer::sum);
          }
          return true;
        });
    newSeqs.forEach((id, seq) ->
        target.query("UPDATE message SET seq = ? WHERE id = ?").with(seq, id).update());
    counts.forEach((conversation, count) ->
        losses.add(
            "%s: messages were renumbered (rows affected: %d)"
                .formatted(nameOf(conversation.low(), conversation.high()), count)));
  }

  private String describe(Location location) {
    return "%s, message %d".formatted(nameOf(location.low, location.high), location.seq);
  }

  String nameOf(long low, long high) {
    return low == 0
        ? name("SELECT name FROM room WHERE id = ?", high).orElse("#lost-" + high)
        : "@%s with @%s".formatted(username(low), username(high));
  }

  private String username(long account) {
    return name("SELECT username FROM account WHERE id = ?", account).orElse("lost-" + account);
  }

  private Optional<String> name(String query, long id) {
    return target.query(query).with(id).first(row -> row.getString(1));
  }
}

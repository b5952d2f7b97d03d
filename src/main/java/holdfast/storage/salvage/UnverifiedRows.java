package holdfast.storage.salvage;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/// The rows of one table that a `Salvage` took from pages that fail their checksum. Any value in
/// them may be wrong.
final class UnverifiedRows {
  /// The maximum number of keys or conversations that are listed.
  private static final int LISTED_MAX = 100;

  private final String table;
  private final Set<String> keys = new LinkedHashSet<>();

  /// The seqs of the unverified messages in each conversation.
  private final Map<Conversation, LongSummaryStatistics> seqs = new LinkedHashMap<>();

  private long count;
  private boolean isCut;

  /// Unlike a `ConversationId`, this may be invalid.
  private record Conversation(long low, long high) {}

  UnverifiedRows(String table) {
    this.table = table;
  }

  void add(ResultSet row) throws SQLException {
    count++;
    switch (table) {
      case "message" -> addMessage(row);
      case "account" -> addKey(row.getString("username"));
      case "room" -> addKey(row.getString("name"));
      default -> addKey(row.getString(1));
    }
  }

  private void addKey(String key) {
    if (keys.size() < LISTED_MAX || keys.contains(key)) {
      keys.add(key);
    } else {
      isCut = true;
    }
  }

  private void addMessage(ResultSet row) throws SQLException {
    Conversation conversation = new Conversation(row.getLong("low"), row.getLong("high"));
    if (seqs.size() < LISTED_MAX || seqs.containsKey(conversation)) {
      seqs.computeIfAbsent(conversation, _ -> new LongSummaryStatistics())
          .accept(row.getLong("seq"));
    } else {
      isCut = true;
    }
  }

  /// Returns the lines for the operator.
  ///
  /// @param names returns the name of a conversation
  List<String> describe(BiFunction<Long, Long, String> names) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "table %s: a page fails its checksum, so rows may be missing, and %,d are unverified%s%s"
            .formatted(
                table,
                count,
                keys.isEmpty() ? "" : ": " + String.join(", ", keys),
                isCut ? " (not all are listed)" : ""));
    seqs.forEach((conversation, range) ->
        lines.add(
            "%s: messages %d to %d include %d unverified"
                .formatted(
                    names.apply(conversation.low, conversation.high),
                    range.getMin(),
                    range.getMax(),
                    range.getCount())));
    return lines;
  }
}

package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.Pacer;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Compares the words in the full-text index with the message texts. The comparison takes about as
/// long as building the index, so it is skipped if the index is large.
public final class SearchCheck {
  private static final int CACHE_KIB = 4 * 1024;

  /// The number of messages that are compared in one read transaction.
  private static final int STEP_ROWS = 512;

  /// A message id, and the sum of the hash codes of its terms.
  private record Indexed(long id, int sum) {}

  private SearchCheck() {}

  /// Checks the index in `file` against the database `main`.
  ///
  /// @throws DiskFailedException if the index is corrupt
  public static void run(Sqlite main, Path file, Pacer pacer) throws InterruptedException {
    if (file.toFile().length() > Sqlite.CHECKED_BYTES_MAX) {
      return;
    }
    try (Sqlite words = Sqlite.open(file, CACHE_KIB)) {
      if (words.number("PRAGMA user_version") != Schema.SEARCH.version()) {
        // The index has a different schema version, so the next startup rebuilds it anyway.
        return;
      }
      long startNanos = System.nanoTime();
      words.run("CREATE VIRTUAL TABLE temp.terms USING fts5vocab(main, message_words, instance)");
      words.run("BEGIN");
      long searched = words.number("SELECT id FROM searched");
      // The sum of the hash codes of each message's terms.
      Map<Long, Integer> sums = new HashMap<>();
      words
          .prepare("SELECT doc, term FROM terms")
          .visit(row -> {
            sums.merge(row.getLong(1), String.valueOf(row.getString(2)).hashCode(), Integer::sum);
            return true;
          });
      words.rollBack();
      pacer.afterStep(startNanos);
      List<Indexed> rows;
      long after = Long.MIN_VALUE;
      do {
        startNanos = System.nanoTime();
        rows = indexedAfter(main, after, searched);
        for (Indexed row : rows) {
          if (row.sum() != sums.getOrDefault(row.id(), 0)) {
            throw new DiskFailedException(
                file, "the search index does not match the message with id " + row.id());
          }
          after = Math.max(after, row.id());
        }
        pacer.afterStep(startNanos);
      } while (rows.size() == STEP_ROWS);
    }
  }

  /// Returns the next batch of messages that should be in the index.
  private static List<Indexed> indexedAfter(Sqlite main, long after, long searched) {
    // Skip messages whose edit or deletion is not indexed yet (kinds 0 and 1; see MessageRows).
    return main.query(
            """
            SELECT id, low, high, text, files FROM message WHERE id <= ?1 AND id > ?2 AND text <> ''
              AND low BETWEEN 0 AND high AND high > 0
              AND id NOT IN (SELECT message FROM message_change WHERE id > ?1 AND kind < 2)
            ORDER BY id LIMIT ?3
            """)
        .with(searched, after, STEP_ROWS)
        .list(row ->
            new Indexed(
                row.getLong(1),
                sumOf(
                    SearchTerms.documentOf(
                        new ConversationId(row.getLong(2), row.getLong(3)),
                        row.getString(4),
                        FilesColumn.decodeLeniently(row.getString(5))))));
  }

  private static int sumOf(String document) {
    return Arrays.stream(document.split(" ", -1)).distinct().mapToInt(String::hashCode).sum();
  }
}

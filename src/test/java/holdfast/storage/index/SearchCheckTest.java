package holdfast.storage.index;

import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Pacer;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The comparison of the full-text index with the messages.
final class SearchCheckTest {
  /// Enough for several steps.
  private static final int MESSAGES = 1_100;

  @TempDir Path temp;

  @Test
  void aDisagreementInTheLastStepIsFound() throws Exception {
    Path search = temp.resolve("search.db");
    try (Sqlite main = Sqlite.open(temp.resolve("holdfast.db"), 64);
        SearchFile index = SearchFile.open(search, "key", MESSAGES)) {
      main.inTransaction(() -> Schema.MAIN.create(main));
      main.query(
              """
              WITH n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < ?)
              INSERT INTO message SELECT id, 0, 1, id, 1, 0, 'word', 0, 0, '', 0, 0, 0, 0, 0, '' FROM n
              """)
          .with(MESSAGES)
          .update();
      index.inTransaction(() -> {
        for (long id = 1; id <= MESSAGES; id++) {
          index.putWords(id, SearchTerms.documentOf(ConversationId.room(1), "word", List.of()));
        }
        index.moveSearchedId(MESSAGES);
      });
      Pacer pacer = new Pacer(main, 1);
      SearchCheck.run(main, search, pacer);

      main.query("UPDATE message SET files = 'damaged' WHERE id = ?").with(MESSAGES).update();
      SearchCheck.run(main, search, pacer);

      main.query("UPDATE message SET text = 'other' WHERE id = ?").with(MESSAGES).update();
      assertThrows(DiskFailedException.class, () -> SearchCheck.run(main, search, pacer));
    }
  }
}

package holdfast.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SearchFileTest {
  @TempDir Path temp;

  private interface Corruption {
    void to(Path file) throws IOException;
  }

  private static long number(Path file, String sql) {
    try (Sqlite sqlite = Sqlite.open(file, 100)) {
      return sqlite.number(sql);
    }
  }

  private static void change(Path file, String sql) {
    try (Sqlite sqlite = Sqlite.open(file, 100)) {
      sqlite.run(sql);
    }
  }

  /// Indexes up to id 7, corrupts the file, reopens it, and returns the id up to which it is
  /// indexed.
  private long searchedAfter(Corruption corruption) throws IOException {
    Path file = temp.resolve("search.db");
    try (SearchFile words = SearchFile.open(file, "key", 9)) {
      words.moveSearchedId(7);
    }
    corruption.to(file);
    try (SearchFile words = SearchFile.open(file, "key", 9)) {
      words.putWords(8, "squid");
      return words.searchedId();
    }
  }

  @Test
  void aValidFileIsKept() throws IOException {
    assertEquals(7, searchedAfter(_ -> {}));
  }

  @Test
  void aMissingCorruptOrForeignFileIsReplaced() throws IOException {
    assertEquals(0, searchedAfter(Files::delete));
    assertEquals(0, searchedAfter(file -> Files.writeString(file, "something else altogether")));
    assertEquals(0, searchedAfter(file -> Files.write(file, new byte[0])));
    assertEquals(0, searchedAfter(SearchFileTest::overwriteAllButTheFirstPage));
    assertEquals(0, searchedAfter(file -> change(file, "PRAGMA user_version=99")));
    assertEquals(
        0, searchedAfter(file -> change(file, "UPDATE searched SET member_key = 'other'")));
  }

  private static void overwriteAllButTheFirstPage(Path file) throws IOException {
    byte[] bytes = new byte[(int) Files.size(file)];
    new SplittableRandom(1).nextBytes(bytes);
    System.arraycopy(Files.readAllBytes(file), 0, bytes, 0, Schema.PAGE_BYTES);
    Files.write(file, bytes);
  }

  /// By default, FTS5 would merge 32 segments at once.
  @Test
  void segmentsAreMergedInSmallSteps() throws Exception {
    Path file = temp.resolve("words.db");
    int messages = 31;
    try (SearchFile words = SearchFile.open(file, "key", 0)) {
      for (long i = 1; i <= messages; i++) {
        long id = i;
        words.inTransaction(() -> {
          words.putWords(id, "squid w" + id);
          words.moveSearchedId(id);
        });
      }
      String segments = "SELECT count(DISTINCT segid) FROM message_words_idx";
      assertEquals(messages, number(file, segments));
      assertTrue(words.mergeSegments());
      while (words.mergeSegments()) {
        assertEquals(messages, words.searchedId());
      }
      assertTrue(number(file, segments) < 8);
    }
    String found = "SELECT count(*) FROM message_words WHERE message_words MATCH '%s'";
    assertEquals(messages, number(file, found.formatted("squid")));
    assertEquals(1, number(file, found.formatted("w7")));
  }

  @Test
  void aRepeatedWordFindsItsMessageOnceAndIsRemovedWithIt() throws Exception {
    Path file = temp.resolve("words.db");
    String found = "SELECT count(*) FROM message_words WHERE message_words MATCH 'squid'";
    try (SearchFile words = SearchFile.open(file, "key", 0)) {
      words.inTransaction(() -> words.putWords(1, "squid ink squid -squ -squ"));
      assertEquals(1, number(file, found));
      words.inTransaction(() -> words.putWords(1, "ink ink"));
      assertEquals(0, number(file, found));
    }
  }
}

package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.sqlite.Sqlite.CheckpointMode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A read transaction makes the write-ahead log grow with every write, so a long one must be
/// aborted.
final class LongReadTest {
  private static final int CACHE_KIB = 100;
  private static final int MIB = 1 << 20;
  private static final int ROWS = 10_000;

  @TempDir private Path temp;

  private Sqlite writer;
  private Sqlite reader;

  @BeforeEach
  void open() {
    Path file = temp.resolve("test.db");
    writer = Sqlite.open(file, CACHE_KIB);
    writer.run("PRAGMA page_size=" + Schema.PAGE_BYTES);
    writer.run("PRAGMA journal_mode=WAL");
    writer.run("CREATE TABLE filling(bytes BLOB)");
    writer.run(
        "CREATE TABLE numbers AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d) SELECT i FROM n"
            .formatted(ROWS));
    reader = Sqlite.openQueryOnly(file, CACHE_KIB);
  }

  @AfterEach
  void close() {
    reader.close();
    writer.close();
  }

  /// Writes and runs a checkpoint, as a server does. Returns the length of the write-ahead log.
  private long write() {
    writer.run("DELETE FROM filling");
    writer.run("INSERT INTO filling VALUES (zeroblob(%d))".formatted(MIB));
    return writer.checkpoint(CheckpointMode.PASSIVE).pages() * Schema.PAGE_BYTES;
  }

  /// Reads all rows in one transaction, with a write after every hundredth.
  private void readWhileWriting(long[] longest) {
    reader
        .prepare("SELECT i FROM numbers")
        .visit(row -> {
          if (row.getLong(1) % 100 == 0) {
            longest[0] = Math.max(longest[0], write());
          }
          return true;
        });
  }

  @Test
  void theLogGrowsWithEveryWriteDuringARead() {
    long[] longest = {0};
    readWhileWriting(longest);
    assertTrue(longest[0] >= (long) ROWS / 100 * MIB, "at most " + longest[0]);
    write();
    assertTrue(write() < 4 * MIB);
  }

  @Test
  void aLongReadIsAbortedWhenTheLogHasGrownTooMuch() {
    long[] longest = {0};
    try (LongRead longRead = new LongRead(reader, 10 * MIB)) {
      assertFalse(longRead.run(() -> readWhileWriting(longest)));
      assertTrue(longest[0] <= 40 * MIB, "at most " + longest[0]);
      write();
      assertTrue(write() < 4 * MIB);
      assertTrue(
          longRead.run(() -> assertEquals(ROWS, reader.number("SELECT count(*) FROM numbers"))));
    }
  }
}

package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SqliteTest {
  private static final String ROWS = "SELECT count(*) FROM t";

  @TempDir Path temp;

  /// Exclusive mode is used on btrfs, where a full disk kills a process that writes to a
  /// memory-mapped file.
  @Test
  void anExclusiveConnectionNeedsNoSharedMemoryFile() {
    Path file = temp.resolve("a.db");
    try (Sqlite writer = Sqlite.open(file, true, 100, "journal_mode=WAL");
        Sqlite reader = Sqlite.open(file, true, 100, "query_only=ON")) {
      writer.run("CREATE TABLE t(a)");
      writer.run("BEGIN");
      writer.run("INSERT INTO t VALUES (1)");
      assertEquals(0, reader.number(ROWS));
      writer.run("COMMIT");
      assertEquals(1, reader.number(ROWS));
      assertFalse(Files.exists(temp.resolve("a.db-shm")));
    }
  }

  /// An operator has opened the file with `sqlite3`, and changed a row without committing.
  @Test
  void aWriterWaitsForTheTransactionOfAnotherProgram() {
    Path file = temp.resolve("a.db");
    try (Sqlite writer = Sqlite.open(file, 100, "journal_mode=WAL", "busy_timeout=1");
        Sqlite other = Sqlite.open(file, 100)) {
      writer.run("CREATE TABLE t(a)");
      other.begin();
      int[] locked = {0};
      writer.begin(() -> {
        if (++locked[0] == 3) {
          other.run("COMMIT");
        }
      });
      writer.run("INSERT INTO t VALUES (1)");
      writer.run("COMMIT");
      assertEquals(3, locked[0]);
    }
  }

  @Test
  void theWriteAheadLogShrinksAfterALongRead() throws IOException {
    Path file = temp.resolve("a.db");
    try (Sqlite writer = Sqlite.open(file, 100, "journal_mode=WAL", "synchronous=OFF");
        Sqlite reader = Sqlite.openQueryOnly(file, 100)) {
      writer.run("CREATE TABLE t(a)");
      reader.run("BEGIN");
      assertEquals(0, reader.number(ROWS));
      writer.run("INSERT INTO t VALUES (zeroblob(%d))".formatted(Sqlite.WAL_BYTES_KEPT));
      writer.checkpoint(Sqlite.CheckpointMode.PASSIVE);
      reader.run("COMMIT");
      assertTrue(Files.size(temp.resolve("a.db-wal")) > Sqlite.WAL_BYTES_KEPT);
      writer.checkpoint(Sqlite.CheckpointMode.PASSIVE);
      writer.run("INSERT INTO t VALUES (1)");
      assertEquals(Sqlite.WAL_BYTES_KEPT, Files.size(temp.resolve("a.db-wal")));
    }
  }
}

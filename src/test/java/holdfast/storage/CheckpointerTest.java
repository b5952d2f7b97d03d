package holdfast.storage;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.atLeast;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.SyncedFile;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.InstantSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checkpoints of the write-ahead log, and the fsyncs of the database file.
final class CheckpointerTest {
  private static final int CACHE_KIB = 100;
  private static final int MIB = 1 << 20;

  @TempDir private Path temp;

  private DataDirectory data;
  private Sqlite writer;
  private final SyncedFile file = mock(SyncedFile.class);

  @BeforeEach
  void open() throws Exception {
    data = DataDirectory.lock(temp.resolve("data"));
    writer = Sqlite.open(data.main(), CACHE_KIB);
    writer.run("PRAGMA journal_mode=WAL");
    writer.run("CREATE TABLE filling(bytes BLOB)");
  }

  @AfterEach
  void close() throws Exception {
    writer.close();
    data.close();
  }

  private void write(int bytes) {
    writer.run("INSERT INTO filling VALUES (zeroblob(%d))".formatted(bytes));
  }

  private Sqlite.WalState wal() {
    return writer.checkpoint(Sqlite.CheckpointMode.NOOP);
  }

  @Test
  void theBackgroundThreadSyncsWhatItCopied() throws Exception {
    write(2 * MIB);
    try (Checkpointer checkpointer = new Checkpointer(data.main(), file, InstantSource.system())) {
      checkpointer.start();
      await().untilAsserted(() -> verify(file).sync());
      assertEquals(wal().pages(), wal().copied());
      checkpointer.afterCommit(writer);
    }
  }

  @Test
  void theWriterFinishesTheCheckpointOfALongLog() throws Exception {
    write(33 * MIB);
    long before = wal().pages();
    try (Checkpointer checkpointer = new Checkpointer(data.main(), file, InstantSource.system())) {
      checkpointer.start();
      await().untilAsserted(() -> verify(file, atLeast(2)).sync());
      await()
          .until(() -> {
            write(1);
            checkpointer.afterCommit(writer);
            return wal().pages() < before;
          });
    }
    assertEquals(1, writer.number("SELECT count(*) FROM filling WHERE length(bytes) > 1"));
  }

  @Test
  void aFailedFsyncIsRethrownToTheWriter() throws Exception {
    DiskFailedException failure = new DiskFailedException("failed", new SQLException());
    doThrow(failure).when(file).sync();
    write(2 * MIB);
    try (Checkpointer checkpointer = new Checkpointer(data.main(), file, InstantSource.system())) {
      checkpointer.start();
      await().untilAsserted(() -> verify(file).sync());
      DiskFailedException told =
          assertThrows(
              DiskFailedException.class,
              () -> {
                await()
                    .until(() -> {
                      checkpointer.afterCommit(writer);
                      return false;
                    });
              });
      assertTrue(told.getMessage().contains("failed"));
    }
  }
}

package holdfast.storage.sqlite;

import static holdfast.storage.sqlite.PageFaults.flip;
import static holdfast.storage.sqlite.PageFaults.flipIn;
import static holdfast.storage.sqlite.PageFaults.runWithoutChecksums;
import static holdfast.storage.sqlite.Schema.PAGE_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.RawSql;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests connections to a database with page checksums.
final class PageChecksumsTest {
  private static final String LONG_TEXT = "x".repeat(6_000) + "middle" + "x".repeat(6_000);
  private static final String READ = "SELECT text FROM note";

  @TempDir private Path directory;
  private Path file;

  @BeforeEach
  void create() throws IOException {
    file = directory.resolve("test.db");
    PageStamp.createDatabase(file);
    try (Sqlite sqlite = open()) {
      assertTrue(sqlite.hasChecksums());
      sqlite.run("CREATE TABLE note(text TEXT)");
      sqlite.run("CREATE TABLE other(text TEXT)");
      sqlite.run("INSERT INTO note VALUES ('%s')".formatted(LONG_TEXT));
    }
  }

  private Sqlite open() {
    return Sqlite.open(file, 100, "journal_mode=WAL", "synchronous=OFF");
  }

  private static Path walOf(Path database) {
    return DataDirectory.withSuffix(database, "-wal");
  }

  private static void assertBadPage(Executable read) {
    assertTrue(assertThrows(DiskFailedException.class, read).isBadPage());
  }

  private static void assertIntact(Path database) {
    try (Sqlite sqlite = Sqlite.openReadOnly(database, 100)) {
      assertTrue(sqlite.hasChecksums());
      sqlite.checkPages();
    }
  }

  @Test
  void theTestAtStartupPassesAndLeavesNoFile() throws IOException {
    Path empty = Files.createDirectory(directory.resolve("empty"));
    assertEquals(Optional.empty(), PageChecksums.test(empty));
    Files.delete(empty);
    assertTrue(PageChecksums.test(empty).isPresent());
  }

  @ParameterizedTest
  @ValueSource(strings = {"mmap_size=0", "mmap_size=1000000"})
  void aFlippedBitInALongValueFailsTheRead(String pragma) throws IOException {
    flipIn(file, "middle");
    try (Sqlite sqlite = Sqlite.open(file, 100, pragma)) {
      assertBadPage(() -> sqlite.query(READ).list(row -> row.getString(1)));
    }
  }

  @Test
  void anInterruptedVirtualThreadReadsAndVerifies() throws Exception {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          Thread.currentThread().interrupt();
          assertEquals(List.of(LONG_TEXT), RawSql.strings(file, READ));
          flip(file, 3L * PAGE_BYTES + 100, 0);
          assertBadPage(() -> RawSql.strings(file, READ));
          return Thread.interrupted();
        });
    Thread.startVirtualThread(task);
    assertTrue(task.get());
  }

  @Test
  void aPageInTheWrongPlaceFailsTheRead() throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    // The empty table `other` overwrites `note`.
    System.arraycopy(bytes, 2 * PAGE_BYTES, bytes, PAGE_BYTES, PAGE_BYTES);
    Files.write(file, bytes);
    assertBadPage(() -> RawSql.strings(file, READ));
  }

  @Test
  void noFlippedBitInTheFirstPagesTurnsVerificationOff() throws IOException {
    byte[] head = Arrays.copyOf(Files.readAllBytes(file), PageStamp.HEAD_BYTES);
    for (int bit = 0; bit < head.length * Byte.SIZE; bit++) {
      byte[] flipped = head.clone();
      flipped[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      assertTrue(PageStamp.isInUse(ByteBuffer.wrap(flipped)), "bit " + bit);
    }
  }

  @Test
  void everyCorruptHeaderByteFailsTheRead() throws IOException {
    for (int offset = 0; offset < 100; offset++) {
      flip(file, offset, offset % Byte.SIZE);
      assertBadPage(() -> RawSql.strings(file, READ));
      flip(file, offset, offset % Byte.SIZE);
    }
  }

  @Test
  void aClearedReservedBytesFieldOrStampIsCorruption() throws IOException {
    byte[] intact = Files.readAllBytes(file);
    for (int[] range : new int[][] {{20, 21}, {PAGE_BYTES - 512, PAGE_BYTES}}) {
      byte[] bytes = intact.clone();
      Arrays.fill(bytes, range[0], range[1], (byte) 0);
      Files.write(file, bytes);
      assertBadPage(() -> RawSql.strings(file, READ));
    }
  }

  /// The cache is small, so SQLite also overwrites frames of the open transaction.
  @Test
  void anotherProgramCanRecoverAndCheckpointTheLogOfACrash() throws Exception {
    Path crashed = directory.resolve("crashed.db");
    try (Sqlite sqlite = open()) {
      sqlite.inTransaction(() -> {
        for (int i = 0; i < 50; i++) {
          sqlite.run("INSERT INTO other SELECT text FROM note");
        }
        sqlite.run("UPDATE other SET text = replace(text, 'x', 'y')");
      });
      sqlite.run("INSERT INTO other VALUES ('last')");
      Files.copy(file, crashed);
      Files.copy(walOf(file), walOf(crashed));
    }
    runWithoutChecksums(crashed, "PRAGMA wal_checkpoint(TRUNCATE)");
    assertIntact(crashed);
    assertEquals(List.of(51L), RawSql.longs(crashed, "SELECT count(*) FROM other"));
  }

  @Test
  void aCorruptPageInTheLogFailsTheReadBeforeAndAfterACheckpoint() throws IOException {
    try (Sqlite sqlite = open()) {
      sqlite.run("INSERT INTO other VALUES ('1000')");
      sqlite.run("UPDATE note SET text = 'changed'");
      flipIn(walOf(file), "1000");
      assertBadPage(() -> RawSql.strings(file, "SELECT text FROM other"));
      assertTrue(sqlite.tryTruncateWal());
    }
    assertBadPage(() -> RawSql.strings(file, "SELECT text FROM other"));
    assertEquals(List.of("changed"), RawSql.strings(file, READ));
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP TABLE other", "INSERT INTO other SELECT * FROM note", "VACUUM"})
  void anotherProgramThatWritesPageOneOutdatesTheChecksums(String change) throws Exception {
    runWithoutChecksums(file, change);
    try (Sqlite sqlite = open()) {
      assertFalse(sqlite.hasChecksums());
    }
    assertEquals(List.of(LONG_TEXT), RawSql.strings(file, READ));
  }
}

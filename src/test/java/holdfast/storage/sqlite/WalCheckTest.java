package holdfast.storage.sqlite;

import static holdfast.storage.sqlite.Schema.PAGE_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.storage.RandomChat;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.restore.StateFile;
import holdfast.storage.salvage.Salvage;
import holdfast.util.Cases;
import holdfast.util.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A database that is kept after a crash is the state after one commit, whatever has happened to
/// its write-ahead log. A crash alone never counts as corruption.
final class WalCheckTest {
  private static final int ROUNDS = Integer.getInteger("wal.rounds", Cases.of(50));
  private static final int HEADER_BYTES = 32;
  private static final int FRAME_HEADER_BYTES = 24;
  private static final int FRAME_BYTES = FRAME_HEADER_BYTES + PAGE_BYTES;
  private static final int SECTOR_BYTES = 512;
  private static final StoreSettings SETTINGS =
      new StoreSettings(16, 16 << 10).withClock(InstantSource.system(), false);

  @TempDir Path temp;
  private final RandomGenerator random = new SplittableRandom(Integer.getInteger("wal.seed", 1));
  private final ChatModel model = new ChatModel();
  private final RandomChat chat = new RandomChat(random, model);

  /// The rows after each commit, by applied index.
  private final Map<Long, Integer> states = new HashMap<>();

  private StoreFixture fixture;
  private Sqlite reader;

  @BeforeEach
  void open() {
    fixture = new StoreFixture(temp.resolve("data"), SETTINGS);
    reader = Sqlite.openQueryOnly(fixture.store.main.file(), 100);
    write(30);
  }

  @AfterEach
  void close() {
    reader.close();
    fixture.close();
  }

  private void write(int commits) {
    for (int i = 0; i < commits; i++) {
      Command command = chat.next();
      assertEquals(model.apply(command), fixture.write(command));
      states.put(fixture.store.appliedIndex(), rowsOf(reader));
    }
  }

  private static int rowsOf(Sqlite sqlite) {
    List<Integer> values = new ArrayList<>();
    for (Schema.Definition table : Schema.definitions(sqlite)) {
      if (table.isTable()) {
        sqlite
            .query("SELECT * FROM " + table.name())
            .visit(row -> {
              for (int column = row.getMetaData().getColumnCount(); column > 0; column--) {
                values.add(Arrays.hashCode(row.getBytes(column)));
              }
              return true;
            });
      }
    }
    return values.hashCode();
  }

  private Sqlite.WalState checkpoint(Sqlite.CheckpointMode mode) {
    return fixture.store.main.checkpoint(mode);
  }

  private byte[] bytes(String suffix) throws IOException {
    return Files.readAllBytes(DataDirectory.withSuffix(fixture.store.main.file(), suffix));
  }

  /// The files at a crash.
  ///
  /// @param synced the log as of its last fsync
  /// @param frames the number of frames in use
  private record Crash(byte[] database, byte[] wal, byte[] synced, int frames) {}

  /// Resets the log, writes, checkpoints, and perhaps writes more. A reader may limit the
  /// checkpoint, and the crash may interrupt it.
  private Crash crash() throws IOException {
    checkpoint(Sqlite.CheckpointMode.PASSIVE);
    write(1 + random.nextInt(4));
    byte[] before = bytes("");
    reader.run("BEGIN");
    reader.number("SELECT count(*) FROM state");
    try (Sqlite other = Sqlite.openQueryOnly(reader.file(), 100)) {
      Sqlite pinned = reader;
      reader = other;
      write(random.nextInt(3));
      checkpoint(Sqlite.CheckpointMode.PASSIVE);
      byte[] synced = bytes("-wal");
      byte[] database = bytes("");
      if (random.nextInt(4) == 0) {
        int copied = random.nextInt(before.length / PAGE_BYTES) * PAGE_BYTES;
        System.arraycopy(database, 0, before, 0, copied);
        database = before;
      } else {
        write(random.nextInt(4));
      }
      reader = pinned;
      reader.run("COMMIT");
      int frames = (int) checkpoint(Sqlite.CheckpointMode.NOOP).pages();
      return new Crash(database, bytes("-wal"), synced, frames);
    }
  }

  private Path place(byte[] database, byte[] wal) throws IOException {
    Path directory = temp.resolve("crashed");
    Directories.deleteRecursively(directory);
    Path file = Files.createDirectory(directory).resolve(DataDirectory.MAIN);
    Files.write(file, database);
    Files.write(DataDirectory.withSuffix(file, "-wal"), wal);
    return file;
  }

  private void assertIsOneState(Path file, String what) {
    try (Sqlite sqlite = Sqlite.openReadOnly(file, 100)) {
      long applied = sqlite.number("SELECT applied_index FROM state");
      assertEquals(states.get(applied), rowsOf(sqlite), what);
    }
  }

  @Test
  @Tag("slow")
  void aFlippedBitIsHarmlessOrReported() throws IOException {
    for (int round = 0; round < ROUNDS; round++) {
      Crash crash = crash();
      int frame = HEADER_BYTES + random.nextInt(crash.frames) * FRAME_BYTES;
      int last = HEADER_BYTES + (crash.frames - 1) * FRAME_BYTES;
      for (int offset :
          List.of(
              random.nextInt(HEADER_BYTES),
              frame + random.nextInt(FRAME_HEADER_BYTES),
              frame + random.nextInt(FRAME_BYTES),
              last + random.nextInt(FRAME_HEADER_BYTES),
              last + random.nextInt(FRAME_BYTES))) {
        byte[] wal = crash.wal.clone();
        wal[offset] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        Path file = place(crash.database, wal);
        WalCheck.Result result = WalCheck.run(file);
        if (result == WalCheck.Result.SUPERSEDED) {
          Files.delete(DataDirectory.withSuffix(file, "-wal"));
        }
        if (result != WalCheck.Result.MIXED) {
          assertIsOneState(file, "round %d, offset %d: %s".formatted(round, offset, result));
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void aPowerCutIsNoCorruption() throws IOException {
    for (int round = 0; round < ROUNDS; round++) {
      Crash crash = crash();
      assertEquals(WalCheck.Result.INTACT, WalCheck.run(place(crash.database, crash.wal)));
      for (int oneIn : List.of(2, 10, 50)) {
        byte[] wal = crash.wal.clone();
        byte[] old = Arrays.copyOf(crash.synced, wal.length);
        for (int at = 0; at < wal.length; at += SECTOR_BYTES) {
          if (random.nextInt(oneIn) == 0) {
            System.arraycopy(old, at, wal, at, Math.min(SECTOR_BYTES, wal.length - at));
          }
        }
        Path file = place(crash.database, wal);
        assertFalse(WalCheck.run(file).mixesPages(), "round " + round);
        WalCheck.dropBadStamp(file);
        assertIsOneState(file, "round " + round);
      }
    }
  }

  /// Copies the directory after four commits, and changes the copy's write-ahead log.
  private Path copyAfterCommits(boolean isCheckpointed, UnaryOperator<byte[]> fault)
      throws IOException {
    checkpoint(Sqlite.CheckpointMode.TRUNCATE);
    write(4);
    checkpoint(isCheckpointed ? Sqlite.CheckpointMode.PASSIVE : Sqlite.CheckpointMode.NOOP);
    Path file = place(bytes(""), fault.apply(bytes("-wal")));
    Path log = Files.createDirectory(file.resolveSibling(DataDirectory.LOG));
    for (Path one : Directories.list(fixture.directory.resolve(DataDirectory.LOG))) {
      Files.copy(one, log.resolve(one.getFileName()));
    }
    return file;
  }

  private static byte[] flipLastFrame(byte[] wal) {
    wal[wal.length - PAGE_BYTES / 2] ^= 1;
    return wal;
  }

  @Test
  void aPowerCutThatLosesOnlyTheLastStampCostsOneCommit() throws IOException {
    Path file =
        copyAfterCommits(
            false,
            wal -> {
              // Another stamp, which also leaves SQLite's checksum unchanged.
              ByteBuffer page = ByteBuffer.wrap(wal).slice(wal.length - PAGE_BYTES, PAGE_BYTES);
              page.put(0, (byte) ~page.get(0));
              PageStamp.write(page, PageStamp.UNNUMBERED);
              page.put(0, (byte) ~page.get(0));
              return wal;
            });
    try (SqliteStore store = StoreFixture.open(file.getParent(), SETTINGS)) {
      assertEquals(fixture.appended() - 1, store.appliedIndex());
      assertEquals(states.get(store.appliedIndex()), rowsOf(store.main));
    }
  }

  @Test
  void aLogThatHasLostItsCopiedEndIsReported() throws IOException {
    Path file = copyAfterCommits(true, wal -> Arrays.copyOf(wal, wal.length - FRAME_BYTES));
    assertTrue(WalCheck.run(file).mixesPages());
  }

  @Test
  void theDatabaseIsReplacedAndIsNotServedUntilTheLogIsApplied() throws IOException {
    Path directory = copyAfterCommits(true, WalCheckTest::flipLastFrame).getParent();
    for (int start = 0; start < 2; start++) {
      try (SqliteStore store = StoreFixture.open(directory, SETTINGS)) {
        assertEquals(0, store.appliedIndex());
        assertEquals(fixture.appended(), store.replayTarget());
      }
    }
  }

  @Test
  void aServerThatCannotReplayItsLogContinuesFromTheCheckpoint() throws IOException {
    while (fixture.store.compact(fixture.store.committedIndex(), 0).isEmpty()) {
      write(10);
    }
    Path file = copyAfterCommits(true, WalCheckTest::flipLastFrame);
    try (SqliteStore store = StoreFixture.open(file.getParent(), SETTINGS)) {
      assertEquals(fixture.appended(), store.appliedIndex());
      assertEquals(states.get(store.appliedIndex()), rowsOf(store.main));
    }
  }

  @Test
  void checkRejectsTheDatabaseAndSalvageLeavesItsLogOut() throws Exception {
    Path file = copyAfterCommits(true, WalCheckTest::flipLastFrame);
    assertThrows(StoreException.class, () -> StateFile.verified(file));
    assertTrue(Salvage.isNeeded(file));
    Path saved = temp.resolve("saved.db");
    assertFalse(Salvage.run(file, saved).isEmpty());
    assertEquals(fixture.appended(), StateFile.verified(saved).position().index());
  }

  @Test
  void aFailureToApplyIsBlamedOnTheDatabaseOnlyOnceAndOnlyAfterABadFrame() throws IOException {
    RuntimeException failure = new IllegalStateException("out of order");
    Path intact = copyAfterCommits(false, wal -> Arrays.copyOf(wal, wal.length - FRAME_BYTES));
    try (SqliteStore store = StoreFixture.open(intact.getParent(), SETTINGS)) {
      assertFalse(store.discardSuspected(failure));
    }
    Path torn = copyAfterCommits(false, WalCheckTest::flipLastFrame);
    try (SqliteStore store = StoreFixture.open(torn.getParent(), SETTINGS)) {
      assertEquals(fixture.appended() - 1, store.appliedIndex());
      assertTrue(store.discardSuspected(failure));
    }
    try (SqliteStore store = StoreFixture.open(torn.getParent(), SETTINGS)) {
      assertEquals(0, store.appliedIndex());
      assertFalse(store.discardSuspected(failure));
    }
  }
}

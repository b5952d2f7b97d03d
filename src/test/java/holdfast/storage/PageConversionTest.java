package holdfast.storage;

import static holdfast.storage.sqlite.PageFaults.runWithoutChecksums;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.PageFaults;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the start on a database that an older release has written. `ReleaseDataTest` does so with
/// the files of real releases.
final class PageConversionTest {
  private static final String ROOT_PAGES = "SELECT name || rootpage FROM sqlite_master ORDER BY 1";

  @TempDir private Path directory;

  private Path main() {
    return directory.resolve(DataDirectory.MAIN);
  }

  private void write(int commandVersion) {
    try (StoreFixture fixture = new StoreFixture(directory)) {
      fixture.write(TestCommands.bootstrap(1, "c0ffee", new byte[32]));
      fixture.write(new Command.Members(1, false, commandVersion));
      fixture.write(TimelineServer.register("ann", "1"));
    }
  }

  /// Writes page 1 and a row, as a program without checksums does. No page is added.
  private void runOtherProgram() throws Exception {
    runWithoutChecksums(
        main(), "CREATE VIEW other AS SELECT 1", "UPDATE account SET username = 'bob'");
  }

  private void assertStartsConverted() throws IOException {
    try (SqliteStore store = StoreFixture.open(directory, StoreSettings.defaults())) {
      assertEquals(Optional.empty(), store.whyUnverified());
      assertTrue(store.main.hasChecksums());
      store.main.checkPages();
      assertEquals(3, store.appliedIndex());
      assertTrue(store.reads().accountNamed("bob").isPresent());
    }
    assertEquals(
        List.of(),
        Directories.list(directory).stream()
            .filter(file -> file.getFileName().toString().matches("(damaged|converting).*"))
            .toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, Command.VERSION_1_2, Command.VERSION_1_5 - 1})
  void outdatedChecksumsAreRenewedInEverySchema(int commandVersion) throws Exception {
    write(commandVersion);
    runOtherProgram();
    assertFalse(hasChecksums());
    assertStartsConverted();
  }

  private boolean hasChecksums() {
    try (Sqlite sqlite = Sqlite.openQueryOnly(main(), 100)) {
      return sqlite.hasChecksums();
    }
  }

  @Test
  void anotherProgramThatCrashedBeforeItsFirstCheckpointIsNoticed() throws Exception {
    write(Command.VERSION_1_2);
    Path wal = DataDirectory.withSuffix(main(), "-wal");
    byte[] database = Files.readAllBytes(main());
    byte[] frames;
    // An open connection prevents the checkpoint when the other program closes.
    try (Sqlite _ = Sqlite.openQueryOnly(main(), 100)) {
      runOtherProgram();
      frames = Files.readAllBytes(wal);
    }
    Files.write(main(), database);
    Files.write(wal, frames);
    assertStartsConverted();
  }

  @Test
  void conversionKeepsRootPagesAndAnOperatorsOwnTables() throws Exception {
    write(Command.VERSION_1_5);
    runWithoutChecksums(
        main(),
        "UPDATE account SET username = 'bob'",
        "CREATE TABLE \"my notes\" AS SELECT 'kept' AS text",
        "CREATE VIEW mine AS SELECT text FROM \"my notes\"");
    List<String> rootPages = RawSql.strings(main(), ROOT_PAGES);
    runWithoutChecksums(main(), "VACUUM");
    assertStartsConverted();
    assertEquals(rootPages, RawSql.strings(main(), ROOT_PAGES));
    assertEquals(List.of("kept"), RawSql.strings(main(), "SELECT text FROM mine"));
  }

  @Test
  void anInterruptedConversionIsRepeated() throws Exception {
    write(Command.VERSION_1_2);
    runOtherProgram();
    Files.writeString(directory.resolve(PageConversion.DRAFT), "half a copy".repeat(1_000));
    assertStartsConverted();
  }

  /// The second value lets the conversion begin, and fills the disk during it.
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aFullDiskLeavesTheDatabaseUnchanged(int measurementsWithSpace) throws Exception {
    write(Command.VERSION_1_2);
    runOtherProgram();
    byte[] before = Files.readAllBytes(main());
    try (DataDirectory data = DataDirectory.lock(directory)) {
      SpareSpace space = new SpareSpace(directory);
      int[] left = {measurementsWithSpace};
      space.measureWith(() -> left[0]-- > 0 ? Long.MAX_VALUE : SpareSpace.RESERVE_BYTES);
      assertTrue(PageConversion.run(data, space).isPresent());
    }
    assertArrayEquals(before, Files.readAllBytes(main()));
    assertFalse(Files.exists(directory.resolve(PageConversion.DRAFT)));
    assertStartsConverted();
  }

  @Test
  void aMalformedDatabaseIsNotConverted() throws Exception {
    write(Command.VERSION_1_2);
    runOtherProgram();
    long page =
        RawSql.longs(main(), "SELECT rootpage FROM sqlite_master WHERE name = 'account'")
            .getFirst();
    // The number of rows in the page becomes 0.
    PageFaults.flip(main(), (page - 1) * Schema.PAGE_BYTES + 4, 0);
    byte[] before = Files.readAllBytes(main());
    try (DataDirectory data = DataDirectory.lock(directory)) {
      assertTrue(PageConversion.run(data, new SpareSpace(directory)).isPresent());
    }
    assertArrayEquals(before, Files.readAllBytes(main()));
  }
}

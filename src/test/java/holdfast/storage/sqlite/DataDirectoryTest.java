package holdfast.storage.sqlite;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.replication.log.HardState;
import holdfast.replication.log.Membership;
import holdfast.replication.log.StoredLog;
import holdfast.storage.DatabaseFile;
import holdfast.storage.RawSql;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.sqlite.StoreException.Kind;
import holdfast.util.Directories;
import holdfast.util.Processes;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Data directories that a store must reject or recover.
final class DataDirectoryTest {
  private static final Membership NO_MEMBERS = new Membership(0, List.of());

  @TempDir Path temp;

  private Path data() {
    return temp.resolve("a/b/data");
  }

  private Path main() {
    return data().resolve("holdfast.db");
  }

  private SqliteStore open() {
    return StoreFixture.open(data(), StoreSettings.defaults());
  }

  private StoreException rejection() {
    return assertThrows(
        StoreException.class,
        () ->
            SqliteStore.open(
                data(), StoreSettings.defaults(), StoreFixture.MEMBERSHIPS, StoreFixture.WRITES));
  }

  /// Opens a database as another program would, and changes it.
  private static void change(Path file, String... statements) {
    try (Sqlite sqlite = Sqlite.open(file, 100)) {
      for (String statement : statements) {
        sqlite.run(statement);
      }
    }
  }

  private static void overwrite(Path file, long at, byte[] bytes) throws IOException {
    try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
      access.seek(at);
      access.write(bytes);
    }
  }

  @Test
  void aDirectoryInUseIsRejectedWithTheProcessId() {
    SqliteStore store = open();
    StoreException taken = rejection();
    assertEquals(Kind.IN_USE, taken.kind());
    assertTrue(
        taken.getMessage().contains("process " + ProcessHandle.current().pid()),
        taken.getMessage());
    // The rejected attempt must not have released the first lock.
    assertEquals(Kind.IN_USE, rejection().kind());
    store.close();
    open().close();
  }

  @Test
  void aDirectoryMayHaveAnyName() throws IOException {
    Path odd = temp.resolve("what? 'a' 100%20 #1;x=\"y\"&mode=memory");
    for (int start = 1; start <= 2; start++) {
      try (SqliteStore store = StoreFixture.open(odd, StoreSettings.defaults())) {
        assertEquals(start - 1, store.storedLog(new Membership(0, List.of())).hardState().term());
        StoreFixture.save(store, new HardState(start, Optional.empty()));
      }
    }
    try (Stream<Path> made = Files.list(temp)) {
      assertEquals(List.of(odd), made.toList());
    }
  }

  @Test
  void onlyTheOwnerCanAccessTheFiles() throws IOException {
    try (SqliteStore store = open()) {
      StoreFixture.save(store, HardState.INITIAL);
      assertEquals(
          "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(data())));
      try (Stream<Path> files = Files.walk(data())) {
        List<Path> all = files.filter(Files::isRegularFile).toList();
        assertTrue(all.size() >= 5, () -> "with the write-ahead logs: " + all);
        for (Path file : all) {
          String permissions = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
          assertEquals("rw-------", permissions, file.toString());
        }
      }
    }
  }

  @Test
  void aDatabaseOfAnotherProgramIsRejectedUnchanged() throws IOException {
    Files.createDirectories(data());
    change(main(), "CREATE TABLE theirs(x)", "PRAGMA application_id=77");
    byte[] before = Files.readAllBytes(main());
    StoreException rejected = rejection();
    assertEquals(Kind.REJECTED, rejected.kind());
    assertTrue(rejected.getMessage().contains("another program (application id 77)"));
    assertTrue(Arrays.equals(before, Files.readAllBytes(main())));
  }

  @Test
  void aDatabaseWithoutAnApplicationIdIsRejected() throws IOException {
    Files.createDirectories(data());
    change(main(), "CREATE TABLE theirs(x)");
    StoreException rejected = rejection();
    assertEquals(Kind.REJECTED, rejected.kind());
    assertTrue(rejected.getMessage().contains("another program"), rejected.getMessage());
  }

  @Test
  void aNewerSchemaIsRejectedAndLeftUnchanged() throws IOException {
    open().close();
    int known = Schema.MAIN.version();
    change(main(), "PRAGMA user_version=" + (known + 1));
    byte[] before = Files.readAllBytes(main());
    StoreException rejected = rejection();
    assertEquals(Kind.REJECTED, rejected.kind());
    assertMentions(rejected.getMessage(), "schema version " + (known + 1), "up to " + known);
    assertTrue(Arrays.equals(before, Files.readAllBytes(main())));
  }

  @Test
  void anUnknownOldSchemaIsRejectedWithItsVersion() {
    open().close();
    change(main(), "PRAGMA user_version=0");
    StoreException rejected = rejection();
    assertEquals(Kind.REJECTED, rejected.kind());
    assertTrue(rejected.getMessage().contains("schema version 0"), rejected.getMessage());
  }

  @Test
  void aFileThatIsNotADatabaseIsRejectedUnchanged() throws IOException {
    Files.createDirectories(data());
    Files.writeString(main(), "my diary, do not delete");
    StoreException rejected = rejection();
    assertEquals(Kind.REJECTED, rejected.kind());
    assertTrue(rejected.getMessage().contains("corrupt"), rejected.getMessage());
    assertEquals("my diary, do not delete", Files.readString(main()));
  }

  private void writeThreeFiles(boolean compacts) {
    try (StoreFixture fixture = new StoreFixture(data(), new StoreSettings(64, 0))) {
      fixture.write(TestCommands.bootstrap(1, "c0ffee", new byte[32]));
      fixture.write(new Command.Noop());
      fixture.write(new Command.Noop());
      fixture.store.compact(compacts ? 2 : 0, 0);
    }
  }

  private List<Path> putAside() throws IOException {
    try (Stream<Path> files = Files.list(data())) {
      return files.filter(file -> file.getFileName().toString().matches("damaged-.*db")).toList();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "torn", "noise at the start", "noise in a table"})
  void identityAndLogSurviveTheLossOfTheDatabase(String how) throws IOException {
    writeThreeFiles(true);
    String key;
    StoredLog before;
    try (SqliteStore store = open()) {
      StoreFixture.append(store, List.of(StoreFixture.entry(4, StoreFixture.TERM, "members 3")));
      key = store.memberKey();
      before = store.storedLog(NO_MEMBERS);
    }
    byte[] noise = "noise".repeat(1000).getBytes(StandardCharsets.US_ASCII);
    switch (how) {
      case "deleted" -> Files.delete(main());
      case "torn" -> Files.write(main(), Arrays.copyOf(Files.readAllBytes(main()), 10_000));
      default -> overwrite(main(), how.endsWith("start") ? 0 : 9L * Schema.PAGE_BYTES, noise);
    }
    for (int start = 1; start <= 2; start++) {
      try (SqliteStore store = open()) {
        assertFalse(store.hasState());
        assertEquals(key, store.memberKey());
        assertEquals(Optional.of("c0ffee"), store.clusterId());
        assertEquals(before.last(), store.storedLog(NO_MEMBERS).last());
        assertEquals(how.equals("deleted") ? 0 : 1, putAside().size());
      }
    }
  }

  /// Leaves a database that its server has marked as corrupt because of a bad index page.
  private void markCorruptIndex(int servers) throws IOException {
    writeThreeFiles(true);
    try (SqliteStore store = open()) {
      StoreFixture.append(
          store, List.of(StoreFixture.entry(4, StoreFixture.TERM, "members " + servers)));
    }
    long page;
    try (Sqlite sqlite = Sqlite.open(main(), 100)) {
      page = sqlite.number("SELECT rootpage FROM sqlite_master WHERE name = 'ban_of_account'");
    }
    overwrite(main(), (page - 1) * Schema.PAGE_BYTES, new byte[Schema.PAGE_BYTES]);
    assertTrue(DatabaseFile.markIfCorrupt(new DiskFailedException(main(), "a bad page")));
  }

  /// Changes the size of the database file. The extension is sparse, and SQLite ignores everything
  /// after its pages.
  private void resize(long bytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(main().toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  private void outgrowTheDisk() throws IOException {
    resize(Files.getFileStore(data()).getTotalSpace() / Schema.PAGE_BYTES * Schema.PAGE_BYTES);
  }

  @Test
  void aSingleServerWithoutSpaceForARebuildKeepsItsDatabaseAndReportsIt() throws IOException {
    markCorruptIndex(1);
    long bytes = Files.size(main());
    outgrowTheDisk();
    StoreException rejected = rejection();
    assertEquals(Kind.DISK, rejected.kind());
    assertMentions(rejected.getMessage(), data().toString(), "MiB");
    assertEquals(List.of(), putAside());
    resize(bytes);
    try (SqliteStore store = open()) {
      assertEquals(3, store.appliedIndex());
    }
  }

  /// Leaves a single server's database with a flipped bit in a table that startup does not need.
  private void flipABitInATable(boolean compacts) throws IOException {
    writeThreeFiles(compacts);
    try (SqliteStore store = open()) {
      StoreFixture.append(store, List.of(StoreFixture.entry(4, StoreFixture.TERM, "members 1")));
    }
    long page =
        RawSql.longs(main(), "SELECT rootpage FROM sqlite_master WHERE name = 'reaction'")
            .getFirst();
    PageFaults.flip(main(), page * Schema.PAGE_BYTES - Schema.PAGE_BYTES / 2, 0);
  }

  private void assertKeepsItsCorruptDatabase() throws IOException {
    try (SqliteStore store = open()) {
      assertEquals(3, store.appliedIndex());
      assertTrue(store.indexCorruption().fault().isPresent());
      assertFalse(store.mayRebuildAlone());
    }
    assertEquals(List.of(), putAside());
  }

  @Test
  void aSingleServerKeepsACorruptDatabaseThatItsLogCannotRebuild() throws IOException {
    flipABitInATable(true);
    assertKeepsItsCorruptDatabase();
    assertKeepsItsCorruptDatabase();
  }

  @Test
  void aSingleServerReplaysItsLogOnlyWhenThereIsSpace() throws IOException {
    flipABitInATable(false);
    long bytes = Files.size(main());
    outgrowTheDisk();
    try (SqliteStore store = open()) {
      assertFalse(store.mayRebuildAlone());
    }
    CorruptionMarker.SUSPECTED.create(main());
    assertKeepsItsCorruptDatabase();
    resize(bytes);
    try (SqliteStore store = open()) {
      assertTrue(store.hasState());
      assertEquals(0, store.appliedIndex());
    }
    assertEquals(1, putAside().size());
  }

  @Test
  void aMemberWithoutSpaceForARebuildWaitsForASnapshot() throws IOException {
    markCorruptIndex(3);
    outgrowTheDisk();
    try (SqliteStore store = open()) {
      assertFalse(store.hasState());
      assertEquals(1, putAside().size());
    }
  }

  @Test
  void aCrashDuringARebuildDoesNotDiscardTheRebuiltDatabase() throws IOException {
    markCorruptIndex(1);
    // Make the marker a non-empty directory, so that startup fails just when it tries to delete it.
    Path mark = data().resolve("holdfast.db-damaged");
    Files.delete(mark);
    Files.createDirectories(mark.resolve("content"));
    assertEquals(Kind.DISK, rejection().kind());
    Directories.deleteRecursively(mark);
    Files.writeString(mark, "a bad page");
    try (SqliteStore store = open()) {
      assertEquals(3, store.appliedIndex());
    }
  }

  @Test
  void aLogWithAllEntriesReplacesTheDatabase() throws IOException {
    writeThreeFiles(false);
    Files.delete(main());
    try (SqliteStore store = open()) {
      assertTrue(store.hasState());
      assertEquals(0, store.appliedIndex());
      assertEquals(3, store.storedLog(NO_MEMBERS).commitIndex());
    }
  }

  @Test
  void aBackupReplacesTheDatabaseIfTheLogReachesBackToIt() throws Exception {
    try (StoreFixture fixture = new StoreFixture(data(), new StoreSettings(64, 0))) {
      fixture.write(TestCommands.bootstrap(1, "c0ffee", new byte[32]));
      for (int index = 1; index <= 3; index++) {
        fixture.store.snapshots().copyTo(temp.resolve("backup-" + index));
        fixture.write(new Command.Noop());
      }
      fixture.store.compact(2, 0);
    }
    for (int index = 1; index <= 3; index++) {
      Files.copy(temp.resolve("backup-" + index), main(), StandardCopyOption.REPLACE_EXISTING);
      try (SqliteStore store = open()) {
        assertEquals(index >= 2, store.hasState());
        assertEquals(4, store.savedCommitIndex());
      }
    }
  }

  @Test
  void aLogThatIsMissingOrOlderThanTheDatabaseIsRejected() throws IOException {
    open().close();
    Path older = Files.move(data().resolve("log"), temp.resolve("older"));
    assertTrue(rejection().getMessage().contains("may have lost a vote"));
    Directories.deleteRecursively(data());
    writeThreeFiles(false);
    Directories.deleteRecursively(data().resolve("log"));
    Files.move(older, data().resolve("log"));
    assertTrue(rejection().getMessage().contains("may have lost a vote"));
  }

  @Test
  void aMissingDatabaseWithAWriteAheadLogIsRejected() throws IOException {
    Files.createDirectories(data());
    Files.writeString(data().resolve("holdfast.db-wal"), "rest");
    StoreException rejected = rejection();
    assertEquals(Kind.REJECTED, rejected.kind());
    assertTrue(rejected.getMessage().contains("may have lost a vote"), rejected.getMessage());
  }

  @Test
  void anIncompletelyCreatedDirectoryCountsAsEmpty() throws IOException {
    Files.createDirectories(data());
    Files.createFile(main());
    try (SqliteStore store = open()) {
      assertEquals(32, store.memberKey().length());
    }
  }

  @Test
  void aPathThatCannotBeADirectoryIsADiskFailure() throws IOException {
    Files.createDirectories(data().getParent());
    Files.writeString(data(), "a file");
    assertEquals(Kind.DISK, rejection().kind());
  }

  @Test
  void aDirectoryLockedByAnotherProcessIsRejected() throws Exception {
    open().close();
    Process holder =
        Processes.start(
            new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "--enable-native-access=ALL-UNNAMED",
                    "-cp",
                    System.getProperty("java.class.path"),
                    CrashTest.Writer.class.getName(),
                    data().toString(),
                    "0")
                .redirectError(ProcessBuilder.Redirect.INHERIT));
    try {
      // It prints its first line once the store is open.
      assertEquals("open", holder.inputReader(StandardCharsets.UTF_8).readLine());
      StoreException taken = rejection();
      assertEquals(Kind.IN_USE, taken.kind());
      assertTrue(taken.getMessage().contains("process " + holder.pid()), taken.getMessage());
    } finally {
      holder.destroyForcibly();
      holder.waitFor();
    }
    try (SqliteStore store = open()) {
      assertEquals(Optional.empty(), store.clusterId());
    }
  }
}

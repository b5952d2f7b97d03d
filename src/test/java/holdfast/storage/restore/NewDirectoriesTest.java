package holdfast.storage.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.TestCommands;
import holdfast.storage.StoreFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An interrupted restore leaves either the old cluster or the new one.
final class NewDirectoriesTest {
  private static final Instant NOW = Instant.parse("2026-12-22T03:10:00Z");
  private static final DirectorySeeder.NewCluster NEW = DirectorySeeder.NewCluster.random(NOW);

  @TempDir Path temp;

  private Path directory(int server) {
    return temp.resolve("data/server-" + server);
  }

  private StateFile backup() throws Exception {
    Path file = temp.resolve("backup");
    if (!Files.exists(file)) {
      bootstrap(temp.resolve("source"), "backed-up");
      try (StoreFixture source = new StoreFixture(temp.resolve("source"))) {
        source.store.snapshots().copyTo(file);
      }
    }
    return StateFile.verified(file);
  }

  private static void bootstrap(Path directory, String clusterId) throws Exception {
    Files.createDirectories(directory.getParent());
    try (StoreFixture fixture = new StoreFixture(directory)) {
      fixture.write(TestCommands.bootstrap(1, clusterId, new byte[32]));
    }
  }

  private Optional<String> cluster(int server) throws Exception {
    return DirectorySummary.inspect(directory(server)).map(DirectorySummary::clusterId);
  }

  private NewDirectories written(int... servers) throws Exception {
    NewDirectories directories = NewDirectories.begin(temp.resolve("data"));
    for (int server : servers) {
      directories.add(directory(server), backup(), NEW);
    }
    return directories;
  }

  @Test
  void beforeTheCommitTheOldClusterIsUntouchedAndAnEmptyServerIsWarned() throws Exception {
    bootstrap(directory(1), "old");
    written(1, 2);
    assertEquals(Optional.empty(), NewDirectories.install(directory(1), NOW));
    assertEquals(Optional.empty(), NewDirectories.install(directory(2), NOW));
    assertEquals(Optional.of("old"), cluster(1));
    assertTrue(
        NewDirectories.describeNearbyData(directory(2)).orElseThrow().contains("run it again"));
  }

  @Test
  void afterTheCommitEachServerInstallsItsNewDatabase() throws Exception {
    bootstrap(directory(1), "old");
    written(1, 2).commit();
    Optional<Path> renamed = NewDirectories.install(directory(1), NOW);
    assertEquals(Optional.of(temp.resolve("data/server-1.old-20261222-031000")), renamed);
    assertEquals(
        Optional.of("old"),
        DirectorySummary.inspect(renamed.get()).map(DirectorySummary::clusterId));
    assertEquals(Optional.of(NEW.clusterId()), cluster(1));
    assertEquals(Optional.empty(), cluster(2));
    assertEquals(Optional.empty(), NewDirectories.install(directory(2), NOW));
    assertEquals(Optional.of(NEW.clusterId()), cluster(2));
    assertFalse(Files.exists(temp.resolve("data/restore-ready")));
    assertEquals(Optional.empty(), NewDirectories.install(directory(2), NOW), "only once");
  }

  @Test
  void anInterruptionAfterTheOldDirectoryWasRenamedIsCompleted() throws Exception {
    bootstrap(directory(1), "old");
    written(1).commit();
    Files.move(directory(1), temp.resolve("data/server-1.old-1"));
    assertEquals(Optional.empty(), NewDirectories.install(directory(1), NOW));
    assertEquals(Optional.of(NEW.clusterId()), cluster(1));
  }

  @Test
  void anInterruptionBetweenTheLogAndTheDatabaseIsCompleted() throws Exception {
    written(1).commit();
    Files.createDirectory(directory(1));
    Files.move(temp.resolve("data/restore-ready/server-1/log"), directory(1).resolve("log"));
    assertEquals(Optional.empty(), NewDirectories.install(directory(1), NOW));
    assertEquals(Optional.of(NEW.clusterId()), cluster(1));
  }

  @Test
  void anotherRestoreReplacesAnUnfinishedOne() throws Exception {
    written(1, 2);
    written(1).commit();
    NewDirectories.install(directory(1), NOW);
    NewDirectories.install(directory(2), NOW);
    assertEquals(Optional.of(NEW.clusterId()), cluster(1));
    assertEquals(Optional.empty(), cluster(2));
  }

  @Test
  void anEmptyServerFindsTheNewestRenamedDirectory() throws Exception {
    assertEquals(Optional.empty(), NewDirectories.describeNearbyData(directory(1)));
    for (String name : List.of("server-1.old-1", "server-1.old-2", "server-2.old-3")) {
      bootstrap(temp.resolve("data").resolve(name), "old");
    }
    Files.createDirectory(temp.resolve("data/server-1.old-4"));
    String found = NewDirectories.describeNearbyData(directory(1)).orElseThrow();
    assertTrue(found.contains("server-1.old-2: to use it"), found);
  }

  @Test
  void aSummaryCountsEntriesAndAccounts() throws Exception {
    assertEquals(Optional.empty(), DirectorySummary.inspect(directory(1)));
    Files.createDirectories(temp.resolve("data"));
    new StoreFixture(directory(1)).close();
    assertEquals(Optional.empty(), DirectorySummary.inspect(directory(1)), "never bootstrapped");
    bootstrap(directory(1), "old");
    DirectorySummary summary = DirectorySummary.inspect(directory(1)).orElseThrow();
    assertEquals(1, summary.logEntries());
    assertEquals(0, summary.accounts());
  }
}

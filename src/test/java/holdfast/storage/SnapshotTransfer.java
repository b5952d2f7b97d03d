package holdfast.storage;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Transfers snapshots between stores, as the servers do.
public final class SnapshotTransfer {
  private SnapshotTransfer() {}

  /// Returns all parts of a snapshot of the current state, without the log.
  public static List<SnapshotPart> snapshotOf(SqliteStore store) {
    return snapshotOf(store, false);
  }

  public static List<SnapshotPart> snapshotOf(SqliteStore store, boolean withLog) {
    List<SnapshotPart> parts = new ArrayList<>();
    try (SnapshotStore.Source source = store.snapshots().source(1, withLog)) {
      String reached = "";
      do {
        parts.add(source.next(reached, true).orElseThrow());
        reached = parts.getLast().to();
      } while (!parts.getLast().last());
    }
    return parts;
  }

  /// Simulates a crash during a snapshot installation.
  ///
  /// @param steps the number of completed steps, 0 to 3
  /// @param start opens and closes a copy of the directory, which supplies the results of those
  ///   steps
  public static void interruptInstall(Path directory, int steps, Consumer<Path> start)
      throws IOException {
    Path done = directory.resolveSibling("done-" + directory.getFileName());
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.toList()) {
        Files.copy(file, done.resolve(directory.relativize(file)));
      }
    }
    start.accept(done);
    if (Files.exists(done.resolve("rescued.db"))) {
      // The record of the move is deleted only by a startup that gets further.
      try (Sqlite main = Sqlite.openReadOnly(done.resolve("holdfast.db"), 100);
          Sqlite rescued = Sqlite.open(done.resolve("rescued.db"), 100)) {
        rescued.run(
            "INSERT INTO move VALUES (%d)".formatted(main.number("SELECT applied_id FROM state")));
      }
    }
    for (String name : List.of("rescued.db", "log", "holdfast.db").subList(0, steps)) {
      if (Files.exists(done.resolve(name))) {
        Directories.deleteRecursively(directory.resolve(name));
        Files.move(done.resolve(name), directory.resolve(name));
      }
    }
    if (steps == 3) {
      Files.delete(directory.resolve("snapshot-ready.db"));
    }
  }

  /// Receives all parts, and schedules the snapshot for installation at the next startup.
  public static LogPosition receive(SqliteStore store, List<SnapshotPart> parts) throws Exception {
    for (SnapshotPart part : parts) {
      store.snapshots().add(part);
    }
    LogPosition position = store.snapshots().prepare(store.clusterId());
    store.snapshots().installAtNextStart();
    return position;
  }
}

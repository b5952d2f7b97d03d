package holdfast.storage;

import holdfast.replication.log.Membership;
import holdfast.storage.log.LogFiles;
import holdfast.storage.restore.BackupChecksum;
import holdfast.storage.restore.StateFile;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides whether a cluster's only member can rebuild its database without losing a write. It can
/// if its log is complete or reaches back to a backup, and its disk has space for a second
/// database.
public final class LogReplay {
  /// For a server without daily backups.
  public static final LogReplay WITHOUT_BACKUPS = new LogReplay(List::of);

  private static final int CACHE_KIB = 256;
  private static final Logger log = LoggerFactory.getLogger(LogReplay.class);

  private final Backups backups;

  /// Lists the backups that may be used.
  public interface Backups {
    List<Path> newestFirst() throws IOException;
  }

  public LogReplay(Backups backups) {
    this.backups = backups;
  }

  /// Returns whether the log names no other member, which could send a snapshot.
  static boolean isOnlyMember(LogFiles entries) {
    List<Membership> known = entries.storedLog(new Membership(0, List.of()), 0).memberships();
    return known.isEmpty() || known.getLast().members().size() == 1;
  }

  /// Returns whether `isPossible` is likely to be true, without verifying a backup.
  boolean seemsPossible(LogFiles entries, DataDirectory data) {
    return hasSpace(data)
        && (entries.start().index() == 0 || continued(entries).findAny().isPresent());
  }

  boolean isPossible(LogFiles entries, DataDirectory data) {
    return hasSpace(data) && (entries.start().index() == 0 || backupFor(entries).isPresent());
  }

  /// The corrupt file is kept, so the new database needs as much space again.
  private static boolean hasSpace(DataDirectory data) {
    return new SpareSpace(data.directory()).bytes() >= data.main().toFile().length();
  }

  /// Returns the newest intact backup that the log continues.
  Optional<StateFile> backupFor(LogFiles entries) {
    return continued(entries).flatMap(backup -> verified(backup).stream()).findFirst();
  }

  private Stream<Path> continued(LogFiles entries) {
    try {
      return backups.newestFirst().stream().filter(backup -> continues(entries, backup));
    } catch (IOException e) {
      log.warn("cannot list the backups: {}", e.toString());
      return Stream.empty();
    }
  }

  private static boolean continues(LogFiles entries, Path backup) {
    try (Sqlite sqlite = Sqlite.openReadOnly(backup, CACHE_KIB)) {
      SnapshotState state = SnapshotState.of(sqlite);
      return state.clusterId().equals(entries.cluster().id()) && entries.has(state.position());
    } catch (DiskFailedException e) {
      logSkipped(backup, e.getMessage());
      return false;
    }
  }

  private static Optional<StateFile> verified(Path backup) {
    BackupChecksum checksum = BackupChecksum.compare(backup);
    if (checksum.failed()) {
      logSkipped(backup, checksum.text());
      return Optional.empty();
    }
    try {
      return Optional.of(StateFile.verified(backup));
    } catch (IOException | StoreException e) {
      logSkipped(backup, e.getMessage());
      return Optional.empty();
    }
  }

  private static void logSkipped(Path backup, String reason) {
    log.warn("cannot rebuild the database from {}: {}", backup, reason);
  }
}

package holdfast.server;

import holdfast.server.cluster.ScheduledBackups;
import holdfast.server.cluster.SnapshotManager;
import holdfast.server.request.AdminHandler;
import java.time.Duration;

/// Components whose threads read the store. They must be closed before it.
record StoreReaders(AdminHandler admin, SnapshotManager snapshots, ScheduledBackups backups) {
  /// Time to wait for each component when the process ends.
  private static final Duration END_MAX = Duration.ofSeconds(2);

  /// Time to wait when this process opens the directory again: a file closed later would release
  /// the new locks of SQLite (POSIX locks belong to the process). The threads check for
  /// interruption after each step, so this bound is never reached.
  private static final Duration END_ANEW_MAX = Duration.ofDays(1);

  /// Ends the threads and waits for them.
  void close(boolean opensAgain) {
    Duration atMost = opensAgain ? END_ANEW_MAX : END_MAX;
    admin.close(atMost);
    snapshots.close(atMost);
    backups.close(atMost);
  }
}

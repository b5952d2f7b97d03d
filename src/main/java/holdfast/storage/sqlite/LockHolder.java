package holdfast.storage.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/// The process that has locked a server's data directory. Its id is read from the lock file only
/// while the lock is held, so a stale or reused process id is never mistaken for a running server.
///
/// @param pid empty if the process holds the lock but has not written its id yet
public record LockHolder(OptionalLong pid) {
  /// Returns the process that has locked `directory`, if any. Does not modify the directory.
  public static Optional<LockHolder> of(Path directory) throws IOException {
    return Files.isDirectory(directory) ? DataDirectory.lockHolder(directory) : Optional.empty();
  }

  public boolean isProcess(long id) {
    return pid.isPresent() && pid.getAsLong() == id;
  }

  /// Returns a description such as `process 4711`.
  @Override
  public String toString() {
    return pid.isPresent() ? "process " + pid.getAsLong() : "another process";
  }
}

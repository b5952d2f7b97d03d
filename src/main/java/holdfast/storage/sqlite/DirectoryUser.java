package holdfast.storage.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/// The process that has a server's data directory open. It is found through the lock on the
/// directory, so a changed clock or a reused process id does not matter.
///
/// @param pid empty while the process holds the lock but has not written its id yet
public record DirectoryUser(OptionalLong pid) {
  /// Returns the process that has `directory` open, if any. Changes nothing.
  public static Optional<DirectoryUser> of(Path directory) throws IOException {
    return Files.isDirectory(directory) ? DataDirectory.user(directory) : Optional.empty();
  }

  public boolean isProcess(long id) {
    return pid.isPresent() && pid.getAsLong() == id;
  }

  /// For example `process 4711`.
  @Override
  public String toString() {
    return pid.isPresent() ? "process " + pid.getAsLong() : "another process";
  }
}

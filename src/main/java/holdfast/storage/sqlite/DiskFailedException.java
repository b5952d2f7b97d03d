package holdfast.storage.sqlite;

import holdfast.util.ProcessEnd.DataLoss;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;

/// Thrown when the disk fails or a file is corrupt. After a failed fsync, earlier writes may be
/// lost even if a second fsync succeeds. The server must therefore stop immediately, without
/// retrying or acknowledging anything else.
public final class DiskFailedException extends RuntimeException implements DataLoss {
  private static final long serialVersionUID = 1L;

  private final transient Optional<Path> corruptFile;

  /// Creates an exception for a failed disk operation.
  public DiskFailedException(String message, Throwable cause) {
    super(message, cause);
    corruptFile = Optional.empty();
  }

  /// Creates an exception for a corrupt `file`. The message is used as it is.
  DiskFailedException(Path file, String message, Throwable cause) {
    super(message, cause);
    corruptFile = Optional.of(file);
  }

  /// Creates an exception for a corrupt `file`. The message is prefixed with the path.
  public DiskFailedException(Path file, String message) {
    super(file + ": " + message);
    corruptFile = Optional.of(file);
  }

  /// Returns the corrupt file, or empty if the failure is not caused by corruption.
  public Optional<Path> corruptFile() {
    return corruptFile;
  }

  /// Returns whether the failure is only an invalid value in one row. Other servers may store the
  /// same invalid value, so a snapshot or a reindex may not help. Only comparing the rows across
  /// servers shows whether this server is at fault.
  public boolean isInvalidRow() {
    return corruptFile.isPresent() && getCause() instanceof RuntimeException;
  }

  /// Returns whether SQLite rejected a page, because it is malformed or fails its checksum.
  public boolean isBadPage() {
    return corruptFile.isPresent() && getCause() instanceof SQLException;
  }

  /// Returns advice for the operator if the log is corrupt. Other failures need no advice, because
  /// a restart may fix them: startup replaces a corrupt database, and a failed disk may work again
  /// by then.
  @Override
  public Optional<String> remedy() {
    return corruptFile
        .filter(file -> file.resolveSibling("").endsWith(DataDirectory.LOG))
        .map(file -> DataDirectory.corruptionError(file, getMessage()).getMessage());
  }
}

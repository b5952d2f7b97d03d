package holdfast.storage.sqlite;

import holdfast.util.ProcessEnd.DataLoss;
import java.nio.file.Path;
import java.util.Optional;

/// The disk or a file on it failed. After a failed sync, earlier writes may be lost although a
/// second sync succeeds. So the server must stop at once, without retrying or acknowledging
/// anything more.
public final class DiskFailedException extends RuntimeException implements DataLoss {
  private static final long serialVersionUID = 1L;

  private final transient Optional<Path> damagedFile;

  /// An operation of the disk failed.
  public DiskFailedException(String message, Throwable cause) {
    super(message, cause);
    damagedFile = Optional.empty();
  }

  /// The content of `file` is damaged.
  DiskFailedException(Path file, String message, Throwable cause) {
    super(message, cause);
    damagedFile = Optional.of(file);
  }

  /// The content of `file` is damaged.
  public DiskFailedException(Path file, String message) {
    super(file + ": " + message);
    damagedFile = Optional.of(file);
  }

  /// The damaged file, if a file's content is the reason.
  public Optional<Path> damagedFile() {
    return damagedFile;
  }

  /// Whether only a value of one row is invalid. Copies may have the same value, so neither a copy
  /// nor new indexes are a remedy; a comparison of the rows finds out.
  public boolean isInvalidRow() {
    return damagedFile.isPresent() && getCause() instanceof RuntimeException;
  }

  /// Only for the log: a database is replaced by the next start, and a disk that was gone may be
  /// back.
  @Override
  public Optional<String> remedy() {
    return damagedFile
        .filter(file -> file.resolveSibling("").endsWith(DataDirectory.LOG))
        .map(file -> DataDirectory.damaged(file, getMessage()).getMessage());
  }
}

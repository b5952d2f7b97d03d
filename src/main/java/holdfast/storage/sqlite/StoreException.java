package holdfast.storage.sqlite;

import holdfast.util.FileOwner;
import java.nio.file.AccessDeniedException;

/// Thrown when a data directory, snapshot or backup cannot be used. The message tells the operator
/// what to do.
public final class StoreException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Kind kind;

  public StoreException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public StoreException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /// Returns an exception of kind `REJECTED`.
  public static StoreException rejected(String message) {
    return new StoreException(Kind.REJECTED, message);
  }

  /// Returns an exception of kind `DISK`, with the reason from `cause` appended to the message.
  public static StoreException disk(String message, Exception cause) {
    // The message of an AccessDeniedException is only a path.
    String reason =
        cause instanceof AccessDeniedException denied
            ? FileOwner.describe(denied)
            : cause.getMessage();
    return new StoreException(Kind.DISK, message + ": " + reason, cause);
  }

  public Kind kind() {
    return kind;
  }

  /// The kind of failure; each has its own exit status.
  public enum Kind {
    /// Another process uses the directory.
    IN_USE,
    /// The content belongs to another program, is newer than this program, or is corrupt. Nothing
    /// was changed.
    REJECTED,
    /// The disk failed, or the current user lacks permission.
    DISK
  }
}

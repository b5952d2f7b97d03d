package holdfast.storage.sqlite;

/// Thrown when the disk is full. The open transaction is lost. `SqliteStore.rollback` restores the
/// state before that transaction, and the store is usable again once there is space.
public final class DiskFullException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public DiskFullException(String message, Throwable cause) {
    super(message, cause);
  }
}

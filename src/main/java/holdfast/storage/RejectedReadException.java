package holdfast.storage;

/// Thrown when a read cannot run now, but may succeed if retried. The possible causes are that the
/// store is closing, the caller was interrupted, its turn is no longer wanted, or the disk is too
/// full to commit the writes that the read depends on.
public final class RejectedReadException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean behind;

  RejectedReadException(String message, boolean behind) {
    super(message);
    this.behind = behind;
  }

  /// Returns whether the read was rejected because this server's database lacks recent writes. If
  /// so, the client should try another server.
  public boolean isBehind() {
    return behind;
  }
}

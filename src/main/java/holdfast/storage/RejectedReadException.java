package holdfast.storage;

/// Thrown when a read cannot run now: too many reads are waiting, the store is closing, the caller
/// was interrupted, or a full disk delays data that the read must see. A retry may succeed.
public final class RejectedReadException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean behind;

  RejectedReadException(String message, boolean behind) {
    super(message);
    this.behind = behind;
  }

  /// Returns whether this server lacks data that the read must see. If so, the client should try
  /// another server.
  public boolean isBehind() {
    return behind;
  }
}

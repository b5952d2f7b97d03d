package holdfast.storage;

/// A read was not started: too many reads are waiting, the store is closing, the caller was
/// interrupted, or a full disk delays data that the read must see. The same read may succeed later.
public final class RejectedReadException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean behind;

  RejectedReadException(String message, boolean behind) {
    super(message);
    this.behind = behind;
  }

  /// Whether this server lacks data that the read must see, so that only another server can answer
  /// soon.
  public boolean isBehind() {
    return behind;
  }
}

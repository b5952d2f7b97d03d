package holdfast.api;

/// Thrown for a request that is invalid regardless of the cluster's state; the client gets
/// BAD_REQUEST. The exception's message gives the name of the invalid field but never its value,
/// because the message may be logged.
public final class InvalidRequestException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  public InvalidRequestException(String message) {
    super(message);
  }

  /// Omits the stack trace, which is expensive to fill in. Invalid requests are common, and must
  /// not cost more than valid ones.
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}

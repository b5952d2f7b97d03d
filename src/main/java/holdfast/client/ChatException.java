package holdfast.client;

import holdfast.api.ErrorCode;
import holdfast.wire.ServerFrame;
import java.time.Duration;

/// A failed request.
public abstract sealed class ChatException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean outcomeUnknown;

  ChatException(String message, boolean outcomeUnknown) {
    super(message);
    this.outcomeUnknown = outcomeUnknown;
  }

  /// Returns true if the request may have taken effect, or still may: it was sent, but no response
  /// arrived.
  public boolean outcomeUnknown() {
    return outcomeUnknown;
  }

  /// A request that a server rejected, or that the client rejected without sending it because it is
  /// invalid.
  public static final class Rejected extends ChatException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    private final Duration retryAfter;

    Rejected(ErrorCode code, String message, boolean outcomeUnknown, Duration retryAfter) {
      super(message, outcomeUnknown);
      this.code = code;
      this.retryAfter = retryAfter;
    }

    /// Rejects a request without sending it.
    public Rejected(String message) {
      this(ErrorCode.BAD_REQUEST, message, false, Duration.ZERO);
    }

    Rejected(ServerFrame.Error error, boolean outcomeUnknown) {
      this(
          error.code().orElse(ErrorCode.INTERNAL),
          error.message(),
          outcomeUnknown,
          error.retryDelay(Duration.ZERO));
    }

    /// Returns how long to wait before retrying, or zero if the server did not say.
    public Duration retryAfter() {
      return retryAfter;
    }

    /// Returns the protocol's error code, or INTERNAL if this client does not know the code that
    /// the server sent.
    public ErrorCode code() {
      return code;
    }
  }

  /// No server responded before the request timed out, or the client was closed.
  public static final class Timeout extends ChatException {
    private static final long serialVersionUID = 1L;

    /// The client's state when the request timed out.
    public final Availability availability;

    Timeout(String message, boolean outcomeUnknown, Availability availability) {
      super(message, outcomeUnknown);
      this.availability = availability;
    }
  }
}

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

  /// Returns true if the request may have taken effect, or may still do so: it was sent and not
  /// answered.
  public boolean outcomeUnknown() {
    return outcomeUnknown;
  }

  /// A request refused by a server, or by the client because every server would refuse it.
  public static final class Refused extends ChatException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    private final Duration retryAfter;

    Refused(ErrorCode code, String message, boolean outcomeUnknown, Duration retryAfter) {
      super(message, outcomeUnknown);
      this.code = code;
      this.retryAfter = retryAfter;
    }

    Refused(ServerFrame.Error error, boolean outcomeUnknown) {
      this(
          error.code().orElse(ErrorCode.INTERNAL),
          error.message(),
          outcomeUnknown,
          error.retryDelay(Duration.ZERO));
    }

    /// How long the server will go on refusing, if it said so; else zero.
    public Duration retryAfter() {
      return retryAfter;
    }

    /// The protocol's error code; INTERNAL for codes unknown to this version.
    public ErrorCode code() {
      return code;
    }
  }

  /// No server answered while the request was repeated, or the client was closed.
  public static final class Timeout extends ChatException {
    private static final long serialVersionUID = 1L;

    Timeout(String message, boolean outcomeUnknown) {
      super(message, outcomeUnknown);
    }
  }
}

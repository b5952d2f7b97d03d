package holdfast.api.service;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import java.util.OptionalLong;

/// The answer to a request.
public sealed interface Response {
  /// It was done.
  record Ok(OkPayload payload) implements Response {}

  /// It was refused. Also tells a client what concerns no request, such as the end of its login.
  ///
  /// @param message a sentence for people
  /// @param retryAfterMs when to repeat the request, if the service knows
  record Rejected(ErrorCode code, String message, OptionalLong retryAfterMs) implements Response {
    public Rejected(ErrorCode code, String message) {
      this(code, message, OptionalLong.empty());
    }
  }
}

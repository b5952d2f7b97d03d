package holdfast.api.service;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import java.util.OptionalLong;

/// The response to a request.
public sealed interface Response {
  /// The request succeeded.
  record Ok(OkPayload payload) implements Response {}

  /// The request was rejected. Also used for errors that belong to no request, such as a revoked
  /// login.
  ///
  /// @param message a human-readable explanation
  /// @param retryAfterMs how long the client should wait before it retries, if that is known
  record Rejected(ErrorCode code, String message, OptionalLong retryAfterMs) implements Response {
    public Rejected(ErrorCode code, String message) {
      this(code, message, OptionalLong.empty());
    }
  }
}

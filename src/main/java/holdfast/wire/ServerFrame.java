package holdfast.wire;

import holdfast.api.ErrorCode;
import holdfast.api.ServerEvent;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/// A frame that a client has received from a server.
public sealed interface ServerFrame {
  /// A successful response. The type of the payload depends on the request; `ClientCodec.payload`
  /// parses it.
  ///
  /// @param id the request's id as JSON text
  /// @param payload the raw JSON object
  record Ok(Optional<String> id, byte[] payload) implements ServerFrame {}

  /// An error response. An error without an `id` belongs to no request; it usually says why the
  /// server is closing the connection.
  ///
  /// @param name the error code as received
  /// @param code the parsed error code, or empty if this release does not know it
  /// @param retry whether the same request may succeed later or on another server
  @SuppressWarnings("AvoidCommonTypeNames") // the protocol's name; always written ServerFrame.Error
  record Error(
      Optional<String> id,
      String name,
      Optional<ErrorCode> code,
      String message,
      boolean retry,
      OptionalLong retryAfterMs)
      implements ServerFrame {
    /// Returns how long to wait before a retry: the delay that the server requested, but at least
    /// `minimum`.
    public Duration retryDelay(Duration minimum) {
      Duration requested = Duration.ofMillis(retryAfterMs.orElse(0));
      return requested.compareTo(minimum) > 0 ? requested : minimum;
    }
  }

  record Pushed(ServerEvent event) implements ServerFrame {}

  /// A frame of an unknown type, from a newer server. Clients ignore it.
  record Unknown(String type) implements ServerFrame {}
}

package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;

/// The reason why there is no link to a server.
///
/// @param text the explanation and what to do, worded to follow the server's name, such as "is
///   starting"
/// @param code the name of a [Cause], or empty if the cause is unknown. It is a string, so that a
///   later release can add causes
public record NoLink(
    @JsonProperty("why") String text,
    @JsonProperty("why_code") @JsonInclude(NON_EMPTY) String code) {
  /// The server's process is not running.
  public static final NoLink DOWN = new NoLink(Cause.DOWN, "is down: start it");

  /// What prevents the link.
  public enum Cause {
    /// The server's machine refuses connections, so its process is not running.
    DOWN,
    /// The server's machine does not respond.
    UNREACHABLE,
    /// The server accepts connections, but is not ready for the handshake.
    STARTING,
    /// The server is running, but an operator must correct its address, secret or release.
    MISCONFIGURED,
    /// The server has exited after it was rejected.
    REJECTED
  }

  public NoLink(Cause cause, String text) {
    this(text, cause.name());
  }

  /// Returns whether the server shows no sign of running.
  public boolean meansDown() {
    return is(Cause.DOWN) || is(Cause.UNREACHABLE) || is(Cause.REJECTED);
  }

  /// Returns whether the link is missing because of `cause`.
  public boolean is(Cause cause) {
    return code.equals(cause.name());
  }
}

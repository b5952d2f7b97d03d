package holdfast.node.status;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.replication.log.Member;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/// The result of a health check.
///
/// @param healthy whether the server responds, knows a primary, and is not far behind
public record ServerHealth(boolean healthy, String message) {
  /// The maximum lag of a healthy server. A server that is further behind would show outdated data
  /// to its clients.
  static final Duration LAG_MAX = Duration.ofSeconds(10);

  /// Evaluates a server's own STATUS response.
  ///
  /// @param status empty if the server does not respond
  /// @param livenessOnly whether to check only that the server responds. Use this for a probe that
  ///   restarts unhealthy servers, because a restart would not fix the faults reported in STATUS.
  public static ServerHealth of(
      Member member, Optional<OkPayload.Status> status, boolean livenessOnly) {
    Optional<ServerStatus> own = status.flatMap(response -> response.row(member.id()));
    if (own.isEmpty()) {
      return new ServerHealth(
          false,
          "server %s is not available: no response from %s port %d"
              .formatted(member.id(), member.host(), member.clientPort()));
    }
    String role = own.get().role().toLowerCase(Locale.ROOT);
    if (livenessOnly) {
      return new ServerHealth(true, "server %s responds, as %s".formatted(member.id(), role));
    }
    if (status.get().fault().isPresent()) {
      return new ServerHealth(false, status.get().fault().get());
    }
    if (status.get().avoided()) {
      // Of the reasons for avoiding a server, only lag may come without a warning.
      return new ServerHealth(
          false,
          "server %s responds but sends its clients to other servers: %s"
              .formatted(
                  member.id(),
                  status
                      .get()
                      .warning()
                      .map(all -> all.replace("\n", "; "))
                      .or(status.get()::why)
                      .orElse("it is far behind the primary")));
    }
    Optional<String> primary = status.get().primary();
    if (primary.isEmpty()) {
      return new ServerHealth(
          false,
          "server %s responds but accepts no writes: %s"
              .formatted(member.id(), status.get().why().orElse("no server is elected")));
    }
    if (own.get().lagMs() > LAG_MAX.toMillis()) {
      return new ServerHealth(
          false,
          "server %s responds but is %d s behind"
              .formatted(member.id(), own.get().lagMs() / 1_000));
    }
    return new ServerHealth(
        true,
        "server %s is serving as %s; server %s is primary"
            .formatted(member.id(), role, primary.get()));
  }
}

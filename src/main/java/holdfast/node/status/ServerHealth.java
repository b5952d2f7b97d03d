package holdfast.node.status;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.replication.log.Member;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/// Whether a server can serve clients, and why.
///
/// @param serves it answers, knows a primary, and is not far behind
public record ServerHealth(boolean serves, String sentence) {
  /// Maximum lag. A server further behind shows old data.
  static final Duration LAG_MAX = Duration.ofSeconds(10);

  /// Judges a server by its own STATUS; empty if it does not answer.
  ///
  /// @param answersOnly only check that it answers: a restart repairs none of the faults that it
  ///   can report
  public static ServerHealth of(
      Member member, Optional<OkPayload.Status> status, boolean answersOnly) {
    Optional<ServerStatus> own = status.flatMap(answer -> answer.row(member.id()));
    if (own.isEmpty()) {
      return new ServerHealth(
          false,
          "server %s is not available: no answer from %s port %d"
              .formatted(member.id(), member.host(), member.clientPort()));
    }
    String role = own.get().role().toLowerCase(Locale.ROOT);
    if (answersOnly) {
      return new ServerHealth(true, "server %s answers, as %s".formatted(member.id(), role));
    }
    if (status.get().fault().isPresent()) {
      return new ServerHealth(false, status.get().fault().get());
    }
    if (status.get().avoided()) {
      return new ServerHealth(
          false,
          "server %s answers but sends its clients to other servers: %s"
              .formatted(
                  member.id(),
                  status
                      .get()
                      .warning()
                      .map(all -> all.replace("\n", "; "))
                      .or(status.get()::why)
                      .orElse("")));
    }
    Optional<String> primary = status.get().primary();
    if (primary.isEmpty()) {
      return new ServerHealth(
          false,
          "server %s answers but accepts no writes: %s"
              .formatted(member.id(), status.get().why().orElse("no server is elected")));
    }
    if (own.get().lagMs() > LAG_MAX.toMillis()) {
      return new ServerHealth(
          false,
          "server %s answers but is %d s behind".formatted(member.id(), own.get().lagMs() / 1_000));
    }
    return new ServerHealth(
        true,
        "server %s serves, as %s; server %s is primary"
            .formatted(member.id(), role, primary.get()));
  }
}

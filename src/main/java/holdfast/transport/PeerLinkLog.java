package holdfast.transport;

import holdfast.util.Durations;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Logs when a peer cannot be reached, why, and when it can again, however often it is dialled in
/// between. Owned by the dialler's thread.
final class PeerLinkLog {
  /// A peer that is away for longer needs an operator. A restart takes less.
  static final long RESTART_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /// Different reasons, and short links, that are logged in one outage.
  static final int REASONS_MAX = 8;

  private static final Logger log = LoggerFactory.getLogger(PeerLinkLog.class);

  /// The server and its address.
  private String peer;

  /// The reasons logged in this outage.
  private final Set<String> reasons = new HashSet<>();

  private Optional<String> end = Optional.empty();
  private long sinceNanos;
  private boolean warned;

  /// Links in this outage that did not last.
  private int links;

  PeerLinkLog(PeerLinks.PeerAddress address, long nowNanos) {
    this.peer = text(address);
    this.sinceNanos = nowNanos;
  }

  /// The peer was reached at another address.
  void onMoved(PeerLinks.PeerAddress address) {
    log.info("{} is now {}", peer, text(address));
    peer = text(address);
  }

  private static String text(PeerLinks.PeerAddress address) {
    return "server %d at %s:%d".formatted(address.id(), address.host(), address.port());
  }

  /// @param restarted whether another process answers than before
  void onLinked(boolean restarted, long nowNanos) {
    if (links++ >= REASONS_MAX) {
      return;
    }
    String after = Durations.format(nowNanos - sinceNanos);
    if (end.isPresent()) {
      log.info(
          "linked to {} again after {}; {}",
          peer,
          after,
          restarted ? "it has restarted" : "the last link ended: " + end.get());
    } else {
      log.info("linked to {}", peer);
    }
  }

  /// @param lasted false: it ended soon, as if it had not been there
  void onEnded(String why, boolean lasted, long nowNanos) {
    if (!lasted) {
      onFailed(Level.INFO, why, nowNanos);
      return;
    }
    end = Optional.of(why);
    sinceNanos = nowNanos;
    reasons.clear();
    links = 0;
    warned = false;
  }

  /// An attempt to link failed.
  ///
  /// @param level WARN for what does not mend itself
  void onFailed(Level level, String reason, long nowNanos) {
    if (reasons.size() < REASONS_MAX && reasons.add(reason)) {
      log.atLevel(level).log("no link to {}: {}", peer, reason);
    }
    if (!warned && nowNanos - sinceNanos >= RESTART_NANOS_MAX) {
      warned = true;
      log.warn(
          "no link to {} for {}: {}; check its process, its machine and the network",
          peer,
          Durations.format(nowNanos - sinceNanos),
          reason);
    }
  }
}

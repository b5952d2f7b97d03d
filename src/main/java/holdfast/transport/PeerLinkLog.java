package holdfast.transport;

import holdfast.util.Durations;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Logs the start, the cause and the end of a peer's outage, without logging every failed attempt.
/// Owned by the dialer's thread.
final class PeerLinkLog {
  /// The longest outage that a normal restart can explain. A longer outage is logged as a warning.
  static final long RESTART_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /// Maximum number of distinct reasons, and of short-lived links, that are logged per outage.
  static final int REASONS_MAX = 8;

  private static final Logger log = LoggerFactory.getLogger(PeerLinkLog.class);

  /// The peer's id and address, as they appear in the log.
  private String peer;

  /// The reasons logged in this outage.
  private final Set<String> reasons = new HashSet<>();

  private Optional<String> end = Optional.empty();
  private long sinceNanos;
  private boolean warned;

  /// The number of short-lived links in this outage.
  private int links;

  PeerLinkLog(PeerLinks.PeerAddress address, long nowNanos) {
    this.peer = text(address);
    this.sinceNanos = nowNanos;
  }

  /// Logs that the peer was reached at a new address.
  void onMoved(PeerLinks.PeerAddress address) {
    log.info("{} is now {}", peer, text(address));
    peer = text(address);
  }

  private static String text(PeerLinks.PeerAddress address) {
    return "server %d at %s:%d".formatted(address.id(), address.host(), address.port());
  }

  /// @param restarted whether the peer is a different process than on the previous link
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

  /// @param lasted false if the link was so short-lived that it counts as a failed attempt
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

  /// Records a failed attempt to link.
  ///
  /// @param level WARN if the failure will persist until an operator fixes it
  void onFailed(Level level, String reason, long nowNanos) {
    if (reasons.size() < REASONS_MAX && reasons.add(reason)) {
      log.atLevel(level).log("no link to {}: {}", peer, reason);
    }
    if (!warned && nowNanos - sinceNanos >= RESTART_NANOS_MAX) {
      warned = true;
      log.warn(
          "no link to {} for {}: {}; check that server's process and machine, and the network",
          peer,
          Durations.format(nowNanos - sinceNanos),
          reason);
    }
  }
}

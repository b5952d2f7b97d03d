package holdfast.node.status;

import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.util.Durations;
import holdfast.util.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Writes a log message when this server loses its primary, and another when it learns of the next
/// primary. The first message gives the reason, and the second says how long there was no primary.
/// Failed elections in between are not logged. Also records both events in the [ElectionHistory].
/// Owned by the replica thread.
public final class ElectionLog {
  private static final Logger log = LoggerFactory.getLogger(ElectionLog.class);

  private final ServerId self;
  private final MonotonicClock monotonic;
  private final ElectionHistory history;

  /// The primary that was last logged, or empty if no primary is known. `term` is the term in which
  /// it was logged.
  private Optional<ServerId> primary = Optional.empty();

  private long term;

  /// The time of the last contact with `primary`.
  private long lastContactNanos;

  /// The time at which this server lost its last primary. Empty while there is a primary, and until
  /// the first primary is known.
  private Optional<Long> lostNanos = Optional.empty();

  /// Whether the process of `primary` is known to have exited.
  private boolean hasExited;

  /// The server to which `primary` is handing over its role, or empty if no hand-over is in
  /// progress. If this server is the one handing over, the field holds this server's own id instead
  /// of the target's, and only shows that a hand-over is in progress.
  private Optional<ServerId> successor = Optional.empty();

  /// The voters that granted their vote to this server, in `votesTerm`.
  private final Set<ServerId> votes = new TreeSet<>();

  private long votesTerm;

  /// The time at which this server stepped down because too few voters responded. Cleared when the
  /// next heartbeat ack arrives.
  private Optional<Long> steppedDownNanos = Optional.empty();

  /// When each voter last acknowledged a heartbeat from this server.
  private final Map<ServerId, Long> lastAckNanos = new TreeMap<>();

  public ElectionLog(ServerId self, MonotonicClock monotonic, ElectionHistory history) {
    this.history = history;
    this.self = self;
    this.monotonic = monotonic;
  }

  // ---- messages, seen before the core handles them

  public void onHeartbeat(ServerId from) {
    if (primary.equals(Optional.of(from))) {
      lastContactNanos = monotonic.nanos();
    }
  }

  /// Records a heartbeat ack. This server may have stepped down since it sent the heartbeat.
  public void onHeartbeatAck(ServerId from) {
    long now = monotonic.nanos();
    lastAckNanos.put(from, now);
    if (steppedDownNanos.isPresent()) {
      log.info(
          "server {} responded late: {} after this server stepped down",
          from,
          Durations.format(now - steppedDownNanos.get()));
      steppedDownNanos = Optional.empty();
    }
  }

  public void onMessage(ServerId from, PeerMessage message) {
    if (message instanceof PeerMessage.TakeOver) {
      successor = Optional.of(self);
    } else if (message instanceof PeerMessage.RequestVote vote && vote.takeOver()) {
      successor = Optional.of(from);
    }
  }

  public void onVote(ServerId from, PeerMessage.VoteResponse vote) {
    // Late votes of earlier terms do not count.
    if (vote.supports() && !vote.preVote() && vote.term() >= votesTerm) {
      if (vote.term() > votesTerm) {
        votes.clear();
        votesTerm = vote.term();
      }
      votes.add(from);
    }
  }

  public void onLinkDown(ServerId peer) {
    onHeartbeat(peer);
  }

  public void onPeerDied(ServerId peer) {
    hasExited |= primary.equals(Optional.of(peer));
  }

  // ---- changes

  /// Logs any change of primary. Called after each step of the core.
  public void afterStep(Replica replica) {
    Optional<ServerId> next = replica.primary();
    if (next.equals(primary) && (next.isEmpty() || replica.term() == term)) {
      if (replica.handingOver()) {
        successor = Optional.of(self);
      } else if (replica.role() == Role.PRIMARY) {
        successor = Optional.empty();
      }
      return;
    }
    if (primary.isPresent()) {
      onLost(replica, primary.get());
    }
    primary = next;
    term = replica.term();
    if (next.isPresent()) {
      onElected(replica, next.get());
    }
  }

  private void onLost(Replica replica, ServerId lost) {
    long now = monotonic.nanos();
    boolean isSelf = lost.equals(self);
    lostNanos = Optional.of(isSelf ? now : lastContactNanos);
    Membership membership = replica.membership();
    String why;
    if (successor.isPresent()) {
      why =
          isSelf
              ? "it is transferring the role"
              : "it is transferring the role to server " + successor.get();
    } else if (hasExited) {
      why = "its process has exited";
    } else if (replica.higherTimelinePrimary().isPresent()) {
      why =
          "server %s is primary of a later timeline"
              .formatted(replica.higherTimelinePrimary().get());
    } else if (!isSelf && replica.primary().isPresent()) {
      why =
          "server %s was elected in term %s"
              .formatted(replica.primary().get(), Timeline.termText(replica.term()));
    } else if (!isSelf) {
      why = "no heartbeat for " + Durations.format(now - lastContactNanos);
    } else if (replica.term() > term) {
      why = "another server started an election in term " + Timeline.termText(replica.term());
    } else {
      steppedDownNanos = Optional.of(now);
      why =
          "fewer than %d of %d voters acknowledged its heartbeats in time: %s"
              .formatted(
                  membership.quorum(), membership.voters().size(), describeAcks(replica, now));
    }
    history.onLost(now - lostNanos.get(), why);
    log.atLevel(successor.isPresent() ? Level.INFO : Level.WARN)
        .log("server {} is no longer primary in term {}: {}", lost, Timeline.termText(term), why);
  }

  /// Describes when each other voter last responded.
  private String describeAcks(Replica replica, long now) {
    List<String> acks = new ArrayList<>();
    for (ServerId voter : replica.membership().voters()) {
      Long ackNanos = lastAckNanos.get(voter);
      if (!voter.equals(self)) {
        acks.add(
            ackNanos == null
                ? "server %s has not responded".formatted(voter)
                : "server %s last responded %s ago"
                    .formatted(voter, Durations.format(now - ackNanos)));
      }
    }
    return String.join(", ", acks);
  }

  private void onElected(Replica replica, ServerId elected) {
    long now = monotonic.nanos();
    boolean isSelf = elected.equals(self);
    Optional<Long> gapNanos = lostNanos.map(since -> now - since);
    String gap = gapNanos.map(nanos -> "; no primary for " + Durations.format(nanos)).orElse("");
    history.onElected(term, elected, isSelf ? voters() : Set.of(), gapNanos);
    log.info(
        "{} in term {}: server {} is primary{}{}",
        replica.role(),
        Timeline.termText(term),
        elected,
        isSelf ? ", elected by " + votersText(replica.membership()) : "",
        gap);
    lastContactNanos = now;
    lostNanos = Optional.empty();
    steppedDownNanos = Optional.empty();
    hasExited = false;
    successor = Optional.empty();
  }

  /// Returns the voters that elected this server.
  private Set<ServerId> voters() {
    Set<ServerId> all = new TreeSet<>(votesTerm == term ? votes : Set.of());
    all.add(self);
    return all;
  }

  private String votersText(Membership membership) {
    Set<ServerId> all = voters();
    return "%d of %d voters (%s)"
        .formatted(
            all.size(),
            membership.voters().size(),
            all.stream().map(ServerId::toString).collect(Collectors.joining(", ")));
  }
}

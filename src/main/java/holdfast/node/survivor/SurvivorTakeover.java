package holdfast.node.survivor;

import holdfast.config.ConfigParsers;
import holdfast.node.members.ChangeResult;
import holdfast.node.status.Condition;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.util.ClusterTime;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets this server continue alone as the last survivor (docs/DESIGN.md), either when the core
/// determines that no acknowledged write can be lost, or at an operator's request. Also creates the
/// related warnings. Owned by the replica thread.
public final class SurvivorTakeover {
  /// How long an operator's request may take before it fails.
  static final long REQUEST_TIMEOUT_NANOS = 3_000_000_000L;

  private static final Logger log = LoggerFactory.getLogger(SurvivorTakeover.class);

  private final ServerId self;
  private final Replica replica;
  private final Optional<Duration> takeover;
  private final BooleanSupplier rejected;
  private final ClusterTime stamp;
  private final MonotonicClock monotonic;
  private Optional<OperatorRequest> operatorRequest = Optional.empty();

  private record OperatorRequest(CompletableFuture<ChangeResult> result, long deadlineNanos) {}

  /// @param takeover the value of `survivor.takeover`, or empty if this server never continues
  ///   alone
  /// @param rejected whether this server may have been removed, or its cluster replaced, which
  ///   prevents an automatic take-over
  /// @param stamp supplies the timestamp of the next entry
  public SurvivorTakeover(
      ServerId self,
      Replica replica,
      Optional<Duration> takeover,
      BooleanSupplier rejected,
      ClusterTime stamp,
      MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.self = self;
    this.replica = replica;
    this.takeover = takeover;
    this.rejected = rejected;
    this.stamp = stamp;
  }

  /// Returns the event that makes the core create a new timeline if this server must now continue
  /// alone, and empty otherwise.
  public Optional<Event> onTime(long now) {
    completeRequest(now);
    if (takeover.isEmpty() || replica.role() == Role.PRIMARY) {
      return Optional.empty();
    }
    boolean isForced = operatorRequest.isPresent();
    if (rejected.getAsBoolean() && !isForced) {
      return Optional.empty();
    }
    Optional<Membership> membership =
        isForced ? replica.forcedSoloMembership() : replica.soloMembership();
    if (membership.isPresent() && isForced) {
      log.warn(
          "server {} continues alone at an operator's request; it lacks any writes that are stored only on the other servers",
          self);
    } else if (membership.isPresent()) {
      log.warn(
          "server {} has had no contact with the other voter for {}, so it continues alone; no acknowledged write is lost",
          self,
          takeover.map(Duration::toMillis).map(ConfigParsers::durationText).orElse(""));
    }
    return membership.map(next -> createTimeline(next, isForced));
  }

  /// Returns an event that starts a new timeline, later than the timeline of server `primary`.
  ///
  /// This is needed when `primary` returns after being absent for longer than the log is retained.
  /// This server cannot join the timeline of `primary` then, so `primary` has to join the new
  /// timeline (DESIGN, rule 33). Returns empty unless this server is a voter, because a learner may
  /// be far behind. So may a voter that was rolled back.
  public Optional<Event> outrank(ServerId primary) {
    Optional<Membership> membership =
        takeover.isEmpty()
                || rejected.getAsBoolean()
                || !replica.membership().counts(self)
                || replica.isRolledBack()
            ? Optional.empty()
            : replica.forcedSoloMembership();
    membership.ifPresent(_ ->
        log.warn(
            "server {} was absent for longer than the log is retained, so its timeline cannot be joined; server {} creates a later timeline, which the returning server will join",
            primary,
            self));
    return membership.map(next -> createTimeline(next, true));
  }

  private Event createTimeline(Membership membership, boolean isForced) {
    return new Event.TimelineProposed(
        CommandCodec.members(stamp.millis(), membership, true), isForced);
  }

  // ---- requests of operators

  /// Handles an operator's request that this server continue alone. `result` is completed on the
  /// replica thread.
  public void continueAlone(CompletableFuture<ChangeResult> result) {
    Optional<String> rejection = rejection();
    if (isAlone()) {
      result.complete(new ChangeResult.Done());
    } else if (rejection.isPresent()) {
      result.complete(new ChangeResult.Rejected(rejection.get()));
    } else {
      operatorRequest =
          Optional.of(new OperatorRequest(result, monotonic.nanos() + REQUEST_TIMEOUT_NANOS));
    }
  }

  private Optional<String> rejection() {
    if (takeover.isEmpty()) {
      return Optional.of(
          "survivor.takeover is off at server %s; use `restore` to create a new cluster from the remaining data"
              .formatted(self));
    }
    if (operatorRequest.isPresent()) {
      return Optional.of("another operator's request to continue alone is still in progress");
    }
    if (replica.isSolo()) {
      return Optional.empty();
    }
    return existingPrimary()
        .or(() ->
            replica.forcedSoloMembership().isEmpty()
                ? Optional.of("server %s has not joined its cluster yet".formatted(self))
                : Optional.empty());
  }

  /// Returns true if this server is the primary and only voter of a timeline, and has committed an
  /// entry of its own term.
  private boolean isAlone() {
    return replica.isSolo() && replica.committedInOwnTerm();
  }

  /// Returns a rejection message if there is a primary, because this server must not continue alone
  /// while a primary exists. Returns empty otherwise.
  private Optional<String> existingPrimary() {
    return replica
        .higherTimelinePrimary()
        .map("server %s is primary of a later timeline, which this server is joining"::formatted)
        .or(() ->
            replica
                .primary()
                .map("server %s is primary: no server needs to continue alone"::formatted));
  }

  private void completeRequest(long now) {
    operatorRequest
        .flatMap(request -> resultOf(request, now))
        .ifPresent(result -> {
          operatorRequest.orElseThrow().result().complete(result);
          operatorRequest = Optional.empty();
        });
  }

  private Optional<ChangeResult> resultOf(OperatorRequest request, long now) {
    if (isAlone()) {
      return Optional.of(new ChangeResult.Done());
    }
    boolean late = now - request.deadlineNanos() >= 0;
    if (replica.isSolo()) {
      return late
          ? Optional.of(
              new ChangeResult.Unknown(
                  "server %s will continue alone as soon as its disk accepts writes; see its log"
                      .formatted(self)))
          : Optional.empty();
    }
    return existingPrimary()
        .or(() ->
            late
                ? Optional.of("server %s cannot continue alone; see its log".formatted(self))
                : Optional.empty())
        .<ChangeResult>map(ChangeResult.Rejected::new);
  }

  // ---- warnings

  /// Returns warnings about reduced redundancy. The list is empty unless this server is primary.
  public List<Condition> warnings() {
    if (takeover.isEmpty() || replica.role() != Role.PRIMARY) {
      return List.of();
    }
    List<ServerId> absent = absent();
    List<ServerId> voters = replica.membership().voters();
    if (replica.isSolo()) {
      return List.of(new Condition.Alone(self, withoutVote(), absent));
    }
    return !absent.isEmpty() && voters.size() == 2
        ? List.of(new Condition.WithoutVote(self, absent, voters, takeover.get()))
        : List.of();
  }

  private List<ServerId> withoutVote() {
    return replica.membership().members().stream()
        .filter(member -> !member.voter())
        .map(Member::id)
        .toList();
  }

  /// Returns the non-voting members that are down.
  private List<ServerId> absent() {
    return withoutVote().stream().filter(id -> !replica.isUp(id)).toList();
  }

  /// Returns advice on how this server can continue alone if the other servers stay down. STATUS
  /// appends it to the explanation of why there is no primary.
  public Optional<Condition> advice() {
    if (takeover.isEmpty() || replica.higherTimelinePrimary().isPresent()) {
      return Optional.empty();
    }
    if (replica.canGoSoloOnceSilent()) {
      List<ServerId> others =
          replica.membership().voters().stream().filter(voter -> !voter.equals(self)).toList();
      return Optional.of(new Condition.TakeoverPending(self, others, takeover.get()));
    }
    return replica.forcedSoloMembership().map(_ -> new Condition.TakeoverNeedsOperator(self));
  }
}

package holdfast.node.members;

import holdfast.node.status.Condition;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules.ChangeStep;
import holdfast.transport.PeerLinks.Rejection;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the cluster's membership. Submits the changes requested at this server to the current
/// primary, and retries until they complete. On the primary, proposes changes, records the key of
/// each new member, and promotes learners that have caught up. Also maintains links to the current
/// members, and detects that this server was removed. Owned by the replica thread.
public final class MembershipManager {
  /// Maximum number of pending changes at this server. Further changes are rejected.
  static final int PENDING_MAX = 64;

  /// How long a change may take before its outcome is reported as unknown.
  static final long CHANGE_TIMEOUT_NANOS = 10_000_000_000L;

  /// Interval at which a pending membership change is sent to the primary again.
  static final long RETRY_INTERVAL_NANOS = 100_000_000L;

  /// How long STATUS keeps showing a warning about a server from another cluster, counted from that
  /// server's last connection.
  static final long FOREIGN_WARNING_NANOS = 10_000_000_000L;

  /// Maximum number of connected non-members that this server dials. No membership is larger.
  static final int NON_MEMBERS_DIALLED_MAX = Membership.MEMBERS_MAX;

  private static final Logger log = LoggerFactory.getLogger(MembershipManager.class);

  private final ServerId self;
  private final Replica replica;
  private final Peers peers;
  private final ClusterClock clock;
  private final DedupFreezePolicy freeze;
  private final MonotonicClock monotonic;
  private final Consumer<Rejection> onRejected;
  private final Map<Long, PendingChange> pendingChanges = new LinkedHashMap<>();
  private final Map<ServerId, String> peerKeys = new TreeMap<>();

  /// The address that each connected peer advertised in its handshake. `followAddresses` compares
  /// these addresses with the addresses in the membership.
  private final Map<ServerId, PeerIdentity.Address> reached = new TreeMap<>();

  /// The servers that have a link to this server, oldest link first.
  private final Map<ServerId, PeerIdentity> inbound = new LinkedHashMap<>();

  private final CommandVersions versions;
  private final Set<ServerId> dropped = new TreeSet<>();

  private final PeerRejections rejections = new PeerRejections();

  /// The servers that belong to other clusters.
  private final Map<ServerId, ForeignServer> foreignServers = new TreeMap<>();

  /// The committed membership when `logCommitted` last ran, or empty before its first run.
  private Optional<Membership> logged = Optional.empty();

  private Optional<List<Member>> dialled = Optional.empty();
  private long lastChangeId;

  /// @param seenNanos the time of the last connection
  private record ForeignServer(long seenNanos, Condition condition) {}

  private static final class PendingChange {
    private final MemberChange change;
    private final CompletableFuture<ChangeResult> result;
    private final long deadlineNanos;
    private long nextAttemptNanos;
    private String why = "there is no primary";

    PendingChange(MemberChange change, CompletableFuture<ChangeResult> result, long now) {
      this.change = change;
      this.result = result;
      this.deadlineNanos = now + CHANGE_TIMEOUT_NANOS;
      this.nextAttemptNanos = now;
    }
  }

  /// @param versions the command versions that the members can read
  /// @param onRejected called with the reason when this server must stop because the cluster
  ///   rejects it
  public MembershipManager(
      Replica replica,
      Peers peers,
      ClusterClock clock,
      DedupFreezePolicy freeze,
      CommandVersions versions,
      MonotonicClock monotonic,
      Consumer<Rejection> onRejected) {
    this.monotonic = monotonic;
    this.self = replica.self();
    this.replica = replica;
    this.peers = peers;
    this.clock = clock;
    this.freeze = freeze;
    this.versions = versions;
    this.onRejected = onRejected;
  }

  /// Returns the member keys that other servers presented in their handshakes.
  public Map<ServerId, String> peerKeys() {
    return peerKeys;
  }

  public CommandVersions versions() {
    return versions;
  }

  public void onHandshake(ServerId peer, PeerIdentity identity) {
    rejections.onLinkUp(peer);
    peerKeys.put(peer, identity.memberKey());
    versions.onHandshake(peer, identity.commandVersions().max());
    identity.address().ifPresent(address -> reached.put(peer, address));
  }

  public void onLinkDown(ServerId peer) {
    rejections.onLinkDown(peer);
    reached.remove(peer);
    // A server with another data directory may be added under this id later.
    if (!replica.jointMembership().contains(peer)) {
      peerKeys.remove(peer);
    }
  }

  /// Records that this server has admitted a link from `peer`. Unlike `onHandshake`, this does not
  /// show that `peer` accepts this server.
  public void onInboundUp(ServerId peer, PeerIdentity identity) {
    inbound.put(peer, identity);
  }

  /// Records that the link from `peer` has ended.
  public void onInboundDown(ServerId peer) {
    inbound.remove(peer);
  }

  /// Requests an address change in the membership for each member that this server has reached at a
  /// new address. The primary does this for the backups' addresses, and the backups do it for the
  /// primary's address.
  private void followAddresses() {
    for (Member member : replica.membership().members()) {
      ServerId id = member.id();
      PeerIdentity.Address address = reached.get(id);
      boolean isOurs = replica.role() == Role.PRIMARY || replica.primary().equals(Optional.of(id));
      if (address == null || !isOurs || !replica.membership().isBootstrapped()) {
        continue;
      }
      reached.remove(id);
      MemberChange.Move move =
          new MemberChange.Move(id, address.host(), address.clientPort(), address.peerPort());
      if (!member.sameAddress(
          member.movedTo(address.host(), address.clientPort(), address.peerPort()))) {
        CompletableFuture<ChangeResult> result = new CompletableFuture<>();
        var _ =
            result.thenAccept(outcome -> {
              if (outcome instanceof ChangeResult.Unknown) {
                reached.putIfAbsent(id, address);
              }
            });
        request(move, result);
      }
    }
  }

  /// Queues a membership change that was requested at this server, to be submitted to the primary.
  /// `result` is completed on the replica thread.
  public void request(MemberChange change, CompletableFuture<ChangeResult> result) {
    if (pendingChanges.size() >= PENDING_MAX) {
      result.complete(
          new ChangeResult.Rejected("too many membership changes are pending at server " + self));
      return;
    }
    pendingChanges.put(++lastChangeId, new PendingChange(change, result, monotonic.nanos()));
  }

  public boolean hasPendingChanges() {
    return !pendingChanges.isEmpty();
  }

  /// Processes pending changes, and returns events for the core.
  ///
  /// @param joining whether this server has no data yet and an existing cluster accepts it
  public List<Event> onTime(long now, boolean joining) {
    List<Event> events = new ArrayList<>();
    logCommitted();
    followAddresses();
    Iterator<Map.Entry<Long, PendingChange>> each = pendingChanges.entrySet().iterator();
    while (each.hasNext()) {
      Map.Entry<Long, PendingChange> entry = each.next();
      PendingChange one = entry.getValue();
      if (now - one.deadlineNanos >= 0) {
        one.result.complete(
            new ChangeResult.Unknown(
                "timed out; the change may still take effect: check `status` before retrying ("
                    + one.why
                    + ")"));
      } else if (now - one.nextAttemptNanos >= 0) {
        one.nextAttemptNanos = now + RETRY_INTERVAL_NANOS;
        submit(entry.getKey(), one, events);
      }
      if (one.result.isDone()) {
        each.remove();
      }
    }
    if (events.isEmpty()) {
      ownChange().ifPresent(events::add);
    }
    stopIfRejected(now, joining);
    return events;
  }

  private void submit(long changeId, PendingChange one, List<Event> events) {
    Optional<ChangeStep> step = replica.nextStep(one.change);
    if (step.isPresent()) {
      eventOf(step.get()).ifPresent(events::add);
      PeerFrame.ChangeReply reply = reply(changeId, step.get());
      applyReply(one, reply.progress(), reply.reason());
      return;
    }
    replica
        .primary()
        .ifPresent(primary ->
            peers.send(primary, new PeerFrame.Change(replica.term(), changeId, one.change)));
  }

  private static void applyReply(
      PendingChange one, PeerFrame.ChangeReply.Progress progress, String message) {
    switch (progress) {
      case DONE -> one.result.complete(new ChangeResult.Done());
      case REFUSED -> one.result.complete(new ChangeResult.Rejected(message));
      case LATER -> one.why = message;
    }
  }

  // ---- on the primary

  /// Handles a change requested by another server. Only the primary responds.
  public Optional<Event> onChange(ServerId from, PeerFrame.Change request) {
    Optional<ChangeStep> step = replica.nextStep(request.change());
    step.ifPresent(next -> peers.send(from, reply(request.changeId(), next)));
    return step.flatMap(this::eventOf);
  }

  public void onReply(PeerFrame.ChangeReply reply) {
    PendingChange one = pendingChanges.get(reply.changeId());
    if (one != null) {
      applyReply(one, reply.progress(), reply.reason());
    }
  }

  private PeerFrame.ChangeReply reply(long changeId, ChangeStep step) {
    PeerFrame.ChangeReply.Progress progress =
        switch (step) {
          case ChangeStep.Done _ -> PeerFrame.ChangeReply.Progress.DONE;
          case ChangeStep.Rejected _ -> PeerFrame.ChangeReply.Progress.REFUSED;
          case ChangeStep.Later _, ChangeStep.Propose _, ChangeStep.HandOver _ ->
              PeerFrame.ChangeReply.Progress.LATER;
        };
    String message =
        switch (step) {
          case ChangeStep.Done _ -> "";
          case ChangeStep.Rejected(String why) -> why;
          case ChangeStep.Later(String why) -> why;
          case ChangeStep.Propose _ -> "the change is not committed yet";
          case ChangeStep.HandOver _ -> "the primary role is being transferred first";
        };
    return new PeerFrame.ChangeReply(replica.term(), changeId, progress, message);
  }

  private Optional<Event> eventOf(ChangeStep step) {
    return switch (step) {
      case ChangeStep.Propose(Membership next) -> Optional.of(proposalOf(next));
      case ChangeStep.HandOver(Optional<ServerId> target) ->
          Optional.of(new Event.TakeOverRequested(target));
      case ChangeStep.Done _, ChangeStep.Later _, ChangeStep.Rejected _ -> Optional.empty();
    };
  }

  private Event proposalOf(Membership next) {
    // Choose a command version that both the old and the new members can read. The old members
    // matter because a member that is being removed may still be needed to commit this entry.
    int version = Math.min(versions.common(next), versions.common(replica.membership()));
    if (!next.equals(replica.membership())) {
      log.debug("proposing a membership change: {}", describe(next));
    } else if (version > versions.inUse()) {
      log.info("all servers are upgraded: command version {} is now enabled", version);
    } else {
      boolean isLimit = !mustFreeze(next) && next.voters().size() < next.members().size();
      log.info(
          "expiry of request ids is {}{}",
          mustFreeze(next) ? "suspended" : "resumed",
          isLimit ? ": a non-voting member has been absent for too long" : "");
    }
    return new Event.ChangeProposed(
        CommandCodec.members(clock.stamp(), next, mustFreeze(next), version));
  }

  /// Returns true if expiry of deduplication entries must be frozen, either for an absent member or
  /// because the cluster time is about to jump forward.
  private boolean mustFreeze(Membership next) {
    return clock.waitsToJump() || freeze.isNeeded(replica.membership(), next);
  }

  /// Logs what has changed in the committed membership.
  private void logCommitted() {
    Membership now = replica.appliedMembership();
    // Do not log the change from the initial membership, which comes from the config file and was
    // never committed.
    if (logged.filter(Membership::isBootstrapped).isPresent() && !logged.get().equals(now)) {
      List<String> changes = now.changesSince(logged.get());
      if (!changes.isEmpty()) {
        log.info("membership changed: {}; now {}", String.join(", ", changes), describe(now));
      }
    }
    logged = Optional.of(now);
  }

  private static String describe(Membership membership) {
    StringBuilder text = new StringBuilder();
    for (Member member : membership.members()) {
      text.append(text.isEmpty() ? "" : ", ").append(member.id());
      text.append(member.voter() ? "" : " (learner)");
    }
    return text.toString();
  }

  /// Returns the next membership change that this primary makes without being asked. In order of
  /// priority, it:
  ///
  /// 1. Records missing member keys, because a voter does not count until its key is in the log.
  /// 2. Makes the change that the core suggests, such as promoting a learner.
  /// 3. Logs the current membership again, to update the deduplication freeze or the command
  ///    version.
  private Optional<Event> ownChange() {
    if (replica.role() != Role.PRIMARY) {
      return Optional.empty();
    }
    return withMissingKeys(replica.membership())
        .filter(next -> replica.denialOf(next).isEmpty())
        .or(replica::automaticChange)
        .or(() ->
            Optional.of(replica.appliedMembership())
                .filter(same -> same.equals(replica.membership()) && !replica.handingOver())
                .filter(same ->
                    mustFreeze(same) != freeze.isOn() || versions.common(same) > versions.inUse())
                .filter(same -> replica.denialOf(same).isEmpty()))
        .map(this::proposalOf);
  }

  /// Returns `membership` with the missing member keys filled in from handshakes, or empty if no
  /// key can be filled in.
  private Optional<Membership> withMissingKeys(Membership membership) {
    Membership added = membership;
    for (Member member : membership.members()) {
      String key = peerKeys.get(member.id());
      if (member.key().isEmpty() && key != null) {
        added = added.with(member.withKey(key));
      }
    }
    return added.equals(membership) ? Optional.empty() : Optional.of(added);
  }

  // ---- links

  /// Maintains links to all members.
  ///
  /// @param reported the members as last reported by the primary
  /// @param clusterId this server's cluster, or empty until it has applied the bootstrap entry
  public void dial(List<Member> reported, Optional<String> clusterId) {
    List<Member> members = dialTargets(reported, clusterId);
    if (!dialled.equals(Optional.of(members))) {
      dialled = Optional.of(members);
      peers.dial(members);
    }
  }

  /// Returns the servers to dial: all members of the memberships in effect. Unless this server is
  /// primary, those may be outdated, and it must still respond to a newer primary or candidate
  /// (thesis §4.1). It therefore also dials the members reported by the primary, and the servers
  /// that are connected to it.
  private List<Member> dialTargets(List<Member> reported, Optional<String> clusterId) {
    Map<ServerId, Member> targets = new TreeMap<>();
    replica.jointMembership().members().forEach(member -> targets.put(member.id(), member));
    if (replica.role() != Role.PRIMARY) {
      reported.forEach(member -> targets.putIfAbsent(member.id(), member));
      inbound.keySet().stream()
          .filter(peer -> !targets.containsKey(peer))
          .flatMap(peer -> possibleMember(peer, clusterId).stream())
          .limit(NON_MEMBERS_DIALLED_MAX)
          .forEach(member -> targets.put(member.id(), member));
    }
    return List.copyOf(targets.values());
  }

  /// Returns the connected server `peer` at the address that it announces, unless it was removed or
  /// is not of this cluster. A voter that missed even the bootstrap entry knows no cluster id.
  private Optional<Member> possibleMember(ServerId peer, Optional<String> clusterId) {
    PeerIdentity identity = inbound.get(peer);
    return identity
        .clusterId()
        .filter(presented -> clusterId.map(presented::equals).orElse(true))
        .filter(_ -> replica.acceptsMessagesFrom(peer, identity.memberKey()))
        .flatMap(_ -> identity.address())
        .filter(PeerIdentity.Address::canBeDialled)
        .map(at ->
            new Member(peer, at.host(), at.clientPort(), at.peerPort(), false, Optional.empty()));
  }

  /// Closes the links to removed members. A removed member then reconnects, is rejected, and learns
  /// from the rejection that it was removed. Must be called after the new `ClusterView` is
  /// published, because reconnections are checked against that view.
  public void dropRemovedMembers() {
    for (ServerId removed : replica.appliedMembership().retired()) {
      if (dropped.add(removed)) {
        peerKeys.remove(removed);
        peers.drop(removed);
      }
    }
  }

  // ---- rejections

  /// Records a warning about a server that belongs to another cluster.
  public void onForeignServer(Condition condition) {
    foreignServers.put(condition.server(), new ForeignServer(monotonic.nanos(), condition));
  }

  /// Returns the warnings about members that delay an upgrade, and servers of other clusters.
  public List<Condition> warnings(long now) {
    foreignServers.values().removeIf(one -> now - one.seenNanos() >= FOREIGN_WARNING_NANOS);
    // A primary of this release waits for no member.
    boolean isBackupUpToDate =
        replica.role() != Role.PRIMARY
            && replica.primary().isPresent()
            && replica.appliedMembership().equals(replica.membership());
    return Stream.concat(
            versions.delayingWrites().stream()
                .filter(_ -> isBackupUpToDate)
                .map(Condition.UpgradeIncomplete::new),
            foreignServers.values().stream().map(ForeignServer::condition))
        .toList();
  }

  /// Records that `peer` rejects this server permanently, because this server was removed or its
  /// data directory is not the one it joined with.
  public void onRejectedBy(ServerId peer, Rejection rejection) {
    rejections.add(peer, rejection, monotonic.nanos());
  }

  /// Returns true if another server has rejected this server permanently.
  public boolean isRejected() {
    return !rejections.isEmpty();
  }

  /// Stops this server if the cluster rejects it. Rejections normally expire after a while, but
  /// they never expire on a server that has no cluster yet. Such a server may be a member that has
  /// lost its disk, and it must not bootstrap a second cluster.
  private void stopIfRejected(long now, boolean joining) {
    if (replica.membership().isBootstrapped()) {
      rejections.removeExpired(now);
    }
    if (rejections.isEmpty()) {
      return;
    }
    if (joining) {
      rejections
          .drain()
          .forEach(
              (peer, rejection) -> onForeignServer(new Condition.RejectedByPeer(peer, rejection)));
      return;
    }
    rejections
        .reasonToStop(
            othersOf(replica.membership()), replica.primary().isPresent(), replica.isSolo(), now)
        .ifPresent(why ->
            onRejected.accept(
                new Rejection(
                    why.code(),
                    why.sentence()
                        + (replica.isSolo()
                            ? ". Keep this server's data directory: it has the only copy of the writes accepted while the server was alone"
                            : ""))));
  }

  private List<ServerId> othersOf(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.voter() || replica.isSolo())
        .map(Member::id)
        .filter(id -> !id.equals(self))
        .toList();
  }
}

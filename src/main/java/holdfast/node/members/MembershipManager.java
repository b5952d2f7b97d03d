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
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import java.util.ArrayList;
import java.util.Comparator;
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
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the cluster's membership on the replica thread. Submits changes requested at this server
/// to the current primary until they are done. On the primary, proposes the changes, records the
/// keys that members show for the first time, and gives caught-up learners a vote. Keeps links to
/// the members of the current memberships, and detects that this server was removed.
public final class MembershipManager {
  /// Pending changes at this server; further ones are refused.
  static final int PENDING_MAX = 64;

  /// Time for a change; then its outcome is reported as unknown.
  static final long CHANGE_NANOS_MAX = 10_000_000_000L;

  /// Interval between two requests to the primary.
  static final long REPEAT_NANOS = 100_000_000L;

  /// Time after its last connection for which a server of another cluster is mentioned in warnings.
  static final long STRANGER_NANOS_MAX = 10_000_000_000L;

  private static final Logger log = LoggerFactory.getLogger(MembershipManager.class);

  private final ServerId self;
  private final Replica replica;
  private final Peers peers;
  private final ClusterClock clock;
  private final RequestFreeze freeze;
  private final LongSupplier nanoTime;
  private final Consumer<Rejection> onRefused;
  private final Map<Long, PendingChange> pendingChanges = new LinkedHashMap<>();
  private final Map<ServerId, String> keysShown = new TreeMap<>();

  /// Where this server has reached others that name this address as theirs.
  private final Map<ServerId, PeerIdentity.Address> reached = new TreeMap<>();

  private final CommandVersions versions;
  private final Set<ServerId> dropped = new TreeSet<>();

  private final Refusals refusals = new Refusals();

  /// Servers of other clusters.
  private final Map<ServerId, Stranger> strangers = new TreeMap<>();

  /// The committed membership as last logged; empty before the first.
  private Optional<Membership> logged = Optional.empty();

  private Optional<List<Member>> dialled = Optional.empty();
  private long lastChangeId;

  /// @param seenNanos the time of the last connection
  private record Stranger(long seenNanos, Condition condition) {}

  private static final class PendingChange {
    private final MemberChange change;
    private final CompletableFuture<ChangeResult> result;
    private final long deadlineNanos;
    private long askNanos;
    private String why = "there is no primary";

    PendingChange(MemberChange change, CompletableFuture<ChangeResult> result, long now) {
      this.change = change;
      this.result = result;
      this.deadlineNanos = now + CHANGE_NANOS_MAX;
      this.askNanos = now;
    }
  }

  /// @param versions the versions of commands that the members can read
  /// @param onRefused called with the reason when this server must stop because the cluster refuses
  ///   it
  public MembershipManager(
      Replica replica,
      Peers peers,
      ClusterClock clock,
      RequestFreeze freeze,
      CommandVersions versions,
      LongSupplier nanoTime,
      Consumer<Rejection> onRefused) {
    this.nanoTime = nanoTime;
    this.self = replica.self();
    this.replica = replica;
    this.peers = peers;
    this.clock = clock;
    this.freeze = freeze;
    this.versions = versions;
    this.onRefused = onRefused;
  }

  /// The member keys of the data directories, as shown on links.
  public Map<ServerId, String> keysShown() {
    return keysShown;
  }

  public CommandVersions versions() {
    return versions;
  }

  public void onShown(ServerId peer, PeerIdentity identity) {
    refusals.onLinkUp(peer);
    keysShown.put(peer, identity.memberKey());
    versions.onShown(peer, identity.commandVersions().max());
    identity.address().ifPresent(address -> reached.put(peer, address));
  }

  public void onLinkDown(ServerId peer) {
    refusals.onLinkDown(peer);
    reached.remove(peer);
  }

  /// Requests that the member list gets the addresses at which servers were reached: the primary
  /// those of the others, and they that of the primary.
  private void followAddresses() {
    for (Member member : replica.membership().members()) {
      ServerId id = member.id();
      PeerIdentity.Address there = reached.get(id);
      boolean isOurs = replica.role() == Role.PRIMARY || replica.primary().equals(Optional.of(id));
      if (there == null || !isOurs || !replica.membership().isBootstrapped()) {
        continue;
      }
      reached.remove(id);
      MemberChange.Move move =
          new MemberChange.Move(id, there.host(), there.clientPort(), there.peerPort());
      if (!member.sameAddress(member.movedTo(there.host(), there.clientPort(), there.peerPort()))) {
        CompletableFuture<ChangeResult> result = new CompletableFuture<>();
        var _ =
            result.thenAccept(made -> {
              if (made instanceof ChangeResult.Unknown) {
                reached.putIfAbsent(id, there);
              }
            });
        request(move, result);
      }
    }
  }

  /// Requests a change at this server. `result` is completed on the replica thread.
  public void request(MemberChange change, CompletableFuture<ChangeResult> result) {
    if (pendingChanges.size() >= PENDING_MAX) {
      result.complete(
          new ChangeResult.Refused("too many membership changes are pending at server " + self));
      return;
    }
    pendingChanges.put(++lastChangeId, new PendingChange(change, result, nanoTime.getAsLong()));
  }

  public boolean hasPendingChanges() {
    return !pendingChanges.isEmpty();
  }

  /// Processes pending changes. Returns events for the core.
  ///
  /// @param joining this server has no cluster yet, and one accepts it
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
                "timed out; the change may still take effect: check `status` before repeating it ("
                    + one.why
                    + ")"));
      } else if (now - one.askNanos >= 0) {
        one.askNanos = now + REPEAT_NANOS;
        ask(entry.getKey(), one, events);
      }
      if (one.result.isDone()) {
        each.remove();
      }
    }
    if (events.isEmpty()) {
      ownChange().ifPresent(events::add);
    }
    leaveIfRefused(now, joining);
    return events;
  }

  private void ask(long changeId, PendingChange one, List<Event> events) {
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
      PendingChange one, PeerFrame.ChangeReply.Progress progress, String sentence) {
    switch (progress) {
      case DONE -> one.result.complete(new ChangeResult.Done());
      case REFUSED -> one.result.complete(new ChangeResult.Refused(sentence));
      case LATER -> one.why = sentence;
    }
  }

  // ---- on the primary

  /// Another server requests a change. A server that is not primary does not answer.
  public Optional<Event> onChange(ServerId from, PeerFrame.Change asked) {
    Optional<ChangeStep> step = replica.nextStep(asked.change());
    step.ifPresent(next -> peers.send(from, reply(asked.changeId(), next)));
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
    String sentence =
        switch (step) {
          case ChangeStep.Done _ -> "";
          case ChangeStep.Rejected(String why) -> why;
          case ChangeStep.Later(String why) -> why;
          case ChangeStep.Propose _ -> "the change is not committed yet";
          case ChangeStep.HandOver _ -> "the primary role is being transferred first";
        };
    return new PeerFrame.ChangeReply(replica.term(), changeId, progress, sentence);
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
    // A member that leaves must still read this entry, and its vote may be needed to commit it.
    int version = Math.min(versions.common(next), versions.common(replica.membership()));
    if (!next.equals(replica.membership())) {
      log.debug("proposing a membership change: {}", describe(next));
    } else if (version > versions.inUse()) {
      log.info("all servers are upgraded: commands of version {} may be logged", version);
    } else {
      boolean isLimit = !mustFreeze(next) && next.voters().size() < next.members().size();
      log.info(
          "remembered requests {}{}",
          mustFreeze(next) ? "do not expire for now" : "expire again",
          isLimit ? ": a member without a vote has been away for too long to wait for it" : "");
    }
    return new Event.ChangeProposed(
        CommandCodec.members(clock.stamp(), next, mustFreeze(next), version));
  }

  /// Whether remembered requests must be kept: for a member, or because the cluster time is about
  /// to jump forward.
  private boolean mustFreeze(Membership next) {
    return clock.waitsToJump() || freeze.isNeeded(replica.membership(), next);
  }

  /// Logs what has changed in the committed membership.
  private void logCommitted() {
    Membership now = replica.appliedMembership();
    // The list of the configuration file is not a committed one.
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

  /// The next change that this primary makes by itself. Missing keys come first, because a voter
  /// without a key does not count. The last case repeats the current membership to change only
  /// whether requests are kept, or the version of commands.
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

  /// The membership with newly shown keys added; empty if there are none.
  private Optional<Membership> withMissingKeys(Membership membership) {
    Membership added = membership;
    for (Member member : membership.members()) {
      String shown = keysShown.get(member.id());
      if (member.key().isEmpty() && shown != null) {
        added = added.with(member.withKey(shown));
      }
    }
    return added.equals(membership) ? Optional.empty() : Optional.of(added);
  }

  // ---- links

  /// Keeps links to the members.
  ///
  /// @param reported the members as last reported by the primary
  public void dial(List<Member> reported) {
    List<Member> members = dialTargets(reported);
    if (!dialled.equals(Optional.of(members))) {
      dialled = Optional.of(members);
      peers.dial(members);
    }
  }

  /// The servers to dial: all members of the memberships in force. A backup with an outdated
  /// membership also dials the members reported by the primary, so that it can answer a newer
  /// primary (thesis §4.1).
  private List<Member> dialTargets(List<Member> reported) {
    List<Member> members = new ArrayList<>(replica.jointMembership().members());
    if (replica.role() != Role.PRIMARY) {
      Set<ServerId> known = members.stream().map(Member::id).collect(Collectors.toSet());
      reported.stream().filter(member -> !known.contains(member.id())).forEach(members::add);
    }
    members.sort(Comparator.comparing(Member::id));
    return members;
  }

  /// Closes the links of removed members, so that they reconnect and are told. Called after the
  /// removal is published.
  public void dropRemovedMembers() {
    for (ServerId gone : replica.appliedMembership().retired()) {
      if (dropped.add(gone)) {
        keysShown.remove(gone);
        peers.drop(gone);
      }
    }
  }

  // ---- refusals

  /// `peer` belongs to another cluster.
  public void onStranger(Condition condition) {
    strangers.put(condition.server(), new Stranger(nanoTime.getAsLong(), condition));
  }

  /// Warnings for STATUS.
  public List<Condition> warnings(long now) {
    strangers.values().removeIf(one -> now - one.seenNanos() >= STRANGER_NANOS_MAX);
    return strangers.values().stream().map(Stranger::condition).toList();
  }

  /// `peer` refuses this server permanently: it was removed, or its data directory is not the one
  /// it joined with.
  public void onRefusedBy(ServerId peer, Rejection refusal) {
    refusals.add(peer, refusal, nanoTime.getAsLong());
  }

  /// Whether another server refuses this one permanently.
  public boolean isRefused() {
    return !refusals.isEmpty();
  }

  /// A server without a cluster remembers every refusal: it may have lost its disk, and must not
  /// found another cluster.
  private void leaveIfRefused(long now, boolean joining) {
    if (replica.membership().isBootstrapped()) {
      refusals.removeLapsed(now);
    }
    if (refusals.isEmpty()) {
      return;
    }
    if (joining) {
      refusals.clear().forEach((peer, refusal) -> onStranger(new Condition.Refuses(peer, refusal)));
      return;
    }
    refusals
        .reasonToStop(
            othersOf(replica.membership()), replica.primary().isPresent(), replica.isSolo(), now)
        .ifPresent(why ->
            onRefused.accept(
                new Rejection(
                    why.code(),
                    why.sentence()
                        + (replica.isSolo()
                            ? ". What this server accepted while it was alone is in its data directory only: keep that"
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

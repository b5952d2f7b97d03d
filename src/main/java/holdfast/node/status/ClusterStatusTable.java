package holdfast.node.status;

import holdfast.api.ConditionCode;
import holdfast.api.NoLink;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.util.MonotonicClock;
import holdfast.wire.peer.PeerFrame;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// The table of servers that STATUS shows. The primary builds it from the backups' heartbeat acks,
/// and a backup builds it from the primary's last report. Owned by the replica thread.
public final class ClusterStatusTable {
  /// A voter that was up to date within this time follows the primary's log, even if a backup has
  /// already deleted entries that it lacks. The backup must then pause its compaction, or it would
  /// stay ahead of that voter for as long as the load lasts.
  private static final long FOLLOWING_LAG_MS_MAX = 5_000;

  /// How long a peer has to connect back after this server has opened a link to it. After this
  /// time, the peer is assumed to be unable to reach this server.
  private static final long INBOUND_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final ServerId self;
  private final String version;
  private final Map<ServerId, LastAck> lastAcks = new HashMap<>();
  private final Set<ServerId> linked = new TreeSet<>();

  /// When each link was opened.
  private final Map<ServerId, Long> linkedNanos = new HashMap<>();

  /// Linked servers whose disks are full.
  private final Set<ServerId> full = new TreeSet<>();

  /// The primary's last report.
  private PeerFrame.ClusterReport report = new PeerFrame.ClusterReport(List.of(), 0, 0);

  /// The rows of `report`, by server id.
  private Map<String, ServerStatus> reported = Map.of();

  private final PeerConditions conditions;

  private final MonotonicClock monotonic;
  private final long startNanos;
  private final long tickNanos;

  /// @param nanos when the ack arrived
  private record LastAck(PeerMessage.HeartbeatAck ack, PeerFrame.Report report, long nanos) {}

  /// The values for this server's own row in the STATUS table.
  ///
  /// @param lagMs how long this server has been behind the commit index, or 0 if it is up to date
  record Own(
      long lastIndex,
      long commitIndex,
      long appliedIndex,
      long lagMs,
      int clients,
      ServerStats stats) {}

  /// @param tickNanos duration of one tick of the core
  public ClusterStatusTable(
      ServerId self, String version, MonotonicClock monotonic, long tickNanos) {
    this.tickNanos = tickNanos;
    this.monotonic = monotonic;
    this.startNanos = monotonic.nanos();
    this.self = self;
    this.version = version;
    this.conditions = new PeerConditions(self);
  }

  public PeerConditions conditions() {
    return conditions;
  }

  public void onAck(
      ServerId from, PeerMessage.HeartbeatAck ack, PeerFrame.Report report, long nowNanos) {
    lastAcks.put(from, new LastAck(ack, report, nowNanos));
  }

  public void onPrimaryReport(PeerFrame.ClusterReport newer) {
    report = newer;
    reported =
        newer.servers().stream()
            .collect(Collectors.toMap(ServerStatus::serverId, s -> s, (a, b) -> b));
  }

  /// Returns the commit index that the primary last reported. On a member that is waiting for a
  /// snapshot, this is higher than the commit index that the local core knows.
  long reportedCommitIndex(ServerId primary) {
    ServerStatus row = reported.get(primary.toString());
    return row == null ? 0 : row.commitIndex();
  }

  /// Returns the release that this server runs.
  public String version() {
    return version;
  }

  /// Returns true if `peer` last reported the same release as this server. Called on the primary.
  public boolean runsOwnVersion(ServerId peer) {
    LastAck last = lastAcks.get(peer);
    return last != null && last.report().version().equals(version);
  }

  ServerId self() {
    return self;
  }

  /// Returns the fsync latency of `server`, or 0 if it is unknown or below 1 ms.
  public long syncMs(ServerId server) {
    LastAck last = lastAcks.get(server);
    return last == null ? 0 : last.report().syncMs();
  }

  /// Records whether a peer's disk is full.
  public void onDisk(ServerId peer, boolean isFull) {
    if (isFull) {
      full.add(peer);
    } else {
      full.remove(peer);
    }
  }

  /// Returns true if some other server's disk is full, and the connected voters that can still
  /// store entries are too few for a quorum.
  public boolean lacksDiskSpace(Replica replica) {
    if (full.isEmpty()) {
      return false;
    }
    long storing =
        replica.membership().voters().stream()
            .filter(
                voter -> voter.equals(self) || (linked.contains(voter) && !full.contains(voter)))
            .count();
    return storing < replica.membership().quorum();
  }

  public Set<ServerId> linked() {
    return linked;
  }

  /// Returns the last log index that every other member is known to have applied. Returns 0 if a
  /// member has not reported since this server or the primary started.
  public long appliedByAll(Replica replica) {
    return replica.membership().members().stream()
        .filter(member -> !member.id().equals(self))
        .mapToLong(member -> appliedBy(member.id(), replica.role()))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /// Returns the applied index that was last reported for the primary, or empty if this server is
  /// primary or knows none.
  public OptionalLong appliedByPrimary(Replica replica) {
    return replica.primary().filter(primary -> !primary.equals(self)).stream()
        .mapToLong(primary -> appliedBy(primary, Role.BACKUP))
        .findFirst();
  }

  private long appliedBy(ServerId server, Role own) {
    return own == Role.PRIMARY
        ? Optional.ofNullable(lastAcks.get(server)).map(a -> a.ack().appliedIndex()).orElse(0L)
        : Optional.ofNullable(reported.get(server.toString()))
            .map(ServerStatus::appliedIndex)
            .orElse(0L);
  }

  /// Returns true if another member that is up is known to have applied an entry after `index`.
  public boolean isAnotherPast(long index, Replica replica) {
    return replica.membership().members().stream()
        .filter(member -> !member.id().equals(self))
        .filter(member ->
            replica.role() == Role.PRIMARY ? replica.isUp(member.id()) : wasReportedUp(member.id()))
        .anyMatch(member -> appliedBy(member.id(), replica.role()) > index);
  }

  private boolean wasReportedUp(ServerId server) {
    return Optional.ofNullable(reported.get(server.toString())).map(ServerStatus::up).orElse(false);
  }

  /// Returns the last log index that is stored on all other voters, ignoring voters that are down
  /// or need a snapshot. Compaction retains the entries after this index. It does so on backups
  /// too, because a backup may become primary.
  ///
  /// A backup computes the value from the primary's report, and returns 0 until it has a report for
  /// the current term.
  public long heldByVoters(Replica replica) {
    if (replica.role() == Role.PRIMARY) {
      return replica.minVoterMatchIndex();
    }
    Optional<ServerStatus> primary =
        replica
            .primary()
            .map(id -> reported.get(id.toString()))
            .filter(row -> row.term() == replica.term());
    if (primary.isEmpty()) {
      return 0;
    }
    return reported.values().stream()
        .filter(row -> !row.equals(primary.get()) && !row.serverId().equals(self.toString()))
        .filter(row -> row.voter() && row.up())
        .filter(row ->
            row.lastIndex() >= replica.compactedPosition().index()
                || row.lagMs() < FOLLOWING_LAG_MS_MAX)
        // Use the applied index rather than the last index, because a voter's later entries may
        // differ from the primary's.
        .mapToLong(ServerStatus::appliedIndex)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /// Returns the members that the primary last reported, without their keys.
  public List<Member> reportedMembers() {
    return reported.values().stream().map(ServerStatus::member).toList();
  }

  public void linkUp(ServerId peer) {
    linked.add(peer);
    linkedNanos.put(peer, monotonic.nanos());
    conditions.onLinkUp(peer);
  }

  public boolean isLinked(ServerId peer) {
    return linked.contains(peer);
  }

  public void linkDown(ServerId peer) {
    linked.remove(peer);
    linkedNanos.remove(peer);
    full.remove(peer);
    conditions.onLinkDown(peer);
  }

  /// Returns the rows of all members, ordered by id.
  List<ServerStatus> rows(Replica replica, Own own, long nowNanos) {
    List<ServerStatus> rows = new ArrayList<>();
    for (Member member : replica.membership().members()) {
      if (member.id().equals(self)) {
        rows.add(ownRow(member, replica, own));
      } else if (replica.role() == Role.PRIMARY) {
        rows.add(
            backupRow(member, replica, own, nowNanos).withDistance(distance(replica, member.id())));
      } else {
        rows.add(reportedRow(member, replica));
      }
    }
    return rows;
  }

  private ServerStatus ownRow(Member member, Replica replica, Own own) {
    return row(
        member,
        replica.role().name(),
        replica.term(),
        true,
        own.lastIndex(),
        own.commitIndex(),
        own.appliedIndex(),
        own.lagMs(),
        own.clients(),
        version,
        Optional.of(own.stats()),
        Optional.empty());
  }

  private ServerStatus backupRow(Member member, Replica replica, Own own, long nowNanos) {
    boolean up = replica.isUp(member.id());
    LastAck last = lastAcks.get(member.id());
    Optional<NoLink> why = up ? Optional.empty() : conditions.noLink(member.id());
    // For a server that is down, add the time since its last ack to the lag that it last reported.
    long silentMs =
        up
            ? 0
            : TimeUnit.NANOSECONDS.toMillis(nowNanos - (last == null ? startNanos : last.nanos()));
    if (last == null) {
      return rowWithoutReport(member, up, silentMs, why);
    }
    return row(
        member,
        Role.BACKUP.name(),
        last.ack().term(),
        up,
        last.ack().lastIndex(),
        Math.min(own.commitIndex(), last.ack().lastIndex()),
        last.ack().appliedIndex(),
        last.report().lagMs() + silentMs,
        last.report().clients(),
        last.report().version(),
        last.report().vitals(),
        why);
  }

  /// Returns the row that this server, as a backup, shows for another member. The values come from
  /// the primary's last report. The member is shown as down if there is no primary now.
  private ServerStatus reportedRow(Member member, Replica replica) {
    ServerStatus last = reported.get(member.id().toString());
    if (last == null) {
      return rowWithoutReport(member, false, 0, conditions.noLink(member.id()));
    }
    boolean primaryKnown = replica.primary().isPresent();
    boolean isPrimary = replica.primary().equals(Optional.of(member.id()));
    return row(
            member,
            isPrimary ? Role.PRIMARY.name() : Role.BACKUP.name(),
            last.term(),
            primaryKnown && (isPrimary || last.up()),
            last.lastIndex(),
            last.commitIndex(),
            last.appliedIndex(),
            last.lagMs(),
            last.clients(),
            last.version(),
            last.vitals(),
            primaryKnown ? last.why() : conditions.noLink(member.id()))
        .withDistance(last.distance());
  }

  /// Returns the round-trip time to `peer` and the election timeout, or empty if a round trip takes
  /// less than a tick.
  private Optional<ServerStatus.Distance> distance(Replica replica, ServerId peer) {
    int roundTrip = replica.roundTripTicks(peer).orElse(0);
    return roundTrip == 0
        ? Optional.empty()
        : Optional.of(new ServerStatus.Distance(ms(roundTrip), ms(replica.electionTimeoutTicks())));
  }

  private long ms(int ticks) {
    return TimeUnit.NANOSECONDS.toMillis(ticks * tickNanos);
  }

  /// Returns the row of a member whose state has never been reported.
  private static ServerStatus rowWithoutReport(
      Member member, boolean up, long lagMs, Optional<NoLink> why) {
    return row(member, Role.BACKUP.name(), 0, up, 0, 0, 0, lagMs, 0, "", Optional.empty(), why);
  }

  private static ServerStatus row(
      Member member,
      String role,
      long term,
      boolean up,
      long lastIndex,
      long commitIndex,
      long appliedIndex,
      long lagMs,
      int clients,
      String version,
      Optional<ServerStats> stats,
      Optional<NoLink> why) {
    return new ServerStatus(
        member.id().toString(),
        member.host(),
        member.clientPort(),
        member.peerPort(),
        role,
        term,
        up,
        lastIndex,
        commitIndex,
        appliedIndex,
        member.voter(),
        lagMs,
        clients,
        version,
        stats,
        why,
        Optional.empty());
  }

  /// Returns how many of the uploaded files each member has, as a log index: the member has every
  /// file that the log references up to that index. Members that are down are omitted. Called on
  /// the primary.
  SortedMap<ServerId, Long> filesIndexes(Replica replica, long own) {
    SortedMap<ServerId, Long> indexes = new TreeMap<>(Map.of(self, own));
    lastAcks.forEach((server, last) -> {
      if (replica.membership().member(server).isPresent() && replica.isUp(server)) {
        indexes.put(server, last.report().filesIndex().orElse(Long.MAX_VALUE));
      }
    });
    return indexes;
  }

  /// Returns `ClusterView.failuresAwaitingFiles` according to the primary's last report.
  int reportedAwaitingFiles() {
    return report.failuresAwaitingFiles();
  }

  /// Returns how many more voters can fail without stopping writes, according to the primary, or 0
  /// if there is no primary.
  int failuresTolerated(Replica replica) {
    if (replica.role() == Role.PRIMARY) {
      return replica.failuresTolerated();
    }
    return replica.primary().isPresent()
        ? report.failuresTolerated() + report.failuresAwaitingFiles()
        : 0;
  }

  /// Returns true if some server still has to replay writes of a lost timeline. Until the replay is
  /// done, those writes exist only on that server's disk.
  boolean isRescuing(Replica replica, PeerFrame.Rescue own) {
    return rescuesByServer(replica, own).values().stream().anyMatch(rescue -> rescue.waiting() > 0);
  }

  /// Returns true if another member may still have to replay writes of a lost timeline. A member
  /// that is down cannot report, so it is assumed to have such writes.
  public boolean mayRescue(Replica replica) {
    for (Member member : replica.membership().members()) {
      LastAck last = lastAcks.get(member.id());
      boolean hasNone =
          member.id().equals(self)
              || (last != null
                  && replica.isUp(member.id())
                  && last.ack().term() == replica.term()
                  && last.report().rescue().map(rescue -> rescue.waiting() == 0).orElse(true));
      if (!hasNone) {
        return true;
      }
    }
    return false;
  }

  private Map<ServerId, PeerFrame.Rescue> rescuesByServer(Replica replica, PeerFrame.Rescue own) {
    Map<ServerId, PeerFrame.Rescue> rescues = new TreeMap<>();
    rescues.put(self, own);
    if (replica.role() == Role.PRIMARY) {
      for (Member member : replica.membership().members()) {
        LastAck last = lastAcks.get(member.id());
        if (last != null && replica.isUp(member.id())) {
          last.report().rescue().ifPresent(rescue -> rescues.put(member.id(), rescue));
        }
      }
    }
    return rescues;
  }

  /// Returns why there is no primary, or empty if there is one.
  Optional<Condition> why(Replica replica) {
    if (replica.primary().isPresent()) {
      return Optional.empty();
    }
    if (replica.higherTimelinePrimary().isPresent()) {
      return Optional.of(
          new Condition.JoiningTimeline(self, replica.higherTimelinePrimary().get()));
    }
    Membership membership = replica.membership();
    List<ServerId> unlinked =
        membership.voters().stream()
            .filter(voter -> !voter.equals(self) && !linked.contains(voter))
            .toList();
    int voters = membership.voters().size();
    int reachable = voters - unlinked.size();
    if (reachable < membership.quorum()) {
      SortedMap<ServerId, String> rejecting = conditions.rejecting(unlinked);
      List<ServerId> silent = unlinked.stream().filter(id -> !rejecting.containsKey(id)).toList();
      return Optional.of(
          new Condition.NoQuorum(self, reachable, voters, membership.quorum(), silent, rejecting));
    }
    if (replica.mayHaveLostEntries()) {
      return Optional.of(new Condition.Abstaining(self));
    }
    List<ServerId> rolledBack =
        membership.voters().stream()
            .filter(voter -> voter.equals(self) ? replica.isRolledBack() : isRolledBack(voter))
            .toList();
    if (reachable - rolledBack.size() < membership.quorum()) {
      return Optional.of(new Condition.AwaitingAllVoters(rolledBack.getFirst(), unlinked));
    }
    return oneWayLinks(membership, reachable)
        .or(() -> Optional.of(new Condition.Electing(self, membership.quorum())));
  }

  /// Returns whether `peer` is reachable, and reports that it was rolled back.
  private boolean isRolledBack(ServerId peer) {
    return linked.contains(peer)
        && conditions.warnings(monotonic.nanos()).stream()
            .map(Warning::condition)
            .anyMatch(
                one -> one.is(ConditionCode.ROLLED_BACK) && one.server().equals(peer.toString()));
  }

  /// Detects one-way connectivity: this server reaches the other voters, but they cannot reach it,
  /// so no votes arrive.
  private Optional<Condition> oneWayLinks(Membership membership, int reachable) {
    long now = monotonic.nanos();
    List<ServerId> oneWay =
        membership.voters().stream()
            .filter(voter -> now - linkedNanos.getOrDefault(voter, now) >= INBOUND_TIMEOUT_NANOS)
            .filter(voter -> !conditions.isReachedBy(voter))
            .toList();
    return membership
        .member(self)
        .filter(_ -> reachable - oneWay.size() < membership.quorum())
        .map(own -> new Condition.OneWayLinks(self, own, oneWay));
  }
}

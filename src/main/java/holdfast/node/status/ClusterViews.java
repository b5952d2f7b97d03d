package holdfast.node.status;

import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.chat.ChatState;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Retention;
import holdfast.node.log.Applier;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.Store;
import holdfast.util.MonotonicClock;
import holdfast.wire.peer.HandshakeFrame.Versions;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.SeenPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// Publishes the cluster state as immutable values. Written by the replica thread; readable from
/// any thread.
public final class ClusterViews {
  /// A warning is logged once there has been no primary for this long. A normal election takes less
  /// time, and an outage of this length makes clients' writes fail with NO_PRIMARY.
  private static final long NO_PRIMARY_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final ClusterStatusTable statusTable;
  private final String version;
  private final int commandVersionMax;
  private final StatusSource host;
  private final ReplicaHeartbeat heartbeat;
  private volatile ClusterView current;
  private volatile Optional<byte[]> tokenKey;
  private volatile Optional<String> keySalt;
  private final ClusterTimeEstimate time;
  private volatile int commandVersion;
  private volatile Registration registration = Registration.OPEN;
  private volatile boolean isSsoRequired;
  private boolean isSignUpChosen;
  private volatile Retention retention = Retention.OFF;
  private volatile long appliedTime;
  private volatile long lastIndex;
  private volatile Optional<SeenPosition> committed;
  private volatile boolean isLagging;
  private volatile boolean isBehindPrimary;
  private volatile boolean hasRescuedWrites = true;
  private volatile Optional<PeerFrame.PushProgress> pushProgress = Optional.empty();
  private final MonotonicClock monotonic;
  private final ElectionHistory elections;
  private final FileCoverage files;
  private final WarningLog warningLog = new WarningLog();
  private final CommitWatch commitWatch = new CommitWatch();
  private long caughtUpNanos;

  /// The time at which this server lost its primary, or empty while there is a primary.
  private Optional<Long> lostNanos = Optional.empty();

  /// The last term in which this server knew a primary. `primaryChanges` is incremented whenever
  /// this value changes.
  private long primaryTerm;

  private final AtomicInteger primaryChanges = new AtomicInteger();

  public ClusterViews(
      ClusterStatusTable statusTable,
      String version,
      int commandVersionMax,
      StatusSource host,
      Store store,
      Replica replica) {
    this.statusTable = statusTable;
    this.version = version;
    this.commandVersionMax = commandVersionMax;
    this.host = host;
    this.monotonic = host.monotonicClock();
    this.heartbeat = new ReplicaHeartbeat(monotonic);
    this.elections = new ElectionHistory(host.wallClock());
    this.caughtUpNanos = monotonic.nanos();
    this.files = new FileCoverage(replica.commitIndex(), monotonic.nanos());
    this.tokenKey = store.tokenKey();
    this.keySalt = store.keySalt();
    this.time = new ClusterTimeEstimate(store.chat().time(), monotonic);
    this.lastIndex = replica.last().index();
    this.committed = committedBy(replica);
    this.commandVersion = store.chat().commandVersion();
    this.current =
        new ClusterView(
            replica.role(),
            replica.term(),
            replica.primary(),
            replica.membership(),
            replica.jointMembership(),
            replica.appliedMembership().retired(),
            store.clusterId(),
            List.of(),
            0,
            0,
            false,
            List.of(),
            Optional.empty(),
            false,
            List.of(),
            web(Map.of(), replica.membership(), List.of()),
            Optional.empty(),
            Registration.CLOSED,
            false,
            replica.last().term());
  }

  public ClusterView current() {
    return current;
  }

  /// Returns the view for HELLO and STATUS. This is normally `current`. If the replica thread is
  /// blocked, the view shows all servers as down and no primary.
  public ClusterView forClients() {
    return heartbeat.isOverdue()
        ? current.stalled(statusTable.self(), heartbeat.ageNanos())
        : current;
  }

  public ReplicaHeartbeat heartbeat() {
    return heartbeat;
  }

  /// Returns the object that tracks which uploaded files this server has. The file service reports
  /// its progress there.
  public FileCoverage files() {
    return files;
  }

  public ElectionHistory elections() {
    return elections;
  }

  /// Returns the key that signs login tokens, or empty until this server has applied the bootstrap
  /// entry.
  public Optional<byte[]> tokenKey() {
    return tokenKey;
  }

  /// Returns the salt of the cluster's keys (`Store.keySalt`), which may be known before
  /// `tokenKey`.
  public Optional<String> keySalt() {
    return keySalt;
  }

  /// Returns the cluster time in ms since the epoch. It follows the timestamps of log entries, and
  /// keeps advancing between them.
  public long time() {
    return time.now();
  }

  public Retention retention() {
    return retention;
  }

  /// Returns the time of the last applied command.
  public long appliedTime() {
    return appliedTime;
  }

  /// Adopts the cluster time reported by the primary, which may be this server.
  public void onTime(long ms) {
    time.onReported(ms);
  }

  /// Returns the primary's progress in sending push notifications, or empty if this process has
  /// received no report about it.
  public Optional<PeerFrame.PushProgress> pushProgress() {
    return pushProgress;
  }

  /// Updates the progress of push notifications. On a backup, this is called when a heartbeat
  /// reports the progress. On the primary, it is called by the `push` thread.
  public void onPushProgress(PeerFrame.PushProgress progress) {
    pushProgress = Optional.of(progress);
  }

  /// Returns the report that this server, as primary, attaches to heartbeats.
  public PeerFrame.ClusterReport clusterReport(List<SeenPosition> seen) {
    return new PeerFrame.ClusterReport(
        current.servers(),
        current.failuresTolerated() - current.failuresAwaitingFiles(),
        current.failuresAwaitingFiles(),
        time(),
        pushProgress,
        seen);
  }

  /// Returns the command versions that this server announces to its peers.
  public Versions commandVersions() {
    return PeerIdentity.commandsFor(commandVersion, commandVersionMax);
  }

  /// Returns true if the log records that every member can read this command version. Once true,
  /// the result stays true.
  ///
  /// Most features need not call this, because `CommandVersions` rejects commands that are too new.
  /// Call it to choose a fallback while older members remain.
  public boolean mayLog(int version) {
    return commandVersion >= version;
  }

  public Exposure exposure() {
    return host.exposure();
  }

  /// Returns the policy for signing up, as it applies to the farthest client that can connect.
  public Registration registration() {
    return registration;
  }

  /// Returns true if only exempt accounts can sign in with a password.
  public boolean isSsoRequired() {
    return isSsoRequired;
  }

  /// Returns the index of the last log entry, as of the last `publish`.
  public long lastIndex() {
    return lastIndex;
  }

  /// Returns the last committed entry, as of the last `publish`.
  public Optional<SeenPosition> committed() {
    return committed;
  }

  private static Optional<SeenPosition> committedBy(Replica replica) {
    long index = replica.commitIndex();
    return replica
        .termAt(index)
        .filter(_ -> index > 0)
        .map(term -> new SeenPosition(replica.self(), term, index));
  }

  /// Returns true if this backup is so far behind a working primary that it serves no users. It may
  /// lack revocations and deletions.
  public boolean isLagging() {
    return isLagging;
  }

  /// Returns true if the primary is known to have applied more entries than this server.
  public boolean isBehindPrimary() {
    return isBehindPrimary;
  }

  public void onBootstrapped(String clusterId, byte[] key) {
    keySalt = Optional.of(clusterId);
    tokenKey = Optional.of(key);
  }

  /// The problems that the node's components have detected.
  ///
  /// @param waiting why this server has no cluster yet
  /// @param advice appended to the reason for having no primary
  /// @param fault see [ClusterView#fault]
  /// @param avoided see [ClusterView#avoided]
  /// @param lagging see [#isLagging]
  public record Diagnosis(
      List<Condition> warnings,
      Optional<Condition> waiting,
      Optional<Condition> advice,
      Optional<Condition> fault,
      boolean avoided,
      boolean lagging) {}

  /// Publishes the current state to other threads, and returns this server's warnings.
  ///
  /// @param rescue counts the writes of lost timelines that this server has to replay
  public List<Condition> publish(
      Replica replica, Applier applier, Store store, PeerFrame.Rescue rescue, Diagnosis diagnosis) {
    ClusterStatusTable.Own own =
        new ClusterStatusTable.Own(
            replica.last().index(),
            replica.commitIndex(),
            applier.appliedIndex(),
            lagMs(replica, applier),
            host.connections(),
            host.stats());
    time.onApplied(store.chat().time());
    appliedTime = store.chat().time();
    lastIndex = own.lastIndex();
    committed = committedBy(replica);
    isLagging = diagnosis.lagging();
    isBehindPrimary = statusTable.appliedByPrimary(replica).orElse(0) > applier.appliedIndex();
    hasRescuedWrites = rescue.waiting() > 0;
    retention = store.chat().retention();
    readSignUp(store.chat());
    commandVersion = Math.max(commandVersion, store.chat().commandVersion());
    countPrimary(replica);
    int tolerated =
        statusTable.isRescuing(replica, rescue) ? 0 : statusTable.failuresTolerated(replica);
    List<Condition> all = new ArrayList<>(diagnosis.warnings());
    int awaitingFiles = awaitingFiles(replica, tolerated, all);
    Optional<Condition.NoPrimary> noPrimary =
        statusTable.why(replica).map(reason -> new Condition.NoPrimary(reason, diagnosis.advice()));
    List<ServerStatus> rows = statusTable.rows(replica, own, monotonic.nanos());
    Optional<Condition> stall = commitWatch.update(primaryRow(replica, rows), monotonic.nanos());
    stall.filter(_ -> replica.role() == Role.PRIMARY).ifPresent(all::addFirst);
    // A primary with a full disk rejects writes, so it holds no uncommitted entry.
    Optional<Condition> full =
        all.stream()
            .filter(one -> one instanceof Condition.DiskFull && replica.role() == Role.PRIMARY)
            .findFirst();
    current =
        new ClusterView(
            replica.role(),
            replica.term(),
            // Show no primary until the bootstrap entry is committed and applied, because the
            // cluster does not exist before then.
            store.clusterId().isPresent() ? replica.primary() : Optional.empty(),
            replica.membership(),
            replica.jointMembership(),
            replica.appliedMembership().retired(),
            store.clusterId(),
            rows,
            tolerated,
            awaitingFiles,
            replica.isSolo(),
            diagnosis
                .waiting()
                .map(List::of)
                .or(() -> noPrimary.map(Condition.NoPrimary::parts))
                .orElse(List.of()),
            diagnosis.fault().map(Condition::text),
            diagnosis.avoided(),
            Stream.concat(
                    all.stream().map(Warning::own),
                    statusTable.conditions().warnings(monotonic.nanos()).stream())
                .toList(),
            web(current.web(), replica.membership(), rows),
            full.or(() -> stall).map(Condition::text),
            signUp(),
            isSignUpChosen,
            replica.last().term());
    log(new ArrayList<>(all), diagnosis.waiting().or(() -> noPrimary));
    return all;
  }

  /// Publishes who may sign up, without waiting for the next `publish`. Call it before the change
  /// is acknowledged, because the operator's next request may ask for it.
  public void onSignUpChanged(ChatState chat) {
    readSignUp(chat);
    current = current.withSignUp(signUp(), isSignUpChosen);
  }

  private void readSignUp(ChatState chat) {
    Optional<String> chosen = chat.preference(0, Registration.PREFERENCE);
    registration =
        exposure().isOnNetwork() && chosen.isEmpty() && chat.hasAccounts()
            ? exposure().forOutsiders(chosen, chat.preference(0, Registration.PUBLIC_PREFERENCE))
            : Registration.ofPreference(chosen);
    isSignUpChosen = chosen.isPresent();
    isSsoRequired = chat.ssoPolicy().required();
  }

  private Registration signUp() {
    return isSsoRequired ? Registration.CLOSED : registration;
  }

  /// Returns the primary's row, unless its values are from an earlier term.
  private static Optional<ServerStatus> primaryRow(Replica replica, List<ServerStatus> rows) {
    return rows.stream()
        .filter(row -> name(replica.primary()).equals(Optional.of(row.serverId())))
        .filter(row -> row.term() == replica.term())
        .findFirst();
  }

  /// Returns the amount to subtract from `tolerated` to get the number of server failures that all
  /// uploaded files survive (see `FileCoverage.withheld`). If the result is positive, the primary
  /// adds a warning that lists the members with missing files.
  private int awaitingFiles(Replica replica, int tolerated, List<Condition> warnings) {
    files.onTime(replica.commitIndex(), monotonic.nanos());
    if (replica.role() != Role.PRIMARY) {
      return Math.min(tolerated, statusTable.reportedAwaitingFiles());
    }
    long since = replica.membership().index();
    Map<ServerId, Long> held = statusTable.filesIndexes(replica, files.heldIndex());
    int withheld = files.withheld(tolerated, held.values(), since);
    held.values().removeIf(index -> files.isComplete(index, since));
    if (withheld > 0 && !held.isEmpty()) {
      warnings.add(
          new Condition.FilesAwaited(replica.primary().orElseThrow(), List.copyOf(held.keySet())));
    }
    return withheld;
  }

  /// Returns the web client URLs of all members, including those that are down. A URL reported by a
  /// server overrides its configured URL. The URLs of former members are kept, so that a web client
  /// loaded from a former member can still connect to this server.
  private Map<ServerId, String> web(
      Map<ServerId, String> before, Membership members, List<ServerStatus> rows) {
    Map<ServerId, String> known = new HashMap<>(before);
    for (Member member : members.members()) {
      host.webUrl(member).ifPresent(page -> known.put(member.id(), page));
    }
    for (ServerStatus row : rows) {
      row.vitals()
          .map(ServerStats::web)
          .ifPresent(address -> {
            known.remove(row.member().id());
            address.ifPresent(present -> known.put(row.member().id(), present));
          });
    }
    return known;
  }

  private void log(List<Condition> warnings, Optional<Condition> why) {
    long now = monotonic.nanos();
    // If this server has no cluster yet, ClusterBootstrap logs why there is no primary.
    if (current.primary().isPresent() || current.clusterId().isEmpty()) {
      lostNanos = Optional.empty();
    } else if (lostNanos.isEmpty()) {
      lostNanos = Optional.of(now);
    } else if (now - lostNanos.get() >= NO_PRIMARY_NANOS) {
      // Treat the missing primary as a warning only for logging. STATUS shows it in a separate
      // field.
      why.ifPresent(warnings::add);
    }
    warningLog.update(warnings, current.isPrimary(), now);
  }

  private void countPrimary(Replica replica) {
    if (replica.primary().isPresent() && replica.term() != primaryTerm) {
      primaryTerm = replica.term();
      primaryChanges.incrementAndGet();
    }
  }

  /// Returns true if this server may still have to replay writes of a lost timeline.
  public boolean hasRescuedWrites() {
    return hasRescuedWrites;
  }

  /// Returns the number of primary elections that this server has observed since it started.
  public int primaryChanges() {
    return primaryChanges.get();
  }

  /// Returns how long this server has been behind, or 0 if it is up to date. It is up to date if it
  /// knows a primary and has applied every entry known to be committed.
  private long lagMs(Replica replica, Applier applier) {
    long now = monotonic.nanos();
    boolean caughtUp =
        replica
            .primary()
            .map(primary ->
                applier.appliedIndex()
                    >= Math.max(replica.commitIndex(), statusTable.reportedCommitIndex(primary)))
            .orElse(false);
    if (caughtUp || (replica.role() == Role.PRIMARY && applier.stopped().isEmpty())) {
      caughtUpNanos = now;
      return 0;
    }
    return (now - caughtUpNanos) / 1_000_000;
  }

  /// Returns the report that this server sends to the primary with each heartbeat ack.
  public PeerFrame.Report report(
      Replica replica,
      Applier applier,
      long wallMs,
      long syncMs,
      PeerFrame.Rescue rescue,
      PeerFrame.Corruption databaseState) {
    return new PeerFrame.Report(
        lagMs(replica, applier),
        wallMs,
        applier.digestIndex(),
        applier.digestAt(applier.digestIndex()).map(HexFormat.of()::formatHex).orElse(""),
        host.connections(),
        version,
        Optional.of(host.stats()),
        syncMs,
        rescue.equals(PeerFrame.Rescue.NONE) ? Optional.empty() : Optional.of(rescue),
        databaseState.equals(PeerFrame.Corruption.NONE)
            ? Optional.empty()
            : Optional.of(databaseState),
        Optional.of(files.heldIndex()));
  }

  /// Returns a server's id in the form that clients see.
  public static Optional<String> name(Optional<ServerId> server) {
    return server.map(ServerId::toString);
  }
}

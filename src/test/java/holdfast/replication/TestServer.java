package holdfast.replication;

import holdfast.replication.Effects.Envelope;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// One replica with an in-memory disk. It carries out effects in order: write, sync, send, apply. A
/// crash loses unsynced data.
final class TestServer {
  /// Small values, so that tests can reach every limit and tick manually.
  static final ReplicaSettings SETTINGS =
      new SettingsBuilder(ReplicaSettings.defaults())
          .electionTicks(10, 20)
          .heartbeatTicks(3)
          .failoverTicksMax(2)
          .caughtUpTicks(12)
          .windowEntriesMax(8)
          .windowBytesMax(400)
          .batchEntriesMax(4)
          .batchBytesMax(200)
          .uncommittedBytesMax(1_000)
          .cacheBytesMax(60)
          .build();

  final ServerId id;
  private final Membership configured;
  private final ReplicaSettings settings;
  private final SplittableRandom random;

  private Replica replica;
  private HardState hardState;
  private List<LogEntry> disk;
  private long applied;
  private long lostTailTerm;
  private RollbackState rollback = RollbackState.NONE;

  /// While false, nothing is synced, and messages that need a sync wait.
  private boolean syncing = true;

  private final List<Effects> unsynced = new ArrayList<>();
  private final List<Envelope> sent = new ArrayList<>();
  private final List<ReplicaResponse> responses = new ArrayList<>();
  private Consumer<Envelope> network = sent::add;
  private Consumer<String> trace = line -> {};
  private boolean bootstrapNeeded;

  TestServer(
      ServerId id,
      Membership configured,
      HardState hardState,
      List<LogEntry> disk,
      long applied,
      ReplicaSettings settings,
      long seed) {
    this.id = id;
    this.configured = configured;
    this.hardState = hardState;
    this.disk = new ArrayList<>(disk);
    this.applied = applied;
    this.settings = settings;
    this.random = new SplittableRandom(seed);
    restart();
  }

  /// Returns server 1 of `voters`, which has never been started.
  static TestServer fresh(int voters) {
    return new TestServer(
        TestLog.id(1), TestLog.configured(voters), HardState.INITIAL, List.of(), 0, SETTINGS, 1);
  }

  /// Returns server 1 of a bootstrapped cluster of `voters`, whose log has one entry for each of
  /// `terms`. Only the bootstrap entry is known to be committed.
  static TestServer bootstrapped(int voters, long... terms) {
    return bootstrapped(SETTINGS, voters, terms);
  }

  static TestServer bootstrapped(ReplicaSettings settings, int voters, long... terms) {
    return new TestServer(
        TestLog.id(1),
        TestLog.configured(voters),
        new HardState(terms[terms.length - 1], Optional.empty()),
        TestLog.log(voters, terms),
        1,
        settings,
        1);
  }

  /// Returns server 1 of `voters` as primary in term 2, with an unacknowledged no-op entry at index
  /// 2.
  static TestServer primary(int voters) {
    TestServer server = bootstrapped(voters, 1);
    server.winElection();
    return server;
  }

  /// Returns a [#primary] whose no-op entry is committed, because servers 2 and 3 have acknowledged
  /// it.
  static TestServer committedPrimary(int voters) {
    TestServer server = primary(voters);
    server.acknowledge(2);
    server.acknowledge(3);
    server.takeSent();
    return server;
  }

  Replica replica() {
    return replica;
  }

  /// Passes every message to `network` instead of keeping it for `sentTo`, and enables tracing.
  void connect(Consumer<Envelope> network, Consumer<String> trace) {
    this.network = network;
    this.trace = trace;
  }

  /// Restarts the replica from its disk.
  void restart() {
    unsynced.clear();
    bootstrapNeeded = false;
    replica =
        new Replica(
            id,
            settings,
            TestLog.stored(hardState, disk, configured, applied, lostTailTerm),
            (from, entries, bytes) -> TestLog.read(disk, from, entries, bytes),
            TestLog::membershipOf,
            TestLog.NOOP,
            random);
    replica.resume(rollback);
  }

  /// Drops the last entry from the disk, as startup recovery does with a corrupt record.
  void corruptLastRecord() {
    disk.removeLast();
    applied = Math.min(applied, disk.size());
    lostTailTerm = hardState.term();
  }

  /// Takes one step with `events` and carries out its effects.
  void step(Event... events) {
    Role role = replica.role();
    long term = replica.term();
    Effects effects = replica.step(List.of(events));
    traceRole(role, term, effects);
    bootstrapNeeded = effects.bootstrapNeeded();
    for (Envelope envelope : effects.sendBeforeSync()) {
      Check.that(
          effects.hardState().isEmpty()
              && (envelope.message() instanceof PeerMessage.Replicate
                  || envelope.message() instanceof PeerMessage.Heartbeat
                  || envelope.message() instanceof PeerMessage.Commit
                  || envelope.message() instanceof PeerMessage.TakeOver),
          "%s is sent before the sync",
          envelope);
    }
    send(effects.sendBeforeSync());
    unsynced.add(effects);
    if (syncing) {
      syncAll();
    }
  }

  private void traceRole(Role role, long term, Effects effects) {
    boolean preVote =
        effects.sendAfterSync().stream()
            .anyMatch(e -> e.message() instanceof PeerMessage.RequestVote r && r.preVote());
    if (replica.role() != role || replica.term() != term || preVote) {
      trace.accept(
          "%s became %s term=%d"
              .formatted(id, preVote ? "PRE_CANDIDATE" : replica.role(), replica.term()));
    }
  }

  /// Makes effects wait for `syncAll`.
  void holdSyncs() {
    syncing = false;
  }

  /// Writes and syncs all waiting effects, and no longer holds later ones.
  void syncAll() {
    syncing = true;
    while (!unsynced.isEmpty()) {
      carryOut(unsynced.removeFirst());
    }
  }

  private void carryOut(Effects effects) {
    effects
        .hardState()
        .ifPresent(saved -> {
          hardState = saved;
          trace.accept(
              "%s saves term=%d vote=%s"
                  .formatted(
                      id, saved.term(), saved.vote().map(ServerId::toString).orElse("none")));
        });
    write(effects.entries());
    rollback = replica.rollbackState();
    if (lostTailTerm > 0 && !replica.mayHaveLostEntries()) {
      lostTailTerm = 0;
      trace.accept(id + " trusts its log again");
    }
    send(effects.sendAfterSync());
    for (ReplicaResponse response : effects.responses()) {
      trace.accept(id + " responds " + response);
      responses.add(response);
    }
    if (effects.hardState().isPresent() || !effects.entries().isEmpty()) {
      step(new Event.Synced(disk.isEmpty() ? LogPosition.NONE : disk.getLast().position()));
    }
    if (effects.commitIndex() > applied) {
      applied = effects.commitIndex();
      trace.accept(id + " commits " + applied);
      step(new Event.Applied(applied));
    }
  }

  private void write(List<LogEntry> entries) {
    if (entries.isEmpty()) {
      return;
    }
    int first = (int) entries.getFirst().index();
    if (first <= disk.size()) {
      trace.accept("%s truncates %d..%d".formatted(id, first, disk.size()));
      disk = new ArrayList<>(disk.subList(0, first - 1));
    }
    for (LogEntry entry : entries) {
      Check.that(entry.index() == disk.size() + 1, "%s written after %d", entry, disk.size());
      disk.add(entry);
      trace.accept("%s writes %s %s".formatted(id, entry, TestLog.text(entry)));
    }
  }

  private void send(List<Envelope> envelopes) {
    envelopes.forEach(network);
  }

  // ---- shorthands for tests

  void tick(int count) {
    for (int i = 0; i < count; i++) {
      step(TestEvents.tick(1));
    }
  }

  /// Ticks until the replica starts an election.
  void timeOut() {
    for (int i = 0; replica.role() == Role.BACKUP; i++) {
      Check.that(i <= settings.electionTicksMax(), "server %s starts no election", id);
      tick(1);
    }
  }

  void receive(int from, PeerMessage message) {
    step(new Event.Received(TestLog.id(from), message));
  }

  void propose(long proposalId, String command) {
    step(new Event.Proposed(List.of(new Event.Proposal(proposalId, TestLog.bytes(command)))));
  }

  /// Grants votes of servers 2, 3, … until this one is primary, and drops the messages sent
  /// meanwhile.
  void winElection() {
    timeOut();
    long term = replica.term() + 1;
    for (int voter = 2; replica.term() < term; voter++) {
      receive(voter, new PeerMessage.VoteResponse(term, true, Optional.empty()));
    }
    for (int voter = 2; replica.role() != Role.PRIMARY; voter++) {
      receive(voter, new PeerMessage.VoteResponse(term, false, Optional.empty()));
    }
    takeSent();
    takeResponses();
  }

  /// Acknowledges all REPLICATEs sent to `backup`.
  void acknowledge(int backup) {
    receive(backup, new PeerMessage.ReplicateAck(replica.term(), replica.last().index()));
  }

  /// Returns the last heartbeat round sent to `peer`.
  long lastRound(int peer) {
    return sentTo(peer, PeerMessage.Heartbeat.class).getLast().round();
  }

  void acknowledgeRound(int peer, long round) {
    receive(peer, TestEvents.heartbeatAck(replica.term(), round, 1, 1));
  }

  void acknowledgeLastRound(int peer) {
    acknowledgeRound(peer, lastRound(peer));
  }

  List<PeerMessage> sentTo(int peer) {
    return sent.stream()
        .filter(e -> e.to().equals(TestLog.id(peer)))
        .map(Envelope::message)
        .toList();
  }

  /// Returns the messages of one type that were sent to `peer`.
  <T extends PeerMessage> List<T> sentTo(int peer, Class<T> kind) {
    return sentTo(peer).stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  List<Envelope> takeSent() {
    List<Envelope> taken = List.copyOf(sent);
    sent.clear();
    return taken;
  }

  List<ReplicaResponse> takeResponses() {
    List<ReplicaResponse> taken = List.copyOf(responses);
    responses.clear();
    return taken;
  }

  HardState savedHardState() {
    return hardState;
  }

  List<LogEntry> disk() {
    return List.copyOf(disk);
  }

  boolean bootstrapNeeded() {
    return bootstrapNeeded;
  }
}

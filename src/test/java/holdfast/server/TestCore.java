package holdfast.server;

import holdfast.replication.Effects;
import holdfast.replication.Effects.Envelope;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaResponse;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.Role;
import holdfast.replication.TestEvents;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.util.Steps;
import holdfast.wire.CommandCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// The replication core of server 1, for testing the components around it. Its log consists of
/// memberships, and its effects are executed immediately.
public final class TestCore {
  public static final ServerId ONE = new ServerId(1);
  public static final ServerId TWO = new ServerId(2);
  public static final ServerId THREE = new ServerId(3);

  private static final CommandCodec CODEC = new CommandCodec();

  public final Replica replica;
  private final ReplicaSettings settings;
  private final List<LogEntry> disk = new ArrayList<>();
  private final Map<ServerId, Long> lastRounds = new HashMap<>();
  private Consumer<ReplicaResponse> responseListener = response -> {};
  private boolean diskFull;
  private long applied;

  /// @param applied the number of applied memberships
  /// @param lists memberships such as `1 2 3l`, where `l` marks a learner; omit them for a server
  ///   without a cluster
  public TestCore(ReplicaSettings settings, int applied, String... lists) {
    this.settings = settings;
    this.applied = applied;
    List<Membership> memberships = new ArrayList<>();
    for (String list : lists) {
      byte[] command = CommandCodec.members(1, membership(list), list.contains("l"));
      disk.add(new LogEntry(disk.size() + 1, 1, command));
      memberships.add(CODEC.membershipOf(disk.getLast()).orElseThrow());
    }
    Membership configured = membership("1 2 3");
    StoredLog stored =
        disk.isEmpty()
            ? StoredLog.empty(configured)
            : new StoredLog(
                new HardState(1, Optional.empty()),
                LogPosition.NONE,
                disk.getLast().position(),
                List.of(disk.getFirst().position()),
                memberships,
                configured,
                applied,
                applied,
                true,
                0);
    this.replica =
        new Replica(
            ONE,
            settings,
            stored,
            (from, entries, bytes) -> List.of(disk.get((int) from - 1)),
            CODEC,
            CommandCodec.noop(),
            new SplittableRandom(1));
  }

  /// Returns the primary of three servers in term 2. Its backups are up to date and have just
  /// acknowledged a heartbeat.
  public static TestCore primary(ReplicaSettings settings) {
    TestCore core = new TestCore(settings, 1, "1 2 3");
    core.winElection();
    core.hold(TWO, THREE);
    core.beat(TWO, THREE);
    return core;
  }

  public static Membership membership(String list) {
    List<Member> members = new ArrayList<>();
    for (String word : list.split(" ", -1)) {
      int id = Integer.parseInt(word.replace("l", ""));
      members.add(
          new Member(
              new ServerId(id),
              "127.0.0.1",
              8080 + id,
              8090 + id,
              !word.endsWith("l"),
              Optional.of("key" + id)));
    }
    return new Membership(0, members);
  }

  /// Passes the core's responses to `consumer`.
  public void respondTo(Consumer<ReplicaResponse> consumer) {
    responseListener = consumer;
  }

  /// Makes the disk full.
  public void fillDisk() {
    diskFull = true;
  }

  /// Frees disk space, and saves what was not saved.
  public void freeDisk() {
    diskFull = false;
    step(new Event.Synced(replica.last()));
  }

  public void step(Event... events) {
    Effects effects = replica.step(List.of(events));
    List<Envelope> sent = new ArrayList<>(effects.sendBeforeSync());
    sent.addAll(effects.sendAfterSync());
    for (Envelope envelope : sent) {
      if (envelope.message() instanceof PeerMessage.Heartbeat heartbeat) {
        lastRounds.put(envelope.to(), heartbeat.round());
      }
    }
    disk.addAll(effects.entries());
    effects.responses().forEach(responseListener);
    if ((effects.hardState().isPresent() || !effects.entries().isEmpty()) && !diskFull) {
      step(new Event.Synced(replica.last()));
    }
    if (effects.commitIndex() > applied) {
      applied = effects.commitIndex();
      step(new Event.Applied(applied));
    }
  }

  public long applied() {
    return applied;
  }

  public void tick(int count) {
    for (int i = 0; i < count; i++) {
      step(TestEvents.tick(1));
    }
  }

  public void receive(ServerId from, PeerMessage message) {
    step(new Event.Received(from, message));
  }

  public void winElection() {
    Steps.until(() -> replica.role() == Role.CANDIDATE, () -> tick(1));
    long term = replica.term() + 1;
    receive(TWO, new PeerMessage.VoteResponse(term, true, Optional.empty()));
    receive(TWO, new PeerMessage.VoteResponse(term, false, Optional.empty()));
  }

  /// Makes the given servers acknowledge the whole log.
  public void hold(ServerId... peers) {
    for (ServerId peer : peers) {
      receive(peer, new PeerMessage.ReplicateAck(replica.term(), replica.last().index()));
    }
  }

  /// Sends a heartbeat, which the given servers acknowledge.
  public void beat(ServerId... peers) {
    tick(settings.heartbeatTicks());
    acknowledgeBeat(peers);
  }

  /// Makes the given servers acknowledge the last heartbeat.
  public void acknowledgeBeat(ServerId... peers) {
    for (ServerId peer : peers) {
      receive(
          peer,
          TestEvents.heartbeatAck(
              replica.term(), lastRounds.get(peer), replica.matchIndex(peer), 1));
    }
  }

  /// Makes this server step down by delivering another server's vote request for a higher term.
  public void losePrimaryRole() {
    receive(THREE, new PeerMessage.RequestVote(replica.term() + 1, false, true, replica.last()));
  }
}

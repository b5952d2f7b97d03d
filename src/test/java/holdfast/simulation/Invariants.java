package holdfast.simulation;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.replication.Effects.Envelope;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.session.AppliedEntry;
import holdfast.wire.CommandCodec;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Checks the safety invariants after every event, with a global view of all servers and their
/// history. This class has the invariants that hold with and without survivor mode.
abstract class Invariants {
  /// An entry's command and the term of the preceding entry. Entries with the same index and term
  /// must have the same context (the Log Matching property).
  private record Context(long termBefore, byte[] command) {}

  /// @param voter the member key; a server that has lost its disk counts as a different voter
  private record Vote(String voter, long term) {}

  /// The maximum skew of a correct clock, plus the duration of one step.
  private static final long AHEAD_MS_MAX = World.CLOCK_AHEAD_US_MAX / Scheduler.MS + 100;

  /// Allows for clock readings from other servers that arrive late.
  private static final long BEHIND_MS_MAX = 5_000;

  /// The name recorded in `effective` for an entry that migrates the schema of a running cluster.
  static final String MIGRATION = "migration";

  protected static final CommandCodec CODEC = new CommandCodec();

  /// The state of a process when it was last observed.
  private record Seen(Role role, long term, long commitIndex) {}

  protected final World world;
  private final ClearingInvariants clearing;
  private final Map<ServerProcess, Seen> seen = new HashMap<>();

  private final Map<Long, ServerId> primaries = new HashMap<>();
  private final Map<Vote, ServerId> votes = new HashMap<>();
  private final Map<String, Long> termsSent = new HashMap<>();
  private final Map<LogPosition, Context> entries = new HashMap<>();
  private final Map<LogPosition, String> digests = new HashMap<>();
  private final Map<String, Request> requests = new LinkedHashMap<>();
  private final Map<String, Set<Outcome>> answers = new HashMap<>();
  private final Set<String> givenUp = new HashSet<>();

  /// The first cluster that any server belonged to. Clients must never be able to reach another
  /// one.
  private Optional<String> cluster = Optional.empty();

  /// The names of the writes that have taken effect, and `MIGRATION`.
  private final Set<String> effective = new HashSet<>();

  /// The ids of the messages that each write has stored, in any timeline.
  private final Map<String, Set<Long>> stored = new HashMap<>();

  /// The outcome of each stored message, by its id.
  private final Map<Long, Outcome.Sent> sentById = new HashMap<>();

  private int commandVersion;
  private long acknowledged;
  private long readsDone;
  private long installs;
  private long disksLost;

  protected Invariants(World world) {
    this.world = world;
    this.clearing = new ClearingInvariants(world);
  }

  /// Returns the invariants for a run with `plan`.
  static Invariants of(World world, Plan plan) {
    return plan.survivor() ? new TimelineInvariants(world) : new SingleLogInvariants(world);
  }

  /// Returns the number of acknowledged writes.
  final long acknowledged() {
    return acknowledged;
  }

  /// Returns the types of the commands that have taken effect.
  final Set<String> effective() {
    return Set.copyOf(effective);
  }

  /// Returns the number of linearizable reads served.
  final long readsDone() {
    return readsDone;
  }

  /// Returns the number of snapshots installed.
  final long installs() {
    return installs;
  }

  /// Returns the number of disks lost.
  final long disksLost() {
    return disksLost;
  }

  /// Returns every write that a client has requested.
  protected final Collection<Request> requests() {
    return requests.values();
  }

  final Request request(String name) {
    return requests.get(name);
  }

  // ---- the core

  /// Checks that a restarted process has not forgotten any term that it has sent in a message.
  final void started(ServerProcess process) {
    long shown = termsSent.getOrDefault(process.disk().memberKey(), 0L);
    ViolationException.unless(
        process.replica().term() >= shown,
        "server %s restarts in term %d, but had sent a message in term %d",
        process.id(),
        process.replica().term(),
        shown);
    Replica core = process.replica();
    ViolationException.unless(
        core.role() != Role.PRIMARY, "server %s starts as primary", process.id());
    seen.put(process, new Seen(core.role(), core.term(), core.commitIndex()));
  }

  /// Checks the changes in the core since the last call. Called before any change can become
  /// visible outside the process.
  final void observe(ServerProcess process) {
    Replica core = process.replica();
    ViolationException.unless(
        !core.isRolledBack() || world.server(process.id()).wasRolledBack(),
        "server %s wrongly believes that it was rolled back",
        process.id());
    Seen now = new Seen(core.role(), core.term(), core.commitIndex());
    Seen before = seen.put(process, now);
    if (before.equals(now)) {
      return;
    }
    ViolationException.unless(
        now.term() >= before.term(),
        "server %s goes from term %d to %d",
        process.id(),
        before.term(),
        now.term());
    boolean sameRole = now.role() == before.role() && now.term() == before.term();
    boolean isPrimary = now.role() == Role.PRIMARY;
    if (!sameRole) {
      world
          .trace()
          .line(
              world.scheduler().now(), "%s is %s in term %d", process.id(), now.role(), now.term());
    }
    if (isPrimary && !sameRole) {
      checkOnePrimary(process, now.term());
      elected(process, now.term());
      world.elected(process);
    }
    if (now.commitIndex() != before.commitIndex()) {
      commits(process, before.commitIndex(), now.commitIndex(), isPrimary && sameRole);
    }
  }

  /// Checks that there is at most one primary per term.
  private void checkOnePrimary(ServerProcess process, long term) {
    ServerId other = primaries.putIfAbsent(term, process.id());
    ViolationException.unless(
        other == null || other.equals(process.id()),
        "term %d has two primaries, %s and %s",
        term,
        other,
        process.id());
  }

  /// Called when a server has become primary.
  protected abstract void elected(ServerProcess process, long term);

  final void sent(ServerId from, Envelope envelope) {
    PeerMessage message = envelope.message();
    boolean ofNextTerm =
        switch (message) {
          case PeerMessage.RequestVote request -> request.preVote();
          case PeerMessage.VoteResponse response -> response.preVote();
          default -> false;
        };
    if (ofNextTerm) {
      return;
    }
    termsSent.merge(world.server(from).disk().memberKey(), message.term(), Math::max);
    switch (message) {
      case PeerMessage.RequestVote request -> votes(from, request.term(), from);
      case PeerMessage.VoteResponse response -> {
        if (response.granted()) {
          votes(from, response.term(), envelope.to());
          world.voted(from);
        }
      }
      default -> {}
    }
  }

  private void votes(ServerId voter, long term, ServerId candidate) {
    Vote vote = new Vote(world.server(voter).disk().memberKey(), term);
    ServerId before = votes.putIfAbsent(vote, candidate);
    ViolationException.unless(
        before == null || before.equals(candidate),
        "server %s votes in term %d for %s and for %s",
        voter,
        term,
        before,
        candidate);
  }

  /// Checks the Log Matching property. Called when the entries are durable, because until then a
  /// crash may erase them without a trace.
  final void synced(ServerProcess process, List<LogEntry> added) {
    long termBefore = process.replica().termAt(added.getFirst().index() - 1).orElseThrow();
    for (LogEntry entry : added) {
      Context context = new Context(termBefore, entry.command());
      Context known = entries.putIfAbsent(entry.position(), context);
      ViolationException.unless(
          known == null
              || (known.termBefore() == termBefore
                  && Arrays.equals(known.command(), entry.command())),
          "server %s violates Log Matching at %s: the command or the preceding term differs",
          process.id(),
          entry);
      termBefore = entry.term();
    }
    onDurable(added);
  }

  /// Called when the entries are durable on one disk.
  protected abstract void onDurable(List<LogEntry> added);

  /// Called before the entries are written.
  final void appends(ServerProcess process, List<LogEntry> added) {
    for (LogEntry entry : added) {
      ViolationException.unless(
          CommandCodec.versionOf(entry.command()) <= process.commandVersion(),
          "server %s is sent %s, which its version cannot read",
          process.id(),
          entry);
    }
    LogEntry first = added.getFirst();
    LogPosition last = process.disk().last();
    boolean truncates = first.index() <= last.index();
    // In survivor mode, a server may receive older entries and create a timeline in the same step.
    boolean made =
        process.replica().role() == Role.PRIMARY && first.term() == process.replica().term();
    ViolationException.unless(
        !truncates || !made, "primary %s truncates its log at %s", process.id(), first);
    if (process.replica().role() == Role.PRIMARY) {
      for (LogEntry entry : added) {
        world.membershipOf(entry).ifPresent(m -> onMembershipAppended(process, m));
      }
    }
    if (made) {
      added.forEach(entry -> checkTimestamp(process, entry));
    }
  }

  /// Checks that an entry's timestamp is close to the true time of its creation, even if some
  /// clocks are wrong. The entry may be written later if the process was paused or the disk was
  /// full.
  ///
  /// A membership entry may reuse the timestamp of the previous entry, so that it ages no request.
  /// That happens when it creates a timeline, or protects requests before the time jumps forward.
  private void checkTimestamp(ServerProcess process, LogEntry entry) {
    long time = CommandCodec.timeOf(entry.command()).orElse(world.trueMs());
    long ahead = time - world.trueMs();
    long waitedMs = (world.scheduler().now() - process.savedUs()) / Scheduler.MS;
    ViolationException.unless(
        ahead <= AHEAD_MS_MAX
            && (ahead >= -BEHIND_MS_MAX - waitedMs
                || world.hasJustLeapt()
                || world.membershipOf(entry).isPresent()),
        "primary %s creates %s with a timestamp that is %d ms ahead",
        process.id(),
        entry,
        ahead);
  }

  /// Called when a primary appends a membership.
  protected abstract void onMembershipAppended(ServerProcess process, Membership membership);

  /// Called when the commit index has advanced.
  ///
  /// @param counting whether the server was primary both before and after the step, and so has
  ///   counted the replicas itself. A server that was elected in this step may have learned the
  ///   commit index from the previous primary.
  abstract void commits(ServerProcess process, long before, long now, boolean counting);

  /// Records the loss of a disk, including its term and votes.
  final void lost(Server server) {
    disksLost++;
    world.trace().line(world.scheduler().now(), "%s restarts with an empty disk", server.id());
  }

  /// Records that a server has forgotten its term. It must still not vote twice in one.
  final void rolledBack(Server server) {
    termsSent.remove(server.disk().memberKey());
  }

  /// Checks that a committed entry is durable on a majority. While a change of voters is pending,
  /// it must also be durable on a majority of the previous voters.
  protected final void heldByQuorum(ServerProcess process, long commitBefore, LogEntry entry) {
    List<Membership> memberships =
        process.disk().log().membershipsNeededAfter(commitBefore, world.configured());
    for (Membership view : memberships) {
      List<ServerId> voters = view.voters();
      long holders =
          voters.stream().filter(id -> world.server(id).heldDurably(entry.position())).count();
      ViolationException.unless(
          2 * holders > voters.size(),
          "server %s commits %s, which only %d of %s have on disk",
          process.id(),
          entry,
          holders,
          voters);
    }
  }

  /// Called when an operator's membership change was reported as done. It must not be rolled back.
  abstract void changed(MemberChange change);

  /// Returns the number of membership changes that operators have made.
  abstract long changes();

  /// Returns the length of the longest committed log.
  abstract long committedLength();

  /// Returns the latest committed membership, or the configured one.
  abstract Membership membership();

  /// Checks the installation of a snapshot, which `install` performs.
  final void installs(Server server, Runnable install) {
    long termBefore = server.disk().hardState().term();
    Disk.Snapshot snapshot = server.disk().ready().orElseThrow();
    installs(
        server,
        snapshot,
        () -> {
          install.run();
          world
              .trace()
              .line(world.scheduler().now(), "%s installs %s", server.id(), snapshot.position());
        });
    ViolationException.unless(
        server.disk().hardState().term() >= termBefore,
        "server %s was in term %d, with the snapshot of %s it is in %d",
        server.id(),
        termBefore,
        snapshot.position(),
        server.disk().hardState().term());
    installed();
  }

  /// Checks that the sender of a snapshot part had the snapshot's history, given its running digest
  /// at `readIndex`.
  final void copied(Server server, Disk.Snapshot snapshot, long readIndex, String digest) {
    Optional<LogPosition> position = snapshot.log().positionAt(readIndex);
    ViolationException.unless(
        position.isEmpty() || digest.equals(digests.get(position.get())),
        "server %s has a snapshot of %s with rows of another history, read at %d",
        server.id(),
        snapshot.position(),
        readIndex);
  }

  /// Counts an installed snapshot.
  final void installed() {
    installs++;
  }

  protected abstract void installs(Server server, Disk.Snapshot snapshot, Runnable install);

  // ---- the chat

  /// Checks an entry when a process first reports it as applied.
  final void applied(ServerProcess process, AppliedEntry appliedEntry) {
    LogEntry entry = process.entry(appliedEntry.index());
    ApplyResult applied = appliedEntry.applied();
    if (appliedEntry.command() instanceof Command.Found found) {
      cluster = cluster.or(() -> Optional.of(found.clusterId()));
      ViolationException.unless(
          cluster.equals(Optional.of(found.clusterId())),
          "server %s is in a second cluster, which clients can reach",
          process.id());
    }
    if (!isFirst(process, entry, applied)) {
      return;
    }
    if (appliedEntry.command() instanceof Command.Found found) {
      commandVersion = found.commandVersion();
    }
    if (appliedEntry.command() instanceof Command.Members members
        && members.commandVersion() > commandVersion) {
      commandVersion = members.commandVersion();
      effective.add(MIGRATION);
    }
    if (clearing.firstApplied(process, entry.position(), appliedEntry)) {
      effective.add("Clear");
    }
    if (appliedEntry.command() instanceof Command.Expire expire) {
      applied.events().forEach(event -> checkExpired(expire, (ChatEvent.Expired) event));
    }
    if (appliedEntry.command() instanceof Command.Write write) {
      if (!(applied.outcome() instanceof Outcome.Rejected)) {
        effective.add(write.getClass().getSimpleName());
      }
      Request request = requests.get(write.request().requestId());
      ViolationException.unless(
          !givenUp.contains(request.name()),
          "%s was definitely rejected, but is applied at %s",
          request.name(),
          entry);
      if (applied.outcome() instanceof Outcome.Sent sent) {
        stored.computeIfAbsent(request.name(), _ -> new HashSet<>()).add(sent.id());
        sentById.put(sent.id(), sent);
      }
      answers.computeIfAbsent(request.name(), _ -> new HashSet<>()).add(applied.outcome());
      firstApplied(request, entry, applied);
    }
    if (world.trace().on()) {
      world
          .trace()
          .line(world.scheduler().now(), "%s applies %s: %s", process.id(), entry, applied);
    }
  }

  /// Checks that the last expired message was listed, and that no retry can ask for it any more.
  private void checkExpired(Command.Expire expire, ChatEvent.Expired event) {
    effective.add("Expire");
    long before = world.trueMs() + AHEAD_MS_MAX - world.plan().limits().requestAgeMs();
    ViolationException.unless(
        expire.messages().stream()
            .filter(sentById::containsKey)
            .map(sentById::get)
            .anyMatch(sent ->
                sent.conversation().equals(event.conversation())
                    && sent.seq() == event.seq()
                    && sent.time() < before),
        "%s deletes a message that is too new, or that it does not list: %s",
        expire,
        event);
  }

  /// Checks that all servers have the same running digest at `position`.
  final void digest(ServerId server, LogPosition position, byte[] digest) {
    String text = HexFormat.of().formatHex(digest);
    String known = digests.putIfAbsent(position, text);
    ViolationException.unless(
        known == null || known.equals(text),
        "server %s has applied up to %s and its digest differs from an earlier one",
        server,
        position);
  }

  /// Returns whether the snapshot matches a state that some server has applied.
  protected final boolean wasApplied(Disk.Snapshot snapshot) {
    return HexFormat.of()
        .formatHex(snapshot.runningDigest())
        .equals(digests.get(snapshot.position()));
  }

  /// Returns whether this is the first server to apply the entry. Otherwise checks that the result
  /// equals the earlier one.
  protected abstract boolean isFirst(ServerProcess process, LogEntry entry, ApplyResult applied);

  protected abstract void firstApplied(Request request, LogEntry entry, ApplyResult applied);

  // ---- the clients

  final void requested(Request request) {
    requests.put(request.name(), request);
    world.trace().line(world.scheduler().now(), "client requests %s", request.name());
  }

  final void acknowledged(Request request, Outcome outcome) {
    world.trace().line(world.scheduler().now(), "client has %s: %s", request.name(), outcome);
    ViolationException.unless(
        answers(request.name()).contains(outcome),
        "%s is acknowledged as %s, but was not applied with that outcome",
        request.name(),
        outcome);
    acknowledged++;
    onOutcome(request, outcome);
  }

  /// Returns every outcome with which a request or a duplicate of it was applied.
  protected final Set<Outcome> answers(String name) {
    return answers.getOrDefault(name, Set.of());
  }

  private boolean wasApplied(Request request) {
    return answers.containsKey(request.name());
  }

  /// Called when a client has received this outcome.
  protected abstract void onOutcome(Request request, Outcome outcome);

  /// Records that a client has abandoned a request, after every attempt was definitely rejected.
  /// The request must never be applied.
  final void givenUp(Request request) {
    world.trace().line(world.scheduler().now(), "client gives up %s", request.name());
    ViolationException.unless(
        !wasApplied(request), "%s was definitely rejected, but is applied", request.name());
    givenUp.add(request.name());
  }

  /// Returns the minimum index that a linearizable read must see if it starts now.
  abstract long readFloor();

  final void readDone(ServerProcess process, long floor, long index) {
    readsDone++;
    served(process, floor, index);
  }

  protected abstract void served(ServerProcess process, long floor, long index);

  // ---- the end

  /// Checks that no message remains whose withdrawal has succeeded in the history of `disk`.
  protected final void checkWithdrawals(Disk disk, Predicate<String> hasSucceeded) {
    for (Request request : requests()) {
      if (request.at().apply(0) instanceof Command.Withdraw && hasSucceeded.test(request.name())) {
        String send = request.key().withdrawn().requestId();
        ViolationException.unless(
            stored.getOrDefault(send, Set.of()).stream()
                .flatMap(id -> disk.chat().message(id).stream())
                .noneMatch(left -> !left.deleted() && left.request().requestId().equals(send)),
            "%s was withdrawn, but its message remains",
            send);
      }
    }
  }

  protected final void checkClearing() {
    world.servers().forEach(server -> clearing.converged(server, requests()));
  }

  /// Checks that all servers have applied everything and have the same state.
  abstract void converged();
}

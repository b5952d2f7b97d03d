package holdfast.simulation;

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

/// What must hold at every moment, checked as things happen, by an observer who sees all servers at
/// once and forgets nothing: here what holds whether there is one history or several.
abstract class Laws {
  /// What stands before an entry, and the entry's command: equal wherever index and term are.
  private record Context(long termBefore, byte[] command) {}

  /// @param voter the key of the data directory: a server that lost it is another one
  private record Vote(String voter, long term) {}

  /// As the right clocks are, and what is done in one step.
  private static final long AHEAD_MS_MAX = World.CLOCK_AHEAD_US_MAX / Agenda.MS + 100;

  /// What others' clocks showed may arrive late.
  private static final long BEHIND_MS_MAX = 5_000;

  /// Stands for an entry that has migrated the schema of a running cluster.
  static final String MIGRATION = "migration";

  protected static final CommandCodec CODEC = new CommandCodec();

  /// What a process was like when it was last looked at.
  private record Seen(Role role, long term, long commitIndex) {}

  protected final World world;
  private final Map<ServerProcess, Seen> seen = new HashMap<>();

  private final Map<Long, ServerId> primaries = new HashMap<>();
  private final Map<Vote, ServerId> votes = new HashMap<>();
  private final Map<String, Long> termsShown = new HashMap<>();
  private final Map<LogPosition, Context> entries = new HashMap<>();
  private final Map<LogPosition, String> digests = new HashMap<>();
  private final Map<String, Request> requests = new LinkedHashMap<>();
  private final Set<String> givenUp = new HashSet<>();

  /// The first cluster that a server was in: there is never a second one that a client can reach.
  private Optional<String> cluster = Optional.empty();

  /// The names of the writes that have taken effect, and `MIGRATION`.
  private final Set<String> effective = new HashSet<>();

  private int commandVersion;
  private long acknowledged;
  private long readsDone;
  private long installs;
  private long disksLost;

  protected Laws(World world) {
    this.world = world;
  }

  /// The laws of a run by `plan`.
  static Laws of(World world, Plan plan) {
    return plan.survivor() ? new TimelineLaws(world) : new OneHistory(world);
  }

  /// How many writes clients were told are done.
  final long acknowledged() {
    return acknowledged;
  }

  /// The kinds of commands that have taken effect.
  final Set<String> effective() {
    return Set.copyOf(effective);
  }

  /// How many linearizable reads were served.
  final long readsDone() {
    return readsDone;
  }

  /// How many snapshots were installed.
  final long installs() {
    return installs;
  }

  /// How many disks were lost.
  final long disksLost() {
    return disksLost;
  }

  /// Every write that a client ever asked for.
  protected final Collection<Request> requests() {
    return requests.values();
  }

  final Request request(String name) {
    return requests.get(name);
  }

  // ---- the core

  /// A process begins with what its disk kept: no term that it ever spoke of may be lost.
  final void started(ServerProcess process) {
    long shown = termsShown.getOrDefault(process.disk().memberKey(), 0L);
    Violation.unless(
        process.replica().term() >= shown,
        "server %s restarts in term %d, it had spoken of %d",
        process.id(),
        process.replica().term(),
        shown);
    Replica core = process.replica();
    Violation.unless(core.role() != Role.PRIMARY, "server %s starts as primary", process.id());
    seen.put(process, new Seen(core.role(), core.term(), core.commitIndex()));
  }

  /// Looks what the core has done since the last look: called whenever it may show.
  final void observe(ServerProcess process) {
    Replica core = process.replica();
    Seen now = new Seen(core.role(), core.term(), core.commitIndex());
    Seen before = seen.put(process, now);
    if (before.equals(now)) {
      return;
    }
    Violation.unless(
        now.term() >= before.term(),
        "server %s goes from term %d to %d",
        process.id(),
        before.term(),
        now.term());
    boolean goesOn = now.role() == before.role() && now.term() == before.term();
    boolean isPrimary = now.role() == Role.PRIMARY;
    if (!goesOn) {
      world
          .trace()
          .line(world.agenda().now(), "%s is %s in term %d", process.id(), now.role(), now.term());
    }
    if (isPrimary && !goesOn) {
      atMostOne(process, now.term());
      elected(process, now.term());
      world.elected(process);
    }
    if (now.commitIndex() != before.commitIndex()) {
      commits(process, before.commitIndex(), now.commitIndex(), isPrimary && goesOn);
    }
  }

  /// At most one primary a term.
  private void atMostOne(ServerProcess process, long term) {
    ServerId other = primaries.putIfAbsent(term, process.id());
    Violation.unless(
        other == null || other.equals(process.id()),
        "term %d has two primaries, %s and %s",
        term,
        other,
        process.id());
  }

  /// A server became primary.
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
    termsShown.merge(world.server(from).disk().memberKey(), message.term(), Math::max);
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
    Violation.unless(
        before == null || before.equals(candidate),
        "server %s votes in term %d for %s and for %s",
        voter,
        term,
        before,
        candidate);
  }

  /// Called when the entries are on disk for good: until then nobody may have heard of them.
  final void synced(ServerProcess process, List<LogEntry> added) {
    long termBefore = process.replica().termAt(added.getFirst().index() - 1).orElseThrow();
    for (LogEntry entry : added) {
      Context context = new Context(termBefore, entry.command());
      Context known = entries.putIfAbsent(entry.position(), context);
      Violation.unless(
          known == null
              || (known.termBefore() == termBefore
                  && Arrays.equals(known.command(), entry.command())),
          "server %s has another entry at %s, or after another, than was seen before",
          process.id(),
          entry);
      termBefore = entry.term();
    }
    kept(added);
  }

  /// The entries are on a disk for good.
  protected abstract void kept(List<LogEntry> added);

  /// Called before the entries are written.
  final void appends(ServerProcess process, List<LogEntry> added) {
    for (LogEntry entry : added) {
      Violation.unless(
          CommandCodec.versionOf(entry.command()) <= process.commandVersion(),
          "server %s is sent %s, which its version cannot read",
          process.id(),
          entry);
    }
    LogEntry first = added.getFirst();
    LogPosition last = process.disk().last();
    boolean truncates = first.index() <= last.index();
    // A last survivor may have followed and founded in one step: what it received is older.
    boolean made =
        process.replica().role() == Role.PRIMARY && first.term() == process.replica().term();
    Violation.unless(
        !truncates || !made, "primary %s truncates its log at %s", process.id(), first);
    if (process.replica().role() == Role.PRIMARY) {
      for (LogEntry entry : added) {
        world.membershipOf(entry).ifPresent(m -> states(process, m));
      }
    }
    if (made) {
      added.forEach(entry -> bearsTheTime(process, entry));
    }
  }

  /// Whatever some clocks show, an entry bears the time at which it was made, more or less; it is
  /// written later if the process was paused or the disk full. One that states members may bear
  /// that of the last entry, so that no request gets older by it: it founds a timeline, or keeps
  /// requests before the time jumps forward.
  private void bearsTheTime(ServerProcess process, LogEntry entry) {
    long time = CommandCodec.timeOf(entry.command()).orElse(world.trueMs());
    long ahead = time - world.trueMs();
    long waitedMs = (world.agenda().now() - process.savedUs()) / Agenda.MS;
    Violation.unless(
        ahead <= AHEAD_MS_MAX
            && (ahead >= -BEHIND_MS_MAX - waitedMs
                || world.hasJustLeapt()
                || world.membershipOf(entry).isPresent()),
        "primary %s makes %s with a time that is %d ms ahead",
        process.id(),
        entry,
        ahead);
  }

  /// A primary states a list of members.
  protected abstract void states(ServerProcess process, Membership stated);

  /// The commit index moved.
  ///
  /// @param counting whether it was primary before the step as it is after it. Whoever became one
  ///   in the step may have been told before, in the same step, what another had committed
  abstract void commits(ServerProcess process, long before, long now, boolean counting);

  /// A disk is gone, with the term and the votes that it remembered.
  final void lost(Server server) {
    disksLost++;
    world.trace().line(world.agenda().now(), "%s begins with nothing", server.id());
  }

  /// What is committed is on disk, for sure, on a majority, and while a change of the voters is not
  /// committed on a majority of those before it, too.
  protected final void heldByQuorum(ServerProcess process, long commitBefore, LogEntry entry) {
    List<Membership> views = process.disk().log().viewsBeyond(commitBefore, world.configured());
    for (Membership view : views) {
      List<ServerId> voters = view.voters();
      long holders =
          voters.stream().filter(id -> world.server(id).heldForSure(entry.position())).count();
      Violation.unless(
          2 * holders > voters.size(),
          "server %s commits %s, which only %d of %s have on disk",
          process.id(),
          entry,
          holders,
          voters);
    }
  }

  /// An operator's change was made, and no server may take it back.
  abstract void changed(MemberChange change);

  /// How many changes of the members were made by operators.
  abstract long changes();

  /// How long the longest history is.
  abstract long committedLength();

  /// The latest list of members that is committed, or the configured one.
  abstract Membership membership();

  /// A server puts a snapshot in the place of its state.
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
              .line(world.agenda().now(), "%s installs %s", server.id(), snapshot.position());
        });
    Violation.unless(
        server.disk().hardState().term() >= termBefore,
        "server %s was in term %d, with the snapshot of %s it is in %d",
        server.id(),
        termBefore,
        snapshot.position(),
        server.disk().hardState().term());
    installed();
  }

  /// A part of a snapshot was read by a server with this digest at that index: it must have had the
  /// snapshot's history.
  final void copied(Server server, Disk.Snapshot snapshot, long readIndex, String digest) {
    Optional<LogPosition> position = snapshot.log().positionAt(readIndex);
    Violation.unless(
        position.isEmpty() || digest.equals(digests.get(position.get())),
        "server %s has a snapshot of %s with rows of another history, read at %d",
        server.id(),
        snapshot.position(),
        readIndex);
  }

  /// A server begins with a snapshot.
  final void installed() {
    installs++;
  }

  protected abstract void installs(Server server, Disk.Snapshot snapshot, Runnable install);

  // ---- the chat

  /// The first time that a process tells of the entry.
  final void applied(ServerProcess process, AppliedEntry told) {
    LogEntry entry = process.entry(told.index());
    ApplyResult applied = told.applied();
    if (told.command() instanceof Command.Found found) {
      cluster = cluster.or(() -> Optional.of(found.clusterId()));
      Violation.unless(
          cluster.equals(Optional.of(found.clusterId())),
          "server %s is in a second cluster, which clients can reach",
          process.id());
    }
    if (!isFirst(process, entry, applied)) {
      return;
    }
    if (told.command() instanceof Command.Found found) {
      commandVersion = found.commandVersion();
    }
    if (told.command() instanceof Command.Members members
        && members.commandVersion() > commandVersion) {
      commandVersion = members.commandVersion();
      effective.add(MIGRATION);
    }
    if (told.command() instanceof Command.Write write) {
      if (!(applied.outcome() instanceof Outcome.Rejected)) {
        effective.add(write.getClass().getSimpleName());
      }
      Request request = requests.get(write.request().requestId());
      Violation.unless(
          !givenUp.contains(request.name()),
          "%s was refused for good and is applied at %s",
          request.name(),
          entry);
      firstApplied(request, entry, applied);
    }
    if (world.trace().on()) {
      world.trace().line(world.agenda().now(), "%s applies %s: %s", process.id(), entry, applied);
    }
  }

  /// All that was applied up to `position` gave the same everywhere.
  final void digest(ServerId server, LogPosition position, byte[] digest) {
    String text = HexFormat.of().formatHex(digest);
    String known = digests.putIfAbsent(position, text);
    Violation.unless(
        known == null || known.equals(text),
        "server %s has applied up to %s and has another digest than was seen before",
        server,
        position);
  }

  /// Whether the snapshot is what some server had applied.
  protected final boolean wasApplied(Disk.Snapshot snapshot) {
    return HexFormat.of()
        .formatHex(snapshot.runningDigest())
        .equals(digests.get(snapshot.position()));
  }

  /// Whether no server has applied the entry before; if one has, this one does as that one did.
  protected abstract boolean isFirst(ServerProcess process, LogEntry entry, ApplyResult applied);

  protected abstract void firstApplied(Request request, LogEntry entry, ApplyResult applied);

  // ---- the clients

  final void asked(Request request) {
    requests.put(request.name(), request);
    world.trace().line(world.agenda().now(), "client asks %s", request.name());
  }

  final void acknowledged(Request request, Outcome outcome) {
    world.trace().line(world.agenda().now(), "client has %s: %s", request.name(), outcome);
    Violation.unless(
        wasApplied(request, outcome),
        "%s is acknowledged as %s, but was not applied so",
        request.name(),
        outcome);
    acknowledged++;
    told(request, outcome);
  }

  protected abstract boolean wasApplied(Request request, Outcome outcome);

  /// Whether the request was ever applied.
  protected abstract boolean wasApplied(Request request);

  /// A client knows of this outcome.
  protected abstract void told(Request request, Outcome outcome);

  /// The client was told for certain, each time it asked, that the request was not logged, and it
  /// asks no more.
  final void givenUp(Request request) {
    world.trace().line(world.agenda().now(), "client gives up %s", request.name());
    Violation.unless(
        !wasApplied(request), "%s was refused for good but is applied", request.name());
    givenUp.add(request.name());
  }

  /// What a linearizable read that begins now must see.
  abstract long readFloor();

  final void readDone(ServerProcess process, long floor, long index) {
    readsDone++;
    served(process, floor, index);
  }

  protected abstract void served(ServerProcess process, long floor, long index);

  // ---- the end

  /// Everybody has everything, and the same.
  abstract void converged();
}

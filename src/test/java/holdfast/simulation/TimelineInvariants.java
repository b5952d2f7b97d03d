package holdfast.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.MemberChange;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// The invariants of a cluster in survivor mode (docs/DESIGN.md). Each timeline has one log. Every
/// write committed in any timeline must end up in the final timeline, or be listed as unreplayable.
final class TimelineInvariants extends Invariants {
  /// An entry's index, and the timeline in which it was written.
  private record Place(Timeline timeline, long index) {
    static Place of(LogEntry entry) {
      return new Place(Timeline.of(entry.term()), entry.index());
    }
  }

  /// The result of an entry on the first server that applied it.
  ///
  /// @param before the position of the preceding entry
  /// @param write the name of the entry's write, if it has one
  private record FirstResult(ApplyResult applied, LogPosition before, Optional<String> write) {}

  /// @param ancestry the timelines of the creator's entries, and the timeline that it left
  /// @param has the writes in the creator's log
  private record NewTimeline(Timeline timeline, Set<Timeline> ancestry, Set<String> has) {}

  private final Map<Place, LogEntry> committed = new HashMap<>();

  /// After a forced timeline, two different entries may be committed at the same `Place`.
  private final Set<LogPosition> committedPositions = new HashSet<>();

  /// The last entry that the primary of each term has committed.
  private final TreeMap<Long, LogPosition> committedBy = new TreeMap<>();

  private final Map<LogPosition, FirstResult> results = new HashMap<>();

  /// The timelines in which each write was committed.
  private final Map<String, Set<Timeline>> writes = new LinkedHashMap<>();

  private final List<NewTimeline> timelinesCreated = new ArrayList<>();

  /// New timelines that are not durable yet. A crash may undo them, and no other server has seen
  /// them.
  private final Map<Timeline, NewTimeline> begun = new HashMap<>();

  private long moves;
  private long rescued;
  private long longest;

  TimelineInvariants(World world) {
    super(world);
  }

  /// Returns the number of timelines created.
  long timelinesCreated() {
    return timelinesCreated.size();
  }

  /// Returns how often a server moved to a higher timeline.
  long moves() {
    return moves;
  }

  /// Returns the number of rescued writes.
  long rescued() {
    return rescued;
  }

  @Override
  long committedLength() {
    return longest;
  }

  @Override
  Membership membership() {
    return world
        .primary()
        .map(primary -> primary.replica().committedMembership())
        .orElse(world.configured());
  }

  // ---- the core

  @Override
  protected void elected(ServerProcess process, long term) {
    Timeline timeline = Timeline.of(term);
    if (timeline.creator() != 0 && timeline.firstTerm() == term) {
      onTimelineCreated(process, timeline);
      return;
    }
    Map.Entry<Long, LogPosition> before = committedBy.lowerEntry(term);
    if (before != null && Timeline.of(before.getKey()).equals(timeline)) {
      LogPosition last = before.getValue();
      ViolationException.unless(
          process.replica().compactedPosition().index() >= last.index()
              || process.replica().termAt(last.index()).orElse(-1L) == last.term(),
          "server %s is primary of term %d without %s",
          process.id(),
          term,
          last);
    }
  }

  /// Checks that the creator of a timeline has every write that was committed in its ancestor
  /// timelines.
  private void onTimelineCreated(ServerProcess process, Timeline timeline) {
    Set<Timeline> ancestry = new HashSet<>();
    Set<String> has = new HashSet<>();
    ancestry.add(Timeline.of(process.disk().hardState().term()));
    for (LogPosition at : history(process.disk())) {
      ancestry.add(Timeline.of(at.term()));
      results.get(at).write().ifPresent(has::add);
    }
    for (LogEntry entry : process.disk().log().entries()) {
      ancestry.add(Timeline.of(entry.term()));
      write(entry).ifPresent(has::add);
    }
    NewTimeline created = new NewTimeline(timeline, ancestry, has);
    begun.put(timeline, created);
    world.trace().line(world.scheduler().now(), "%s creates timeline %s", process.id(), timeline);
    mustHaveAll(created);
  }

  @Override
  protected void onDurable(List<LogEntry> added) {
    for (LogEntry entry : added) {
      Timeline timeline = Timeline.of(entry.term());
      if (entry.term() == timeline.firstTerm() && begun.containsKey(timeline)) {
        NewTimeline created = begun.remove(timeline);
        timelinesCreated.add(created);
        mustHaveAll(created);
      }
    }
  }

  private void mustHaveAll(NewTimeline created) {
    writes.forEach((name, timelines) ->
        timelines.forEach(committedIn -> mustHave(created, name, committedIn)));
  }

  private void mustHave(NewTimeline created, String name, Timeline committedIn) {
    ViolationException.unless(
        world.plan().forced()
            || !created.ancestry().contains(committedIn)
            || created.has().contains(name),
        "timeline %s was created without %s, committed in %s",
        created.timeline(),
        name,
        committedIn);
  }

  /// Checks that only one change is pending and that it affects one voter, unless it creates a
  /// timeline.
  @Override
  protected void onMembershipAppended(ServerProcess process, Membership appended) {
    Membership before = process.disk().log().membership(world.configured());
    if (!Timeline.of(appended.term()).equals(Timeline.of(before.term()))
        && before.isBootstrapped()) {
      ViolationException.unless(
          appended.voters().equals(List.of(process.id())),
          "server %s creates a timeline with the voters %s",
          process.id(),
          appended.voters());
      return;
    }
    ViolationException.unless(
        !before.isBootstrapped() || isCommitted(before),
        "primary %s appends a membership at %d before the one at %d is committed",
        process.id(),
        appended.index(),
        before.index());
    Set<ServerId> onlyBefore = new HashSet<>(before.voters());
    Set<ServerId> onlyNow = new HashSet<>(appended.voters());
    appended.voters().forEach(onlyBefore::remove);
    before.voters().forEach(onlyNow::remove);
    ViolationException.unless(
        onlyBefore.size() + onlyNow.size() <= 1,
        "the voters change from %s to %s at once",
        before.voters(),
        appended.voters());
  }

  private boolean isCommitted(Membership appended) {
    return committedPositions.contains(new LogPosition(appended.term(), appended.index()));
  }

  @Override
  void commits(ServerProcess process, long before, long now, boolean counting) {
    ViolationException.unless(
        now >= before && now <= process.replica().last().index(),
        "server %s goes from commit index %d to %d, its log ends at %s",
        process.id(),
        before,
        now,
        process.replica().last());
    if (now == before) {
      return;
    }
    LogEntry last = process.entry(now);
    if (counting) {
      ViolationException.unless(
          last.term() == process.replica().term(),
          "primary %s of term %d commits up to %s by counting",
          process.id(),
          process.replica().term(),
          last);
      Membership latest = process.disk().log().membership(world.configured());
      heldByQuorum(process, isCommitted(latest) ? Math.max(before, latest.index()) : before, last);
      committedBy.put(last.term(), last.position());
    }
    for (long index = before + 1; index <= now; index++) {
      LogEntry entry = process.entry(index);
      LogEntry known = committed.putIfAbsent(Place.of(entry), entry);
      committedPositions.add(entry.position());
      ViolationException.unless(
          known == null || known.equals(entry) || world.plan().forced(),
          "server %s commits %s where %s was committed in the same timeline",
          process.id(),
          entry,
          known);
      if (counting) {
        Timeline timeline = Timeline.of(process.replica().term());
        write(entry).ifPresent(name -> committed(name, timeline));
      }
    }
    longest = Math.max(longest, now);
  }

  private void committed(String name, Timeline timeline) {
    boolean first = writes.computeIfAbsent(name, _ -> new HashSet<>()).add(timeline);
    if (first) {
      timelinesCreated.forEach(created -> mustHave(created, name, timeline));
    }
  }

  @Override
  void changed(MemberChange change) {
    ViolationException.unless(false, "unexpected membership change %s", change);
  }

  @Override
  long changes() {
    return 0;
  }

  /// Checks that a snapshot equals the result of applying the log of some timeline.
  @Override
  protected void installs(Server server, Disk.Snapshot snapshot, Runnable install) {
    LogPosition position = snapshot.position();
    ViolationException.unless(
        wasApplied(snapshot),
        "server %s installs a snapshot of %s, which is not what was applied",
        server.id(),
        position);
    Timeline before = Timeline.of(server.disk().hardState().term());
    long rowsBefore = server.disk().rescuedWrites().waiting();
    install.run();
    if (!Timeline.of(server.disk().hardState().term()).equals(before)) {
      moves++;
      rescued += server.disk().rescuedWrites().waiting() - rowsBefore;
    }
  }

  // ---- the chat

  @Override
  protected boolean isFirst(ServerProcess process, LogEntry entry, ApplyResult applied) {
    ViolationException.unless(
        committed.containsKey(Place.of(entry)),
        "server %s applies %s, which is not committed",
        process.id(),
        entry);
    long index = entry.index() - 1;
    LogPosition previous = new LogPosition(process.replica().termAt(index).orElseThrow(), index);
    FirstResult before =
        results.putIfAbsent(entry.position(), new FirstResult(applied, previous, write(entry)));
    ViolationException.unless(
        before == null || before.applied().equals(applied),
        "server %s applies %s as %s, another did as %s",
        process.id(),
        entry,
        applied,
        before);
    if (before == null) {
      checkRequestsAreRetained(entry);
    }
    return before == null;
  }

  /// Checks that requests expire only when no server has rescued writes left, because duplicates
  /// among those are detected through the remembered requests. Runs that may reach a retention
  /// limit are exempt.
  private void checkRequestsAreRetained(LogEntry entry) {
    boolean expires =
        world.membershipOf(entry).isPresent()
            && world.plan().keepsWholeLog()
            && !world.plan().forgets()
            && !new String(entry.command(), UTF_8).contains("\"outside\":true");
    for (Server server : expires ? world.servers() : List.<Server>of()) {
      boolean isHere =
          Timeline.of(server.disk().hardState().term()).equals(Timeline.of(entry.term()));
      ViolationException.unless(
          !isHere || server.disk().rescuedWrites().waiting() == 0,
          "requests expire from %s on, but server %s still has %d writes to log again",
          entry,
          server.id(),
          server.disk().rescuedWrites().waiting());
    }
  }

  @Override
  protected void firstApplied(Request request, LogEntry entry, ApplyResult applied) {}

  // ---- the clients

  @Override
  protected void onOutcome(Request request, Outcome outcome) {}

  /// Returns 0: reads are not linearizable across timelines, because two timelines may serve at the
  /// same time.
  @Override
  long readFloor() {
    return 0;
  }

  @Override
  protected void served(ServerProcess process, long floor, long index) {}

  // ---- the end

  @Override
  void converged() {
    ServerProcess first = world.servers().getFirst().process().orElseThrow();
    Set<String> unreplayable = new HashSet<>();
    for (Server server : world.servers()) {
      for (UnreplayableWrite row :
          server.disk().rescuedWrites().unreplayable(0, Integer.MAX_VALUE)) {
        unreplayable.add(row.command().request().requestId());
      }
      ViolationException.unless(
          server.disk().last().equals(first.disk().last())
              && Arrays.equals(server.disk().runningDigest(), first.disk().runningDigest())
              && server.disk().contents().equals(first.disk().contents()),
          "server %s differs from %s",
          server.id(),
          first.id());
    }
    Map<String, Integer> effects = effectsOf(first.disk());
    checkClearing();
    checkWithdrawals(first.disk(), effects::containsKey);
    for (String name : writes.keySet()) {
      // A rejected write is not rescued, because its client has seen the rejection. On files,
      // moving to another timeline also applies entries that no server had applied, and may find
      // that a room's name is taken.
      boolean rejected =
          !answers(name).isEmpty()
              ? answers(name).stream().allMatch(Outcome.Rejected.class::isInstance)
              : world.plan().files() && request(name).at().apply(0) instanceof Command.CreateRoom;
      int times = effects.getOrDefault(name, 0);
      ViolationException.unless(
          times == 1
              || (times == 0 && (rejected || unreplayable.contains(name) || isCompacted(name))),
          "%s was committed in %s, took effect %d times in the end, and is %s",
          name,
          writes.get(name),
          times,
          unreplayable.contains(name) ? "listed" : "not listed");
    }
  }

  /// Returns whether the write may have been lost to compaction. Of compacted writes, only messages
  /// are rescued.
  private boolean isCompacted(String name) {
    return !world.plan().keepsWholeLog()
        && answers(name).stream().noneMatch(Outcome.Sent.class::isInstance);
  }

  /// Returns how often each write took effect in the final history.
  private Map<String, Integer> effectsOf(Disk disk) {
    Map<String, Integer> effects = new HashMap<>();
    for (LogPosition at : history(disk)) {
      FirstResult entry = results.get(at);
      if (!entry.applied().duplicate()
          && !(entry.applied().outcome() instanceof Outcome.Rejected)) {
        entry.write().ifPresent(name -> effects.merge(name, 1, Integer::sum));
      }
    }
    return effects;
  }

  private static LogPosition positionOf(Disk disk) {
    MemoryLog applied = disk.log().upTo(disk.appliedIndex());
    return applied.last();
  }

  /// Returns the positions of all entries applied on the disk, newest first.
  private List<LogPosition> history(Disk disk) {
    List<LogPosition> history = new ArrayList<>();
    for (LogPosition at = positionOf(disk); at.index() > 0; at = results.get(at).before()) {
      history.add(at);
    }
    return history;
  }

  private Optional<String> write(LogEntry entry) {
    return CODEC.writeOf(entry.command()).map(write -> write.request().requestId());
  }
}

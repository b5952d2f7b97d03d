package holdfast.simulation;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The invariants of a cluster without survivor mode: there is one log, and committed entries are
/// never lost.
final class SingleLogInvariants extends Invariants {
  /// The committed log from index 1. `committedIn` has the term of the server that first committed
  /// each entry.
  private final List<LogEntry> committed = new ArrayList<>();

  private final List<Long> committedIn = new ArrayList<>();

  /// The result of each entry on the first server that applied it.
  private final List<ApplyResult> results = new ArrayList<>();

  /// The outcomes of each request. There is at most one, followed only by rejections of retries
  /// whose first outcome was forgotten.
  private final Map<String, List<Outcome>> outcomes = new HashMap<>();

  private final Map<Integer, Integer> lastNumbers = new HashMap<>();
  private long readFloor;
  private long changes;

  SingleLogInvariants(World world) {
    super(world);
  }

  @Override
  long committedLength() {
    return committed.size();
  }

  @Override
  Membership membership() {
    for (LogEntry entry : committed.reversed()) {
      Optional<Membership> appended = world.membershipOf(entry);
      if (appended.isPresent()) {
        return appended.get();
      }
    }
    return world.configured();
  }

  /// Forgets the entries after `index`, which no disk has any more. No client may have seen them.
  void forgetAfter(long index) {
    for (List<?> history : List.of(committed, committedIn, results)) {
      history.subList((int) Math.min(index, history.size()), history.size()).clear();
    }
  }

  // ---- the core

  /// Checks Leader Completeness: a new primary has every entry that was committed in an earlier
  /// term.
  @Override
  protected void elected(ServerProcess process, long term) {
    int known = committed.size();
    while (known > 0 && committedIn.get(known - 1) >= term) {
      known--;
    }
    if (known > 0) {
      LogEntry last = committed.get(known - 1);
      boolean has =
          process.replica().compactedPosition().index() >= last.index()
              || process.replica().termAt(last.index()).equals(Optional.of(last.term()));
      ViolationException.unless(
          has, "server %s is primary of term %d without %s", process.id(), term, last);
    }
  }

  /// Checks that only one change is pending, that it affects one voter, that new members are
  /// learners, and that no id is reused.
  @Override
  protected void onMembershipAppended(ServerProcess process, Membership appended) {
    Membership before = world.configured();
    for (long index = appended.index() - 1; index > 0 && before.index() == 0; index--) {
      Optional<Membership> found = membershipAt(process, index);
      ViolationException.unless(
          found.isEmpty() || isCommitted(process, index),
          "primary %s appends a membership at %d before the one at %d is committed",
          process.id(),
          appended.index(),
          index);
      before = found.orElse(before);
    }
    Set<ServerId> voters = new HashSet<>(before.voters());
    Set<ServerId> votersNow = new HashSet<>(appended.voters());
    Set<ServerId> both = new HashSet<>(voters);
    both.retainAll(votersNow);
    ViolationException.unless(
        voters.size() + votersNow.size() - 2 * both.size() <= 1,
        "the voters change from %s to %s at once",
        voters,
        votersNow);
    for (Member member : appended.members()) {
      ViolationException.unless(
          before.member(member.id()).isPresent()
              || before.index() == 0
              || (!member.voter() && !before.isRetired(member.id())),
          "%s joins as a voter, or with a retired id",
          member);
    }
    ViolationException.unless(
        appended.retired().containsAll(before.retired()), "%s drops a retired id", appended);
  }

  private Optional<Membership> membershipAt(ServerProcess process, long index) {
    // Prefer the server's own log, because a deposed primary's log may differ from the committed
    // one. Compacted entries are always committed.
    return world.membershipOf(
        index > process.replica().compactedPosition().index()
            ? process.entry(index)
            : committed.get((int) index - 1));
  }

  private boolean isCommitted(ServerProcess process, long index) {
    return index <= committed.size()
        && (index <= process.replica().compactedPosition().index()
            || committed.get((int) index - 1).equals(process.entry(index)));
  }

  @Override
  protected void onDurable(List<LogEntry> added) {}

  @Override
  void commits(ServerProcess process, long before, long now, boolean counting) {
    long known = committed.size();
    ViolationException.unless(
        now >= before && now <= process.replica().last().index(),
        "server %s goes from commit index %d to %d, its log ends at %s",
        process.id(),
        before,
        now,
        process.replica().last());
    for (long index = before + 1; index <= now; index++) {
      LogEntry entry = process.entry(index);
      if (index <= committed.size()) {
        ViolationException.unless(
            committed.get((int) index - 1).equals(entry),
            "server %s commits %s where %s was committed",
            process.id(),
            entry,
            committed.get((int) index - 1));
      } else {
        committed.add(entry);
        committedIn.add(process.replica().term());
      }
    }
    if (now > before && counting) {
      // A primary commits older entries only through an entry of its own term (thesis §3.6.2).
      ViolationException.unless(
          committed.get((int) now - 1).term() == process.replica().term(),
          "primary %s of term %d commits up to %s by counting",
          process.id(),
          process.replica().term(),
          committed.get((int) now - 1));
    }
    if (now > before && now == committed.size() && counting) {
      heldByQuorum(process, Math.max(before, known), committed.getLast());
    }
  }

  @Override
  void changed(MemberChange change) {
    changes++;
    Membership membership = membership();
    boolean made =
        switch (change) {
          case MemberChange.Add(Member member) -> membership.member(member.id()).isPresent();
          case MemberChange.Remove(ServerId id) -> membership.isRetired(id);
          case MemberChange.Replace(ServerId id, Member successor) ->
              membership.isRetired(id) && membership.member(successor.id()).isPresent();
          case MemberChange.Move move ->
              membership.member(move.subject()).orElseThrow().host().equals(move.host());
          case MemberChange.Transfer _ -> true;
        };
    ViolationException.unless(
        made, "%s was reported as done, but the membership is %s", change, membership);
  }

  @Override
  long changes() {
    return changes;
  }

  /// Checks that a snapshot equals the result of applying the log, and that installing it loses no
  /// committed entry.
  @Override
  protected void installs(Server server, Disk.Snapshot snapshot, Runnable install) {
    Disk disk = server.disk();
    LogPosition position = snapshot.position();
    int index = (int) position.index();
    ViolationException.unless(
        index == 0
            || (index <= results.size()
                && committed.get(index - 1).position().equals(position)
                && wasApplied(snapshot)),
        "server %s installs a snapshot of %s, which is not what was applied",
        server.id(),
        position);
    long heldBefore = committedHeldBy(disk);
    install.run();
    ViolationException.unless(
        committedHeldBy(disk) >= heldBefore,
        "server %s held %d committed entries, with the snapshot of %s %d",
        server.id(),
        heldBefore,
        position,
        committedHeldBy(disk));
  }

  /// Returns the index up to which the disk durably holds the committed log.
  private long committedHeldBy(Disk disk) {
    long held = disk.log().compacted().index();
    while (held < committed.size() && disk.holdsDurably(committed.get((int) held).position())) {
      held++;
    }
    return held;
  }

  // ---- the chat

  @Override
  protected boolean isFirst(ServerProcess process, LogEntry entry, ApplyResult applied) {
    int index = (int) entry.index();
    ViolationException.unless(
        index <= committed.size() && committed.get(index - 1).equals(entry),
        "server %s applies %s, which is not committed",
        process.id(),
        entry);
    if (index > results.size()) {
      results.add(applied);
      return true;
    }
    ApplyResult before = results.get(index - 1);
    ViolationException.unless(
        before.equals(applied),
        "server %s applies %s as %s, another did as %s",
        process.id(),
        entry,
        applied,
        before);
    return false;
  }

  /// Checks that each request takes effect only once, and in the order in which its client sent it.
  @Override
  protected void firstApplied(Request request, LogEntry entry, ApplyResult applied) {
    List<Outcome> before = outcomes.computeIfAbsent(request.name(), _ -> new ArrayList<>());
    // A rejected withdrawal does not use up its request id, so its retry is decided again.
    if (request.at().apply(0) instanceof Command.Withdraw
        && !before.isEmpty()
        && before.getLast() instanceof Outcome.Rejected
        && !applied.duplicate()) {
      before.add(applied.outcome());
      return;
    }
    boolean forgotten =
        applied.outcome() instanceof Outcome.Rejected rejected
            && rejected.code() == RejectionCode.FORGOTTEN;
    ViolationException.unless(
        applied.duplicate()
            ? !before.isEmpty() && isSame(applied.outcome(), before.getLast())
            : before.isEmpty() || forgotten || isWithdrawn(applied.outcome()),
        "%s is applied as %s, before as %s",
        request.name(),
        applied,
        before);
    if (!applied.duplicate()) {
      before.add(applied.outcome());
    }
    if (!applied.duplicate() && !forgotten && !isWithdrawn(applied.outcome())) {
      int last = lastNumbers.getOrDefault(request.client(), 0);
      ViolationException.unless(
          request.number() > last, "%s is applied after number %d", request.name(), last);
      lastNumbers.put(request.client(), Math.max(last, request.number()));
    }
  }

  /// Returns whether a duplicate got the first outcome, whose message an erasure may withhold.
  private static boolean isSame(Outcome again, Outcome first) {
    return again.equals(first)
        || (first instanceof Outcome.Rejected rejected
            && again.equals(
                new Outcome.Rejected(
                    rejected.id(), rejected.code(), ChatMachine.REJECTED_EARLIER)));
  }

  /// Returns whether the write was rejected as withdrawn, which may happen at any later time.
  private static boolean isWithdrawn(Outcome outcome) {
    return outcome instanceof Outcome.Rejected rejected
        && rejected.code() == RejectionCode.WITHDRAWN;
  }

  // ---- the clients

  @Override
  protected void onOutcome(Request request, Outcome outcome) {
    readFloor = Math.max(readFloor, outcome.id());
  }

  /// Returns the highest index of any acknowledged write or completed read.
  @Override
  long readFloor() {
    return readFloor;
  }

  @Override
  protected void served(ServerProcess process, long floor, long index) {
    ViolationException.unless(
        index >= floor,
        "server %s serves a linearizable read at %d, %d was acknowledged before it began",
        process.id(),
        index,
        floor);
    readFloor = Math.max(readFloor, index);
  }

  // ---- the end

  @Override
  void converged() {
    ServerProcess first = world.servers().getFirst().process().orElseThrow();
    checkClearing();
    checkWithdrawals(
        first.disk(),
        name ->
            outcomes.getOrDefault(name, List.of()).stream()
                .anyMatch(Outcome.Done.class::isInstance));
    for (Server server : world.servers()) {
      ServerProcess process = server.process().orElseThrow();
      ViolationException.unless(
          server.disk().appliedIndex() == results.size()
              && Arrays.equals(server.disk().runningDigest(), first.disk().runningDigest()),
          "server %s has applied %d of %d",
          server.id(),
          server.disk().appliedIndex(),
          results.size());
      ViolationException.unless(
          server.disk().contents().equals(first.disk().contents()),
          "the tables of server %s differ from those of %s",
          server.id(),
          first.id());
      for (Request request : requests()) {
        ViolationException.unless(
            process
                .driver()
                .pendingWrites()
                .duplicates()
                .findEarlier(request.key())
                .equals(first.driver().pendingWrites().duplicates().findEarlier(request.key())),
            "server %s has a different record of request %s than server %s",
            server.id(),
            request.name(),
            first.id());
      }
    }
  }
}

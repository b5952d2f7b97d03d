package holdfast.simulation;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.MemoryChatState;
import holdfast.chat.dedup.ClearedPrefix;
import holdfast.replication.log.LogPosition;
import holdfast.session.AppliedEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Checks that clearing changes nothing that a client can see (DESIGN, rule 43).
final class ClearingInvariants {
  private record Applied(AppliedEntry entry, LogPosition before) {}

  private final World world;
  private final Map<LogPosition, Applied> history = new HashMap<>();

  ClearingInvariants(World world) {
    this.world = world;
  }

  /// Checks an entry that no server has applied before. Returns whether it has cleared rows.
  boolean firstApplied(ServerProcess process, LogPosition position, AppliedEntry entry) {
    if (!world.plan().expires()) {
      return false;
    }
    long before = position.index() - 1;
    history.put(
        position,
        new Applied(
            entry, new LogPosition(process.replica().termAt(before).orElseThrow(), before)));
    ChatState state = process.disk().chat();
    boolean hasCleared = state.cleared().by() == entry.id();
    ViolationException.unless(
        !hasCleared || !state.dedupFreeze().outside(),
        "%s clears rows while a member may have writes to resubmit",
        position);
    return hasCleared;
  }

  /// Replays the history of `server` on a machine that never clears and never restarts. Every
  /// command must have the result that it had in the cluster, and the same must be known at the
  /// end.
  void converged(Server server, Iterable<Request> requests) {
    if (!world.plan().expires()) {
      return;
    }
    MemoryChatState kept = new MemoryChatState();
    ChatMachine reference = new ChatMachine(kept, world.plan().limits());
    for (AppliedEntry entry : historyOf(server.disk())) {
      Command command =
          entry.command() instanceof Command.Clear clear
              ? new Command.Seen(clear.time(), List.of())
              : entry.command();
      ChatMachine.ApplyResult expected = reference.apply(entry.id(), command);
      ViolationException.unless(
          expected.equals(entry.applied()),
          "%s was applied as %s, but without clearing as %s",
          command,
          entry.applied(),
          expected);
    }
    ChatState state = server.disk().chat();
    // A real restart never sees an open transaction, in which SQLite still has an older time.
    if (!world.plan().files() || server.disk().committedIndex() == server.disk().appliedIndex()) {
      checkRestart(server, reference, requests);
    }
    for (MemoryChatState.Mark mark : kept.marks()) {
      ViolationException.unless(
          kept.readSeq(mark.account(), mark.conversation())
              == state.readSeq(mark.account(), mark.conversation()),
          "server %s has lost the read position of %s",
          server.id(),
          mark);
    }
  }

  private void checkRestart(Server server, ChatMachine reference, Iterable<Request> requests) {
    ChatState state = server.disk().chat();
    ChatMachine restarted = new ChatMachine(state, world.plan().limits());
    ClearedPrefix cleared = state.cleared();
    for (Request request : requests) {
      for (long since : List.of(Math.max(0, cleared.upTo() - 1), cleared.upTo())) {
        var key = request.key().withSince(since);
        ViolationException.unless(
            reference.findEarlier(key).equals(restarted.findEarlier(key))
                && reference.checkForgotten(key).equals(restarted.checkForgotten(key)),
            "after %s, a restart of server %s changes what it knows of %s",
            cleared,
            server.id(),
            request.name());
      }
    }
  }

  private List<AppliedEntry> historyOf(Disk disk) {
    List<AppliedEntry> entries = new ArrayList<>();
    LogPosition at = disk.log().upTo(disk.appliedIndex()).last();
    for (; at.index() > 0; at = history.get(at).before()) {
      entries.add(history.get(at).entry());
    }
    return entries.reversed();
  }
}

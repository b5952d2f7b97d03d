package holdfast.simulation;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.IdTranslation;
import holdfast.chat.TestCommands;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.replication.log.LogEntry;
import holdfast.storage.rescue.RescuedWrites;
import holdfast.storage.rescue.RescuedWrites.RescuedCommand;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import holdfast.util.Check;
import holdfast.wire.CommandCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// An in-memory store for the writes of abandoned timelines: those that are waiting to be replayed,
/// and those that could not be replayed.
final class RescuedRows implements RescuedWrites {
  private static final CommandCodec CODEC = new CommandCodec();

  private final List<RescuedCommand> rescued = new ArrayList<>();
  private final List<UnreplayableWrite> unreplayable = new ArrayList<>();
  private long positions;

  /// Rescues the writes in `entries`, which exist only in the timeline that is being abandoned.
  ///
  /// @param messages the messages whose log entries are already compacted
  /// @param since the id of the last command that both timelines share
  void add(List<Message> messages, List<LogEntry> entries, long since) {
    rescued.replaceAll(row ->
        new RescuedCommand(
            row.position(),
            row.oldId(),
            row.firstPosition(),
            row.command(),
            Math.min(row.since(), since)));
    long first = positions + 1;
    for (Message sent : messages) {
      Command.Send send =
          TestCommands.send(
              sent.time(), sent.request(), sent.conversation(), sent.text(), sent.replyTo());
      rescued.add(new RescuedCommand(++positions, sent.id(), first, send, since));
    }
    for (LogEntry entry : entries) {
      long id = EntryId.of(entry.term(), entry.index());
      CODEC
          .writeOf(entry.command())
          .ifPresent(
              write -> rescued.add(new RescuedCommand(++positions, id, first, write, since)));
    }
  }

  @Override
  public long waiting() {
    return rescued.size();
  }

  @Override
  public Optional<RescuedCommand> next() {
    return rescued.isEmpty() ? Optional.empty() : Optional.of(rescued.getFirst());
  }

  /// Translates nothing, because simulated clients use no timeline-specific ids.
  @Override
  public Optional<Command.Write> translated(RescuedCommand row, ChatMachine machine) {
    return IdTranslation.of(row.command(), Optional::of, Optional.of(row.since()));
  }

  @Override
  public void markApplied(long position) {
    RescuedCommand row = rescued.removeFirst();
    Check.that(row.position() == position, "%d is settled before %s", position, row);
  }

  @Override
  public void unreplayable(long position, String reason) {
    RescuedCommand row = rescued.getFirst();
    markApplied(position);
    unreplayable.add(new UnreplayableWrite(position, row.oldId(), row.command(), reason));
  }

  @Override
  public List<UnreplayableWrite> unreplayable(long after, int max) {
    return unreplayable.stream().filter(row -> row.position() > after).limit(max).toList();
  }

  @Override
  public long unreplayableCount() {
    return unreplayable.size();
  }

  @Override
  public void deleteUnreplayable(long position) {
    unreplayable.removeIf(row -> row.position() <= position);
  }
}

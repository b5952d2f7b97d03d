package holdfast.storage.snapshot;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import java.util.List;
import java.util.Optional;

/// Clients' writes that only this server had when it moved to a later timeline. They are submitted
/// again one at a time, in order. Also keeps those that could not be submitted. Every change is on
/// disk when it returns. Used by the replica thread.
public interface RescuedWrites {
  /// The number of waiting writes.
  long waiting();

  /// The next write to submit: the first that is neither done nor unreplayable.
  Optional<RescuedCommand> next();

  /// The write in the form to submit now, with its own request id and digest. Ids from a lost
  /// timeline are replaced by those that the rescued writes have created since. Call it once all
  /// earlier writes are done. Empty if there is no replacement; see
  /// `SqliteRescuedWrites.NAMES_WHAT_IS_NOT_THERE`.
  Optional<Command.Write> translated(RescuedCommand rescued, ChatMachine machine);

  /// Marks the write at `position` as done: it is applied in the current timeline.
  void settled(long position);

  /// Marks the write at `position` as unreplayable: it was refused, or it cannot be submitted.
  /// `reason` is a sentence.
  void unreplayable(long position, String reason);

  /// The writes that could not be submitted, after position `after` (0: from the first).
  List<UnreplayableWrite> unreplayable(long after, int max);

  /// The number of writes that could not be submitted.
  long unreplayableCount();

  /// Deletes the writes that could not be submitted, up to and including `position`, once an
  /// operator has seen them.
  void forget(long position);

  /// A client's write of a lost timeline that must be submitted again.
  ///
  /// @param position its order among the writes that this server keeps
  /// @param oldId its id in the lost timeline, which is also that of what it created
  /// @param firstPosition the position of the first write that was rescued together with it; lost
  ///   ids that it refers to belong to that one or later ones
  /// @param since the id of the last command that the lost timeline has in common with the current
  ///   one: the write is refused if an earlier attempt may have been applied after it and forgotten
  record RescuedCommand(
      long position, long oldId, long firstPosition, Command.Write command, long since) {}

  /// A client's write of a lost timeline that could not be submitted again, kept for people to
  /// inspect.
  ///
  /// @param position its order among the writes that this server keeps
  /// @param oldId its id in the lost timeline
  /// @param command the write with its original time
  /// @param reason a sentence
  record UnreplayableWrite(long position, long oldId, Command.Write command, String reason) {}
}

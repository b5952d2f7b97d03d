package holdfast.storage.rescue;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import java.util.List;
import java.util.Optional;

/// The client writes that existed only on this server when it moved to a later timeline. They are
/// resubmitted one at a time, in order. Writes that cannot be resubmitted are kept for the
/// operator. Every change is on disk when the method returns. Used by the replica thread.
public interface RescuedWrites {
  /// Returns the number of writes that are waiting to be resubmitted.
  long waiting();

  /// Returns the next write to resubmit: the first that is neither applied nor unreplayable.
  Optional<RescuedCommand> next();

  /// Returns the write with its ids translated to the current timeline, ready to be resubmitted.
  /// Its request id and digest are unchanged.
  ///
  /// The write may refer to objects by their ids in the lost timeline. Those ids are replaced with
  /// the new ids that the objects got when earlier rescued writes were resubmitted. Call this only
  /// after all earlier writes are done. Returns empty if an id has no replacement; see
  /// `SqliteRescuedWrites.UNTRANSLATABLE`.
  Optional<Command.Write> translated(RescuedCommand rescued, ChatMachine machine);

  /// Marks the write at `position` as applied in the current timeline.
  void markApplied(long position);

  /// Marks the write at `position` as unreplayable, because it was rejected or cannot be submitted.
  /// `reason` is shown to the operator.
  void unreplayable(long position, String reason);

  /// Returns up to `max` unreplayable writes after the position `after`. Pass 0 to start with the
  /// first.
  List<UnreplayableWrite> unreplayable(long after, int max);

  /// Returns the number of unreplayable writes.
  long unreplayableCount();

  /// Deletes the unreplayable writes up to and including `position`, once an operator has seen
  /// them.
  void deleteUnreplayable(long position);

  /// A client write from a lost timeline that must be resubmitted.
  ///
  /// @param position the write's sequence number among this server's rescued writes
  /// @param oldId the write's id in the lost timeline. If the write created an object, the object
  ///   had the same id
  /// @param firstPosition the position of the first write that was rescued in the same batch. To
  ///   translate an id used by this write, the rescued writes are searched from that position on
  /// @param since the id of the last command that both timelines share. The current timeline may
  ///   have applied this write after that point, so the write is checked for duplicates. It is
  ///   rejected if the deduplication table no longer goes back to `since`
  record RescuedCommand(
      long position, long oldId, long firstPosition, Command.Write command, long since) {}

  /// A client write from a lost timeline that could not be resubmitted. It is kept for an operator
  /// to inspect.
  ///
  /// @param position its sequence number among this server's rescued writes
  /// @param oldId its id in the lost timeline
  /// @param command the write with its original time
  /// @param reason why it could not be resubmitted
  record UnreplayableWrite(long position, long oldId, Command.Write command, String reason) {}
}

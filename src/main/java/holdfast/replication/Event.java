package holdfast.replication;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;

/// The inputs of a replica. Time and randomness come from outside.
public sealed interface Event {
  /// `elapsed` ticks have passed since the last `Tick`. A primary counts all of them, check quorum
  /// first. Other roles count only those in which they could hear the others.
  ///
  /// @param listened how many of them this server waited for input, at least 1. The others are a
  ///   pause.
  /// @param mayStand false: this server votes as usual, but must not stand for election now
  record Tick(int elapsed, int listened, boolean mayStand) implements Event {
    public Tick(int elapsed) {
      this(elapsed, 1, true);
    }
  }

  /// A message over a link that was authenticated as that of `from`, whose member key fits the
  /// membership.
  record Received(ServerId from, PeerMessage message) implements Event {}

  /// Commands to append in this order. Each gets one answer: `Appended` or `Refused`.
  record Proposed(List<Proposal> proposals) implements Event {
    public Proposed {
      proposals = List.copyOf(proposals);
    }
  }

  /// The founding entry's command, after `Effects.foundingWanted`. Ignored if it is no longer
  /// wanted.
  record Founded(byte[] command) implements Event {}

  /// An entry with a new membership. A primary appends it unless `Replica.denialOf` names a reason
  /// against it. There is no answer: the caller checks the membership and repeats.
  record ChangeProposed(byte[] command) implements Event {}

  /// The command of an entry that founds a timeline with the membership of `Replica.foundable` or,
  /// if `forced`, of `Replica.foundableByForce`. Ignored if that no longer allows it.
  record TimelineFounded(byte[] command, boolean forced) implements Event {}

  /// An operator gives up the entries that this server may have lost (`Replica.isInDoubt`).
  record LossAccepted() implements Event {}

  /// A linearizable read asks for its read index. Answered by `ReadReady` or `ReadRefused`.
  record ReadRequested(long readId) implements Event {}

  /// Asks for a hand-over to `target`, or to the voter with the highest match index.
  record TakeOverRequested(Optional<ServerId> target) implements Event {}

  /// The log up to `last`, and the hard state of the same effects, are on disk.
  record Synced(LogPosition last) implements Event {}

  /// Commands up to `index` are applied.
  record Applied(long index) implements Event {}

  /// The next command cannot be applied, so nothing more is applied until the server restarts.
  record ApplyStopped() implements Event {}

  /// `peer` now holds everything up to `index`: it has installed a snapshot, or needed none. The
  /// primary probes its log again.
  record SnapshotEnded(ServerId peer, long index) implements Event {}

  /// The process of `peer` died: its link closed, and an immediate reconnect was refused or found
  /// another boot id.
  record PeerDied(ServerId peer) implements Event {}

  /// There is a new link to `peer`, whether to the same process or a new one; this cancels an
  /// earlier `PeerDied`. Nothing else cancels it, so hand this in, in order, as soon as a link is
  /// up: a server that takes a live voter for dead expects no answer from it.
  record PeerAlive(ServerId peer) implements Event {}

  /// A command with the caller's number for it.
  record Proposal(long proposalId, byte[] command) {}
}

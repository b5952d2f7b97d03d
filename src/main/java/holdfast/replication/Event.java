package holdfast.replication;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;

/// The inputs of a replica, including the passage of time.
public sealed interface Event {
  /// Reports that `elapsed` ticks have passed since the last `Tick`. A primary counts all of them,
  /// and checks its quorum first. Other roles count only the ticks in which they were able to
  /// receive messages.
  ///
  /// @param listened the number of elapsed ticks in which this server was waiting for input, at
  ///   least 1. It was paused or busy during the others.
  /// @param mayCampaign whether this server may start an election now. It votes as usual in either
  ///   case.
  record Tick(int elapsed, int listened, boolean mayCampaign) implements Event {}

  /// A message from `from`. The link is authenticated, and the sender's member key matches the
  /// membership.
  record Received(ServerId from, PeerMessage message) implements Event {}

  /// Commands to append in this order. Each gets one response: `Appended` or `Rejected`.
  record Proposed(List<Proposal> proposals) implements Event {
    public Proposed {
      proposals = List.copyOf(proposals);
    }
  }

  /// Supplies the command of the bootstrap entry, as requested by `Effects.bootstrapNeeded`.
  /// Ignored if it is no longer needed.
  record BootstrapProposed(byte[] command) implements Event {}

  /// Proposes a new membership. A primary appends it unless `Replica.denialOf` returns a reason.
  /// There is no response: the caller checks the membership and retries.
  record ChangeProposed(byte[] command) implements Event {}

  /// Proposes the first entry of a new timeline. Its membership must be that of
  /// `Replica.soloMembership` or, if `forced`, of `Replica.forcedSoloMembership`. Ignored if going
  /// solo is no longer allowed.
  record TimelineProposed(byte[] command, boolean forced) implements Event {}

  /// An operator accepts the loss of any entries that this server may have lost (see
  /// `Replica.mayHaveLostEntries`).
  record LossAccepted() implements Event {}

  /// Requests a read index for a linearizable read. The response is `ReadReady` or `ReadRejected`.
  record ReadRequested(long readId) implements Event {}

  /// Requests a hand-over to `target`, or by default to the voter with the highest match index.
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

  /// The process of `peer` has died: its link closed, and an immediate reconnect was refused or
  /// reached a process with another boot id.
  record PeerDied(ServerId peer) implements Event {}

  /// A new link to `peer` is up, to the same process or a new one. Only this event and messages
  /// from a primary cancel an earlier `PeerDied`. Submit it in order and without delay, because a
  /// candidate does not wait for the votes of peers that it considers dead.
  record PeerAlive(ServerId peer) implements Event {}

  /// A command, with an id that the caller has assigned.
  record Proposal(long proposalId, byte[] command) {}
}

package holdfast.replication;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;

/// The inputs of a replica, including the passage of time.
public sealed interface Event {
  /// Reports that `elapsed` ticks have passed since the last `Tick`. A primary advances its clock
  /// by `elapsed`, and then checks that it still has a quorum. In any other role, a server advances
  /// its election timer only by `listened`, so that it does not start an election just because its
  /// own process was paused.
  ///
  /// @param listened how many of the elapsed ticks this server spent waiting for input, at least 1.
  ///   During the other ticks, it was paused or busy.
  /// @param mayCampaign whether this server may start an election now. This does not affect how it
  ///   votes.
  record Tick(int elapsed, int listened, boolean mayCampaign) implements Event {}

  /// A message received from another server. The caller has checked that the link is authenticated,
  /// and that the sender's member key matches the membership.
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

  /// Proposes the first entry of a new timeline, in which this server is the only voter. The entry
  /// must contain the membership returned by `Replica.soloMembership` or, if `forced`, by
  /// `Replica.forcedSoloMembership`. The event is ignored if this server is no longer allowed to
  /// create a timeline.
  record TimelineProposed(byte[] command, boolean forced) implements Event {}

  /// Reports that an operator has accepted the possible loss of entries from this server's corrupt
  /// or rolled-back log. The server then takes part in elections normally again (see
  /// `Replica.mayHaveLostEntries` and `Replica.isRolledBack`).
  record LossAccepted() implements Event {}

  /// Reports that `peer` has seen this server hold the committed entry at `position`, which is
  /// `NONE` if it knows of no such entry. Submit it for every new link, before that link's
  /// messages.
  ///
  /// @param peerLastIndex the last index of the peer's own log
  record LogSeen(ServerId peer, LogPosition position, long peerLastIndex) implements Event {}

  /// Requests a read index for a linearizable read. The response is `ReadReady` or `ReadRejected`.
  record ReadRequested(long readId) implements Event {}

  /// Asks the primary to hand its role over to `target`. If `target` is empty, the eligible voter
  /// with the highest match index is chosen.
  record TakeOverRequested(Optional<ServerId> target) implements Event {}

  /// Reports that an fsync has finished: the log up to `last` is on disk, and so is the hard state
  /// that was written with those entries.
  record Synced(LogPosition last) implements Event {}

  /// Commands up to `index` are applied.
  record Applied(long index) implements Event {}

  /// The next command cannot be applied, so nothing more is applied until the server restarts.
  record ApplyStopped() implements Event {}

  /// Reports that a snapshot transfer has ended, and that `peer` now has everything up to `index`.
  /// Either it has installed the snapshot, or it turned out not to need it. The primary then probes
  /// the peer's log again.
  record SnapshotEnded(ServerId peer, long index) implements Event {}

  /// Reports that the process of `peer` has died. The server concludes this if the link closes and
  /// an immediate reconnection attempt is refused, or reaches a process with a different boot id.
  record PeerDied(ServerId peer) implements Event {}

  /// Reports a new link to `peer`, whose process may or may not have restarted. After a `PeerDied`,
  /// the peer is considered dead until this event arrives or the peer sends a message as primary.
  /// Submit the event in order and without delay, because a candidate does not wait for the votes
  /// of peers that it considers dead.
  record PeerAlive(ServerId peer) implements Event {}

  /// A command, with an id that the caller has assigned.
  record Proposal(long proposalId, byte[] command) {}
}

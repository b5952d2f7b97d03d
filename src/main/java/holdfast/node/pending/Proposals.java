package holdfast.node.pending;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.node.members.ClusterClock;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaResponse;
import holdfast.replication.Role;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.session.PendingWrite;
import holdfast.session.WriteSession;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/// Tracks the requests that this server, as primary, has passed to the core and must respond to:
/// local and forwarded writes, and read index requests. Owned by the replica thread.
final class Proposals {
  private final Replica replica;
  private final Peers peers;
  private final ClusterClock clock;
  private final PendingWrites pendingWrites;
  private final ReadIndexWaiters readIndexes;
  private final BooleanSupplier diskFull;
  private final Supplier<Optional<ErrorCode>> closed;
  private final LongPredicate isWritableAfter;
  private final ForwardSequence forwards = new ForwardSequence();
  private final Map<Long, ProposalOrigin> origins = new HashMap<>();
  private final Map<Long, RemoteRead> remoteReads = new HashMap<>();
  private final AckAllWaiters<ProposalOrigin> ackAllWaiters = new AckAllWaiters<>();
  private List<Event.Proposal> waiting = new ArrayList<>();
  private long term;
  private long lastProposalId;
  private long lastReadId;

  /// The ids of the `Command.SetReadOnly` proposals that the core has not responded to yet.
  private final Set<Long> readOnlyProposals = new HashSet<>();

  /// The last log index that may hold a `Command.SetReadOnly`. Until this index is applied, it is
  /// unknown whether the cluster will accept new writes.
  private long readOnlyIndex;

  /// A read index requested by a backup, or by this server if `from` is empty.
  private record RemoteRead(Optional<ServerId> from, long readId) {}

  /// @param diskFull whether this server's disk is full
  /// @param closed supplies the error code while this primary rejects all writes
  /// @param isWritableAfter whether the given log index is applied and the cluster is not read-only
  Proposals(
      Replica replica,
      Peers peers,
      ClusterClock clock,
      PendingWrites pendingWrites,
      ReadIndexWaiters readIndexes,
      BooleanSupplier diskFull,
      Supplier<Optional<ErrorCode>> closed,
      LongPredicate isWritableAfter) {
    this.replica = replica;
    this.peers = peers;
    this.clock = clock;
    this.pendingWrites = pendingWrites;
    this.readIndexes = readIndexes;
    this.diskFull = diskFull;
    this.closed = closed;
    this.isWritableAfter = isWritableAfter;
    this.term = replica.term();
  }

  // ---- requests

  /// Proposes a command in the next pass.
  void propose(byte[] body, ProposalOrigin origin) {
    byte[] command = CommandCodec.stamp(body, clock.stamp());
    waiting.add(new Event.Proposal(++lastProposalId, command));
    origins.put(lastProposalId, origin);
    if (CommandCodec.isSetReadOnly(command)) {
      readOnlyProposals.add(lastProposalId);
    }
  }

  /// Returns the proposals made since the last call, as one event.
  Optional<Event> take() {
    if (waiting.isEmpty()) {
      return Optional.empty();
    }
    Event taken = new Event.Proposed(waiting);
    waiting = new ArrayList<>();
    return Optional.of(taken);
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /// Handles a write that a backup has forwarded. A sequence number lower than expected means that
  /// the write was already accepted and has been resent. Such a write is ignored rather than
  /// rejected, because a rejection would wrongly tell the backup that the write is not in the log.
  void onForward(ServerId from, PeerFrame.Forward forward) {
    long expected = forwards.expected(from, forward.session());
    Optional<String> rejection = rejection(forward, expected);
    if (rejection.isPresent()) {
      send(
          from,
          new PeerFrame.ForwardRejected(
              forward.term(), forward.session(), forward.number(), rejection.get(), expected));
    } else if (forward.number() == expected) {
      forwards.accepted(from, forward.session(), forward.number());
      propose(
          forward.command(),
          new ProposalOrigin.Remote(from, forward.session(), forward.number(), forward.ack()));
    }
  }

  private Optional<String> rejection(PeerFrame.Forward forward, long expected) {
    if (replica.role() != Role.PRIMARY || forward.term() != term) {
      return Optional.of(ErrorCode.NO_PRIMARY.name());
    }
    if (forward.number() < expected) {
      return Optional.empty();
    }
    Optional<ErrorCode> reason =
        clock.waitsToJump() ? Optional.of(ErrorCode.NO_PRIMARY) : closed.get();
    if (reason.isPresent()) {
      return reason.map(ErrorCode::name);
    }
    return forward.number() > expected
        ? Optional.of(PeerFrame.ForwardRejected.GAP)
        : Optional.empty();
  }

  /// Requests a read index from the core, for this server or for `from`.
  Event requestReadIndex(Optional<ServerId> from, long readId) {
    remoteReads.put(++lastReadId, new RemoteRead(from, readId));
    return new Event.ReadRequested(lastReadId);
  }

  /// Called when the term, the role or the primary has changed.
  ///
  /// @param sameTerm whether this server is still primary in the same term
  void onRoleChanged(long newTerm, boolean sameTerm) {
    term = newTerm;
    if (!sameTerm) {
      forwards.newTerm();
      // An entry from an earlier primary could be a SetReadOnly. To be safe, assume that the last
      // entry in the log is a SetReadOnly.
      readOnlyIndex = replica.last().index();
      ackAllWaiters.clear();
      // The core will reject its pending read index requests. Drop those that came from other
      // servers now. They need no response, because those servers will ask the next primary.
      remoteReads.values().removeIf(read -> read.from().isPresent());
    }
  }

  // ---- responses from the core

  void onResponse(ReplicaResponse response) {
    switch (response) {
      case ReplicaResponse.Appended(long proposalId, LogPosition position) -> {
        ProposalOrigin origin = origins.remove(proposalId);
        if (readOnlyProposals.remove(proposalId)) {
          readOnlyIndex = position.index();
        }
        switch (origin.ack()) {
          case MAJORITY -> {}
          case ALL -> ackAllWaiters.add(position, origin);
          case PRIMARY -> {
            if (mayAcceptBeforeCommit()) {
              onAcked(origin, position, 1);
            }
          }
        }
      }
      case ReplicaResponse.Rejected(long proposalId, ReplicaResponse.Reason reason) -> {
        readOnlyProposals.remove(proposalId);
        onRejected(origins.remove(proposalId), reason);
      }
      case ReplicaResponse.ReadReady(long readId, long index) -> onReadResponse(readId, index);
      case ReplicaResponse.ReadRejected(long readId) -> onReadResponse(readId, -1);
    }
  }

  /// Returns true if a write with ack=primary may be acknowledged now, rather than when it is
  /// applied. Returns false in these cases:
  ///
  /// - The disk is full, so the write has not been saved.
  /// - The cluster is read-only, or an unapplied `Command.SetReadOnly` may precede the write. The
  ///   write could then be rejected after the client has received an OK (DESIGN, rule 12).
  private boolean mayAcceptBeforeCommit() {
    return !diskFull.getAsBoolean() && isWritableAfter.test(readOnlyIndex);
  }

  private void onRejected(ProposalOrigin origin, ReplicaResponse.Reason reason) {
    ErrorCode code =
        switch (reason) {
          case NOT_PRIMARY, HANDING_OVER -> ErrorCode.NO_PRIMARY;
          case BUSY -> ErrorCode.BUSY;
        };
    switch (origin) {
      case ProposalOrigin.Local(WriteSession session, PendingWrite write) ->
          pendingWrites.onRejected(session, write, code);
      case ProposalOrigin.Remote remote -> {
        forwards.rejected(remote.from(), remote.session(), remote.number());
        send(
            remote.from(),
            new PeerFrame.ForwardRejected(term, remote.session(), remote.number(), code.name(), 0));
      }
      case ProposalOrigin.Own() -> {}
    }
  }

  private void onReadResponse(long readId, long index) {
    RemoteRead read = remoteReads.remove(readId);
    if (read == null) {
      return;
    }
    if (read.from().isPresent()) {
      send(read.from().get(), new PeerFrame.ReadIndexReply(term, read.readId(), index));
    } else if (index >= 0) {
      readIndexes.onConfirmed(read.readId(), index);
    } else {
      readIndexes.onRejected(read.readId());
    }
  }

  /// Acknowledges each write with ack=all that has reached every in-sync voter.
  void completeAckAlls(long appliedIndex) {
    ackAllWaiters.completeAcked(replica, appliedIndex, this::onAcked);
  }

  private void onAcked(ProposalOrigin origin, LogPosition position, int acked) {
    switch (origin) {
      case ProposalOrigin.Local(WriteSession session, PendingWrite write) ->
          pendingWrites.acked(session, write, acked);
      case ProposalOrigin.Remote remote ->
          send(
              remote.from(),
              new PeerFrame.Forwarded(
                  term,
                  remote.session(),
                  remote.number(),
                  position.index(),
                  position.term(),
                  acked));
      case ProposalOrigin.Own() -> {}
    }
  }

  private void send(ServerId to, PeerFrame frame) {
    peers.send(to, frame);
  }

  /// Parses a rejection code. An unknown code from a newer release is treated as NO_PRIMARY, so
  /// that the write is resent.
  static ErrorCode rejectionCode(String name) {
    return switch (name) {
      case "BUSY" -> ErrorCode.BUSY;
      case "DISK_FULL" -> ErrorCode.DISK_FULL;
      default -> ErrorCode.NO_PRIMARY;
    };
  }

  /// The source of a proposal, which receives its result.
  sealed interface ProposalOrigin {
    /// Returns which servers must have the write on disk before it is acknowledged.
    AckLevel ack();

    /// A client of this server.
    record Local(WriteSession session, PendingWrite write) implements ProposalOrigin {
      @Override
      public AckLevel ack() {
        return write.ack();
      }
    }

    /// A client of another server, which forwarded the write.
    record Remote(ServerId from, long session, long number, AckLevel ack)
        implements ProposalOrigin {}

    /// The origin of a command that this server proposes on its own behalf. Nothing waits for the
    /// result.
    record Own() implements ProposalOrigin {
      @Override
      public AckLevel ack() {
        return AckLevel.MAJORITY;
      }
    }
  }

  /// Tracks the next expected sequence number of each forwarding session on the primary. A gap
  /// means that a frame was lost, and later writes must not overtake it (DESIGN, rule 6). Reset in
  /// each term.
  private static final class ForwardSequence {
    /// Maximum number of tracked sessions. Beyond this limit the least recently used session is
    /// evicted, and the backup that owns that session has to renumber its writes.
    private static final int SESSIONS_MAX = 131_072;

    private final Map<SessionKey, Long> expected =
        new LinkedHashMap<>(16, 0.75f, true) {
          private static final long serialVersionUID = 1L;

          @Override
          protected boolean removeEldestEntry(Map.Entry<SessionKey, Long> eldest) {
            return size() > SESSIONS_MAX;
          }
        };

    private record SessionKey(ServerId from, long session) {}

    long expected(ServerId from, long session) {
      return expected.getOrDefault(new SessionKey(from, session), 1L);
    }

    void accepted(ServerId from, long session, long number) {
      expected.put(new SessionKey(from, session), number + 1);
    }

    /// Records that the core rejected write `number`. The session's later writes are not accepted
    /// until the rejected write has been resent.
    void rejected(ServerId from, long session, long number) {
      expected.merge(new SessionKey(from, session), number, Math::min);
    }

    void newTerm() {
      expected.clear();
    }
  }

  /// Writes with ack=all that wait on the primary until every in-sync voter has them. The set of
  /// in-sync voters is reevaluated at each step, because a voter may fail in the meantime (DESIGN,
  /// rule 13).
  ///
  /// @param <O> identifies the source of a write
  private static final class AckAllWaiters<O> {
    private final List<Waiting<O>> waiting = new ArrayList<>();

    private record Waiting<O>(LogPosition position, O origin) {}

    /// Called for each write that has reached every in-sync voter.
    interface Callback<O> {
      void onAllAcked(O origin, LogPosition position, int acked);
    }

    void add(LogPosition position, O origin) {
      waiting.add(new Waiting<>(position, origin));
    }

    /// Drops all waiting writes after a change of term or role. Each write will be resent by the
    /// server to which its client is connected.
    void clear() {
      waiting.clear();
    }

    /// Calls `callback` for each write that is applied locally and is on the disk of every in-sync
    /// voter. The callback receives the number of voters that have the write.
    void completeAcked(Replica replica, long appliedIndex, Callback<O> callback) {
      for (Waiting<O> write : List.copyOf(waiting)) {
        int acked = 0;
        boolean all = write.position().index() <= appliedIndex;
        for (ServerId voter : replica.membership().voters()) {
          boolean has = replica.matchIndex(voter) >= write.position().index();
          acked += has ? 1 : 0;
          all &= has || !replica.isInSync(voter);
        }
        if (all) {
          waiting.remove(write);
          callback.onAllAcked(write.origin(), write.position(), acked);
        }
      }
    }
  }
}

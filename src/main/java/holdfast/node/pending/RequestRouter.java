package holdfast.node.pending;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.host.Host;
import holdfast.node.log.Applier;
import holdfast.node.pending.Proposals.ProposalOrigin;
import holdfast.node.status.SlowWriteLog;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaResponse;
import holdfast.replication.log.ServerId;
import holdfast.session.PendingWrite;
import holdfast.session.WriteSession;
import holdfast.util.MonotonicClock;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Routes writes and read index requests to the primary, and routes its responses back. On the
/// primary, requests become events for the core; on a backup, they become frames. Owned by the
/// replica thread.
public final class RequestRouter {
  /// Upper bound for the first session id. That id is random, so that a restarted server does not
  /// reuse the ids of its previous process. The bound keeps ids within the range of integers that
  /// JSON represents exactly.
  private static final long FIRST_SESSION_ID_MAX = 1L << 52;

  private final Replica replica;
  private final Applier applier;
  private final Peers peers;
  private final PrimaryRoute route;
  private final Consumer<Event> core;
  private final PendingWrites writes;
  private final ReadIndexWaiters readIndexes;
  private final Proposals proposals;
  private final SlowWriteLog slowWrites;

  /// @param timeout how long a write may be pending before it fails
  /// @param core queues an event for the next step of the core
  public RequestRouter(
      Replica replica,
      Applier applier,
      Peers peers,
      Host host,
      PrimaryRoute route,
      Duration timeout,
      Consumer<Event> core) {
    this.replica = replica;
    this.applier = applier;
    this.peers = peers;
    this.route = route;
    this.core = core;
    MonotonicClock monotonic = host.monotonicClock();
    writes =
        new PendingWrites(
            applier::machine,
            route::versionRejection,
            new WriteChannel(),
            timeout.toNanos(),
            monotonic,
            host.random().nextLong(1, FIRST_SESSION_ID_MAX));
    readIndexes = new ReadIndexWaiters(this::requestReadIndex, monotonic, applier.appliedIndex());
    proposals =
        new Proposals(
            replica,
            peers,
            route.clock(),
            writes,
            readIndexes,
            route::isDiskFull,
            () -> route.rejection().map(RequestRejectedException::code),
            index -> applier.appliedIndex() >= index && !applier.machine().isReadOnly());
    slowWrites = new SlowWriteLog(monotonic);
  }

  /// Returns the pending writes of this server's clients.
  public PendingWrites writes() {
    return writes;
  }

  /// Returns the reads that wait for a read index or for the log to be applied.
  public ReadIndexWaiters readIndexes() {
    return readIndexes;
  }

  public SlowWriteLog slowWrites() {
    return slowWrites;
  }

  /// Returns true if no write or read is pending.
  public boolean isIdle() {
    return writes.isEmpty() && readIndexes.isEmpty();
  }

  // ---- towards the primary

  /// Like `propose`, but does nothing if any member runs a release that is too old to read the
  /// command.
  public void proposeIfReadable(byte[] body) {
    if (route.versionRejection(body).isEmpty()) {
      propose(body);
    }
  }

  /// Submits a command to the primary on behalf of this server, with no guarantee of delivery.
  /// Returns false if no primary is reachable.
  public boolean propose(byte[] body) {
    if (!route.isOpen()) {
      return false;
    }
    if (route.isLocal()) {
      proposals.propose(body, new ProposalOrigin.Own());
      return true;
    }
    return sendToPrimary(
        new PeerFrame.Forward(route.term(), writes.newSessionId(), 1, body, AckLevel.MAJORITY));
  }

  private boolean requestReadIndex(long readId) {
    if (route.isLocal()) {
      core.accept(proposals.requestReadIndex(Optional.empty(), readId));
      return true;
    }
    return route.isOpen() && sendToPrimary(new PeerFrame.ReadIndex(route.term(), readId));
  }

  private boolean sendToPrimary(PeerFrame frame) {
    return route.primary().isPresent() && peers.send(route.primary().get(), frame);
  }

  // ---- the core

  /// Returns true if writes are waiting for the next step of the core.
  public boolean hasProposals() {
    return !proposals.isEmpty();
  }

  /// Takes all waiting writes as one event.
  public Optional<Event> takeProposals() {
    return proposals.take();
  }

  /// Dispatches the core's response to a proposal or a read index request.
  public void onResponse(ReplicaResponse response) {
    proposals.onResponse(response);
  }

  /// Acknowledges each write with ack=all that has reached every in-sync voter. Called only on the
  /// primary.
  public void completeAckAlls() {
    proposals.completeAckAlls(applier.appliedIndex());
  }

  /// Resends all pending requests after the term, the role or the primary has changed.
  public void onRoleChanged() {
    boolean staysPrimary = route.term() == replica.term() && route.isLocal();
    route.update();
    proposals.onRoleChanged(route.term(), staysPrimary);
    resendAll();
  }

  /// Resends all pending requests if `peer` is the primary, because the previous link may have lost
  /// them.
  public void onLinkUp(ServerId peer) {
    if (route.primary().equals(Optional.of(peer))) {
      resendAll();
    }
  }

  private void resendAll() {
    writes.resendAll();
    readIndexes.retryRequests();
  }

  /// Fails all pending writes, because this server's disk is full.
  public void onDiskFull() {
    writes.failAll(route.diskFullRejection());
  }

  /// Fails all pending writes, because this server will never apply them.
  public void onApplyStopped() {
    route.applyRejection().ifPresent(writes::failAll);
  }

  /// Fails or retries the requests that have timed out.
  public void onTime(long nowNanos) {
    route.onTime(nowNanos);
    writes.onTime(nowNanos);
    slowWrites.onTime(replica, writes.oldestNanos(), nowNanos);
    readIndexes.onTime(nowNanos);
  }

  // ---- frames

  /// Handles a request from a backup, or a response from the primary.
  public void onFrame(ServerId from, PeerFrame.RequestFrame frame) {
    switch (frame) {
      case PeerFrame.Forward forward -> proposals.onForward(from, forward);
      case PeerFrame.Forwarded forwarded -> {
        if (forwarded.term() == route.term()) {
          writes.onAcked(forwarded.session(), forwarded.number(), forwarded.acked());
        }
      }
      case PeerFrame.ForwardRejected rejected -> onForwardRejected(rejected);
      case PeerFrame.ReadIndex read -> {
        if (route.isLocal() && route.isOwnTimeline(read.term())) {
          core.accept(proposals.requestReadIndex(Optional.of(from), read.readId()));
        } else {
          peers.send(from, new PeerFrame.ReadIndexReply(route.term(), read.readId(), -1));
        }
      }
      case PeerFrame.ReadIndexReply reply -> {
        if (reply.index() < 0 || !route.isOwnTimeline(reply.term())) {
          readIndexes.onRejected(reply.readId());
        } else {
          readIndexes.onConfirmed(reply.readId(), reply.index());
        }
      }
    }
  }

  private void onForwardRejected(PeerFrame.ForwardRejected rejected) {
    if (rejected.term() != route.term()) {
      return;
    }
    if (rejected.code().equals(PeerFrame.ForwardRejected.GAP)) {
      writes.onGap(rejected.session(), rejected.number(), rejected.expected());
    } else {
      writes.onRejected(
          rejected.session(), rejected.number(), Proposals.rejectionCode(rejected.code()));
    }
  }

  /// Carries the writes of this server's clients.
  private final class WriteChannel implements PendingWrites.Channel {
    @Override
    public boolean isOpen() {
      return route.isOpen();
    }

    @Override
    public boolean isLocal() {
      return route.isLocal();
    }

    @Override
    public Optional<RequestRejectedException> rejection() {
      return route.applyRejection().or(route::rejection);
    }

    @Override
    public void confirmReadIndex(CompletableFuture<Void> done, long deadlineNanos) {
      readIndexes.confirm(done, deadlineNanos);
    }

    @Override
    public boolean send(WriteSession session, PendingWrite write) {
      if (route.isLocal()) {
        slowWrites.onProposed(write.arrivedNanos());
        proposals.propose(write.body(), new ProposalOrigin.Local(session, write));
        return true;
      }
      return sendToPrimary(
          new PeerFrame.Forward(
              route.term(), session.id(), write.number(), write.body(), write.ack()));
    }
  }
}

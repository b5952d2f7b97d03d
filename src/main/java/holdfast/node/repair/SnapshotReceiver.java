package holdfast.node.repair;

import holdfast.node.host.Workers;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.StoreException;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerFrame.SnapshotAck.State;
import holdfast.wire.peer.Peers;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Requests the parts of an offered snapshot, stores them, verifies the result, and prepares it for
/// installation at the next start. Received parts are kept, so that the next primary can resume the
/// transfer. Runs on a worker thread; the replica thread decides which offers to accept.
final class SnapshotReceiver implements Workers.Work {
  /// Maximum number of frames queued for the worker. Further frames are dropped; the sender
  /// recovers by repeating its offer. No limit in bytes is needed, because the sender limits the
  /// bytes in flight.
  private static final int FRAMES_MAX = 512;

  /// Interval between checks of the free disk space.
  private static final long SPACE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A transfer counts as inactive after this many seconds without a frame. The seconds are
  /// measured by counting the disk space checks, which run once a second.
  private static final int SILENT_CHECKS_MAX = 10;

  /// A partial snapshot is deleted after this many seconds (one hour) without a frame. The seconds
  /// are measured by counting the disk space checks, which run once a second.
  private static final int KEPT_CHECKS = 3_600;

  private static final Logger log = LoggerFactory.getLogger(SnapshotReceiver.class);

  private final SnapshotStore snapshots;
  private final Peers peers;
  private final Runnable restart;
  private final BlockingQueue<Received> frames = new ArrayBlockingQueue<>(FRAMES_MAX);
  private final Workers.Worker worker;

  /// The number of disk space checks since the last frame.
  private int silentChecks;

  /// The server that is sending the snapshot.
  private volatile Optional<ServerId> sender = Optional.empty();

  /// Whether the snapshot is complete and being verified.
  private volatile boolean preparing;

  /// Why the last snapshot was rejected.
  private volatile Optional<String> rejection = Optional.empty();

  /// @param term the sender's term
  /// @param clusterId this server's cluster
  /// @param part the snapshot part, or empty for an offer
  private record Received(
      ServerId from, long term, Optional<String> clusterId, Optional<SnapshotPart> part) {}

  /// @param restart called when a snapshot is ready to be installed by a restart
  SnapshotReceiver(SnapshotStore snapshots, Peers peers, Workers workers, Runnable restart) {
    this.snapshots = snapshots;
    this.peers = peers;
    this.restart = restart;
    this.worker = workers.start("snapshot-receive", this);
  }

  /// Queues a frame for the worker thread. The frame is either a snapshot part or, if `part` is
  /// empty, a snapshot offer that this server has accepted.
  void onReceived(
      ServerId from, long term, Optional<String> clusterId, Optional<SnapshotPart> part) {
    Received received = new Received(from, term, clusterId, part);
    if (preparing) {
      respond(received, State.PREPARING, "");
    } else {
      frames.offer(received);
      worker.wake();
    }
  }

  /// Returns true if a snapshot is being received or verified.
  boolean isBusy() {
    return sender.isPresent();
  }

  /// Returns why the last snapshot was rejected, if it was.
  Optional<String> rejection() {
    return rejection;
  }

  @Override
  public long step() {
    Received received = frames.poll();
    try {
      if (received == null) {
        snapshots.releaseSpace();
        onSilence();
        return SPACE_CHECK_NANOS;
      }
      silentChecks = 0;
      return take(received) ? DONE : 0;
    } catch (DiskFullException e) {
      log.warn("discarded the incoming snapshot: {}", e.getMessage());
      reject(e, Optional.ofNullable(received));
    } catch (IOException | StoreException | RuntimeException | Error e) {
      log.error("cannot store or verify the incoming snapshot", e);
      reject(e, Optional.ofNullable(received));
    }
    return 0;
  }

  /// Handles a frame. Returns true if the snapshot is complete and will be installed at the next
  /// start.
  private boolean take(Received received) throws IOException, StoreException {
    if (received.part().isEmpty() && !sender.equals(Optional.of(received.from()))) {
      sender = Optional.of(received.from());
      log.info(
          "receiving a snapshot from server {}{}",
          received.from(),
          snapshots.reached().isEmpty() ? "" : "; resuming a partial transfer");
    }
    if (received.part().isPresent()) {
      SnapshotPart part = received.part().get();
      if (!part.from().equals(snapshots.reached())) {
        // Ignore a duplicate part.
        return false;
      }
      boolean complete = snapshots.add(part);
      rejection = Optional.empty();
      if (complete) {
        preparing = true;
        respond(received, State.PREPARING, "");
        snapshots.prepare(received.clusterId());
        snapshots.installAtNextStart();
        log.info("snapshot complete and verified: restarting to install it");
        respond(received, State.INSTALLING, "");
        restart.run();
        return true;
      }
    }
    respond(received, State.RECEIVING, snapshots.reached());
    return false;
  }

  /// Called about once a second while no frames arrive. After a short silence, marks the transfer
  /// as inactive. After a long silence, deletes the partial snapshot, because this server evidently
  /// no longer needs it.
  private void onSilence() throws IOException {
    silentChecks++;
    if (silentChecks == SILENT_CHECKS_MAX) {
      sender = Optional.empty();
    } else if (silentChecks == KEPT_CHECKS) {
      snapshots.drop();
    }
  }

  private void reject(Throwable cause, Optional<Received> received) {
    preparing = false;
    sender = Optional.empty();
    rejection = Optional.of(String.valueOf(cause.getMessage()));
    // If this thread was interrupted, the interrupt closed its files and caused the failure. The
    // received parts are still valid, so keep them for the next start.
    if (Thread.currentThread().isInterrupted()) {
      return;
    }
    try {
      snapshots.drop();
    } catch (IOException | RuntimeException e) {
      log.warn("cannot delete the rejected snapshot", e);
    }
    received.ifPresent(frame -> respond(frame, State.REFUSED, ""));
  }

  private void respond(Received received, State state, String reached) {
    peers.send(received.from(), new PeerFrame.SnapshotAck(received.term(), state, reached, 0));
    peers.flush();
  }

  @Override
  public void close() {
    snapshots.pause();
  }

  void stop(Duration timeout) {
    worker.close(timeout);
  }
}

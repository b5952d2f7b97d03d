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

/// Asks for the parts of an offered snapshot, stores them, verifies the whole, and prepares it for
/// installation at the next start. What has arrived is kept, so that this server can go on with the
/// next primary. Runs on a worker; the replica thread decides which offers to accept.
final class SnapshotReceiver implements Workers.Work {
  /// Frames queued for the worker; further ones are dropped, and the offer is repeated. The sender
  /// bounds their bytes.
  private static final int FRAMES_MAX = 512;

  /// How often the room on the disk is checked.
  private static final long ROOM_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A transfer counts as inactive after this many checks without a frame: 10 s.
  private static final int SILENT_CHECKS_MAX = 10;

  /// A partial snapshot is deleted after this many checks without a frame: an hour.
  private static final int KEPT_CHECKS = 3_600;

  private static final Logger log = LoggerFactory.getLogger(SnapshotReceiver.class);

  private final SnapshotStore snapshots;
  private final Peers peers;
  private final Runnable restart;
  private final BlockingQueue<Received> frames = new ArrayBlockingQueue<>(FRAMES_MAX);
  private final Workers.Worker worker;

  /// The number of room checks since the last frame.
  private int silentChecks;

  /// Who sends the snapshot.
  private volatile Optional<ServerId> sender = Optional.empty();

  /// Whether the snapshot is complete and being verified.
  private volatile boolean preparing;

  /// Why the last snapshot was rejected.
  private volatile Optional<String> refusal = Optional.empty();

  /// @param term of the sender
  /// @param clusterId the cluster of this server
  /// @param part empty: an offer
  private record Received(
      ServerId from, long term, Optional<String> clusterId, Optional<SnapshotPart> part) {}

  /// @param restart called when a snapshot is ready to be installed by a restart
  SnapshotReceiver(SnapshotStore snapshots, Peers peers, Workers workers, Runnable restart) {
    this.snapshots = snapshots;
    this.peers = peers;
    this.restart = restart;
    this.worker = workers.start("snapshot-receive", this);
  }

  /// Queues an accepted offer, or a part.
  void onReceived(
      ServerId from, long term, Optional<String> clusterId, Optional<SnapshotPart> part) {
    Received received = new Received(from, term, clusterId, part);
    if (preparing) {
      answer(received, State.PREPARING, "");
    } else {
      frames.offer(received);
      worker.wake();
    }
  }

  /// Whether a snapshot is being received or verified.
  boolean isBusy() {
    return sender.isPresent();
  }

  /// Why the last snapshot was rejected, if it was.
  Optional<String> refusal() {
    return refusal;
  }

  @Override
  public long step() {
    Received received = frames.poll();
    try {
      if (received == null) {
        snapshots.releaseSpace();
        onSilence();
        return ROOM_CHECK_NANOS;
      }
      silentChecks = 0;
      return take(received) ? OVER : 0;
    } catch (DiskFullException e) {
      log.warn("snapshot dropped: {}", e.getMessage());
      reject(e, Optional.ofNullable(received));
    } catch (IOException | StoreException | RuntimeException | Error e) {
      log.error("snapshot rejected", e);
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
          snapshots.reached().isEmpty() ? "" : "; a part of it is here already");
    }
    if (received.part().isPresent()) {
      SnapshotPart part = received.part().get();
      if (!part.from().equals(snapshots.reached())) {
        // Sent twice.
        return false;
      }
      boolean complete = snapshots.add(part);
      refusal = Optional.empty();
      if (complete) {
        preparing = true;
        answer(received, State.PREPARING, "");
        snapshots.prepare(received.clusterId());
        snapshots.installAtNextStart();
        log.info("snapshot complete and verified: restarting to install it");
        answer(received, State.INSTALLING, "");
        restart.run();
        return true;
      }
    }
    answer(received, State.RECEIVING, snapshots.reached());
    return false;
  }

  /// After some silence no snapshot is being received, and after a long one the part that has
  /// arrived is deleted: this server needs it no more.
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
    refusal = Optional.of(String.valueOf(cause.getMessage()));
    // Interrupting a thread closes the files it uses. What has arrived is kept for the next start.
    if (Thread.currentThread().isInterrupted()) {
      return;
    }
    try {
      snapshots.drop();
    } catch (IOException | RuntimeException e) {
      log.warn("cannot delete the rejected snapshot", e);
    }
    received.ifPresent(frame -> answer(frame, State.REFUSED, ""));
  }

  private void answer(Received received, State state, String reached) {
    peers.send(received.from(), new PeerFrame.SnapshotAck(received.term(), state, reached, 0));
    peers.flush();
  }

  @Override
  public void close() {
    snapshots.pause();
  }

  void end(Duration atMost) {
    worker.close(atMost);
  }
}

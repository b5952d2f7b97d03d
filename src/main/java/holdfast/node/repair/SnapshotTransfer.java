package holdfast.node.repair;

import holdfast.chat.model.EntryId;
import holdfast.node.host.Workers;
import holdfast.replication.SendWindow;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.snapshot.SnapshotCursor;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.util.MonotonicClock;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends a snapshot to one member: offers it, then sends the parts that the member does not have
/// yet. Keeps as many parts in flight as the link can carry without delaying heartbeats. Runs on a
/// worker thread; the replica thread reads its progress.
final class SnapshotTransfer implements Workers.Work {
  /// The snapshot is offered again if nothing has been sent to the receiver for this long.
  private static final long OFFER_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Maximum bytes in flight. The receiver has to buffer them.
  private static final long BYTES_MAX = 4L << 20;

  /// The longest time that snapshot parts may delay a heartbeat that is queued behind them on the
  /// same link.
  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger log = LoggerFactory.getLogger(SnapshotTransfer.class);

  private final ServerId to;
  private final PeerFrame.SnapshotOffer offer;
  private final boolean withLog;
  private final SnapshotStore snapshots;
  private final Peers peers;
  private final MonotonicClock monotonic;

  /// The receiver's latest request for snapshot parts. It is held here until the worker thread
  /// takes it.
  private final AtomicReference<Optional<Request>> request =
      new AtomicReference<>(Optional.empty());

  private volatile Optional<LogPosition> position = Optional.empty();
  private volatile Optional<String> failure = Optional.empty();
  private volatile long reachedIndex;

  private Optional<SnapshotStore.Source> source = Optional.empty();
  private long offerDueNanos;

  private final SendWindow window = new SendWindow(BYTES_MAX, QUEUE_NANOS);

  /// The parts in flight, oldest first.
  private final ArrayDeque<Sent> sent = new ArrayDeque<>();

  private long lastNumber;

  /// The sequence number of the last part that was sent before the latest offer.
  private long numberAtOffer;

  /// The position after which the next part starts, or empty until the receiver reports one.
  private Optional<Request> next = Optional.empty();

  /// The last position that the receiver has acknowledged.
  private Optional<String> acknowledged = Optional.empty();

  private record Request(String reached, boolean continues) {}

  /// @param to the position at the end of the part
  private record Sent(long number, String to) {}

  /// @param withLog whether the snapshot includes the log
  SnapshotTransfer(
      ServerId to,
      PeerFrame.SnapshotOffer offer,
      boolean withLog,
      SnapshotStore snapshots,
      Peers peers,
      MonotonicClock monotonic) {
    this.to = to;
    this.offer = offer;
    this.withLog = withLog;
    this.snapshots = snapshots;
    this.peers = peers;
    this.monotonic = monotonic;
    this.offerDueNanos = monotonic.nanos();
  }

  ServerId to() {
    return to;
  }

  boolean replaces() {
    return offer.replaces();
  }

  long term() {
    return offer.term();
  }

  /// Returns the log position of the last command in the snapshot, or empty until the last part has
  /// been read.
  ///
  /// Once set, the position never changes, even if a resend reads newer rows. The receiver may
  /// already be installing the parts that were sent originally, and will then need the log from the
  /// original position.
  Optional<LogPosition> position() {
    return position;
  }

  /// Returns the reason if the transfer has failed.
  Optional<String> failure() {
    return failure;
  }

  /// Returns the log index up to which the receiver has all rows.
  long reachedIndex() {
    return reachedIndex;
  }

  /// Handles the receiver's request for the snapshot parts after the position `reached`.
  ///
  /// @param continues whether the rows that the receiver already has are consistent with this
  ///   server's log, so that the transfer can resume rather than restart
  void onRequest(String reached, boolean continues) {
    request.set(Optional.of(new Request(reached, continues)));
  }

  @Override
  public long step() {
    try {
      long now = monotonic.nanos();
      request.getAndSet(Optional.empty()).ifPresent(requested -> onReached(requested, now));
      if (next.isPresent() && window.available() > 0) {
        sendNext(next.get());
        return 0;
      }
      if (now - offerDueNanos >= 0) {
        numberAtOffer = lastNumber;
        send(offer);
      }
      return Math.max(0, offerDueNanos - now);
    } catch (DiskFullException | DiskFailedException e) {
      log.warn("the snapshot for server {} could not be sent: {}", to, e.getMessage());
      failure = Optional.of(e.getMessage());
      return DONE;
    } catch (RuntimeException | Error e) {
      log.error("the snapshot for server {} could not be sent", to, e);
      failure = Optional.of(String.valueOf(e.getMessage()));
      return DONE;
    }
  }

  /// Handles the receiver's report of its position in the snapshot. If that position is the end of
  /// a part in flight, the report acknowledges that part and all earlier parts. Otherwise the
  /// transfer may have to restart from the reported position.
  ///
  /// The receiver reports the same position twice only when this server has offered the snapshot
  /// again. Links preserve order, so any parts that were sent before that offer and are still
  /// unacknowledged were lost.
  private void onReached(Request requested, long now) {
    Optional<Sent> arrived =
        sent.stream().filter(part -> part.to().equals(requested.reached())).findFirst();
    boolean isRepeated = acknowledged.equals(Optional.of(requested.reached()));
    if (arrived.isPresent()) {
      long number = arrived.get().number();
      window.onAcknowledged(number, now);
      sent.removeIf(part -> part.number() <= number);
    } else if (!isRepeated || numberAtOffer == lastNumber) {
      window.clear();
      sent.clear();
      next = Optional.of(requested);
    }
    acknowledged = Optional.of(requested.reached());
    reachedIndex =
        requested.continues() ? EntryId.indexOf(SnapshotCursor.parse(requested.reached()).id()) : 0;
  }

  private void sendNext(Request after) {
    if (source.isEmpty()) {
      source = Optional.of(snapshots.source(offer.term(), withLog));
    }
    Optional<SnapshotPart> part =
        source.get().next(after.reached(), after.continues(), window.available());
    position = position.or(source.get()::position);
    next = part.filter(read -> !read.last()).map(read -> new Request(read.to(), true));
    part.ifPresent(read -> {
      sent.add(new Sent(++lastNumber, read.to()));
      window.onSent(lastNumber, read.rows().length, monotonic.nanos());
      send(new PeerFrame.SnapshotRows(offer.term(), read));
    });
  }

  private void send(PeerFrame frame) {
    offerDueNanos = monotonic.nanos() + OFFER_NANOS;
    peers.send(to, frame);
    peers.flush();
  }

  @Override
  public void close() {
    source.ifPresent(SnapshotStore.Source::close);
  }
}

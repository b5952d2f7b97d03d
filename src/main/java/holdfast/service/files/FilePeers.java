package holdfast.service.files;

import holdfast.chat.model.StoredFile;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.JointMembership;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Sends requests about files to the other servers and waits for their responses. Frames may be
/// lost, so every request is either resent or fails after a timeout. Thread-safe.
final class FilePeers {
  /// How long a FILE_HELD confirmation from another server stays valid. The confirming server keeps
  /// the file for much longer; see `FileKeeper.lease`.
  private static final long HELD_VALID_NANOS = TimeUnit.SECONDS.toNanos(30);

  /// Interval at which an offer is resent.
  private static final long RESEND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final Duration PIECE_TIMEOUT = Duration.ofSeconds(3);

  private final ServerId self;
  private final ClusterViews views;
  private final FileService.Links links;

  // Guarded by `this`.
  private final Map<StoredFile, Offer> offers = new HashMap<>();
  private final Map<ServerId, PeerFrame.FileReport> reports = new HashMap<>();
  private final Map<ServerId, PeerFrame.FilePiece> pieces = new HashMap<>();

  /// The state of a file that this server is offering to the other servers.
  private static final class Offer {
    final long startNanos = System.nanoTime();

    /// The servers that have confirmed a durable copy since `startNanos`.
    final Set<ServerId> holders = new HashSet<>();

    long sentNanos = startNanos - RESEND_NANOS;
  }

  FilePeers(ServerId self, ClusterViews views, FileService.Links links) {
    this.self = self;
    this.views = views;
    this.links = links;
  }

  /// Returns the other members.
  List<ServerId> others() {
    return views.current().jointMembership().members().stream()
        .map(Member::id)
        .filter(id -> !id.equals(self))
        .toList();
  }

  /// Returns the other members that have an open link.
  List<ServerId> linked() {
    return others().stream().filter(links::isLinked).toList();
  }

  void send(ServerId to, PeerFrame.FileFrame frame) {
    links.sendNow(to, frame);
  }

  // ---- copies

  /// Offers a file that is durable on this server to the others. Waits until a majority of the
  /// voters has a copy, or until `deadlineNanos`.
  FileService.Copies replicate(StoredFile file, long deadlineNanos) throws InterruptedException {
    while (true) {
      for (ServerId peer : dueOffers(file)) {
        links.sendNow(peer, new PeerFrame.FileOffer(file));
      }
      long leftNanos = deadlineNanos - System.nanoTime();
      await(() -> copies(file).isMajority(), Math.min(leftNanos, RESEND_NANOS));
      FileService.Copies copies = copies(file);
      if (copies.isMajority() || leftNanos <= RESEND_NANOS) {
        return copies;
      }
    }
  }

  /// Returns the servers to which `file` must be offered now.
  private synchronized List<ServerId> dueOffers(StoredFile file) {
    long now = System.nanoTime();
    offers.values().removeIf(offer -> now - offer.startNanos > HELD_VALID_NANOS);
    Offer offer = offers.computeIfAbsent(file, _ -> new Offer());
    offer.holders.add(self);
    if (now - offer.sentNanos < RESEND_NANOS) {
      return List.of();
    }
    offer.sentNanos = now;
    return linked().stream().filter(peer -> !offer.holders.contains(peer)).toList();
  }

  /// Counts the confirmed copies. During a membership change, a file needs a majority of both the
  /// old and the new voters, just like a log entry.
  private synchronized FileService.Copies copies(StoredFile file) {
    Set<ServerId> holders = offers.containsKey(file) ? offers.get(file).holders : Set.of(self);
    JointMembership lists = views.current().jointMembership();
    FileService.Copies before = count(holders, lists.before());
    return before.isMajority() ? count(holders, lists.latest()) : before;
  }

  private static FileService.Copies count(Set<ServerId> holders, Membership members) {
    return new FileService.Copies(
        (int) holders.stream().filter(members::counts).count(), members.quorum());
  }

  synchronized void onHeld(ServerId from, StoredFile file) {
    if (offers.containsKey(file)) {
      offers.get(file).holders.add(from);
      notifyAll();
    }
  }

  // ---- pieces

  /// Fetches up to `length` bytes. Returns empty if `source` does not respond, and an empty array
  /// if it has no intact copy. Only one thread may call this.
  Optional<byte[]> piece(ServerId source, StoredFile file, long at, int length)
      throws InterruptedException {
    synchronized (this) {
      pieces.clear();
    }
    links.sendNow(source, new PeerFrame.FileAsk(file, at, length));
    await(() -> arrived(source, file, at).isPresent(), PIECE_TIMEOUT.toNanos());
    return arrived(source, file, at);
  }

  private synchronized Optional<byte[]> arrived(ServerId source, StoredFile file, long at) {
    return Optional.ofNullable(pieces.get(source))
        .filter(piece -> piece.file().equals(file) && piece.at() == at)
        .map(PeerFrame.FilePiece::bytes);
  }

  synchronized void onPiece(ServerId from, PeerFrame.FilePiece piece) {
    pieces.put(from, piece);
    notifyAll();
  }

  // ---- reports

  /// Asks `peer` how many files it is missing. Returns empty if it does not respond in time.
  Optional<PeerFrame.FileReport> report(ServerId peer) throws InterruptedException {
    synchronized (this) {
      reports.remove(peer);
    }
    if (links.isLinked(peer)) {
      links.sendNow(peer, new PeerFrame.FileQuery());
      await(() -> reports.containsKey(peer), PIECE_TIMEOUT.toNanos());
    }
    synchronized (this) {
      return Optional.ofNullable(reports.get(peer));
    }
  }

  synchronized void onReport(ServerId from, PeerFrame.FileReport report) {
    reports.put(from, report);
    notifyAll();
  }

  private synchronized void await(BooleanSupplier condition, long nanos)
      throws InterruptedException {
    long deadline = System.nanoTime() + nanos;
    for (long left = nanos;
        left > 0 && !condition.getAsBoolean();
        left = deadline - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }
}

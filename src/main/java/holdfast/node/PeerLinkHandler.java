package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.NoLink;
import holdfast.node.members.ChangeResult;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.transport.PeerLinks;
import holdfast.wire.FrameException;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.HandshakeFrame.Versions;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.SeenPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles the events of peer links, and decides which servers may connect. Runs on the links'
/// threads. It decodes frames there, and then passes them to the replica thread.
public final class PeerLinkHandler implements PeerLinks.Handler {
  /// This constant and the following constants are rejection codes. This server sends the code to
  /// the server that it rejects.
  static final String OTHER_CLUSTER = "OTHER_CLUSTER";

  public static final String LOST_DISK = "LOST_DISK";
  static final String VERSION = "VERSION";
  static final String NOT_BOOTSTRAPPED = "NOT_FOUNDED";
  static final String REJECTED = "REFUSED";
  static final String UNKNOWN = "TIMEOUT";

  private static final Logger log = LoggerFactory.getLogger(PeerLinkHandler.class);

  private final ServerId self;
  private final Supplier<PeerIdentity> identity;
  private final ClusterViews views;
  private final ObjIntConsumer<Runnable> tasks;
  private final ReplicaDriver driver;
  private final BiConsumer<ServerId, PeerFrame.FileFrame> files;

  /// @param identity supplies this server's identity
  /// @param tasks runs tasks on the replica thread, in order; its second argument is the number of
  ///   bytes that the task holds
  public PeerLinkHandler(
      ServerId self,
      Supplier<PeerIdentity> identity,
      ObjIntConsumer<Runnable> tasks,
      ReplicaDriver driver,
      BiConsumer<ServerId, PeerFrame.FileFrame> files) {
    this.self = self;
    this.identity = identity;
    this.views = driver.views();
    this.tasks = tasks;
    this.driver = driver;
    this.files = files;
  }

  @Override
  public Optional<PeerLinks.Rejection> admit(int peer, PeerIdentity other) {
    if (other.hasCluster() && views.current().clusterId().isEmpty()) {
      post(() -> driver.bootstrap().onAuthenticated(new ServerId(peer), other));
    }
    Optional<PeerLinks.Rejection> rejection =
        checkMembership(peer, other).or(() -> checkVersion(peer, other));
    rejection.ifPresent(
        why -> post(() -> driver.peerConditions().onRejection(new ServerId(peer), why.sentence())));
    return rejection;
  }

  @Override
  public Optional<SeenPosition> seenPosition(int peer) {
    return driver.seenPositions().of(new ServerId(peer));
  }

  /// Returns a rejection if one of the two servers is too old: it runs an unsupported release, or
  /// it cannot read the commands in the other's log and would stop applying them.
  private Optional<PeerLinks.Rejection> checkVersion(int peer, PeerIdentity presented) {
    Versions own = views.commandVersions();
    Versions other = presented.commandVersions();
    if (own.overlaps(other)) {
      return Optional.empty();
    }
    return rejection(
        VERSION,
        "server %s runs an older version of Holdfast, which this cluster no longer supports: %s"
            .formatted(
                other.max() < own.min() ? Integer.toString(peer) : self.toString(),
                other.max() < PeerIdentity.COMMAND_VERSION_MIN
                    ? PeerIdentity.FULL_UPGRADE
                    : "upgrade it to the version of the other servers"));
  }

  private Optional<PeerLinks.Rejection> checkMembership(int peer, PeerIdentity other) {
    ServerId id = new ServerId(peer);
    ClusterView view = views.current();
    Optional<String> clusterId = other.clusterId();
    if (clusterId.isPresent()
        && view.clusterId().isPresent()
        && !clusterId.equals(view.clusterId())) {
      onForeignServer(id, other);
      // The message deliberately does not say how much data each cluster has. That amount changes
      // with every chat message, so the text would keep changing and the rejection would be logged
      // again each time.
      return rejection(
          OTHER_CLUSTER,
          "server %d belongs to %s, but server %s belongs to %s; `status` shows how much data each has"
              .formatted(peer, other.clusterName(), self, identity.get().clusterName()));
    }
    if (view.retired().contains(id)) {
      return rejection(
          PeerLinks.Rejection.REMOVED,
          "server %d was removed from the cluster, and its id cannot be used again. Start a new server with an empty data directory and an unused id"
              .formatted(peer));
    }
    Optional<Member> member =
        view.membership().member(id).or(() -> view.jointMembership().before().member(id));
    if (member.isEmpty()) {
      // The peer belongs to a cluster, but is not a known member. Accept it anyway, because this
      // server's membership may be outdated.
      return clusterId.isPresent()
          ? Optional.empty()
          : rejection(
              PeerLinks.Rejection.NOT_A_MEMBER,
              view.clusterId().isPresent()
                  ? "server %d is not a member of the cluster of server %s; add it with `holdfast add`"
                      .formatted(peer, self)
                  : "server %d is not in servers.properties of server %s: use the same file on all machines"
                      .formatted(peer, self));
    }
    Optional<String> known = member.get().key();
    if (known.isPresent() && !known.get().equals(other.memberKey())) {
      return rejection(
          LOST_DISK,
          "server %d has a different data directory from the one it joined the cluster with. If the disk of server %1$d is not mounted, mount it and restart the server. Otherwise that disk is lost, or the cluster was restored from a backup without server %s: keep all data directories, and see `status`"
              .formatted(peer, self));
    }
    return Optional.empty();
  }

  private static Optional<PeerLinks.Rejection> rejection(String code, String message) {
    return Optional.of(new PeerLinks.Rejection(code, message));
  }

  /// Queues the frames as one task, so that they share one step of the core and one fsync.
  @Override
  public void onFrames(int peer, String memberKey, List<byte[]> lines) throws FrameException {
    ServerId from = new ServerId(peer);
    List<PeerCodec.PeerReceived> frames = new ArrayList<>(lines.size());
    int bytes = 0;
    for (byte[] line : lines) {
      PeerCodec.PeerReceived received = frameOf(from, line);
      frames.add(received);
      // A decoded command takes about as much memory as its encoded form, so count the line twice.
      bytes += received.decoded().isEmpty() ? line.length : 2 * line.length;
    }
    tasks.accept(() -> frames.forEach(frame -> deliver(memberKey, frame)), bytes);
  }

  private void deliver(String memberKey, PeerCodec.PeerReceived received) {
    if (received.frame() instanceof PeerFrame.FileFrame file) {
      files.accept(received.from(), file);
    } else {
      received.decoded().forEach(driver.applier()::onDecoded);
      driver.onFrame(received.from(), memberKey, received.frame());
    }
  }

  private static PeerCodec.PeerReceived frameOf(ServerId from, byte[] line) throws FrameException {
    PeerCodec.PeerReceived received = decode(line);
    if (!received.from().equals(from)) {
      throw new FrameException(
          ErrorCode.BAD_REQUEST,
          "a frame arrived on the link from server %s, but names server %s as its sender"
              .formatted(from, received.from()));
    }
    return received;
  }

  private void post(Runnable task) {
    tasks.accept(task, 0);
  }

  /// Decodes a frame. Unexpected exceptions become protocol errors, so that no peer can crash this
  /// server.
  private static PeerCodec.PeerReceived decode(byte[] line) throws FrameException {
    try {
      return PeerCodec.decode(line);
    } catch (RuntimeException e) {
      log.error("internal error: cannot decode a frame", e);
      throw new FrameException(ErrorCode.BAD_FRAME, "invalid frame");
    }
  }

  @Override
  public void onLinkUp(int peer, PeerIdentity other) {
    post(() -> driver.onLinkUp(new ServerId(peer), other));
  }

  @Override
  public void onLinkDown(int peer) {
    post(() -> driver.onLinkDown(new ServerId(peer)));
  }

  @Override
  public void onPeerDied(int peer) {
    post(() -> driver.onPeerDied(new ServerId(peer)));
  }

  @Override
  public void onInboundUp(int peer, PeerIdentity other, String from) {
    post(() -> {
      driver.peerConditions().onInbound(new ServerId(peer), Optional.of(from));
      driver.members().onInboundUp(new ServerId(peer), other);
      // The dialer has not checked who this server is. If that is an empty one, the dialer may mean
      // another data directory with the same number, such as that before a restore.
      if (other.clusterId().isPresent() && other.clusterId().equals(views.current().clusterId())) {
        driver.checkForRollback(new ServerId(peer), other);
      }
    });
  }

  @Override
  public void onInboundDown(int peer) {
    post(() -> {
      driver.peerConditions().onInbound(new ServerId(peer), Optional.empty());
      driver.members().onInboundDown(new ServerId(peer));
    });
  }

  @Override
  public void onNoLink(int peer, NoLink why) {
    post(() -> driver.onNoLink(new ServerId(peer), why));
  }

  @Override
  public void onRejected(int peer, PeerLinks.Rejection rejection, Optional<PeerIdentity> by) {
    ServerId id = new ServerId(peer);
    by.ifPresent(other -> post(() -> driver.onRejected(id, other, rejection)));
    switch (rejection.code()) {
      // These rejections mean that this server may have to stop. The peer repeats them on every
      // connection attempt, and MembershipManager decides when to stop.
      case PeerLinks.Rejection.REMOVED, LOST_DISK, PeerLinks.Rejection.COPY ->
          post(() -> driver.members().onRejectedBy(id, rejection));
      case OTHER_CLUSTER -> by.ifPresent(other -> onForeignServer(id, other));
      // Other rejections need no action here: the link logs the reason and reconnects. They may be
      // temporary. For example, a peer with an outdated membership rejects a new member until it
      // has caught up.
      default -> {}
    }
  }

  private void onForeignServer(ServerId peer, PeerIdentity other) {
    Condition condition = new Condition.OtherCluster(peer, other, self, identity.get());
    post(() -> driver.members().onForeignServer(condition));
  }

  @Override
  public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
    ClusterView view = views.current();
    Optional<String> own = view.clusterId();
    Optional<String> presented = join.identity().clusterId();
    if (own.isEmpty()) {
      return CompletableFuture.completedFuture(
          new HandshakeFrame.JoinRejected(
              NOT_BOOTSTRAPPED,
              "server %s belongs to no cluster yet; join through a server that is already a member (see `status`)"
                  .formatted(self)));
    }
    if (presented.isPresent() && !presented.equals(own)) {
      return CompletableFuture.completedFuture(
          new HandshakeFrame.JoinRejected(
              OTHER_CLUSTER,
              "this data directory belongs to %s, but server %s belongs to %s"
                  .formatted(join.identity().clusterText(), self, identity.get().clusterText())));
    }
    Optional<PeerLinks.Rejection> tooOld = checkVersion(newcomer, join.identity());
    if (tooOld.isPresent()) {
      return CompletableFuture.completedFuture(
          new HandshakeFrame.JoinRejected(VERSION, tooOld.get().sentence()));
    }
    Member member =
        new Member(
            new ServerId(newcomer),
            join.host(),
            join.clientPort(),
            join.peerPort(),
            false,
            Optional.of(join.identity().memberKey()));
    log.info(
        "server {} requests to join with address {}:{}", newcomer, join.host(), join.peerPort());
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    post(() -> driver.changeMembers(new MemberChange.Add(member), result));
    return result.thenApply(outcome -> joinReply(own.get(), member, outcome));
  }

  private HandshakeFrame joinReply(String clusterId, Member member, ChangeResult outcome) {
    return switch (outcome) {
      case ChangeResult.Done _ -> {
        // This server's membership may lag behind the primary's, so add the new member if it is
        // missing.
        Membership known = views.current().membership();
        yield new HandshakeFrame.Joined(
            clusterId,
            (known.member(member.id()).isPresent() ? known : known.with(member)).members());
      }
      case ChangeResult.Rejected(String message) ->
          new HandshakeFrame.JoinRejected(REJECTED, message);
      case ChangeResult.Unknown(String message) ->
          new HandshakeFrame.JoinRejected(UNKNOWN, message);
    };
  }
}

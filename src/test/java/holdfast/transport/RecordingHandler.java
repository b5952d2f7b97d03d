package holdfast.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.wire.FrameException;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Records each event of the links as one line of text.
final class RecordingHandler implements PeerLinks.Handler {
  private static final long WAIT_SECONDS = 30;

  final BlockingQueue<String> reports = new LinkedBlockingQueue<>();

  /// The link-down events. They have their own queue, because they can follow any other event.
  final BlockingQueue<String> downs = new LinkedBlockingQueue<>();

  volatile Optional<PeerLinks.Rejection> rejection = Optional.empty();
  volatile boolean badFrames;
  volatile HandshakeFrame joinReply = new HandshakeFrame.JoinRejected("NO", "a test says so");

  /// Returns the next event, or a placeholder that fails the test if none arrives.
  String next() throws InterruptedException {
    String report = reports.poll(WAIT_SECONDS, TimeUnit.SECONDS);
    return report == null ? "nothing was reported" : report;
  }

  /// Returns the next event that does not start with `ignoredPrefix`.
  String nextOther(String ignoredPrefix) throws InterruptedException {
    String report = next();
    while (report.startsWith(ignoredPrefix)) {
      report = next();
    }
    return report;
  }

  @Override
  public Optional<PeerLinks.Rejection> admit(int peer, PeerIdentity identity) {
    return rejection;
  }

  @Override
  public void onFrames(int peer, String memberKey, List<byte[]> lines) throws FrameException {
    for (byte[] line : lines) {
      reports.add("frame from " + peer + "/" + memberKey + ": " + new String(line, UTF_8));
    }
    if (badFrames) {
      throw new FrameException(holdfast.api.ErrorCode.BAD_FRAME, "a test says so");
    }
  }

  @Override
  public void onLinkUp(int peer, PeerIdentity identity) {
    reports.add(
        "up %d/%s cluster %s boot %s"
            .formatted(
                peer, identity.memberKey(), identity.clusterId().orElse("-"), identity.bootId()));
  }

  @Override
  public void onLinkDown(int peer) {
    downs.add("down " + peer);
  }

  @Override
  public void onPeerDied(int peer) {
    reports.add("died " + peer);
  }

  @Override
  public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
    reports.add(
        "join "
            + newcomer
            + "/"
            + join.identity().memberKey()
            + " at "
            + join.host()
            + ":"
            + join.clientPort()
            + ":"
            + join.peerPort());
    return CompletableFuture.completedFuture(joinReply);
  }

  @Override
  public void onRejected(int peer, PeerLinks.Rejection rejection, Optional<PeerIdentity> by) {
    reports.add("rejected by " + peer + ": " + rejection.code() + ": " + rejection.sentence());
  }
}

package holdfast.transport;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.demo.FaultProxy;
import holdfast.protocol.FreePorts;
import holdfast.transport.tls.PeerEncryption;
import holdfast.util.Backoff;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PeerLinksTest {
  private static final int FRAME_MAX = 1 << 20;

  /// Long enough that a busy machine is not mistaken for a silent peer. Replacing a link would lose
  /// its frames.
  private Duration silenceMax = Duration.ofMinutes(10);

  private final List<AutoCloseable> open = new ArrayList<>();

  /// One server's links and what they report.
  private record Server(PeerLinks links, RecordingHandler handler, int id) {
    PeerLinks.PeerAddress address() {
      return new PeerLinks.PeerAddress(id, Sockets.HOST, links.port());
    }

    boolean send(int peer, byte[] frame) {
      boolean queued = links.send(peer, frame);
      links.flush();
      return queued;
    }
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable closeable : open) {
      closeable.close();
    }
  }

  /// Returns the encryption of the links. There is none here, because they stay on this machine.
  PeerEncryption encryption(String secret) {
    return new PeerEncryption(Optional.empty());
  }

  PeerLinks.Settings settings(int id, String secret, String cluster) {
    return new PeerLinks.Settings(
        id,
        TestKeys.of(secret),
        cluster,
        encryption(secret),
        FRAME_MAX,
        4 * FRAME_MAX,
        Duration.ofSeconds(10),
        Duration.ofSeconds(10),
        silenceMax,
        new Backoff(Duration.ofMillis(5), Duration.ofMillis(100)));
  }

  private Server server(int id) throws IOException {
    return server(settings(id, "secret", "home"), "boot-" + id, 0);
  }

  private Server server(PeerLinks.Settings settings, String boot, int port) throws IOException {
    RecordingHandler handler = new RecordingHandler();
    PeerIdentity identity =
        TestIdentities.of(Optional.of("cluster-id"), "key-" + settings.self(), boot);
    PeerLinks links = new PeerLinks(settings, () -> identity, handler);
    open.add(links);
    links.start(Sockets.HOST, port);
    return new Server(links, handler, settings.self());
  }

  private static void join(Server... servers) {
    List<PeerLinks.PeerAddress> addresses = new ArrayList<>();
    for (Server server : servers) {
      addresses.add(server.address());
    }
    for (Server server : servers) {
      server.links().peers(addresses);
    }
  }

  private static byte[] line(String text) {
    return (text + "\n").getBytes(UTF_8);
  }

  @Test
  void copyOfARunningServerIsRejected() throws Exception {
    Server one = server(1);
    Server two = server(2);
    join(one, two);
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertEquals("up 1/key-1 cluster cluster-id boot boot-1", two.handler().next());
    Server copy = server(settings(2, "secret", "home"), "boot-of-copy", 0);
    copy.links().peers(List.of(one.address()));
    assertMentions(
        copy.handler().next(),
        "rejected by 1: COPY",
        "server 2",
        Sockets.HOST + ":" + two.links().port());
    assertTrue(two.send(1, line("from the real one")));
    assertEquals("frame from 2/key-2: from the real one", one.handler().next());
  }

  @Test
  void eachSideSendsOnTheLinkItDialed() throws Exception {
    Server one = server(1);
    Server two = server(2);
    assertFalse(one.send(2, line("never delivered")));
    join(one, two);
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertEquals("up 1/key-1 cluster cluster-id boot boot-1", two.handler().next());
    assertTrue(one.send(2, line("a")));
    assertTrue(one.send(2, line("b")));
    assertTrue(two.send(1, line("c")));
    assertEquals("frame from 1/key-1: a", two.handler().next());
    assertEquals("frame from 1/key-1: b", two.handler().next());
    assertEquals("frame from 2/key-2: c", one.handler().next());
    assertFalse(one.send(1, line("to itself")));
    assertFalse(one.send(3, line("to a non-member")));
  }

  @Test
  void peerThatExitsIsReportedDeadAndItsSuccessorUp() throws Exception {
    Server one = server(1);
    int port = FreePorts.take(1).getFirst();
    Server two = server(settings(2, "secret", "home"), "boot-2", port);
    join(one, two);
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    two.links().close();
    assertEquals("died 2", one.handler().next());
    assertFalse(one.send(2, line("never delivered")));

    server(settings(2, "secret", "home"), "boot-2b", port);
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2b", one.handler().next());
  }

  @Test
  void lostLinkDoesNotProveThatThePeerDied() throws Exception {
    Server one = server(1);
    Server two = server(2);
    join(one, two);
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    two.handler().badFrames = true;
    assertTrue(one.send(2, line("a")));
    // The boot id is unchanged, so the process has not restarted.
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    two.handler().badFrames = false;
    assertTrue(one.send(2, line("b")));
  }

  @Test
  void newBootIdMeansThatThePreviousProcessDied() throws Exception {
    Server one = server(1);
    String[] boot = {"first"};
    RecordingHandler handler = new RecordingHandler();
    PeerLinks two =
        new PeerLinks(
            settings(2, "secret", "home"),
            () -> TestIdentities.of(Optional.empty(), "key-2", boot[0]),
            handler);
    open.add(two);
    two.start(Sockets.HOST, 0);
    one.links().peers(List.of(new PeerLinks.PeerAddress(2, Sockets.HOST, two.port())));
    assertEquals("up 2/key-2 cluster - boot first", one.handler().next());
    boot[0] = "second";
    handler.badFrames = true;
    assertTrue(one.send(2, line("ends the link")));
    assertEquals("died 2", one.handler().next());
    assertEquals("up 2/key-2 cluster - boot second", one.handler().next());
  }

  /// Opens more connections than the port allows, with a handshake timeout of an hour.
  @Test
  void unauthenticatedConnectionsDoNotLockOutAPeer() throws Exception {
    PeerLinks.Settings usual = settings(1, "secret", "home");
    Server one =
        server(
            new PeerLinks.Settings(
                1,
                usual.keys(),
                usual.cluster(),
                usual.encryption(),
                usual.frameBytesMax(),
                usual.queueBytesMax(),
                usual.connectTimeout(),
                Duration.ofHours(1),
                usual.silenceMax(),
                usual.retry()),
            "boot-1",
            0);
    List<Socket> unauthenticated = new ArrayList<>();
    try {
      for (int i = 0; i < 600; i++) {
        unauthenticated.add(Sockets.connect(one.links().port()));
      }
      Server two = server(2);
      two.links().peers(List.of(one.address()));
      assertEquals("up 1/key-1 cluster cluster-id boot boot-1", two.handler().next());
    } finally {
      for (Socket socket : unauthenticated) {
        socket.close();
      }
    }
  }

  @Test
  void peerThatNeverRespondedIsNotReportedDead() throws Exception {
    Server one = server(1);
    int freePort = FreePorts.take(1).getFirst();
    one.links().peers(List.of(new PeerLinks.PeerAddress(2, Sockets.HOST, freePort)));
    Server two = server(settings(2, "secret", "home"), "boot-2", freePort);
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertNull(two.handler().reports.poll());
  }

  @Test
  void linkWithAFullQueueIsClosedAndRedialed() throws Exception {
    Server one = server(1);
    // The fake peer authenticates, and then never reads.
    PeerLinks.Settings settings = settings(2, "secret", "home");
    PeerIdentity identity = TestIdentities.of(Optional.empty(), "key-2", "boot-2");
    try (ServerSocket deaf = Sockets.server()) {
      deaf.setReceiveBufferSize(4_096);
      one.links().peers(List.of(new PeerLinks.PeerAddress(2, Sockets.HOST, deaf.getLocalPort())));
      for (int round = 0; round < 2; round++) {
        try (Socket socket = deaf.accept()) {
          new Handshake(
                  PeerSocket.plain(socket, settings.handshakeTimeout()), settings, () -> identity)
              .accept((peer, who) -> Optional.empty());
          assertEquals("up 2/key-2 cluster - boot boot-2", one.handler().next());
          byte[] frame = new byte[FRAME_MAX];
          int sent = 0;
          while (one.send(2, frame)) {
            sent++;
          }
          assertTrue(sent >= 4, "sent " + sent);
        }
      }
    }
  }

  @Test
  void deadLinkIsRedialed() throws Exception {
    silenceMax = Duration.ofSeconds(20);
    Server one = server(1);
    PeerIdentity identity = TestIdentities.of(Optional.empty(), "key-2", "boot-2");
    try (ServerSocket silent = Sockets.server()) {
      one.links().peers(List.of(new PeerLinks.PeerAddress(2, Sockets.HOST, silent.getLocalPort())));
      // The fake peer accepts the link and keeps it open, but never sends a liveness signal.
      List<Socket> kept = new ArrayList<>();
      for (int round = 0; round < 2; round++) {
        Socket socket = silent.accept();
        kept.add(socket);
        new Handshake(
                PeerSocket.plain(socket, Duration.ofSeconds(20)),
                settings(2, "secret", "home"),
                () -> identity)
            .accept((peer, who) -> Optional.empty());
        assertEquals("up 2/key-2 cluster - boot boot-2", one.handler().next());
      }
      for (Socket socket : kept) {
        socket.close();
      }
    }
  }

  @Test
  void workingConnectionReplacesASilentOne() throws Exception {
    silenceMax = Duration.ofSeconds(20);
    Server one = server(1);
    Server two = server(2);
    FaultProxy line = FaultProxy.to(two.links().port());
    open.add(line);
    one.links().peers(List.of(new PeerLinks.PeerAddress(2, Sockets.HOST, line.port())));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertTrue(one.send(2, line("a")));
    assertEquals("frame from 1/key-1: a", two.handler().next());
    line.stall();
    assertTrue(one.send(2, line("lost")));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertTrue(one.send(2, line("b")));
    assertEquals("frame from 1/key-1: b", two.handler().next());
    assertNull(one.handler().downs.poll(), "the peer was never gone");
  }

  /// Links server 1 to server 2 through a proxy with this bandwidth.
  private FaultProxy linkThroughProxy(Server one, Server two, long bytesPerSecond)
      throws Exception {
    FaultProxy proxy = FaultProxy.to(two.links().port());
    open.add(proxy);
    proxy.routeOver(
        new FaultProxy.Link(bytesPerSecond, 0, 0), new FaultProxy.Link(FRAME_MAX, 0, 0));
    one.links().peers(List.of(new PeerLinks.PeerAddress(2, Sockets.HOST, proxy.port())));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    return proxy;
  }

  @Test
  @Tag("slow")
  void linkThatDeliversNothingIsReplacedAlthoughTheReverseDirectionWorks() throws Exception {
    silenceMax = Duration.ofSeconds(5);
    Server one = server(1);
    Server two = server(2);
    linkThroughProxy(one, two, FRAME_MAX).stallUpstream();
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
  }

  /// The frame, and its first TLS record, take longer than the stall timeout of 4.2 s.
  @Test
  @Tag("slow")
  void slowLinkThatMakesProgressAndIdleLinkAreKept() throws Exception {
    silenceMax = Duration.ofSeconds(7);
    Server one = server(1);
    Server two = server(2);
    linkThroughProxy(one, two, 3_000);
    two.links().peers(List.of(one.address()));
    assertEquals("up 1/key-1 cluster cluster-id boot boot-1", two.handler().next());
    assertTrue(one.send(2, line("x".repeat(20_000))));
    assertTrue(two.handler().next().startsWith("frame from 1/key-1: xxx"));
    assertNull(one.handler().reports.poll());
  }

  @Test
  void idleLinkCarriesLivenessSignalsBack() throws Exception {
    Server two = server(2);
    PeerIdentity identity = TestIdentities.of(Optional.empty(), "key-1", "boot-1");
    try (Socket socket = Sockets.connect(two.links().port())) {
      new Handshake(
              PeerSocket.plain(socket, Duration.ofSeconds(20)),
              settings(1, "secret", "home"),
              () -> identity)
          .dial(2);
      socket.setSoTimeout(0);
      for (int i = 0; i < 3; i++) {
        assertEquals('\n', socket.getInputStream().read());
      }
    }
  }

  @Test
  void rejectedServerIsSentTheReason() throws Exception {
    Server one = server(1);
    Server two = server(2);
    two.handler().rejection =
        Optional.of(new PeerLinks.Rejection("OTHER_KEY", "server 1 has lost its disk"));
    one.links().peers(List.of(two.address()));
    assertEquals("rejected by 2: OTHER_KEY: server 1 has lost its disk", one.handler().next());
    assertFalse(one.send(2, line("never delivered")));
    two.handler().rejection = Optional.empty();
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().nextOther("rejected"));
  }

  @Test
  void dialingSideCanRejectToo() throws Exception {
    Server one = server(1);
    Server two = server(2);
    one.handler().rejection = Optional.of(new PeerLinks.Rejection("OTHER_CLUSTER", "not ours"));
    one.links().peers(List.of(two.address()));
    two.links().peers(List.of(one.address()));
    assertEquals("rejected by 1: OTHER_CLUSTER: not ours", two.handler().next());
    assertFalse(one.send(2, line("never delivered")));
    one.handler().rejection = Optional.empty();
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
  }

  @Test
  void serversWithDifferentSecretsNeverLink() throws Exception {
    Server one = server(1);
    Server outsider = server(settings(2, "guess", "home"), "boot-2", 0);
    Server three = server(3);
    join(one, outsider, three);
    assertEquals("up 3/key-3 cluster cluster-id boot boot-3", one.handler().next());
    assertEquals("up 1/key-1 cluster cluster-id boot boot-1", three.handler().next());
    assertNull(outsider.handler().reports.poll());
    assertFalse(one.send(2, line("x")));
    assertFalse(outsider.send(1, line("x")));
  }

  @Test
  void aFrameBeyondTheLimitEndsTheLink() throws Exception {
    Server one = server(1);
    Server two = server(2);
    one.links().peers(List.of(two.address()));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertTrue(one.send(2, line("x".repeat(FRAME_MAX))));
    assertTrue(two.handler().next().startsWith("frame from 1/key-1: xxx"));
    assertTrue(one.send(2, line("x".repeat(FRAME_MAX + 1))));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    assertNull(two.handler().reports.poll());
  }

  @Test
  void aPeerThatMovesIsFoundAtItsNewAddress() throws Exception {
    Server one = server(1);
    Server two = server(2);
    one.links().peers(List.of(two.address()));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2", one.handler().next());
    Server moved = server(settings(2, "secret", "home"), "boot-2b", 0);
    one.links().peers(List.of(moved.address()));
    assertEquals("up 2/key-2 cluster cluster-id boot boot-2b", one.handler().nextOther("died"));
    assertTrue(one.send(2, line("a")));
    assertEquals("frame from 1/key-1: a", moved.handler().next());
    one.links().peers(List.of());
    assertFalse(one.send(2, line("b")));
  }
}

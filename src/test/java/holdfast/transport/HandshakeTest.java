package holdfast.transport;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.PeerLinks.PeerKeys;
import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.SecuredSocket;
import holdfast.util.Backoff;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class HandshakeTest {
  private static final PeerIdentity ONE =
      TestIdentities.of(Optional.of("cluster-id"), "key-1", "boot-1");
  private static final PeerIdentity TWO = TestIdentities.of(Optional.empty(), "key-2", "boot-2");

  private static PeerLinks.Settings settings(int id, String secret, String cluster) {
    return settings(id, TestKeys.of(secret), cluster);
  }

  private static PeerLinks.Settings settings(int id, PeerKeys keys, String cluster) {
    return new PeerLinks.Settings(
        id,
        keys,
        cluster,
        new PeerEncryption(Optional.empty()),
        1 << 20,
        1 << 20,
        Duration.ofSeconds(1),
        Duration.ofSeconds(20),
        Duration.ofSeconds(5),
        new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1)));
  }

  private static CompletableFuture<Handshake.Accepted> accepting(
      Socket socket, PeerLinks.Settings settings, Handshake.Admission admission) {
    CompletableFuture<Handshake.Accepted> result = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try (socket) {
            result.complete(
                new Handshake(
                        PeerSocket.plain(socket, settings.handshakeTimeout()), settings, () -> TWO)
                    .accept(admission));
          } catch (IOException | HandshakeException e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  private static CompletableFuture<Handshake.Accepted> accepting(
      Socket socket, PeerLinks.Settings settings) {
    return accepting(socket, settings, (peer, who) -> Optional.empty());
  }

  private static String failure(CompletableFuture<?> future) throws InterruptedException {
    try {
      return "it succeeded: " + future.get();
    } catch (ExecutionException e) {
      return String.valueOf(e.getCause().getMessage());
    }
  }

  private static String dialFailure(Sockets sockets, PeerLinks.Settings settings, int peer)
      throws IOException {
    try {
      return "it succeeded: "
          + new Handshake(
                  PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)), settings, () -> ONE)
              .dial(peer);
    } catch (HandshakeException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static void assertNotAuthenticated(String failure) {
    assertMentions(failure, "authenticate", "cluster.secret");
  }

  @Test
  void bothSidesLearnEachOthersIdentity() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      PeerIdentity other =
          new Handshake(
                  PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)),
                  settings(1, "s", "home"),
                  () -> ONE)
              .dial(2);
      assertEquals(TWO, other);
      assertEquals(new Handshake.Accepted(1, ONE, Optional.empty()), accepted.get());
    }
  }

  private static String received(LineReader in) throws IOException {
    return new String(((LineReader.Line) in.read()).bytes(), UTF_8);
  }

  @Test
  void unauthenticatedDialerLearnsNothingThatHelpsToGuessTheSecret() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      OutputStream out = sockets.near().getOutputStream();
      LineReader in = new LineReader(sockets.near().getInputStream(), 4_096);
      out.write(hello(1, "ab".repeat(32)));
      String welcome = received(in);
      assertTrue(
          welcome.matches(".*\\{\"nonce\":\"[0-9a-f]{64}\",\"salt\":\"[0-9a-f]{32}\"}}"), welcome);
      out.write(
          HandshakeCodec.encode(1, new HandshakeFrame.Proof("00".repeat(32), Optional.empty())));
      String end = received(in);
      assertTrue(end.endsWith("{\"code\":\"NOT_PROVEN\",\"reason\":\"\"}}"), end);
      assertEquals(new LineReader.End(), in.read());
      assertNotAuthenticated(failure(accepted));
    }
  }

  @Test
  void dialerDoesNotRevealItsIdentityToAnUnauthenticatedPeer() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      CompletableFuture<String> dialed =
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return dialFailure(sockets, settings(1, "s", "home"), 2);
                } catch (IOException e) {
                  return e.toString();
                }
              },
              Thread::startVirtualThread);
      OutputStream out = sockets.far().getOutputStream();
      LineReader in = new LineReader(sockets.far().getInputStream(), 4_096);
      in.read();
      out.write(
          HandshakeCodec.encode(
              2, new HandshakeFrame.Welcome("ab".repeat(32), TestKeys.SALT.text())));
      HandshakeFrame.Proof proof = (HandshakeFrame.Proof) receive(in);
      // The fake peer reflects the only proof that it has seen: the dialer's own.
      out.write(HandshakeCodec.encode(2, proof));
      assertNotAuthenticated(dialed.get());
      SecuredSocket.close(sockets.near());
      assertEquals(new LineReader.End(), in.read());
    }
  }

  /// The peer drops an older link only after the dialer has sent its identity.
  @Test
  void dialerAbortsTheHandshakeIfItsOldLinkRecovers() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      PeerSocket socket = PeerSocket.plain(sockets.near(), Duration.ofSeconds(20));
      Handshake dialer = new Handshake(socket, settings(1, "s", "home"), () -> ONE);
      assertEquals(Optional.empty(), dialer.dial(2, () -> false));
      SecuredSocket.close(sockets.near());
      assertInstanceOf(
          EOFException.class, assertThrows(ExecutionException.class, accepted::get).getCause());
    }
  }

  /// This is the situation during a rolling rotation of the secret.
  @Test
  void serversLinkIfTheyHaveOneSecretInCommon() throws Exception {
    PeerKeys both = TestKeys.of("new", "old");
    for (PeerKeys other : List.of(TestKeys.of("old"), both, TestKeys.of("new"))) {
      for (boolean dials : List.of(true, false)) {
        try (Sockets sockets = Sockets.pair()) {
          var accepted = accepting(sockets.far(), settings(2, dials ? other : both, "home"));
          Handshake dialer =
              new Handshake(
                  PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)),
                  settings(1, dials ? both : other, "home"),
                  () -> ONE);
          assertEquals(TWO, dialer.dial(2));
          assertEquals(1, accepted.get().peer());
        }
      }
    }
  }

  @Test
  void serversWithDifferentSecretsBothReportTheMismatch() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "guess", "home"));
      assertMentions(
          dialFailure(sockets, settings(1, "s", "home"), 2),
          "secret",
          "cluster.secret",
          "data.dir");
      assertNotAuthenticated(failure(accepted));
    }
  }

  @Test
  void serverOfAnIncompatibleVersionIsRejectedWithAReason() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      sockets
          .near()
          .getOutputStream()
          .write(
              HandshakeCodec.encode(
                  1,
                  new HandshakeFrame.Hello(
                      "ab".repeat(32), "home", new HandshakeFrame.Versions(2, 2))));
      assertMentions(failure(accepted), "version", "protocol");
      LineReader in = new LineReader(sockets.near().getInputStream(), 4_096);
      assertEquals(
          new HandshakeFrame.Rejected("OTHER_PROTOCOL", "", Optional.empty()), receive(in));
    }
    try (Sockets sockets = Sockets.pair()) {
      sockets
          .far()
          .getOutputStream()
          .write(
              HandshakeCodec.encode(
                  2, new HandshakeFrame.Rejected("OTHER_PROTOCOL", "", Optional.empty())));
      assertMentions(dialFailure(sockets, settings(1, "s", "home"), 2), "version", "protocol");
    }
  }

  private static Optional<String> difference(Sockets sockets) throws IOException {
    PeerSocket socket = PeerSocket.plain(sockets.near(), Duration.ofSeconds(20));
    return new Handshake(socket, settings(1, "s", "home"), () -> ONE).findIncompatibility(2);
  }

  /// Operator commands use this check to explain why a server presents an unexpected key.
  @Test
  void versionMismatchIsNotMistakenForSecretMismatch() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "guess", "home"));
      assertEquals(Optional.empty(), difference(sockets));
      assertNotAuthenticated(failure(accepted));
    }
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "another home"));
      assertMentions(difference(sockets), "cluster.name");
      assertMentions(failure(accepted), "cluster.name", "another home");
    }
    try (Sockets sockets = Sockets.pair()) {
      // Behaves like a version that does not know this handshake.
      sockets.far().shutdownOutput();
      assertMentions(difference(sockets), "version", "protocol");
    }
  }

  private static byte[] hello(int id, String nonce) {
    return HandshakeCodec.encode(
        id, new HandshakeFrame.Hello(nonce, "home", HandshakeCodec.PROTOCOL));
  }

  private static HandshakeFrame receive(LineReader in) throws Exception {
    LineReader.Line line = (LineReader.Line) in.read();
    return HandshakeCodec.decode(line.bytes()).frame();
  }

  @Test
  void replayedHandshakeDoesNotOpenASecondLink() throws Exception {
    byte[] hello;
    byte[] proof;
    // Records a successful handshake.
    try (Sockets left = Sockets.pair();
        Sockets right = Sockets.pair()) {
      var accepted = accepting(right.far(), settings(2, "s", "home"));
      var dialed =
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return new Handshake(
                          PeerSocket.plain(left.near(), Duration.ofSeconds(20)),
                          settings(1, "s", "home"),
                          () -> ONE)
                      .dial(2);
                } catch (IOException | HandshakeException e) {
                  throw new IllegalStateException(e);
                }
              },
              Thread::startVirtualThread);
      LineReader fromDialer = new LineReader(left.far().getInputStream(), 4_096);
      LineReader fromOther = new LineReader(right.near().getInputStream(), 4_096);
      hello = pass(fromDialer, right.near());
      pass(fromOther, left.far());
      proof = pass(fromDialer, right.near());
      pass(fromOther, left.far());
      pass(fromDialer, right.near());
      pass(fromOther, left.far());
      assertEquals(TWO, dialed.get());
      assertEquals(1, accepted.get().peer());
    }
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      sockets.near().getOutputStream().write(hello);
      sockets.near().getOutputStream().write(proof);
      assertNotAuthenticated(failure(accepted));
    }
  }

  private static byte[] pass(LineReader from, Socket to) throws IOException {
    byte[] line = ((LineReader.Line) from.read()).bytes();
    byte[] whole = java.util.Arrays.copyOf(line, line.length + 1);
    whole[line.length] = '\n';
    to.getOutputStream().write(whole);
    return whole;
  }

  @Test
  void proofForOneServerIsInvalidForAnother() throws Exception {
    // Server 3 relays the dialer's proof to server 2.
    try (Sockets left = Sockets.pair();
        Sockets right = Sockets.pair()) {
      var accepted = accepting(right.far(), settings(2, "s", "home"));
      var dialed =
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return dialFailure(left, settings(1, "s", "home"), 3);
                } catch (IOException e) {
                  return e.toString();
                }
              },
              Thread::startVirtualThread);
      LineReader fromDialer = new LineReader(left.far().getInputStream(), 4_096);
      LineReader fromOther = new LineReader(right.near().getInputStream(), 4_096);
      pass(fromDialer, right.near());
      HandshakeFrame.Welcome welcome = (HandshakeFrame.Welcome) receive(fromOther);
      left.far().getOutputStream().write(HandshakeCodec.encode(3, welcome));
      pass(fromDialer, right.near());
      assertNotAuthenticated(failure(accepted));
      left.far().getOutputStream().write(HandshakeCodec.encode(3, receive(fromOther)));
      assertMentions(dialed.get(), "secret", "cluster.secret", "data.dir");
    }
  }

  @Test
  void unexpectedServerAtTheAddressIsReported() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      assertMentions(dialFailure(sockets, settings(1, "s", "home"), 3), "server 2", "server 3");
      SecuredSocket.close(sockets.near());
      assertMentions(failure(accepted), "closed");
    }
  }

  @Test
  void aServerDoesNotLinkWithItsOwnId() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      String dialerFailure = dialFailure(sockets, settings(2, "s", "home"), 2);
      assertMentions(dialerFailure, "closed");
      assertMentions(failure(accepted), " id", "2");
    }
  }

  @Test
  void clusterNameIsCheckedBeforeTheSecret() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "away"));
      assertMentions(dialFailure(sockets, settings(1, "s", "home"), 2), "cluster.name");
      assertMentions(failure(accepted), "cluster.name", "away");
    }
  }

  @Test
  void rejectionReachesTheDialer() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      PeerLinks.Rejection rejection = new PeerLinks.Rejection("OTHER_KEY", "its disk was lost");
      var accepted =
          accepting(
              sockets.far(),
              settings(2, "s", "home"),
              (peer, who) -> who.equals(ONE) ? Optional.of(rejection) : Optional.empty());
      Handshake handshake =
          new Handshake(
              PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)),
              settings(1, "s", "home"),
              () -> ONE);
      HandshakeException e = assertThrows(HandshakeException.class, () -> handshake.dial(2));
      assertEquals(
          Optional.of(rejection), e.rejected().map(HandshakeException.Rejected::rejection));
      assertMentions(failure(accepted), "server 1", "its disk was lost");
    }
  }

  @Test
  void slowHandshakeTimesOut() throws Exception {
    PeerLinks.Settings shortTimeout =
        new PeerLinks.Settings(
            2,
            TestKeys.of("s"),
            "home",
            new PeerEncryption(Optional.empty()),
            1 << 20,
            1 << 20,
            Duration.ofSeconds(1),
            Duration.ofMillis(20),
            Duration.ofSeconds(5),
            new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1)));
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), shortTimeout);
      sockets.near().getOutputStream().write('{');
      assertInstanceOf(
          SocketTimeoutException.class,
          assertThrows(ExecutionException.class, accepted::get).getCause());
    }
  }

  @Test
  void anInvalidHandshakeIsClosedWithoutEchoingIt() throws Exception {
    for (String line :
        List.of(
            "GET / HTTP/1.1",
            "",
            "{\"type\":\"REPLICATE\",\"term\":9,\"server_id\":\"1\",\"payload\":{}}",
            "{\"type\":\"PEER_HELLO\",\"term\":0,\"server_id\":\"evil\",\"payload\":{}}",
            new String(hello(1, "short"), UTF_8).strip(),
            "x".repeat(Handshake.FRAME_BYTES_MAX + 1))) {
      try (Sockets sockets = Sockets.pair()) {
        var accepted = accepting(sockets.far(), settings(2, "s", "home"));
        sockets.near().getOutputStream().write((line + "\n").getBytes(UTF_8));
        assertInstanceOf(
            HandshakeException.class,
            assertThrows(ExecutionException.class, accepted::get).getCause());
        String failure = failure(accepted);
        assertTrue(!failure.contains("GET") && !failure.contains("evil"), failure);
      }
    }
  }
}

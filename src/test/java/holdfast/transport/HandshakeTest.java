package holdfast.transport;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.PeerLinks.PeerKeys;
import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.SecuredSocket;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class HandshakeTest {
  private static final PeerIdentity ONE =
      new PeerIdentity(Optional.of("cluster-id"), "key-1", "boot-1");
  private static final PeerIdentity TWO = new PeerIdentity(Optional.empty(), "key-2", "boot-2");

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
        Duration.ofMillis(20),
        Duration.ofSeconds(1));
  }

  private static CompletableFuture<Handshake.Arrived> accepting(
      Socket socket, PeerLinks.Settings settings, Handshake.Admission admission) {
    CompletableFuture<Handshake.Arrived> result = new CompletableFuture<>();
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

  private static CompletableFuture<Handshake.Arrived> accepting(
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

  @Test
  void bothSidesLearnWhoTheOtherIs() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      PeerIdentity other =
          new Handshake(
                  PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)),
                  settings(1, "s", "home"),
                  () -> ONE)
              .dial(2);
      assertEquals(TWO, other);
      assertEquals(new Handshake.Arrived(1, ONE, Optional.empty()), accepted.get());
    }
  }

  private static String received(LineReader in) throws IOException {
    return new String(((LineReader.Line) in.read()).bytes(), UTF_8);
  }

  @Test
  void aStrangerWhoDialsGetsNothingToTestGuessesWith() throws Exception {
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
      assertEquals("it did not prove the secret; wrong cluster.secret?", failure(accepted));
    }
  }

  @Test
  void theDiallerDoesNotTellWhoItIsToWhoeverCannotProveTheSecret() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      CompletableFuture<String> dialled =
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
      // The only proof that it has seen is the dialler's own, over the same nonces.
      out.write(HandshakeCodec.encode(2, proof));
      assertEquals("it did not prove the secret; wrong cluster.secret?", dialled.get());
      SecuredSocket.close(sockets.near());
      assertEquals(new LineReader.End(), in.read());
    }
  }

  /// The peer gives up an older link only for a server that has said who it is.
  @Test
  void aDiallerWhoseOldLinkWorksAgainSaysNoMore() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      PeerSocket socket = PeerSocket.plain(sockets.near(), Duration.ofSeconds(20));
      Handshake dialler = new Handshake(socket, settings(1, "s", "home"), () -> ONE);
      assertEquals(Optional.empty(), dialler.dial(2, () -> false));
      SecuredSocket.close(sockets.near());
      assertEquals("it needs no other link after all", failure(accepted));
    }
  }

  /// While a secret is replaced, server by server.
  @Test
  void serversLinkIfTheyHaveOneSecretInCommon() throws Exception {
    PeerKeys both = TestKeys.of("new", "old");
    for (PeerKeys other : List.of(TestKeys.of("old"), both, TestKeys.of("new"))) {
      for (boolean dials : List.of(true, false)) {
        try (Sockets sockets = Sockets.pair()) {
          var accepted = accepting(sockets.far(), settings(2, dials ? other : both, "home"));
          Handshake dialler =
              new Handshake(
                  PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)),
                  settings(1, dials ? both : other, "home"),
                  () -> ONE);
          assertEquals(TWO, dialler.dial(2));
          assertEquals(1, accepted.get().peer());
        }
      }
    }
  }

  @Test
  void serversWithDifferentSecretsBothSaySo() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "guess", "home"));
      assertMentions(
          dialFailure(sockets, settings(1, "s", "home"), 2),
          "secret",
          "cluster.secret",
          "data.dir");
      assertEquals("it did not prove the secret; wrong cluster.secret?", failure(accepted));
    }
  }

  @Test
  void aServerOfAnotherVersionIsRefusedWithASentence() throws Exception {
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
      assertEquals(new HandshakeFrame.Refused("OTHER_PROTOCOL", "", Optional.empty()), receive(in));
    }
    try (Sockets sockets = Sockets.pair()) {
      sockets
          .far()
          .getOutputStream()
          .write(
              HandshakeCodec.encode(
                  2, new HandshakeFrame.Refused("OTHER_PROTOCOL", "", Optional.empty())));
      assertMentions(dialFailure(sockets, settings(1, "s", "home"), 2), "version", "protocol");
    }
  }

  private static Optional<String> difference(Sockets sockets) throws IOException {
    PeerSocket socket = PeerSocket.plain(sockets.near(), Duration.ofSeconds(20));
    return new Handshake(socket, settings(1, "s", "home"), () -> ONE).difference(2);
  }

  /// An operator's command asks why a server shows the key of another secret.
  @Test
  void anotherVersionIsNotTakenForAnotherSecret() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "guess", "home"));
      assertEquals(Optional.empty(), difference(sockets));
      assertEquals("it did not prove the secret; wrong cluster.secret?", failure(accepted));
    }
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "another home"));
      assertMentions(difference(sockets), "cluster.name");
      assertEquals("its cluster.name is not another home", failure(accepted));
    }
    try (Sockets sockets = Sockets.pair()) {
      // As versions do that know no such greeting.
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
  void aRecordedHandshakeDoesNotOpenASecondLink() throws Exception {
    byte[] hello;
    byte[] proof;
    // Listens in on a handshake that succeeds.
    try (Sockets left = Sockets.pair();
        Sockets right = Sockets.pair()) {
      var accepted = accepting(right.far(), settings(2, "s", "home"));
      var dialled =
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
      LineReader fromDialler = new LineReader(left.far().getInputStream(), 4_096);
      LineReader fromOther = new LineReader(right.near().getInputStream(), 4_096);
      hello = pass(fromDialler, right.near());
      pass(fromOther, left.far());
      proof = pass(fromDialler, right.near());
      pass(fromOther, left.far());
      pass(fromDialler, right.near());
      pass(fromOther, left.far());
      assertEquals(TWO, dialled.get());
      assertEquals(1, accepted.get().peer());
    }
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      sockets.near().getOutputStream().write(hello);
      sockets.near().getOutputStream().write(proof);
      assertEquals("it did not prove the secret; wrong cluster.secret?", failure(accepted));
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
  void aProofForOneServerIsNoneForAnother() throws Exception {
    // Server 3 passes on to server 2 what the dialler proves to it.
    try (Sockets left = Sockets.pair();
        Sockets right = Sockets.pair()) {
      var accepted = accepting(right.far(), settings(2, "s", "home"));
      var dialled =
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return dialFailure(left, settings(1, "s", "home"), 3);
                } catch (IOException e) {
                  return e.toString();
                }
              },
              Thread::startVirtualThread);
      LineReader fromDialler = new LineReader(left.far().getInputStream(), 4_096);
      LineReader fromOther = new LineReader(right.near().getInputStream(), 4_096);
      pass(fromDialler, right.near());
      HandshakeFrame.Welcome welcome = (HandshakeFrame.Welcome) receive(fromOther);
      left.far().getOutputStream().write(HandshakeCodec.encode(3, welcome));
      pass(fromDialler, right.near());
      assertEquals("it did not prove the secret; wrong cluster.secret?", failure(accepted));
      left.far().getOutputStream().write(HandshakeCodec.encode(3, receive(fromOther)));
      assertMentions(dialled.get(), "secret", "cluster.secret", "data.dir");
    }
  }

  @Test
  void anotherServerAtTheAddressIsNamed() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      assertEquals(
          "server 2 answers there, not server 3",
          dialFailure(sockets, settings(1, "s", "home"), 3));
      SecuredSocket.close(sockets.near());
      assertTrue(failure(accepted).startsWith("it closed"));
    }
  }

  @Test
  void aServerDoesNotLinkWithItsOwnId() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "home"));
      String unanswered = dialFailure(sockets, settings(2, "s", "home"), 2);
      assertTrue(unanswered.startsWith("it closed the connection while proving"), unanswered);
      assertEquals("it has this server's own id, 2", failure(accepted));
    }
  }

  @Test
  void anotherClustersNameIsNoticedBeforeTheSecret() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), settings(2, "s", "away"));
      assertMentions(dialFailure(sockets, settings(1, "s", "home"), 2), "cluster.name");
      assertEquals("its cluster.name is not away", failure(accepted));
    }
  }

  @Test
  void aRefusalReachesTheDialler() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      PeerLinks.Refusal refusal = new PeerLinks.Refusal("OTHER_KEY", "its disk was lost");
      var accepted =
          accepting(
              sockets.far(),
              settings(2, "s", "home"),
              (peer, who) -> who.equals(ONE) ? Optional.of(refusal) : Optional.empty());
      Handshake handshake =
          new Handshake(
              PeerSocket.plain(sockets.near(), Duration.ofSeconds(20)),
              settings(1, "s", "home"),
              () -> ONE);
      HandshakeException e =
          org.junit.jupiter.api.Assertions.assertThrows(
              HandshakeException.class, () -> handshake.dial(2));
      assertEquals(Optional.of(refusal), e.refused().map(HandshakeException.Refused::refusal));
      assertEquals("server 1 is refused: its disk was lost", failure(accepted));
    }
  }

  @Test
  void aHandshakeThatDragsOnIsCutOff() throws Exception {
    PeerLinks.Settings impatient =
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
            Duration.ofMillis(20),
            Duration.ofSeconds(1));
    try (Sockets sockets = Sockets.pair()) {
      var accepted = accepting(sockets.far(), impatient);
      sockets.near().getOutputStream().write('{');
      String failure = failure(accepted);
      assertTrue(
          failure.equals("the handshake took too long") || failure.equals("Read timed out"),
          failure);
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
        String failure = failure(accepted);
        assertTrue(failure.startsWith("it"), failure);
        assertTrue(!failure.contains("GET") && !failure.contains("evil"), failure);
      }
    }
  }
}

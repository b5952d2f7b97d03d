package holdfast.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.ServerCertificates;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

/// Runs all tests of `PeerLinksTest` over TLS.
final class EncryptedPeerLinksTest extends PeerLinksTest {
  private final Map<String, ServerCertificates> certificates = new ConcurrentHashMap<>();

  @Override
  PeerEncryption encryption(String secret) {
    return new PeerEncryption(
        Optional.of(
            certificates.computeIfAbsent(
                secret,
                _ ->
                    new ServerCertificates(
                        TestKeys.authority(secret),
                        "1",
                        List.of("localhost"),
                        Optional.empty(),
                        Instant.now()))),
        _ -> false);
  }

  /// This must hold whatever the impostor responds, and whatever salt it sends.
  @Test
  void anImpostorGetsNoProofForOfflineGuessing() throws Exception {
    Duration within = Duration.ofSeconds(20);
    try (ServerSocket port = Sockets.server();
        Socket channel = Sockets.connect(port.getLocalPort());
        Socket accepted = port.accept()) {
      CompletableFuture<List<LineReader.Result>> received = new CompletableFuture<>();
      Thread.ofVirtual()
          .start(() -> {
            try {
              PeerSocket dialer =
                  PeerSocket.accepted(accepted, encryption("a secret of his own"), within);
              LineReader lines = new LineReader(dialer.secured().in(), Handshake.FRAME_BYTES_MAX);
              LineReader.Result hello = lines.read();
              dialer
                  .secured()
                  .out()
                  .write(
                      HandshakeCodec.encode(
                          2, new HandshakeFrame.Welcome("ab".repeat(32), "cd".repeat(16))));
              received.complete(List.of(hello, lines.read()));
            } catch (IOException | HandshakeException e) {
              received.completeExceptionally(e);
            }
          });
      PeerIdentity identity = TestIdentities.of(Optional.empty(), "key", "boot");
      Handshake handshake =
          new Handshake(
              PeerSocket.dialed(channel, encryption("secret"), within),
              settings(1, "secret", "home"),
              () -> identity);
      HandshakeException rejection =
          assertThrows(HandshakeException.class, () -> handshake.dial(2));
      assertTrue(
          rejection.getMessage().startsWith("the peer's secret differs"), rejection::getMessage);
      channel.shutdownOutput();
      assertEquals(new LineReader.End(), received.get().getLast());
    }
  }

  /// The attacker has stolen a server's certificate, has one TLS connection to each side, and
  /// relays everything.
  @Test
  void manInTheMiddleCannotRelayTheProofs() throws Exception {
    PeerEncryption his = encryption("secret");
    PeerIdentity identity = TestIdentities.of(Optional.empty(), "key", "boot");
    Duration within = Duration.ofSeconds(20);
    try (ServerSocket real = Sockets.server();
        ServerSocket middle = Sockets.server()) {
      Thread.ofVirtual()
          .start(() -> {
            try (Socket channel = real.accept()) {
              new Handshake(
                      PeerSocket.accepted(channel, encryption("secret"), within),
                      settings(2, "secret", "home"),
                      () -> identity)
                  .accept((peer, who) -> Optional.empty());
            } catch (IOException | HandshakeException e) {
              // Expected.
            }
          });
      Thread.ofVirtual()
          .start(() -> {
            try (Socket near = middle.accept();
                Socket far = Sockets.connect(real.getLocalPort())) {
              PeerSocket victim = PeerSocket.accepted(near, his, within);
              PeerSocket server = PeerSocket.dialed(far, his, within);
              Thread.ofVirtual()
                  .start(() -> {
                    try {
                      victim.secured().in().transferTo(server.secured().out());
                    } catch (IOException e) {
                      // The connection has ended.
                    }
                  });
              server.secured().in().transferTo(victim.secured().out());
            } catch (IOException | HandshakeException e) {
              // The connection has ended.
            }
          });
      try (Socket channel = Sockets.connect(middle.getLocalPort())) {
        Handshake handshake =
            new Handshake(
                PeerSocket.dialed(channel, encryption("secret"), within),
                settings(1, "secret", "home"),
                () -> identity);
        HandshakeException rejection =
            assertThrows(HandshakeException.class, () -> handshake.dial(2));
        assertTrue(
            rejection.getMessage().startsWith("the peer's secret differs"), rejection::getMessage);
      }
    }
  }

  // These tests are disabled, because their fake peer uses a plain socket.

  @Override
  void linkWithAFullQueueIsClosedAndRedialed() {}

  @Override
  void deadLinkIsRedialed() {}

  @Override
  void idleLinkCarriesLivenessSignalsBack() {}
}

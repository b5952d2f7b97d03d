package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.config.ClusterSecret;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.transport.PeerLinks;
import holdfast.transport.PeerLinks.PeerKeys;
import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.PeerEncryption;
import holdfast.util.Backoff;
import holdfast.util.Processes;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.DirectoryContent;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.HandshakeFrame.Versions;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests peer links from other versions to a server of this version. The test impersonates 1.4.2,
/// 1.5.0 and a hypothetical next version.
final class RollingUpgradeTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir Path tempDir;

  /// The result of a handshake.
  ///
  /// @param by the identity of the server that was dialled
  private record HandshakeResult(String text, Optional<PeerIdentity> by) {}

  /// Records the result of the first handshake on a link.
  private static final class Dialler implements PeerLinks.Handler {
    private final CompletableFuture<HandshakeResult> result = new CompletableFuture<>();

    HandshakeResult awaitResult() throws Exception {
      return result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public Optional<PeerLinks.Rejection> admit(int peer, PeerIdentity identity) {
      return Optional.empty();
    }

    @Override
    public void onFrames(int peer, String memberKey, List<byte[]> lines) {}

    @Override
    public void onLinkUp(int peer, PeerIdentity identity) {
      result.complete(new HandshakeResult("linked", Optional.of(identity)));
    }

    @Override
    public void onLinkDown(int peer) {}

    @Override
    public void onPeerDied(int peer) {}

    @Override
    public void onRejected(int peer, PeerLinks.Rejection why, Optional<PeerIdentity> by) {
      result.complete(new HandshakeResult(why.code() + ": " + why.sentence(), by));
    }

    @Override
    public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
      throw new IllegalStateException("nobody joins here");
    }
  }

  private static HandshakeResult dial(ServerConfig config, PeerIdentity presented, int from, int to)
      throws Exception {
    Dialler dialler = new Dialler();
    try (PeerLinks _ = links(config, presented, from, to, dialler)) {
      return dialler.awaitResult();
    }
  }

  /// Returns peer links that impersonate server `from` and dial server `to`.
  private static PeerLinks links(
      ServerConfig config, PeerIdentity presented, int from, int to, Dialler dialler)
      throws Exception {
    ClusterSecret secret = LocalSecret.forCommand(config);
    PeerLinks.Settings settings =
        new PeerLinks.Settings(
            from,
            new PeerKeys(
                KeySalt::ofServer,
                salt -> List.of(secret.key(ClusterSecret.Use.PEERS, salt.text())),
                _ -> List.of()),
            config.clusterName(),
            new PeerEncryption(Optional.empty()),
            1 << 20,
            1 << 20,
            TIMEOUT,
            TIMEOUT,
            TIMEOUT,
            new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1)));
    PeerLinks links = new PeerLinks(settings, () -> presented, dialler);
    links.start("127.0.0.1", 0);
    int port = config.server(new ServerId(to)).peerPort();
    links.peers(List.of(new PeerLinks.PeerAddress(to, "127.0.0.1", port)));
    return links;
  }

  /// Stops a server and returns its identity, so that the test can take its place.
  private static PeerIdentity impersonate(TestServers servers, int number) throws Exception {
    // Waits until the server has joined the cluster.
    servers.as(servers.newUser("alice"), number).close();
    // A server reveals its identity even to an unknown peer that it rejects.
    PeerIdentity unknownPeer = TestIdentities.of(Optional.empty(), "key", "boot");
    PeerIdentity identity = dial(servers.config(), unknownPeer, 9, number).by().orElseThrow();
    servers.server(number).close();
    return identity;
  }

  /// Returns the identity of `server` after an upgrade to the next version. Its log may contain
  /// commands up to version `inUse`.
  private static PeerIdentity upgraded(PeerIdentity server, int inUse) {
    return new PeerIdentity(
        server.clusterId(),
        server.memberKey(),
        "boot",
        new Versions(inUse, CommandCodec.VERSION + 1),
        PeerIdentity.FRAME_VERSION + 1,
        Optional.empty(),
        DirectoryContent.EMPTY,
        Optional.empty());
  }

  @Test
  void nextVersionCanConnectUntilItsCommandsAreInUse() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      PeerIdentity three = impersonate(servers, 3);

      String rejection =
          dial(servers.config(), upgraded(three, CommandCodec.VERSION + 1), 3, 1).text();
      assertTrue(rejection.startsWith("VERSION: server 1 runs an older version"), rejection);
      HandshakeResult linked = dial(servers.config(), upgraded(three, CommandCodec.VERSION), 3, 1);
      assertEquals("linked", linked.text());
      assertEquals(PeerIdentity.FRAME_VERSION, linked.by().orElseThrow().frameVersion());
    }
  }

  /// Servers without a cluster are at command version 1, which 1.4.2 can read.
  @Test
  void version142IsRejectedEvenWhileItCouldReadTheLog() throws Exception {
    Path file =
        Files.writeString(
            tempDir.resolve("servers.properties"),
            "server.1=127.0.0.1:%d:%d\nserver.3=127.0.0.1:%d:%d\n"
                .formatted(FreePorts.take(4).toArray()));
    ServerConfig config =
        ServerConfig.load(file, Map.of(), List.of("http.address=off", "web.address=off"));
    try (Server _ =
        Processes.withoutForks(() -> Server.start(config, new ServerId(1), TestServers.CHEAP))) {
      HandshakeResult rejected = dial(config, release(Command.VERSION_1_3), 3, 1);
      assertTrue(rejected.text().startsWith("VERSION: server 3 runs an older"), rejected::text);
      assertTrue(rejected.text().contains("stop all servers"), rejected::text);

      HandshakeResult linked = dial(config, release(Command.VERSION_1_5), 3, 1);
      assertEquals("linked", linked.text());
      // A server of 1.4.2 makes the same check when this server dials it.
      assertFalse(linked.by().orElseThrow().commandVersions().overlaps(new Versions(1, 4)));
    }
  }

  /// Returns the identity of a new server of the release that reads commands up to `newest`.
  private static PeerIdentity release(int newest) {
    return new PeerIdentity(
        Optional.empty(),
        "key",
        "boot",
        new Versions(1, newest),
        1,
        Optional.empty(),
        DirectoryContent.EMPTY,
        Optional.empty());
  }
}

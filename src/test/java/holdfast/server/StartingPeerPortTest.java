package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.TestCommands;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.config.ClusterSecret;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.protocol.FreePorts;
import holdfast.replication.log.ServerId;
import holdfast.server.keys.ServerKeys;
import holdfast.storage.StoreFixture;
import holdfast.transport.PeerLinks;
import holdfast.transport.tls.KeySalt;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a server that is still opening its data reports its cluster on the peer port.
final class StartingPeerPortTest {
  private static final ServerId FULL = new ServerId(1);
  private static final long SECONDS_MAX = 60;

  @TempDir Path directory;

  /// A server without data that dials the starting server.
  private static final class Empty implements PeerLinks.Handler {
    private final CompletableFuture<PeerIdentity> refusedBy = new CompletableFuture<>();

    @Override
    public Optional<PeerLinks.Rejection> admit(int peer, PeerIdentity identity) {
      return Optional.empty();
    }

    @Override
    public void onFrames(int peer, String memberKey, List<byte[]> lines) {}

    @Override
    public void onLinkUp(int peer, PeerIdentity identity) {
      refusedBy.completeExceptionally(new AssertionError("linked"));
    }

    @Override
    public void onLinkDown(int peer) {}

    @Override
    public void onPeerDied(int peer) {}

    @Override
    public void onRejected(int peer, PeerLinks.Rejection rejection, Optional<PeerIdentity> by) {
      assertEquals(PeerLinks.Rejection.STARTING, rejection.code());
      refusedBy.complete(by.orElseThrow());
    }

    @Override
    public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
      throw new IllegalStateException("nobody joins here");
    }
  }

  private ServerConfig config() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    Path file =
        Files.writeString(
            directory.resolve("servers.properties"),
            "server.1=127.0.0.1:%d:%d\n".formatted(ports.get(0), ports.get(1)));
    return ServerConfig.load(file, Map.of(), List.of());
  }

  @Test
  void emptyServerLearnsOfTheExistingCluster() throws Exception {
    ServerConfig config = config();
    ClusterSecret secret = LocalSecret.forServer(config);
    assertTrue(
        StartingPeerPort.open(config, FULL, secret, InstantSource.system()).isEmpty(), "no data");
    try (StoreFixture bench = new StoreFixture(config.directory(FULL))) {
      bench.write(TestCommands.bootstrap(1, "c0ffee", new byte[32]));
      RequestKey alice = new RequestKey(0, Optional.of("alice"), "r", Digest.of(new byte[0]));
      bench.write(TestCommands.register(1, alice, "hash"));
    }
    Empty empty = new Empty();
    try (StartingPeerPort _ =
            StartingPeerPort.open(config, FULL, secret, InstantSource.system()).orElseThrow();
        PeerLinks links =
            new PeerLinks(
                new ServerKeys(secret, config.clusterName(), KeySalt.ofServer(), Optional::empty)
                    .linkSettings(new ServerId(2), Optional.empty()),
                () -> TestIdentities.of(Optional.empty(), "key-2", "boot-2"),
                empty)) {
      links.start("127.0.0.1", 0);
      links.peers(
          List.of(new PeerLinks.PeerAddress(1, "127.0.0.1", config.server(FULL).peerPort())));
      PeerIdentity full = empty.refusedBy.get(SECONDS_MAX, TimeUnit.SECONDS);
      assertEquals(Optional.of("c0ffee"), full.clusterId());
      assertEquals(2, full.content().logEntries());
    }
  }
}

package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ClusterSecret;
import holdfast.config.LocalSecret;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerInbox;
import holdfast.transport.PeerLinks;
import holdfast.transport.PeerLinks.PeerKeys;
import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.PeerEncryption;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.HandshakeFrame.Versions;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.PeerIdentity.DirectoryContent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A server of a made-up next version that dials a server of this one.
@Timeout(60)
final class RollingUpgradeTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  @TempDir Path folder;

  /// @param by the server that was dialled
  private record Verdict(String text, Optional<PeerIdentity> by) {}

  /// Takes only the first verdict on a link.
  private static final class Dialler implements PeerLinks.Handler {
    private final CompletableFuture<Verdict> verdict = new CompletableFuture<>();

    @Override
    public Optional<PeerLinks.Refusal> admit(int peer, PeerIdentity identity) {
      return Optional.empty();
    }

    @Override
    public void onFrame(int peer, String memberKey, byte[] line) {}

    @Override
    public void onLinkUp(int peer, PeerIdentity identity) {
      verdict.complete(new Verdict("linked", Optional.of(identity)));
    }

    @Override
    public void onLinkDown(int peer) {}

    @Override
    public void onPeerDied(int peer) {}

    @Override
    public void onRefused(int peer, PeerLinks.Refusal why, Optional<PeerIdentity> by) {
      verdict.complete(new Verdict(why.code() + ": " + why.sentence(), by));
    }

    @Override
    public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
      throw new IllegalStateException("nobody joins here");
    }
  }

  private static Verdict dial(TestServers servers, PeerIdentity shown, int from, int to)
      throws Exception {
    ClusterSecret secret = LocalSecret.forCommand(servers.config());
    PeerLinks.Settings settings =
        new PeerLinks.Settings(
            from,
            new PeerKeys(
                KeySalt::ofServer,
                salt -> List.of(secret.key(ClusterSecret.Use.PEERS, salt.text())),
                _ -> List.of()),
            servers.config().clusterName(),
            new PeerEncryption(Optional.empty()),
            1 << 20,
            1 << 20,
            LONG,
            LONG,
            LONG,
            Duration.ofMillis(20),
            Duration.ofSeconds(1));
    Dialler dialler = new Dialler();
    try (PeerLinks links = new PeerLinks(settings, () -> shown, dialler, new PeerInbox())) {
      links.start("127.0.0.1", 0);
      int port = servers.config().server(new ServerId(to)).peerPort();
      links.peers(List.of(new PeerLinks.PeerAddress(to, "127.0.0.1", port)));
      return dialler.verdict.get(LONG.toSeconds(), TimeUnit.SECONDS);
    }
  }

  /// The next version of `server`, whose log may have commands of the version `inUse`.
  private static PeerIdentity upgraded(PeerIdentity server, int inUse) {
    return new PeerIdentity(
        server.clusterId(),
        server.memberKey(),
        "boot",
        new Versions(inUse, CommandCodec.VERSION + 1),
        PeerIdentity.FRAME_VERSION + 1,
        Optional.empty(),
        DirectoryContent.NOTHING);
  }

  @Test
  void theNextVersionIsLinkedUntilItsCommandsAreInUse() throws Exception {
    try (TestServers servers = TestServers.start(folder, 3)) {
      // Waits until server 3 has joined the cluster.
      servers.as(servers.person("alice"), 3).close();
      // A server shows its identity to a stranger that it refuses.
      PeerIdentity stranger = new PeerIdentity(Optional.empty(), "key", "boot");
      PeerIdentity three = dial(servers, stranger, 9, 3).by().orElseThrow();
      servers.server(3).close();

      String refusal = dial(servers, upgraded(three, CommandCodec.VERSION + 1), 3, 1).text();
      assertTrue(refusal.startsWith("VERSION: server 1 runs an older version"), refusal);
      Verdict linked = dial(servers, upgraded(three, CommandCodec.VERSION), 3, 1);
      assertEquals("linked", linked.text());
      assertEquals(PeerIdentity.FRAME_VERSION, linked.by().orElseThrow().frameVersion());
    }
  }
}

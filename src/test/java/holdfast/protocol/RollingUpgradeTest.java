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
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.HandshakeFrame.Versions;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.PeerIdentity.DirectoryContent;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A server of an older version that comes back to a cluster that has been upgraded.
@Timeout(60)
final class RollingUpgradeTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  @TempDir Path folder;

  /// Takes only the refusal of a link.
  private static final class Refused implements PeerLinks.Handler {
    private final CompletableFuture<String> refusal = new CompletableFuture<>();

    @Override
    public Optional<PeerLinks.Refusal> admit(int peer, PeerIdentity identity) {
      return Optional.empty();
    }

    @Override
    public void onFrame(int peer, String memberKey, byte[] line) {}

    @Override
    public void onLinkUp(int peer, PeerIdentity identity) {
      refusal.complete("linked");
    }

    @Override
    public void onLinkDown(int peer) {}

    @Override
    public void onPeerDied(int peer) {}

    @Override
    public void onRefused(int peer, PeerLinks.Refusal why, Optional<PeerIdentity> by) {
      refusal.complete(why.code() + ": " + why.sentence());
    }

    @Override
    public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
      throw new IllegalStateException("nobody joins here");
    }
  }

  /// The identity of server 3, as an older version would show it.
  private PeerIdentity oldIdentity(TestServers servers) throws Exception {
    Path database = servers.config().directory(new ServerId(3)).resolve("holdfast.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database);
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("SELECT cluster_id, member_key FROM state, identity")) {
      return new PeerIdentity(
          Optional.of(row.getString(1)),
          row.getString(2),
          "boot",
          Optional.of(new Versions(1, 1)),
          DirectoryContent.NOTHING);
    }
  }

  @Test
  void aServerThatCannotReadTheLogIsRefusedWithASentence() throws Exception {
    try (TestServers servers = TestServers.start(folder, 3)) {
      TestServers.Person alice = servers.person("alice");
      TestServers.Person bob = servers.person("bob");
      try (RawClient client = servers.as(alice, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#den'}");
        client.ok("BAN", "{'room':'#den','username':'%s'}".formatted(bob.name()));
      }
      servers.server(3).close();
      PeerIdentity old = oldIdentity(servers);
      Refused handler = new Refused();
      ClusterSecret secret = LocalSecret.forCommand(servers.config());
      PeerLinks.Settings settings =
          new PeerLinks.Settings(
              3,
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
      try (PeerLinks links = new PeerLinks(settings, () -> old, handler, new PeerInbox())) {
        links.start("127.0.0.1", 0);
        int port = servers.config().server(new ServerId(1)).peerPort();
        links.peers(List.of(new PeerLinks.PeerAddress(1, "127.0.0.1", port)));
        String refusal = handler.refusal.get(LONG.toSeconds(), TimeUnit.SECONDS);
        assertTrue(refusal.startsWith("VERSION: server 3 runs an older version"), refusal);
      }
      servers.restart(3);
      servers.awaitPrimary();
      assertEquals(3, servers.size());
    }
  }
}

package holdfast.server;

import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.keys.ServerEncryption;
import holdfast.server.keys.ServerKeys;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.StoreException;
import holdfast.transport.PeerLinks;
import holdfast.transport.tls.KeySalt;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the peer port while a server opens its data directory, which takes minutes if the index
/// must be rebuilt. Every incoming link is rejected. The rejection identifies this server's
/// cluster, so that other servers do not bootstrap a new cluster in the meantime.
final class StartingPeerPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StartingPeerPort.class);

  private final ServerEncryption encryption;
  private final PeerLinks links;

  private StartingPeerPort(ServerEncryption encryption, PeerLinks links) {
    this.encryption = encryption;
    this.links = links;
  }

  /// Opens the peer port, or returns empty if this server has no accounts or the port is
  /// unavailable. Failing to open the port is harmless. The other servers wait for this server
  /// anyway; they just cannot tell the operator that it is starting.
  static Optional<StartingPeerPort> open(
      ServerConfig config, ServerId self, ClusterSecret secret, InstantSource clock) {
    try {
      // Do not open the port if the data directory has no accounts. Such a directory opens quickly,
      // so the port is not needed. This server may also still discard the directory as unused,
      // so it must not tell other servers that it belongs to the cluster stored there.
      Optional<DirectorySummary> summary =
          DirectorySummary.inspect(config.directory(self)).filter(stored -> stored.accounts() > 0);
      if (summary.isEmpty()) {
        return Optional.empty();
      }
      Member own = config.server(self);
      PeerIdentity identity = LocalIdentity.stored(own, summary.get(), LocalIdentity.newBootId());
      ServerKeys keys =
          new ServerKeys(
              secret,
              config.clusterName(),
              KeySalt.ofServer(),
              () -> Optional.of(summary.get().keySalt()));
      ServerEncryption encryption =
          ServerEncryption.start(config, own, keys, () -> List.of(own.host()), clock);
      PeerLinks links =
          new PeerLinks(
              keys.linkSettings(self, encryption.certificates()),
              () -> identity,
              new RejectAll(self));
      StartingPeerPort port = new StartingPeerPort(encryption, links);
      try {
        Member listening = config.listening(own);
        links.start(listening.host(), listening.peerPort());
        return Optional.of(port);
      } catch (IOException e) {
        port.close();
        throw e;
      }
    } catch (ConfigException | StoreException | IOException e) {
      log.debug("cannot open the peer port during start-up: {}", e.getMessage());
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    links.close();
    encryption.close();
  }

  /// Rejects every server.
  private record RejectAll(ServerId self) implements PeerLinks.Handler {
    private String message() {
      return "server %s is starting".formatted(self);
    }

    @Override
    public Optional<PeerLinks.Rejection> admit(int peer, PeerIdentity identity) {
      return Optional.of(new PeerLinks.Rejection(PeerLinks.Rejection.STARTING, message()));
    }

    @Override
    public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
      return CompletableFuture.completedFuture(
          new HandshakeFrame.JoinRejected(
              PeerLinks.Rejection.STARTING, message() + ": retry later"));
    }

    @Override
    public void onFrames(int peer, String memberKey, List<byte[]> lines) {
      throw new IllegalStateException(
          "received frames although all links are rejected during start-up");
    }

    @Override
    public void onLinkUp(int peer, PeerIdentity identity) {}

    @Override
    public void onLinkDown(int peer) {}

    @Override
    public void onPeerDied(int peer) {}

    @Override
    public void onRejected(int peer, PeerLinks.Rejection rejection, Optional<PeerIdentity> by) {}
  }
}

package holdfast.server;

import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.keys.ServerEncryption;
import holdfast.server.keys.ServerKeys;
import holdfast.storage.snapshot.DirectorySummary;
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

/// The peer port of a server that has data and is still opening it, which takes minutes if the
/// index must be built. It tells other servers which cluster this one belongs to, so that they
/// found none, and refuses every link.
final class StartingPeerPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StartingPeerPort.class);

  private final ServerEncryption encryption;
  private final PeerLinks links;

  private StartingPeerPort(ServerEncryption encryption, PeerLinks links) {
    this.encryption = encryption;
    this.links = links;
  }

  /// Opens the port, if there is data and the port can be had. If not, the other servers wait for
  /// this one without knowing why.
  static Optional<StartingPeerPort> open(
      ServerConfig config, ServerId self, ClusterSecret secret, InstantSource clock) {
    try {
      // Without accounts there is little to open, and the server may yet give its cluster up.
      Optional<DirectorySummary> summary =
          DirectorySummary.inspect(config.directory(self)).filter(found -> found.accounts() > 0);
      if (summary.isEmpty()) {
        return Optional.empty();
      }
      Member own = config.server(self);
      PeerIdentity identity = OwnIdentity.stored(summary.get(), OwnIdentity.newBootId());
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
              new Refusing(self));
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
      log.debug("the peer port is not open before the data is: {}", e.getMessage());
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    links.close();
    encryption.close();
  }

  /// Refuses every server.
  private record Refusing(ServerId self) implements PeerLinks.Handler {
    private String sentence() {
      return "server %s is starting".formatted(self);
    }

    @Override
    public Optional<PeerLinks.Rejection> admit(int peer, PeerIdentity identity) {
      return Optional.of(new PeerLinks.Rejection(PeerLinks.Rejection.STARTING, sentence()));
    }

    @Override
    public CompletableFuture<HandshakeFrame> onJoin(int newcomer, HandshakeFrame.Join join) {
      return CompletableFuture.completedFuture(
          new HandshakeFrame.JoinRejected(
              PeerLinks.Rejection.STARTING, sentence() + ": repeat this later"));
    }

    @Override
    public void onFrames(int peer, String memberKey, List<byte[]> lines) {
      throw new IllegalStateException("no server is admitted");
    }

    @Override
    public void onLinkUp(int peer, PeerIdentity identity) {}

    @Override
    public void onLinkDown(int peer) {}

    @Override
    public void onPeerDied(int peer) {}

    @Override
    public void onRejected(int peer, PeerLinks.Rejection refusal, Optional<PeerIdentity> by) {}
  }
}

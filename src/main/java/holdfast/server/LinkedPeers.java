package holdfast.server;

import holdfast.config.ServerConfig;
import holdfast.node.Node;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.service.files.FileService;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Creates the links to the other servers, and encodes the frames that are sent on them.
final class LinkedPeers implements Peers, FileService.Links {
  private final Member listening;
  private final ServerId self;
  private final ServerAddresses addresses;
  private volatile PeerLinks links;

  /// The most recently encoded REPLICATE. Its encoding is cached because the same message usually
  /// goes to several backups. No lock is needed, because only the replica thread sends REPLICATE.
  private Optional<PeerMessage.Replicate> lastReplicate = Optional.empty();

  private byte[] lastReplicateFrame = new byte[0];

  LinkedPeers(ServerConfig config, Member own) {
    this.listening = config.listening(own);
    this.self = own.id();
    this.addresses = new ServerAddresses(config);
  }

  /// Creates the links. Must be called once, before `start`. The constructor cannot do this,
  /// because the links report to the node, and the node needs this object first.
  void connect(PeerLinks.Settings settings, LocalIdentity identity, Node node, FileService files) {
    links =
        new PeerLinks(settings, identity, node.newLinkHandler(identity, files::onFrame), addresses);
  }

  /// Opens the peer port.
  void start() throws IOException {
    links.start(listening.host(), listening.peerPort());
  }

  void close() {
    links.close();
  }

  @Override
  public boolean isLinked(ServerId peer) {
    return links.frameVersion(peer.value()) > 0;
  }

  @Override
  public void sendNow(ServerId peer, PeerFrame.FileFrame frame) {
    if (isLinked(peer) && links.send(peer.value(), PeerCodec.encode(self, frame))) {
      links.flush();
    }
  }

  @Override
  public boolean send(ServerId to, PeerFrame frame) {
    return links.send(to.value(), encode(frame));
  }

  private byte[] encode(PeerFrame frame) {
    if (frame instanceof PeerFrame.SnapshotRows rows) {
      return PeerCodec.encodeRaw(self, rows);
    }
    if (!(frame instanceof PeerFrame.Core(PeerMessage.Replicate replicate))) {
      return PeerCodec.encode(self, frame);
    }
    if (lastReplicate.isEmpty() || !lastReplicate.get().equals(replicate)) {
      lastReplicate = Optional.of(replicate);
      lastReplicateFrame = PeerCodec.encode(self, frame);
    }
    return lastReplicateFrame;
  }

  @Override
  public void flush() {
    links.flush();
  }

  @Override
  public void dial(List<Member> members) {
    links.peers(members.stream().map(addresses::of).toList());
  }

  @Override
  public void drop(ServerId peer) {
    links.drop(peer.value());
  }
}

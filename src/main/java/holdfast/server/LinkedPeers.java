package holdfast.server;

import holdfast.replication.PeerMessage;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.List;
import java.util.Optional;

/// Encodes frames and sends them on the links to the other servers.
final class LinkedPeers implements Peers {
  private final ServerId self;
  private final ServerAddresses addresses;
  private volatile PeerLinks links;

  /// A REPLICATE to several backups is usually identical, and is encoded once. Only the replica
  /// thread sends it.
  private Optional<PeerMessage.Replicate> lastReplicate = Optional.empty();

  private byte[] lastReplicateFrame = new byte[0];

  LinkedPeers(ServerId self, ServerAddresses addresses) {
    this.self = self;
    this.addresses = addresses;
  }

  /// Called once, before the replica thread starts. The links report to the replica, so they are
  /// created after it.
  void attach(PeerLinks created) {
    links = created;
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

package holdfast.node;

import holdfast.node.members.ClusterClock;
import holdfast.replication.Effects.Envelope;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Sends the core's messages to the other servers, and attaches status reports to heartbeats and
/// heartbeat acks. Owned by the replica thread.
final class CoreMessageSender {
  /// The primary attaches its STATUS table to every Nth round of heartbeats, where N is this value.
  private static final long STATUS_INTERVAL_ROUNDS = 5;

  private final Peers peers;
  private final ClusterClock clock;
  private final StatusPublisher status;

  /// The COMMIT messages that are delayed until the end of the current pass of the event loop,
  /// keyed by receiver. A REPLICATE also carries the commit index, so a delayed COMMIT is dropped
  /// if a REPLICATE is sent to the same backup in the meantime.
  private final Map<ServerId, PeerMessage.Commit> commits = new TreeMap<>();

  CoreMessageSender(Peers peers, ClusterClock clock, StatusPublisher status) {
    this.peers = peers;
    this.clock = clock;
    this.status = status;
  }

  /// Queues a message for its receiver. A COMMIT is held back until `sendCommits` is called.
  void send(Envelope envelope) {
    PeerMessage message = envelope.message();
    if (message instanceof PeerMessage.Commit commit) {
      commits.put(envelope.to(), commit);
      return;
    }
    if (message instanceof PeerMessage.Replicate) {
      commits.remove(envelope.to());
    }
    PeerFrame frame =
        switch (message) {
          case PeerMessage.Heartbeat heartbeat ->
              new PeerFrame.Heartbeat(
                  heartbeat,
                  heartbeat.round() % STATUS_INTERVAL_ROUNDS == 0
                      ? Optional.of(status.clusterReport())
                      : Optional.empty());
          case PeerMessage.HeartbeatAck ack -> new PeerFrame.HeartbeatAck(ack, status.report());
          case PeerMessage.VoteResponse vote -> new PeerFrame.VoteResponse(vote, clock.wallMs());
          case PeerMessage other -> new PeerFrame.Core(other);
        };
    peers.send(envelope.to(), frame);
  }

  /// Queues the COMMIT messages that `send` has held back.
  void sendCommits() {
    commits.forEach((to, commit) -> peers.send(to, new PeerFrame.Core(commit)));
    commits.clear();
  }

  void flush() {
    peers.flush();
  }
}

package holdfast.session;

import holdfast.chat.model.ConversationId;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/// Sends typing notifications to the other participants of a conversation, whichever server they
/// are connected to. Notifications are never stored, and are silently dropped when there are too
/// many. Owned by the replica thread.
public final class TypingNotifier {
  /// Maximum number of TYPING frames sent to the other servers per second.
  private static final int FRAMES_PER_SECOND_MAX = 256;

  private final EventPublisher publisher;
  private final Peers peers;
  private final Collection<ServerId> linked;
  private long secondStartNanos = System.nanoTime();
  private int framesInSecond;

  /// @param linked a live view of the servers with an open link
  TypingNotifier(EventPublisher publisher, Peers peers, Collection<ServerId> linked) {
    this.publisher = publisher;
    this.peers = peers;
    this.linked = linked;
  }

  /// Handles TYPING. The caller has checked that the account may write in `conversation`.
  public void onRequest(LocalClient client, ConversationId conversation) {
    long now = System.nanoTime();
    long account = client.connection().accountOrZero();
    if (account != 0 && client.typingLimit().take(conversation, now)) {
      publisher.pushTyping(account, conversation);
      sendToPeers(account, conversation, now);
    }
  }

  private void sendToPeers(long account, ConversationId conversation, long now) {
    if (now - secondStartNanos >= TimeUnit.SECONDS.toNanos(1)) {
      secondStartNanos = now;
      framesInSecond = 0;
    }
    if (framesInSecond >= FRAMES_PER_SECOND_MAX) {
      return;
    }
    framesInSecond++;
    PeerFrame frame = new PeerFrame.Typing(0, account, conversation);
    for (ServerId peer : linked) {
      peers.send(peer, frame);
    }
  }

  /// Handles a TYPING frame from another server.
  void onFrame(PeerFrame.Typing frame) {
    publisher.pushTyping(frame.account(), frame.conversation());
  }
}

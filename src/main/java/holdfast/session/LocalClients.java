package holdfast.session;

import holdfast.api.ServerEvent;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.util.function.Predicate;

/// What the replica thread tells this server's clients: applied commands and changes of the
/// cluster. Called on the replica thread.
public interface LocalClients {
  /// A command was applied. Called once for each, in log order.
  void onApplied(AppliedEntry entry);

  /// Frames queued from now on may reveal the effects of all commands up to `id`.
  void setVisible(long id);

  /// Sends the queued frames. Never blocks.
  void flush();

  /// Pushes `event` if it differs from the last one pushed.
  ///
  /// @param isPrimary whether this server is the primary
  void pushCluster(ServerEvent.Cluster event, boolean isPrimary);

  /// Periodic work.
  ///
  /// @param propose submits a command of this server itself; false: no primary accepts it now
  void onTime(long nowNanos, Predicate<byte[]> propose);

  /// Sends the accounts that came online or went offline in this pass to the other servers.
  void flushPresence();

  void onLinkUp(ServerId peer);

  void onPeerGone(ServerId peer);

  /// Another server reports its online accounts.
  void onPresence(ServerId from, PeerFrame.Presence frame);

  /// A user of another server is typing.
  void onTyping(PeerFrame.Typing frame);
}

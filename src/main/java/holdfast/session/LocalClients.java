package holdfast.session;

import holdfast.api.ServerEvent;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.util.function.Predicate;

/// The callbacks with which the replica thread notifies this server's clients of applied commands
/// and cluster changes. All methods are called on the replica thread.
public interface LocalClients {
  /// Moves the connections that have sent the account's new password to its new token generation,
  /// so that they stay signed in. Called before the responses to the password change are sent.
  void onPasswordSet(long account, String hash, long generation);

  /// Called once for each applied command, in log order.
  void onApplied(AppliedEntry entry);

  /// Called when all commands that a full disk rolled back have been applied again. Clients that
  /// have signed in meanwhile were checked against the state without those commands.
  void onReapplied();

  /// Records that frames queued from now on may reveal the effects of all commands up to `id`.
  void setVisible(long id);

  /// Sends the queued frames. Never blocks.
  void flush();

  /// Pushes the cluster status in `event` to this server's clients, if it differs from the status
  /// last pushed.
  ///
  /// @param isPrimary whether this server is the primary
  void pushCluster(ServerEvent.Cluster event, boolean isPrimary);

  /// Runs periodic work.
  ///
  /// @param propose proposes an internal command, and returns false if no primary can accept it now
  /// @param roundTripNanos see `WritePool.setRoundTrip`
  void onTime(long nowNanos, Predicate<byte[]> propose, long roundTripNanos);

  /// Sends the presence changes since the last call to the other servers.
  void flushPresence();

  void onLinkUp(ServerId peer);

  void onPeerGone(ServerId peer);

  /// Called when another server reports its online accounts.
  void onPresence(ServerId from, PeerFrame.Presence frame);

  /// Called when a user on another server is typing.
  void onTyping(PeerFrame.Typing frame);
}

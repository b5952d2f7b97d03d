package holdfast.client;

import holdfast.api.ServerAddress;
import java.time.Duration;

/// A client's report about its connection.
public sealed interface Notice {
  /// No server is connected. Sent at the start, and again while the search continues.
  ///
  /// @param searching duration of the search so far
  record Connecting(Duration searching) implements Notice {}

  /// The client will not use a server, because the server presented an unexpected key, a temporary
  /// key, or no key at all.
  record Untrusted(String why) implements Notice {}

  /// A server belongs to another cluster than that of the last sign-in, which has not reported a
  /// primary. This is normal after a restore. The client uses the other cluster only after
  /// [ChatClient#switchCluster].
  ///
  /// @param hasReplaced whether the other cluster responds at most of the configured addresses, and
  ///   no server of the client's own cluster runs
  record OtherCluster(ServerAddress server, boolean hasReplaced) implements Notice {}

  /// This server is now in use.
  record Connected(ServerAddress server) implements Notice {}

  /// The connection ended, or its server stopped responding or working. The client is moving to
  /// another server.
  record Lost(ServerAddress server, String why) implements Notice {}

  /// A failover is complete: every request that was in flight when the server was lost has now
  /// completed. The client may be using another server, or the same server if it came back.
  ///
  /// @param took the time from the loss of the server until the last of those requests completed
  /// @param retried the number of retried requests
  /// @param unknown the number of retried writes that expired with an unknown outcome
  /// @param wasReset whether the events were not resumed, because of a [Reset] or a [LoggedOut]
  record FailedOver(
      ServerAddress from,
      ServerAddress to,
      Duration took,
      int retried,
      int unknown,
      boolean wasReset)
      implements Notice {}

  /// The client has missed events that no server can send any longer. Reload with CONVERSATIONS and
  /// HISTORY.
  record Reset() implements Notice {}

  /// The client was signed out. Requests that require authentication fail until the next `login`.
  record LoggedOut(String why) implements Notice {}

  /// The server closes the connection because this client reads too slowly. The client reconnects
  /// and resumes.
  record SlowConsumer() implements Notice {}
}

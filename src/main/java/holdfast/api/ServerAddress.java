package holdfast.api;

import java.util.Optional;

/// The address at which clients reach a server.
///
/// @param web the URL of its web client, such as `http://127.0.0.1:8191`; empty if it has none or
///   the URL is unknown
public record ServerAddress(String serverId, String host, int clientPort, Optional<String> web) {
  /// Creates the address of a server without a web client.
  public ServerAddress(String serverId, String host, int clientPort) {
    this(serverId, host, clientPort, Optional.empty());
  }
}

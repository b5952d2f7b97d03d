package holdfast.client;

import holdfast.transport.tls.ServerTrust;
import holdfast.util.Check;
import java.util.List;

/// Settings of a client.
///
/// @param servers addresses to try first, at least one; the others are learned from the servers
/// @param trust authenticates servers on other machines
/// @param name the program as its user knows it, reported to the servers, like `Console on Linux`
public record ClientSettings(
    List<HostPort> servers, ServerTrust trust, String name, ClientTimeouts timing) {
  public ClientSettings {
    servers = List.copyOf(servers);
    Check.that(!servers.isEmpty(), "a client needs at least one server address");
  }

  /// Creates settings that trust the keys which the servers showed on the first connection.
  public ClientSettings(List<HostPort> servers, String name, ClientTimeouts timing) {
    this(
        servers,
        ServerTrust.ofUser(servers.stream().map(HostPort::toString).toList()),
        name,
        timing);
  }

  /// Returns these settings with other keys to trust.
  public ClientSettings trusting(ServerTrust other) {
    return new ClientSettings(servers, other, name, timing);
  }

  /// Creates settings with the standard timeouts.
  public static ClientSettings of(List<HostPort> servers, String name) {
    return new ClientSettings(servers, name, ClientTimeouts.STANDARD);
  }
}

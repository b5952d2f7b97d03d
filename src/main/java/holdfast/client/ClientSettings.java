package holdfast.client;

import holdfast.transport.tls.ServerTrust;
import holdfast.util.Check;
import java.util.List;

/// Settings of a client.
///
/// @param servers the addresses to try first, at least one; the others are learned from the servers
/// @param trust authenticates servers on other machines
/// @param name the client name that is reported to the servers, such as `Console on Linux`
public record ClientSettings(
    List<HostPort> servers, ServerTrust trust, String name, ClientTimeouts timeouts) {
  public ClientSettings {
    servers = List.copyOf(servers);
    Check.that(!servers.isEmpty(), "the client's list of server addresses must not be empty");
  }

  /// Creates settings that trust the cluster's key on first use.
  public ClientSettings(List<HostPort> servers, String name, ClientTimeouts timeouts) {
    this(
        servers,
        ServerTrust.ofUser(servers.stream().map(HostPort::toString).toList()),
        name,
        timeouts);
  }

  /// Returns a copy of these settings with a different `ServerTrust`.
  public ClientSettings trusting(ServerTrust other) {
    return new ClientSettings(servers, other, name, timeouts);
  }

  /// Creates settings with the standard timeouts.
  public static ClientSettings of(List<HostPort> servers, String name) {
    return new ClientSettings(servers, name, ClientTimeouts.STANDARD);
  }
}

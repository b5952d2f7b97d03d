package holdfast.client;

import holdfast.transport.tls.ServerTrust;
import holdfast.util.Check;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Settings of a client.
///
/// @param servers the addresses to try first, at least one; the others are learned from the servers
/// @param trust authenticates servers on other machines
/// @param name the client name that is reported to the servers, such as `Console on Linux`
/// @param serversFile keeps the learned addresses for the next start. The cluster of the last
///   sign-in is saved in the same directory.
public record ClientSettings(
    List<HostPort> servers,
    ServerTrust trust,
    String name,
    ClientTimeouts timeouts,
    Optional<Path> serversFile) {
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
        timeouts,
        Optional.empty());
  }

  /// Returns a copy of these settings with a different `ServerTrust`.
  public ClientSettings trusting(ServerTrust other) {
    return new ClientSettings(servers, other, name, timeouts, serversFile);
  }

  /// Returns a copy of these settings with a `serversFile` in `directory`, named after `servers`.
  public ClientSettings savingServersIn(Path directory) {
    Path file = directory.resolve(Integer.toHexString(servers.toString().hashCode()) + ".learned");
    return new ClientSettings(servers, trust, name, timeouts, Optional.of(file));
  }

  /// Creates settings with the standard timeouts.
  public static ClientSettings of(List<HostPort> servers, String name) {
    return new ClientSettings(servers, name, ClientTimeouts.STANDARD);
  }
}

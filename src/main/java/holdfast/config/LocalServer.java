package holdfast.config;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// The operator's declaration of which server runs on this machine. Normally a machine finds its
/// server by looking for its own address in the `server.N` settings. Behind NAT, the declaration is
/// required, because `server.N` contains the public address, which is not one of the machine's own
/// addresses.
///
/// @param host the listen address, or empty to use the host of `server.N`
/// @param ports the listen ports, or empty to use those of `server.N`
public record LocalServer(ServerId id, Optional<String> host, Optional<Ports> ports) {
  /// The file with the settings of one machine, next to the config file.
  public static final String FILE = "local.properties";

  /// A client port and a peer port.
  public record Ports(int client, int peer) {}

  /// Parses `local.server` and `local.address`. Returns empty if neither is given.
  ///
  /// @param missingSecret see [MemberReader#requireSecret]
  static Optional<LocalServer> read(Map<String, ConfigValue> all, Optional<Path> missingSecret)
      throws ConfigException {
    ConfigValue number = all.get(ConfigKey.LOCAL_SERVER.key());
    ConfigValue address = all.get(ConfigKey.LOCAL_ADDRESS.key());
    if (number == null) {
      if (address != null) {
        throw address.invalid("also needs local.server, the number of this machine's server");
      }
      return Optional.empty();
    }
    int value = ConfigParsers.count(number.value()).orElse(0);
    if (value < 1 || value > ServerId.MAX) {
      throw number.invalid("must be " + ConfigKey.LOCAL_SERVER.allowed());
    }
    ServerId id = new ServerId(value);
    if (address == null) {
      return Optional.of(new LocalServer(id, Optional.empty(), Optional.empty()));
    }
    LocalServer local = at(id, address);
    MemberReader.requireSecret(address, local.host().orElseThrow(), missingSecret);
    return Optional.of(local);
  }

  private static LocalServer at(ServerId id, ConfigValue address) throws ConfigException {
    Optional<String> host = MemberReader.hostName(address.value());
    if (host.isPresent()) {
      return new LocalServer(id, host, Optional.empty());
    }
    Member full = MemberReader.parse(address, id, "must be " + ConfigKey.LOCAL_ADDRESS.allowed());
    if (full.clientPort() == full.peerPort()) {
      throw address.invalid("client port and peer port are both " + full.peerPort());
    }
    return new LocalServer(
        id, Optional.of(full.host()), Optional.of(new Ports(full.clientPort(), full.peerPort())));
  }

  /// Returns a copy of `server` whose address is replaced by its listen address.
  Member listening(Member server) {
    return server.movedTo(
        host.orElse(server.host()),
        ports.map(Ports::client).orElse(server.clientPort()),
        ports.map(Ports::peer).orElse(server.peerPort()));
  }
}

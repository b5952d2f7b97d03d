package holdfast.server;

import holdfast.api.service.ChatService;
import holdfast.config.ServerConfig;
import holdfast.gateway.irc.IrcConnection;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the port for IRC clients. If that fails, the server runs without IRC.
final class IrcPort {
  private static final Logger log = LoggerFactory.getLogger(IrcPort.class);

  /// How many higher port numbers to try if the preferred port is taken and several servers share
  /// the machine. A server's preferred port depends on its position among this machine's servers,
  /// ordered by ID. When a server is replaced, the positions shift, but the running servers keep
  /// their old ports until they restart. The new server's preferred port may therefore still be in
  /// use.
  private static final int EXTRA_PORTS_MAX = 16;

  private static final int PORT_MAX = 65_535;

  private IrcPort() {}

  /// Opens a port of the server.
  interface Opener {
    int open(int port, Function<ChatService, ClientPorts.Protocol> protocol) throws IOException;
  }

  /// Opens the port and returns its number, or returns empty if IRC is off or no port is available.
  ///
  /// @param onFault receives the reason if no port can be opened
  static Optional<Long> open(
      ServerConfig config, Member own, String version, Opener opener, Consumer<String> onFault) {
    OptionalInt port = config.ircPort(own);
    if (port.isEmpty()) {
      return Optional.empty();
    }
    IrcConnection.Shared shared =
        IrcConnection.Shared.of(config.clusterName(), version, config.idleTimeout());
    Function<ChatService, ClientPorts.Protocol> protocol =
        service ->
            new ClientPorts.Protocol(
                IrcConnection.LINE_BYTES_MAX,
                channel -> new IrcConnection(service, channel, shared),
                IrcConnection::error);
    int first = port.getAsInt();
    int last = config.hasNeighbours(own) ? Math.min(first + EXTRA_PORTS_MAX, PORT_MAX) : first;
    String why = "";
    for (int tried = first; tried <= last; tried++) {
      if (tried > first && HttpEndpoints.isPortOfMember(config, tried)) {
        continue;
      }
      try {
        opener.open(tried, protocol);
        log.info("server {} serves IRC clients at {}:{}", own.id(), own.host(), tried);
        return Optional.of((long) tried);
      } catch (IOException e) {
        why = e.getMessage();
      }
    }
    onFault.accept("IRC unavailable: " + why + "; set irc.port to another port, or to off");
    return Optional.empty();
  }
}

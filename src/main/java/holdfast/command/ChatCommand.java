package holdfast.command;

import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.console.ConsoleStart;
import holdfast.operate.OperatorClient;
import holdfast.transport.tls.ServerTrust;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The `chat` command: starts the console client.
@Command(
    name = "chat",
    description = "Chat with people and rooms.",
    footer = {
      "",
      "On a pipe, the input is the name, the password, and then the same lines as on a terminal.",
      "Exit status: 0 success; 1 no server answered; 2 invalid arguments, or the input ended before "
          + "a login; with --batch or --json also 3 wrong name or password; 4 a line was invalid, "
          + "refused or timed out.",
      "Colours are off when NO_COLOR is set. Examples:",
      "  chat --user alice",
      "  echo '#plans backup is done' | chat --batch --user robot --password-file secret"
    },
    mixinStandardHelpOptions = true)
final class ChatCommand extends ConfiguredCommand {
  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      description = "A server to connect to, instead of those in the file. May be repeated.")
  private List<String> servers = new ArrayList<>();

  @Option(
      names = "--fingerprint",
      paramLabel = "SHA256:…",
      description = {
        "Fingerprint of the cluster's key, as printed by the operator's `status`. By default the key "
            + "shown on the first connection is remembered, and any other one is refused later."
      })
  private Optional<String> fingerprint = Optional.empty();

  @Option(names = "--user", paramLabel = "NAME", description = "Sign in as this account.")
  private String user = "";

  @Option(
      names = "--plain",
      description =
          "Print lines without colours or a status line, for example for a screen reader.")
  private boolean plain;

  @Option(
      names = "--batch",
      description = {
        "Execute the lines of standard input one by one, then exit. Prints only their "
            + "results; errors go to standard error."
      })
  private boolean batch;

  @Option(
      names = "--json",
      description = {
        "Print all events and replies as JSON lines, in the protocol's frames. Continues after "
            + "the end of the input, unless --batch is given as well."
      })
  private boolean json;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = {
        "File with the password in its first line. Without it, --batch and --json read the password "
            + "from the first line of the input, and a terminal asks for it."
      })
  private Optional<Path> passwordFile = Optional.empty();

  @Override
  public Integer call() throws ConfigException {
    return ConsoleStart.run(settings(), options(), System.getenv());
  }

  /// Returns the console's options.
  ConsoleStart.Options options() {
    return new ConsoleStart.Options(user, plain, batch, json, passwordFile);
  }

  /// Returns the client's settings. Servers are authenticated by the given fingerprint, otherwise
  /// by the cluster's secret if this user may read it, otherwise by the key shown on the first
  /// connection.
  private ClientSettings settings() throws ConfigException {
    List<HostPort> addresses = addresses();
    ClientSettings remembering =
        ClientSettings.of(addresses, "Console on " + System.getProperty("os.name"));
    if (fingerprint.isPresent()) {
      return remembering.trusting(ServerTrust.of(fingerprint.get()));
    }
    if (!servers.isEmpty()) {
      return remembering;
    }
    ServerConfig config = options.loadForClient();
    return config.secret().isPresent()
        ? remembering.trusting(OperatorClient.trust(config))
        : remembering;
  }

  /// Returns the servers given as arguments, or those of the configuration file.
  List<HostPort> addresses() throws ConfigException {
    if (servers.isEmpty()) {
      ServerConfig config = options.loadForClient();
      return config.servers().stream()
          .map(config::dialed)
          .map(member -> new HostPort(member.host(), member.clientPort()))
          .toList();
    }
    List<HostPort> addresses = new ArrayList<>();
    for (String server : servers) {
      addresses.add(
          HostPort.parse(server)
              .orElseThrow(() ->
                  new ParameterException(
                      spec.commandLine(),
                      "--server " + server + ": use the form 127.0.0.1:8091 or [::1]:8091")));
    }
    return addresses;
  }
}

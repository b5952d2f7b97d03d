package holdfast.command;

import holdfast.api.NameSyntax;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.console.ConsoleStart;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import holdfast.transport.tls.ServerTrust;
import holdfast.util.UserDirectories;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The `chat` command: starts the console client.
@Command(
    name = "chat",
    description = "Start the console chat client.",
    footer = {
      "",
      "When input is piped, send the name and the password first, then the same lines as on a terminal.",
      "Exit status: 0 success; 1 no server answered; 2 invalid arguments, or the input ended before "
          + "sign-in. With --batch, --json or --to also: 3 wrong name or password; 4 a line was invalid, "
          + "was rejected or timed out.",
      "Set NO_COLOR to turn colours off. Examples:",
      "  chat --user alice",
      "  echo '#plans backup is done' | chat --batch --user robot --password-file secret",
      "  df -h | chat --to '#ops' --user robot --password-file secret"
    },
    mixinStandardHelpOptions = true)
final class ChatCommand extends ConfiguredCommand {
  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      description = "Connect to this server instead of those in the config file. May be repeated.")
  private List<String> servers = new ArrayList<>();

  @Option(
      names = "--fingerprint",
      paramLabel = "SHA256:…",
      description = {
        "Fingerprint of the cluster's key, as printed by `status`. By default, the key seen on the "
            + "first connection is remembered, and any other key is rejected."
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
        "Print all events and replies as JSON lines, in protocol format. Keeps running after "
            + "the end of the input, unless --batch is also given."
      })
  private boolean json;

  @Option(
      names = "--to",
      paramLabel = "NAME",
      description = {
        "Send standard input as it is to a user or a #room, then exit. Nothing in it is a command. "
            + "A long text is split at line ends. Otherwise like --batch."
      })
  private Optional<String> to = Optional.empty();

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = {
        "Read the password from the first line of FILE. By default, --batch and --json read it from "
            + "the first line of the input, and a terminal prompts for it."
      })
  private Optional<Path> passwordFile = Optional.empty();

  @Override
  public Integer call() throws ConfigException {
    Path state = UserDirectories.state(System.getenv());
    CompletableFuture<ClientSettings> settings = settings();
    return ConsoleStart.run(
        () -> settings.join().savingServersIn(state), options(), System.getenv());
  }

  ConsoleStart.Options options() {
    return new ConsoleStart.Options(
        user, plain, batch, json, passwordFile, to.map(this::conversation));
  }

  private String conversation(String name) {
    return NameSyntax.conversation(name.matches("[@#].*") ? name : "@" + name)
        .orElseThrow(() ->
            new ParameterException(
                spec.commandLine(),
                "--to " + name + ": use the form bob or '#room', with the quotes"));
  }

  /// Returns the client settings, which follow in the background: reading this machine's logs takes
  /// about as long as opening the terminal. Servers are authenticated by `--fingerprint` if it is
  /// given, then by the cluster secret if this user can read it, and otherwise by trust on first
  /// use.
  CompletableFuture<ClientSettings> settings() throws ConfigException {
    Optional<ServerTrust> given = fingerprint.map(ServerTrust::of);
    if (!servers.isEmpty()) {
      return CompletableFuture.completedFuture(settings(givenAddresses(), given));
    }
    ServerConfig config = options.loadForChat();
    Optional<ServerTrust> trust =
        given.or(() -> config.secret().map(_ -> OperatorClient.trust(config)));
    return CompletableFuture.supplyAsync(() -> settings(knownAddresses(config), trust));
  }

  private static ClientSettings settings(List<HostPort> addresses, Optional<ServerTrust> trust) {
    ClientSettings remembering =
        ClientSettings.of(addresses, "Console on " + System.getProperty("os.name"));
    return trust.map(remembering::trusting).orElse(remembering);
  }

  /// Returns the servers that the config file or this machine's data knows. The client learns the
  /// current members from the first that responds.
  private static List<HostPort> knownAddresses(ServerConfig config) {
    List<Member> stored = ClusterStatus.storedMembers(config).orElse(List.of());
    return Stream.concat(config.servers().stream(), stored.stream())
        .map(config::dialed)
        .map(member -> new HostPort(member.host(), member.clientPort()))
        .distinct()
        .toList();
  }

  private List<HostPort> givenAddresses() {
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

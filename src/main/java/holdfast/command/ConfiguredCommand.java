package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.OperatorClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/// A command that reads the configuration, and returns its exit status.
abstract class ConfiguredCommand implements Callable<Integer> {
  @Mixin protected CommonOptions options = new CommonOptions();

  @Spec protected CommandSpec spec;

  /// Returns the error of a command that was called without one of its subcommands.
  ///
  /// @param arguments what followed the command: an unknown word, or options that launchers add
  protected final ParameterException missingSubcommand(List<String> arguments) {
    String known = String.join(", ", spec.subcommands().keySet());
    boolean isUnknown = !arguments.isEmpty() && !arguments.getFirst().startsWith("-");
    return new ParameterException(
        spec.commandLine(),
        isUnknown
            ? "unknown operation %s; known are %s".formatted(arguments.getFirst(), known)
            : "operation missing: " + known);
  }

  /// Prints a line with commands that can be pasted.
  protected final void say(String line) {
    PrintWriter out = spec.commandLine().getOut();
    out.println(PrintedCommand.in(spec, line));
    out.flush();
  }

  /// Prints a line to standard error.
  protected final void complain(String line) {
    PrintWriter err = spec.commandLine().getErr();
    err.println("holdfast: " + line);
    err.flush();
  }

  /// Returns a client for several requests. It says on standard error why it repeats one.
  protected final OperatorClient client() throws ConfigException {
    return new OperatorClient(options.load(), spec.commandLine().getErr()::println);
  }

  /// Sends a request to the cluster.
  protected final <T extends OkPayload> T ask(ClientRequest request, Class<T> type)
      throws ConfigException, IOException, InterruptedException {
    try (OperatorClient client = client()) {
      return client.ask(request, type);
    }
  }

  /// Returns a command with the configuration of this one.
  protected final String[] withOptions(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--config", options.file().toString()));
    options.sets().forEach(set -> all.addAll(List.of("--set", set)));
    return all.toArray(String[]::new);
  }

  /// Asks for confirmation and returns true if the answer is `yes`; otherwise says so. `purpose`
  /// completes "Type yes to".
  protected final boolean isConfirmed(String purpose) throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    out.print("Type yes to " + purpose + ": ");
    out.flush();
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    boolean isYes =
        Optional.ofNullable(in.readLine()).map(line -> line.strip().equals("yes")).orElse(false);
    if (!isYes) {
      say("cancelled");
    }
    return isYes;
  }

  /// Options of all commands that read the configuration.
  static final class CommonOptions {
    @Option(
        names = "--config",
        scope = ScopeType.INHERIT,
        paramLabel = "FILE",
        defaultValue = "servers.properties",
        description = "The configuration file (default: ${DEFAULT-VALUE}).")
    private Path config = Path.of("servers.properties");

    @Option(
        names = "--set",
        scope = ScopeType.INHERIT,
        paramLabel = "KEY=VALUE",
        description = "Override a key of the file and of the environment. May be repeated.")
    private List<String> sets = new ArrayList<>();

    /// The configuration file.
    public Path file() {
      return config;
    }

    public List<String> sets() {
      return List.copyOf(sets);
    }

    /// Other users of the machine see the arguments of every process.
    private void refuseSecret() throws ConfigException {
      if (sets.stream().anyMatch(set -> set.strip().startsWith("cluster.secret="))) {
        throw new ConfigException(
            "--set cluster.secret shows the secret to every user of this machine, in the list of"
                + " processes: write it into the file cluster.secret beside the configuration");
      }
    }

    public ServerConfig load() throws ConfigException {
      refuseSecret();
      return ServerConfig.load(config, System.getenv(), sets);
    }

    /// Reads the configuration for a chat client, whose user may not be allowed to read the secret.
    public ServerConfig loadForClient() throws ConfigException {
      refuseSecret();
      return ServerConfig.loadForClient(config, System.getenv(), sets);
    }
  }
}

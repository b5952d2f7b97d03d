package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Base class of commands that read the configuration. `call` returns the exit status.
abstract class ConfiguredCommand implements Callable<Integer> {
  @Mixin protected CommonOptions options = new CommonOptions();

  @Spec protected CommandSpec spec;

  /// Returns the usage error for a command that was called without a subcommand.
  protected final ParameterException missingSubcommand() {
    return new ParameterException(
        spec.commandLine(),
        "no operation was given" + HoldfastCommand.expectedOperations(spec.commandLine()));
  }

  /// Prints a line, expanding commands in backquotes so that they can be pasted into a shell.
  protected final void printLine(String line) {
    PrintWriter out = spec.commandLine().getOut();
    out.println(PrintedCommand.in(spec, line));
    out.flush();
  }

  /// Prints a line to standard error.
  protected final void printError(String line) {
    PrintWriter err = spec.commandLine().getErr();
    err.println("holdfast: " + line);
    err.flush();
  }

  /// Warns if a comment serves as the cluster's secret.
  protected final void warnOfSecret(ServerConfig config) {
    config
        .secret()
        .flatMap(secret -> secret.commentWarning(config.secretFile()))
        .ifPresent(warning -> printError("warning: " + warning));
  }

  /// Queries the cluster for a command that only reads it. Warns if it is not this machine's.
  protected final ClusterStatus queryToRead(ServerConfig config) throws InterruptedException {
    ClusterStatus status = ClusterStatus.queryCluster(config);
    status.choice().conflict().ifPresent(why -> printError("warning: " + why));
    return status;
  }

  /// Returns a client for several requests. It reports each retry on standard error.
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

  /// Returns `words` followed by the `--config` and `--set` options of this command.
  protected final String[] withOptions(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--config", options.file().toString()));
    options.sets().forEach(set -> all.addAll(List.of("--set", set)));
    return all.toArray(String[]::new);
  }

  /// Asks for confirmation. Returns true if the user types `yes`, and prints "cancelled" otherwise.
  ///
  /// @param purpose completes the prompt "Type yes to"
  protected final boolean isConfirmed(String purpose) throws IOException {
    return isConfirmed("yes", purpose);
  }

  /// Asks for confirmation by `word`, such as the name of what is to be deleted.
  protected final boolean isConfirmed(String word, String purpose) throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    out.print("Type %s to %s: ".formatted(word, purpose));
    out.flush();
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Optional<String> answer = Optional.ofNullable(in.readLine()).map(String::strip);
    boolean isYes = answer.equals(Optional.of(word));
    if (!isYes) {
      printLine(answer.isPresent() ? "cancelled" : "cancelled: a script confirms with --yes");
    }
    return isYes;
  }
}

package holdfast.command;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// Options of all commands that read the configuration.
final class CommonOptions {
  @Option(
      names = "--config",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      defaultValue = "servers.properties",
      description = "The configuration file (default: ${DEFAULT-VALUE}).")
  private Path config = Path.of("servers.properties");

  private final SequencedSet<String> sets = new LinkedHashSet<>();

  /// Collects `--set`. Picocli starts a new list after the operation in `user --set A list --set
  /// B`, and passes the whole list again with each value.
  @Option(
      names = "--set",
      scope = ScopeType.INHERIT,
      paramLabel = "KEY=VALUE",
      description = "Override a setting from the config file or the environment. May be repeated.")
  void addSets(List<String> given) {
    if (given != null) {
      given.forEach(sets::addLast);
    }
  }

  public Path file() {
    return config;
  }

  public List<String> sets() {
    return List.copyOf(sets);
  }

  /// Rejects a secret on the command line, where other users of the machine can read it.
  private void rejectSecretArgument() throws ConfigException {
    if (sets.stream().anyMatch(set -> set.matches("(?s)\\s*cluster\\.secret\\s*=.*"))) {
      throw new ConfigException(
          "--set cluster.secret would expose the secret to every user of this machine in the process"
              + " list: put it in the file cluster.secret next to the config file");
    }
  }

  public ServerConfig load() throws ConfigException {
    rejectSecretArgument();
    return ServerConfig.load(config, System.getenv(), sets());
  }

  /// Reads the configuration for the console, which needs only the servers' addresses.
  ServerConfig loadForChat() throws ConfigException {
    rejectSecretArgument();
    return ServerConfig.loadForChat(config, System.getenv(), sets());
  }

  /// Reads the configuration for a chat client, whose user may not be allowed to read the secret.
  public ServerConfig loadForClient() throws ConfigException {
    rejectSecretArgument();
    return ServerConfig.loadForClient(config, System.getenv(), sets());
  }
}

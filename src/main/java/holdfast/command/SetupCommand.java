package holdfast.command;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ExitStatus;
import holdfast.operate.JavaCommand;
import holdfast.operate.Systemd;
import holdfast.replication.log.ServerId;
import holdfast.util.Disks;
import holdfast.util.FileOwner;
import holdfast.util.RootSafe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Base class of the commands that configure this machine and then start its server.
abstract class SetupCommand extends ConfiguredCommand {
  /// Starts server `id` as the service user, and returns the exit status.
  ///
  /// @param file the real path of the config file
  /// @param before the configuration before this command changed it
  final int start(ServerId id, Path file, ServerConfig before)
      throws ConfigException, IOException, InterruptedException {
    ServerConfig config = options.load();
    if (!canStart(id, file, config, before)) {
      return ExitStatus.REJECTED;
    }
    if (!config.isLocal(config.server(id))) {
      printLine("start it: " + Systemd.startCommand(config, List.of(id)));
      printLine(
          "But %s is not an address of this machine: is this the right machine? %s first"
              .formatted(config.server(id).host(), config.natAdvice(id.toString())));
      return 0;
    }
    return launch(config, id, serviceUser(file, config, before));
  }

  /// Returns false, and prints what to do, if this machine lacks something that `config` needs.
  final boolean canStart(ServerId id, Path file, ServerConfig config, ServerConfig before)
      throws IOException {
    Optional<String> serviceUser = serviceUser(file, config, before);
    Path existing = Disks.nearestExisting(config.dataDir());
    // Do not create the data directory as root, but ask the operator to create it. Its path comes
    // from the config file, which the service user can edit. That user could otherwise gain
    // ownership of a directory from which root runs programs.
    if (serviceUser.isPresent() && !FileOwner.ownerForRoot(existing).equals(serviceUser)) {
      printLine(
          "the data directory must belong to %s: run `sudo install -d -m 700 -o %1$s %s`, then run this command again"
              .formatted(serviceUser.get(), config.dataDir()));
      return false;
    }
    Map<String, Path> missing = new TreeMap<>(config.otherFiles());
    missing.values().removeIf(Files::exists);
    if (!missing.isEmpty()) {
      printLine(
          "server %s was not started. Copy these files from another machine, make them readable by the server, and run this command again:"
              .formatted(id));
      missing.forEach((key, path) -> printLine("  %s (%s)".formatted(path, key)));
    }
    return missing.isEmpty();
  }

  /// Starts the server's process, and returns the exit status.
  int launch(ServerConfig config, ServerId id, Optional<String> serviceUser)
      throws IOException, InterruptedException {
    if (Systemd.manages(config.file())) {
      Systemd.start(config, id);
      printLine("server %s is running; see `status`".formatted(id));
      return 0;
    }
    // With an explicit wait, `up` fails if the other machines do not respond.
    String[] arguments = withOptions("up", id.toString(), "--wait=" + UpCommand.WAIT_SECONDS);
    return serviceUser.isPresent()
        ? runAs(serviceUser.get(), arguments)
        : HoldfastCommand.commandLine(arguments).execute(arguments);
  }

  /// Runs a command of this program as another user, and returns its exit status.
  private int runAs(String user, String[] arguments) throws InterruptedException {
    List<String> command = new ArrayList<>(List.of("runuser", "-u", user, "--"));
    command.addAll(JavaCommand.with(List.of(arguments)));
    try {
      return new ProcessBuilder(command).inheritIO().start().waitFor();
    } catch (IOException e) {
      printLine(
          "start the server as the user %s: `%s`".formatted(user, String.join(" ", arguments)));
      return 0;
    }
  }

  /// Returns the service user: the user who runs the servers on this machine. Returns empty unless
  /// root runs this command on behalf of another user.
  ///
  /// If there is a [#configOwner], that is the service user. The owner of the data directory is
  /// ignored in that case, because the config owner can point `data.dir` at any user's directory,
  /// including root's. Otherwise the service user is the owner of the new data directory or, if
  /// that does not exist, of the previous one.
  private static Optional<String> serviceUser(Path file, ServerConfig config, ServerConfig before)
      throws IOException {
    Optional<String> configOwner = configOwner(file);
    if (configOwner.isPresent()) {
      return configOwner;
    }
    for (Path directory : List.of(config.dataDir(), before.dataDir())) {
      if (Files.isDirectory(directory)) {
        return FileOwner.ownerForRoot(directory);
      }
    }
    return Optional.empty();
  }

  /// Returns the non-root user who owns the config file's directory. If root owns the directory,
  /// returns the non-root user who owns the file itself. Returns empty if root owns both, or if
  /// this command does not run as root.
  static Optional<String> configOwner(Path file) throws IOException {
    Optional<String> owner = FileOwner.ownerForRoot(file.getParent());
    return owner.isPresent() || !RootSafe.isRoot()
        ? owner
        : Optional.of(Files.getOwner(file).getName()).filter(user -> !user.equals("root"));
  }
}

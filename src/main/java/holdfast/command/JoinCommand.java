package holdfast.command;

import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.Enrollment;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.JavaCommand;
import holdfast.operate.Systemd;
import holdfast.replication.log.ServerId;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.snapshot.DirectorySeeder;
import holdfast.storage.snapshot.DirectorySummary;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Disks;
import holdfast.util.FileOwner;
import holdfast.util.RootSafe;
import holdfast.util.StandardOutput;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `join` command: sets up and starts a server on this machine after the cluster has added it.
///
/// The machine may already hold the data of another cluster, because installing the package creates
/// an empty cluster. If the other cluster has no accounts, its data directory is renamed. If it has
/// accounts, the command changes nothing and fails.
@Command(
    name = "join",
    description = "Join this machine to a cluster, using the line that `add` printed.",
    footer = {
      "",
      "Writes the cluster's config file and secret, and starts the server.",
      "The line contains the secret, and other users of this machine can see command arguments. "
          + "Omit LINE to read it from standard input instead.",
      "Exit status: 0 done, 2 the line is invalid, 3 a server must be stopped first, 4 this machine "
          + "lacks a file, or has data from another cluster and nothing was changed. Otherwise the exit status of up.",
      "Example: echo hf1.… | join"
    },
    mixinStandardHelpOptions = true)
final class JoinCommand extends ConfiguredCommand {
  /// The settings that are carried over from this machine's previous config file, unless the
  /// cluster's config file defines them too.
  private static final List<String> KEPT_KEYS =
      List.of("data.dir", "backup.dir", "backup.keep", "backup.hour");

  @Parameters(
      paramLabel = "LINE",
      arity = "0..1",
      description = "The line from add, which begins with hf1.")
  private Optional<String> line = Optional.empty();

  @Override
  public Integer call() throws Exception {
    Enrollment enrollment = Enrollment.parse(line.isPresent() ? line.get() : read());
    ServerConfig before = options.loadForClient();
    Path file = RootSafe.resolve(options.file());
    boolean isMember = enrollment.isClusterOf(before);
    if (isMember
        && !enrollment.isMoved()
        && before.servers().stream().anyMatch(one -> one.id().equals(enrollment.id()))) {
      printLine("server %s is already a member".formatted(enrollment.id()));
      return start(enrollment.id(), file, before);
    }
    Path moved = before.dataDir().resolve("server-" + enrollment.id());
    if (enrollment.isMoved() && !DirectorySummary.hasData(moved)) {
      printLine(
          "first move the data directory of server %s to %s".formatted(enrollment.id(), moved));
      return ExitStatus.REJECTED;
    }
    // Find the data directories that another cluster left behind. If this machine already belongs
    // to the cluster being joined, there are none: its directories are in use and must stay.
    List<Path> unused =
        isMember
            ? List.of()
            : LeftoverDirectories.directories(before.dataDir()).stream()
                .filter(directory -> !(enrollment.isMoved() && directory.equals(moved)))
                .toList();
    for (Path directory : unused) {
      Optional<String> reasonToKeep = reasonToKeep(directory);
      if (reasonToKeep.isPresent()) {
        printLine(reasonToKeep.get());
        return ExitStatus.REJECTED;
      }
    }
    if (!isMember) {
      BackgroundProcess.stop(before, before.servers(), this::printLine);
    }
    for (Path directory : unused) {
      DirectorySeeder.checkStopped(directory);
    }
    boolean isSecretInPlace = write(enrollment, file);
    if (enrollment.isMoved()) {
      // The moved data directory may belong to root, if the operator copied it here as root.
      FileOwner.inherit(moved);
    }
    for (Path directory : unused) {
      printLine(
          "renamed %s to %s: it held an unused cluster without accounts"
              .formatted(directory, LeftoverDirectories.rename(directory)));
    }
    return isSecretInPlace ? start(enrollment.id(), file, before) : ExitStatus.REJECTED;
  }

  private int start(ServerId id, Path file, ServerConfig before)
      throws ConfigException, IOException, InterruptedException {
    ServerConfig config = options.load();
    Optional<String> serviceUser = serviceUser(file, config, before);
    Path existing = Disks.nearestExisting(config.dataDir());
    // Do not create the data directory as root, but ask the operator to create it. Its path comes
    // from the config file, which the service user can edit. That user could otherwise gain
    // ownership of a directory from which root runs programs.
    if (serviceUser.isPresent() && !FileOwner.ownerForRoot(existing).equals(serviceUser)) {
      printLine(
          "the data directory must belong to %s: run `sudo install -d -m 700 -o %1$s %s`, then run this command again"
              .formatted(serviceUser.get(), config.dataDir()));
      return ExitStatus.REJECTED;
    }
    Map<String, Path> missing = new TreeMap<>(config.otherFiles());
    missing.values().removeIf(Files::exists);
    if (!missing.isEmpty()) {
      printLine(
          "server %s was not started. Copy these files from another machine, make them readable by the server, and run this command again:"
              .formatted(id));
      missing.forEach((key, path) -> printLine("  %s (%s)".formatted(path, key)));
      return ExitStatus.REJECTED;
    }
    if (!config.isLocal(config.server(id))) {
      printLine("start it: " + Systemd.startCommand(config, List.of(id)));
      printLine(config.natAdvice(id.toString()) + " first");
      return 0;
    }
    if (Systemd.manages(config.file())) {
      Systemd.start(config, id);
      printLine("server %s is running; see `status`".formatted(id));
      return 0;
    }
    String[] arguments = withOptions("up", id.toString());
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
  private static Optional<String> configOwner(Path file) throws IOException {
    Optional<String> owner = FileOwner.ownerForRoot(file.getParent());
    return owner.isPresent() || !RootSafe.isRoot()
        ? owner
        : Optional.of(Files.getOwner(file).getName()).filter(user -> !user.equals("root"));
  }

  private String read() throws IOException, ConfigException {
    if (StandardOutput.isTerminal()) {
      printLine("Paste the line that `add` printed (it begins with hf1.):");
    }
    String line =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
    if (line == null) {
      throw new ConfigException(
          "standard input is empty; pass the line that `add` printed, and see `join --help`");
    }
    return line;
  }

  /// Returns why `directory` must not be replaced: it contains accounts, or might.
  private static Optional<String> reasonToKeep(Path directory) {
    String kept =
        "nothing was changed: %s contains %s. If it is not needed, move it away and run this command"
            + " again; otherwise set another data.dir in the config file";
    try {
      return DirectorySummary.inspect(directory)
          .filter(summary -> summary.accounts() > 0)
          .map(summary ->
              kept.formatted(
                  directory, "a cluster with %,d accounts".formatted(summary.accounts())));
    } catch (StoreException e) {
      return Optional.of(kept.formatted(directory, "a database that cannot be read"));
    }
  }

  /// Writes the cluster's config file and secret. The secret ends up at the path given in the new
  /// config file. The previous config file and secret are kept with the suffix `.old`.
  ///
  /// @param file the real path of the config file
  /// @return false if the operator must move the secret to that path
  private boolean write(Enrollment enrollment, Path file) throws IOException, ConfigException {
    Path beside = file.resolveSibling("cluster.secret");
    backUp(file);
    backUp(beside);
    ClusterSecret secret = new ClusterSecret(enrollment.secret());
    // Write the secret first, because the config file is invalid without it.
    LocalSecret.write(beside, secret);
    ServersFile.write(
        file, ServersFile.withDefaults(enrollment.file(), ServersFile.read(file), KEPT_KEYS));
    printLine(
        "wrote the cluster's configuration to %s; the previous file is kept as %s.old"
            .formatted(file, file.getFileName()));
    Path named = options.loadForClient().secretFile();
    if (Files.exists(named) && Files.isSameFile(named, beside)) {
      return true;
    }
    // Do not trust the configured path of the secret. The user who runs the servers can edit the
    // config file, and could make root overwrite any file on this machine.
    Optional<String> user = configOwner(file);
    Path directory = named.getParent();
    if (user.isPresent()
        && !directory.equals(file.getParent())
        && !RootSafe.isFixedDirectoryOf(user.get(), directory)) {
      printLine(
          "root does not write the secret to %s, because %s can change that setting: as %2$s, move %s there, then run this command again"
              .formatted(named, user.get(), beside));
      return false;
    }
    LocalSecret.write(named, secret);
    Files.delete(beside);
    return true;
  }

  private static void backUp(Path file) throws IOException {
    if (Files.exists(file)) {
      RootSafe.copy(file, file.resolveSibling(file.getFileName() + ".old"));
    }
  }
}

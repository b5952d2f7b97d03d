package holdfast.command;

import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.Enrollment;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.snapshot.DirectorySeeder;
import holdfast.storage.snapshot.DirectorySummary;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.FileOwner;
import holdfast.util.LocalHost;
import holdfast.util.RootSafe;
import holdfast.util.StandardOutput;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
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
      "Stops this machine's server if it has no accounts, and renames its data. Then writes the "
          + "cluster's config file and secret, and starts the new server.",
      "The line contains the secret, and other users of this machine can see command arguments. "
          + "Omit LINE to read it from standard input instead.",
      "Exit status: 0 done, 2 the line is invalid, 3 a server must be stopped first, 4 this machine "
          + "lacks a file, or has data from another cluster and nothing was changed. Otherwise the exit status of up.",
      "Example: echo hf1.… | join"
    },
    mixinStandardHelpOptions = true)
final class JoinCommand extends SetupCommand {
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
    Path moved = before.directory(enrollment.id());
    Optional<Member> other =
        before.servers().stream()
            .filter(one ->
                LocalHost.matches(one.host())
                    && DirectorySummary.hasData(before.directory(one.id())))
            .findFirst();
    if (isMember
        && other.isPresent()
        && !enrollment.isMoved()
        && !LocalHost.matches(enrollment.host())) {
      printLine(
          "nothing was changed: this line is for server %s at %s, but this machine has server %s"
              .formatted(enrollment.id(), enrollment.host(), other.get().id()));
      return ExitStatus.REJECTED;
    }
    // A restore keeps the secret, so servers with the old data would run the old cluster again.
    if (isMember && enrollment.cluster().filter(id -> holdsOtherThan(id, moved)).isPresent()) {
      DirectorySeeder.checkStopped(moved);
      printLine(
          "renamed %s to %s: it held another cluster's data, such as from before a restore"
              .formatted(moved, LeftoverDirectories.rename(moved)));
    }
    // A server without data finds the others only through its config file, so outdated lines there
    // must be replaced.
    if (isMember
        && !enrollment.isMoved()
        && before.servers().stream().anyMatch(one -> one.id().equals(enrollment.id()))
        && (DirectorySummary.hasData(moved) || enrollment.listsOnly(before.servers()))) {
      printLine("server %s is already a member".formatted(enrollment.id()));
      return start(enrollment.id(), file, before);
    }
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
    if (isAnyInUse(unused, "nothing was changed")) {
      return ExitStatus.REJECTED;
    }
    if (!isMember) {
      BackgroundProcess.stop(before, before.servers(), this::printLine);
    }
    for (Path directory : unused) {
      DirectorySeeder.checkStopped(directory);
    }
    // A user may have signed up before the server stopped.
    String restart =
        Systemd.startCommand(before, before.servers().stream().map(Member::id).toList());
    if (isAnyInUse(unused, "the server was only stopped, and " + restart + " starts it again")) {
      return ExitStatus.REJECTED;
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

  /// Returns the shell command that configures another machine and starts `server` there. It
  /// assumes that Holdfast is installed there in the same way as on this machine. The secret is
  /// piped in from the shell's built-in `echo` and not passed as an argument, because other users
  /// can see the arguments of a process.
  ///
  /// @param file the content of the config file
  /// @param isMoved see `Enrollment`, as for `cluster`
  static String line(
      CommandSpec spec,
      ServerConfig config,
      Member server,
      String file,
      boolean isMoved,
      Optional<String> cluster)
      throws ConfigException {
    Enrollment enrollment =
        Enrollment.of(server.id(), isMoved, LocalSecret.forCommand(config), file, cluster);
    return "echo %s | %s%s join"
        .formatted(
            enrollment.line(), Systemd.manages(config.file()) ? "sudo " : "", spec.root().name());
  }

  /// Returns whether `directory` has the data of another cluster than `clusterId`, or might have.
  private static boolean holdsOtherThan(String clusterId, Path directory) {
    try {
      return DirectorySummary.inspect(directory)
          .filter(found -> !found.clusterId().equals(clusterId))
          .isPresent();
    } catch (StoreException e) {
      return true;
    }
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

  /// Returns true, and prints why, if one of `directories` contains accounts, or might.
  private boolean isAnyInUse(List<Path> directories, String outcome) {
    for (Path directory : directories) {
      Optional<String> content;
      try {
        content =
            DirectorySummary.inspect(directory)
                .filter(summary -> summary.accounts() > 0)
                .map(summary -> "a cluster with %,d accounts".formatted(summary.accounts()));
      } catch (StoreException e) {
        content = Optional.of("a database that cannot be read");
      }
      if (content.isPresent()) {
        printLine(
            "%s: %s contains %s. To join all the same, stop its server, move that directory out of data.dir, and run this command again"
                .formatted(outcome, directory, content.get()));
        return true;
      }
    }
    return false;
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

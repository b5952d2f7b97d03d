package holdfast.command;

import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.Enrollment;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.LineCheck;
import holdfast.operate.LocalServers;
import holdfast.operate.Poll;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.restore.DirectorySeeder;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Directories;
import holdfast.util.FileOwner;
import holdfast.util.RootSafe;
import holdfast.util.StandardOutput;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

/// The `join` command: sets up and starts a server on this machine after the cluster has added it.
///
/// It decides everything before it changes anything. Two kinds of data are renamed: a cluster
/// without accounts, such as the one that installing the package creates, and this server's data
/// from before a restore.
@Command(
    name = "join",
    description = "Join this machine to a cluster, using the line that `add` printed.",
    footer = {
      "",
      "Waits up to a minute for a server of the cluster to confirm that the line is current.",
      "Renames data that has no accounts, or that a restore has replaced. Then writes the "
          + "cluster's config file and secret, and starts the new server.",
      "The line contains the secret, and other users of this machine can see command arguments. "
          + "Omit LINE to read it from standard input instead.",
      "Exit status: 0 done, 2 the line is invalid, 3 a server must be stopped first, 4 the line is outdated or unconfirmed, or this machine "
          + "is the wrong one, lacks a file, or has data from another cluster. Otherwise the exit status of up.",
      "Example: echo hf1.… | join"
    },
    mixinStandardHelpOptions = true)
class JoinCommand extends SetupCommand {
  private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  /// How long to wait for a server that the line names. Tests shorten it.
  Duration timeout = CHECK_TIMEOUT;

  @Parameters(
      paramLabel = "LINE",
      arity = "0..1",
      description = "The line from add, which begins with hf1.")
  private Optional<String> line = Optional.empty();

  @Override
  public Integer call() throws Exception {
    Enrollment enrollment = Enrollment.parse(line.isPresent() ? line.get() : read());
    ServerConfig before = options.loadForChat();
    Path file = RootSafe.resolve(options.file());
    ServerId id = enrollment.id();
    boolean hasData = LeftoverDirectories.isUsed(before.directory(id));
    String text = enrollment.fileFor(ServersFile.read(file), hasData);
    ServerConfig after =
        ServerConfig.preview(options.file(), text, enrollment.secret(), options.sets());
    boolean isMember = enrollment.isClusterOf(before);
    if (isMember && hasData && after.server(id).isIn(before.servers())) {
      // A member keeps its own settings. Only its lines for the other servers may be outdated.
      text = ServersFile.withServers(ServersFile.read(file), after.servers());
      after = ServerConfig.preview(options.file(), text, enrollment.secret(), options.sets());
    }
    Path own = after.directory(id);
    Set<Path> present = new TreeSet<>(LeftoverDirectories.directories(before.dataDir()));
    present.addAll(LeftoverDirectories.directories(after.dataDir()));
    boolean isUsed = isMember || present.stream().anyMatch(LeftoverDirectories::isUsed);
    LineCheck check = confirm(enrollment, after, isUsed);
    boolean isKept = check.owns(own);
    if (!isKept) {
      checkMayStartEmpty(enrollment, check, own);
    } else if (!isMember && before.secret().isPresent()) {
      throw rejected("the secret is outdated, either in this line or in " + before.secretFile());
    }
    boolean isReplaced = isMember && !isKept && DirectorySummary.hasData(own);
    List<Path> foreign =
        present.stream().filter(one -> !isMember && !(isKept && one.equals(own))).toList();
    requireNoAccounts(foreign, "nothing was changed");
    // A server without data finds the others only through its config file, so outdated lines there
    // must be replaced.
    boolean isConfigured =
        isMember
            && own.equals(before.directory(id))
            && (isKept
                ? after.server(id).isIn(before.servers())
                : after.servers().equals(before.servers()));
    ServerConfig config = isConfigured ? before : after;
    if (!canStart(id, file, config, before)) {
      return ExitStatus.REJECTED;
    }
    if (isReplaced || (isKept && !isConfigured)) {
      DirectorySeeder.checkStopped(own);
    }
    for (Member one : before.servers()) {
      if (isMember && !one.isIn(config.servers())) {
        DirectorySeeder.checkStopped(before.directory(one.id()));
      }
    }

    LocalServers.holdSupervisors(before);
    if (!isConfigured) {
      LocalServers.stop(
          before, isMember ? List.of(after.server(id)) : before.servers(), this::printLine);
    }
    for (Path directory : foreign) {
      DirectorySeeder.checkStopped(directory);
    }
    // A user may have signed up before the server stopped.
    String restart =
        Systemd.startCommand(before, before.servers().stream().map(Member::id).toList());
    requireNoAccounts(foreign, "the server was only stopped, and " + restart + " starts it again");
    boolean isSecretInPlace = isConfigured || write(enrollment, file, text);
    for (Path directory : isReplaced ? List.of(own) : foreign) {
      String content = content(directory).orElse("no accounts");
      Path renamed = LeftoverDirectories.rename(directory);
      printLine("renamed %s to %s: it holds %s".formatted(directory, renamed, content));
    }
    if (isKept && enrollment.isMoved() && !DataDirectory.isLocked(own)) {
      // The moved data directory may belong to root, if the operator copied it here as root.
      FileOwner.inherit(own);
    } else if (isKept) {
      printLine("server %s is already a member".formatted(id));
    }
    printLine("data.dir is " + config.dataDir());
    printLine("backup.dir is " + config.backups().map(to -> "" + to.directory()).orElse("off"));
    return isSecretInPlace ? start(id, file, before) : ExitStatus.REJECTED;
  }

  /// Rejects a line that is outdated, or for another machine.
  ///
  /// @param isUsed whether this machine has something to lose, so that the line must be confirmed
  private LineCheck confirm(Enrollment enrollment, ServerConfig config, boolean isUsed)
      throws ConfigException, StoreException, InterruptedException {
    ServerId id = enrollment.id();
    Member own = config.server(id);
    // Moved data identifies the machine, which may get its address later.
    if (!config.isLocal(own)
        && !(enrollment.isMoved() && DirectorySummary.hasData(config.directory(id)))) {
      throw rejected(
          "this line is for server %1$s at %2$s, which is not this machine. Run it there. If the address is wrong, run `move %1$s HOST` on a machine of the cluster, and use the line that it prints. %3$s"
              .formatted(id, own.host(), config.natAdvice(id.toString())));
    }
    String others =
        config.servers().stream()
            .filter(one -> !one.equals(own))
            .map(one -> "server %s at %s port %d".formatted(one.id(), one.host(), one.clientPort()))
            .collect(Collectors.joining(" or "));
    printLine("checking the line with %s, for up to %d s".formatted(others, timeout.toSeconds()));
    LineCheck check =
        Poll.latest(
            timeout,
            CHECK_INTERVAL,
            () -> LineCheck.of(config, own, enrollment.cluster()),
            LineCheck::isFinal);
    if (check.objection().isPresent()) {
      throw rejected(
          "this line is outdated: %s. Use the line from the latest `restore`, or from `add` on a machine of the cluster"
              .formatted(check.objection().get()));
    }
    if (check.index().isEmpty() && isUsed) {
      throw rejected(
          "no server confirms that this line is current. First start %s (after a restore, the restored one) and let this machine reach that port, then run this command again"
              .formatted(others));
    }
    if (check.index().isEmpty()) {
      printLine("no server answers; joining anyway, as this machine has no data. Start " + others);
    }
    return check;
  }

  /// Fails unless the server may start empty. `own` has no data of the running cluster.
  private static void checkMayStartEmpty(Enrollment enrollment, LineCheck check, Path own)
      throws IOException, StoreException {
    if (enrollment.isMoved()) {
      throw rejected(
          "first move the data directory of server %s to %s".formatted(enrollment.id(), own));
    }
    if (Files.isDirectory(own.getParent())) {
      for (Path old : Directories.list(own.getParent())) {
        if (old.toString().startsWith(own + ".") && check.owns(old)) {
          throw rejected(
              "this line is for the cluster in %s, and is outdated if a restore has replaced that cluster. Otherwise stop the server, move %s away, and give that directory its name"
                  .formatted(old, own));
        }
      }
    }
    if (LeftoverDirectories.isUsed(own)
        && (enrollment.cluster().isEmpty()
            || LeftoverDirectories.clusterOf(own).isEmpty()
            || check.precedes(own))) {
      throw rejected(
          "cannot tell whether a restore has replaced the data in %s. If so, move that directory out of data.dir, and run this command again; otherwise the line is outdated, see `status`"
              .formatted(own));
    }
  }

  private static StoreException rejected(String reason) {
    return StoreException.rejected("nothing was changed: " + reason);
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

  /// Fails if one of `directories` contains accounts, or might.
  private static void requireNoAccounts(List<Path> directories, String outcome)
      throws StoreException {
    for (Path directory : directories) {
      Optional<String> content = content(directory);
      if (content.isPresent()) {
        throw StoreException.rejected(
            "%s: the line has another secret than this machine, and %s contains %s. To join all the same, stop its server, move that directory out of data.dir, and run this command again"
                .formatted(outcome, directory, content.get()));
      }
    }
  }

  /// Describes the data in `directory`, or returns empty if it has no accounts.
  private static Optional<String> content(Path directory) {
    try {
      long accounts =
          DirectorySummary.inspect(directory).map(DirectorySummary::accounts).orElse(0L);
      if (accounts == 0) {
        return Optional.empty();
      }
      DirectorySummary.LaterMessages all = DirectorySummary.messagesAfter(directory, 0);
      String newest =
          all.messages() == 0 ? "" : ", the newest from " + HumanUnits.utc(all.newest());
      return Optional.of(
          "%,d accounts and %,d messages%s".formatted(accounts, all.messages(), newest));
    } catch (StoreException e) {
      return Optional.of("a database that cannot be read");
    }
  }

  /// Writes the cluster's config file and secret. The secret ends up at the path given in the new
  /// config file. The previous config file and secret are kept with the suffix `.old`.
  ///
  /// @param file the real path of the config file
  /// @return false if the operator must move the secret to that path
  private boolean write(Enrollment enrollment, Path file, String text)
      throws IOException, ConfigException {
    Path beside = file.resolveSibling("cluster.secret");
    backUp(file);
    backUp(beside);
    ClusterSecret secret = new ClusterSecret(enrollment.secret());
    // Write the secret first, because the config file is invalid without it.
    LocalSecret.write(beside, secret);
    ServersFile.write(file, text);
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

package holdfast.command;

import holdfast.chat.model.StoredFile;
import holdfast.config.ConfigException;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.AccessReport;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.NewCluster;
import holdfast.operate.OperatorLock;
import holdfast.operate.Recovery;
import holdfast.operate.RunningPredecessor;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Timeline;
import holdfast.server.LeftoverDirectories;
import holdfast.server.RetirementMarker;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.storage.log.LogFiles;
import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.storage.restore.BackupChecksum;
import holdfast.storage.restore.DirectorySeeder;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.restore.NewDirectories;
import holdfast.storage.restore.OfflineDirectory;
import holdfast.storage.restore.StateFile;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `restore` command: creates a new cluster from a backup, or from the surviving data
/// directories of a cluster that lost its quorum.
@Command(
    name = "restore",
    description =
        "Create a new cluster from a backup, or from the surviving servers of a lost one.",
    footer = {
      "",
      "First stop the servers on all other machines. The servers on this machine are stopped, and receive the "
          + "restored data. The command prints a join command for each other machine, whose server copies the data from here.",
      "On a new machine, run init afterwards, and add the other servers as when going live.",
      "The command shows what would be lost before it changes anything. Existing data is renamed, never deleted. The new "
          + "cluster has a new ID, and users must sign in again. Servers of the old cluster that find a restored one in a member's place retire, unless they have a primary.",
      "Accounts that this machine's data shows as disabled or deleted since the backup are restored as disabled.",
      "If FILE is a corrupt database, the readable rows are salvaged, and the missing ones are listed before you confirm.",
      "If a majority of the disks is lost, pass the data directories of all surviving servers, "
          + "copied from other machines if necessary. The most up-to-date one is used.",
      "Exit status: 0 ready to start, 1 cancelled or failed, 2 the directories are not from the same cluster, "
          + "3 a server here or the old majority is running, 4 the backup or a directory is unusable.",
      "Examples: restore monday.backup        restore data/server-1 /tmp/server-4"
    },
    mixinStandardHelpOptions = true)
final class RestoreCommand extends ConfiguredCommand {
  /// Optional copies leave this much free, and four times the database's size, so that the server
  /// still accepts uploads.
  private static final long COPY_RESERVE_BYTES = 2L << 30;

  /// The file in `data.dir` that holds the rows salvaged from a corrupt database during the
  /// restore.
  private static final String SALVAGED = "salvaged.db";

  @Parameters(
      paramLabel = "FILE|DIR",
      arity = "0..*",
      description = "A backup, a corrupt database, or the surviving data directories (server-N).")
  private List<Path> sources = new ArrayList<>();

  @Option(
      names = "--files",
      paramLabel = "DIR",
      description =
          "Directory with the backup's attached files (default: FILE.files, or `files` next to FILE).")
  private Optional<Path> filesDirectory = Optional.empty();

  /// Where the members of the new cluster come from.
  enum Members {
    DATA,
    FILE,
    LOCAL
  }

  @Option(
      names = "--members",
      paramLabel = "data|file|local",
      description =
          "The new cluster's servers: those known to this machine's old data, if there is any (the default), those in the config file, or only those on this machine.")
  private Members members = Members.DATA;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--revive",
      description =
          "Restore nothing, but let this machine's retired servers run their old cluster again.")
  private boolean revive;

  /// The lines about access that were printed before the confirmation.
  private List<String> accessShown = List.of();

  @Override
  public Integer call() throws Exception {
    if (revive != sources.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "specify either FILE|DIR or --revive");
    }
    ServerConfig config = options.load();
    try (OperatorLock _ = OperatorLock.take(config.dataDir())) {
      if (revive) {
        return revive(config);
      }
      return sources.size() == 1 && !Files.isDirectory(sources.getFirst())
          ? fromFile(config, sources.getFirst())
          : fromDirectories(config);
    }
  }

  private int revive(ServerConfig config) throws ConfigException, IOException {
    List<Member> here = LocalAddresses.localServers(config, List.of());
    List<Member> revived = new ArrayList<>();
    for (Member member : here) {
      if (RetirementMarker.revive(config.directory(member.id()))) {
        revived.add(member);
      }
    }
    if (revived.isEmpty()) {
      printLine("no server on this machine is retired");
      for (Member member : here) {
        Path directory = config.directory(member.id());
        List<Path> renamed = NewDirectories.renamed(directory);
        if (!renamed.isEmpty()) {
          printLine(
              "to undo the last restore or join on this machine, stop server %s, rename %s, and give that name to %s"
                  .formatted(member.id(), directory, renamed.getLast()));
        }
      }
      return ExitStatus.FAILED;
    }
    printLine(
        "%s may run again. Stop the restored cluster, or users will write to both; on its machines, this command names the old data. Then start: %s"
            .formatted(
                serverList(revived),
                Systemd.startCommand(config, revived.stream().map(Member::id).toList())));
    return 0;
  }

  /// Restores a backup, or the readable part of a corrupt database.
  private int fromFile(ServerConfig config, Path file) throws Exception {
    if (file.endsWith(DataDirectory.MAIN)) {
      DirectorySeeder.checkStopped(file.toAbsolutePath().getParent());
    }
    BackupChecksum checksum = BackupChecksum.compare(file);
    printLine(checksum.text());
    if (!Salvage.isNeeded(file)) {
      return fromBackup(config, StateFile.verified(file), checksum, false);
    }
    printLine(
        "%s is corrupt: salvaging the readable rows. The file itself is not changed"
            .formatted(file));
    Path saved = config.dataDir().resolve(SALVAGED);
    try {
      List<String> losses = new ArrayList<>(Salvage.run(file, saved));
      StateFile state = StateFile.verified(saved);
      laterEntries(file.toAbsolutePath().getParent(), state).ifPresent(losses::add);
      losses.forEach(loss -> printLine("salvage: " + loss));
      if (losses.isEmpty()) {
        printLine("every row could be read");
      }
      return fromBackup(config, state, checksum, true);
    } finally {
      DataDirectory.delete(saved);
    }
  }

  /// Describes the log entries in `directory` that have not been applied to the database `state`.
  /// Returns empty if the database has applied the whole log, or if there is no log.
  private static Optional<String> laterEntries(Path directory, StateFile state) throws IOException {
    if (!LogFiles.existsIn(directory)) {
      return Optional.empty();
    }
    try {
      long later =
          LogFiles.inspect(directory, _ -> Optional.empty()).last().index()
              - state.position().index();
      return Optional.of(
              "the last %d entries of the log, which the database had not applied".formatted(later))
          .filter(_ -> later > 0);
    } catch (DiskFailedException e) {
      return Optional.of("entries of the log that the database had not applied, if there are any");
    }
  }

  private int fromBackup(
      ServerConfig config, StateFile backup, BackupChecksum checksum, boolean isSalvaged)
      throws Exception {
    printLine(summary(backup));
    if (backup.time() > System.currentTimeMillis()) {
      printLine(
          "the newest entries have timestamps in the future: they are set to the current time");
    }
    List<Member> here = LocalAddresses.localServers(config, List.of());
    List<Member> servers = printServers(config);
    String purpose =
        checksum.failed()
            ? "restore a backup that does not match its checksum"
            : "replace this data";
    RunningPredecessor.check(config, servers);
    boolean isUsed = printLosses(config, here, backup);
    accessShown = AccessReport.lines(NewCluster.accessChanges(config, backup, Instant.now()));
    accessShown.forEach(this::printLine);
    if ((isUsed || isSalvaged || checksum.failed()) && !yes && !isConfirmed(purpose)) {
      return ExitStatus.FAILED;
    }
    LocalServers.stop(config, here, this::printLine);
    ServerConfig restored = configure(config, servers);
    report(restored, NewCluster.onThisMachine(restored).create(_ -> backup, Instant.now()));
    return 0;
  }

  /// Prints and returns the servers of the new cluster. The config file may be outdated, so old
  /// data takes precedence.
  private List<Member> printServers(ServerConfig config) throws ConfigException {
    List<Member> here = LocalAddresses.localServers(config, List.of());
    Stream<Membership> stored =
        Stream.concat(here.stream().map(own -> config.directory(own.id())), sources.stream())
            .filter(directory -> members == Members.DATA && Files.isDirectory(directory))
            .flatMap(directory -> LeftoverDirectories.latestMembership(directory).stream());
    Optional<List<Member>> known = ClusterStatus.newest(config, stored);
    List<Member> servers = members == Members.LOCAL ? here : known.orElse(config.servers());
    printLine(
        "servers of the new cluster, from %s (--members changes that):"
            .formatted(known.isPresent() ? "the old data" : config.file()));
    lines(servers).forEach(line -> printLine("  " + line));
    return servers;
  }

  private static List<String> lines(List<Member> servers) {
    return servers.stream()
        .sorted(Comparator.comparing(Member::id))
        .map(one -> "server." + one.id() + "=" + MemberReader.text(one))
        .toList();
  }

  /// Makes the config file list `servers`, because a restored server reads its members from there.
  private ServerConfig configure(ServerConfig config, List<Member> servers)
      throws IOException, ConfigException, StoreException {
    // Fails if a server is running, before the file changes.
    var _ = NewCluster.onThisMachine(config);
    if (lines(servers).equals(lines(config.servers()))) {
      return config;
    }
    ServersFile.write(
        config.file(), ServersFile.withServers(ServersFile.read(config.file()), servers));
    printLine(config.file() + " now lists these servers");
    ServerConfig changed = options.load();
    if (!lines(servers).equals(lines(changed.servers()))) {
      throw new ConfigException(
          "nothing was restored: the environment or --set defines other servers; correct that, or use --members file");
    }
    return changed;
  }

  static String summary(StateFile backup) {
    return "%s: %,d accounts and %,d messages of cluster %s, up to %s"
        .formatted(
            backup.file(),
            backup.accounts(),
            backup.messages(),
            backup.clusterId(),
            HumanUnits.utc(backup.time()));
  }

  /// Prints how many messages on this machine are newer than the backup and would be lost. Returns
  /// true if this machine's data may be valuable, because it has accounts or cannot be read. Data
  /// without accounts belongs to a cluster that was never used, such as the empty cluster that
  /// installing the package creates.
  private boolean printLosses(ServerConfig config, List<Member> here, StateFile backup) {
    boolean isUsed = false;
    for (Member member : here) {
      Path directory = config.directory(member.id());
      try {
        if (DirectorySummary.inspect(directory).filter(found -> found.accounts() > 0).isPresent()) {
          isUsed = true;
          printLine(loss(directory, DirectorySummary.messagesAfter(directory, backup.time())));
        }
      } catch (StoreException e) {
        isUsed = true;
        printLine(
            "%s cannot be compared with the backup: its database is corrupt, or was written by another release"
                .formatted(directory));
      }
    }
    return isUsed;
  }

  private static String loss(Path directory, DirectorySummary.LaterMessages later) {
    return later.messages() == 0
        ? "%s has no messages newer than the backup".formatted(directory)
        : "would be lost: %,d later %s in %s, the newest from %s"
            .formatted(
                later.messages(),
                later.messages() == 1 ? "message" : "messages",
                directory,
                HumanUnits.utc(later.newest()));
  }

  private int fromDirectories(ServerConfig config) throws Exception {
    // Fails early if a server is running, and completes an interrupted restore.
    var _ = NewCluster.onThisMachine(config);
    Recovery recovery = Recovery.analyze(sources);
    recovery.survivors().forEach(survivor -> printLine(describe(recovery, survivor)));
    var loopback = LoopbackData.find(config, recovery.chosen().directory());
    if (recovery.isQuorum() && loopback.filter(LoopbackData::isStranded).isEmpty()) {
      printLine(
          "not done: these servers are a majority of the voters, so nothing is lost and no restore is needed. Start them, each with its directory at data.dir/server-N");
      return ExitStatus.FAILED;
    }
    printPossibleLosses(recovery, config.survivorTakeover().isPresent());
    List<Member> servers = printServers(config);
    RunningPredecessor.check(config, servers);
    if (!yes && !isConfirmed("create a new cluster")) {
      return ExitStatus.FAILED;
    }
    ServerConfig restored = configure(config, servers);
    report(
        restored,
        recovery.createCluster(restored, NewCluster.onThisMachine(restored), Instant.now()));
    return 0;
  }

  private static String describe(Recovery recovery, OfflineDirectory survivor) {
    return "%s (%s): log ends at index %d of term %s; applied up to %d, %s%s"
        .formatted(
            survivor.directory(),
            recovery
                .memberOf(survivor)
                .map(member -> "server " + member.id())
                .orElse("no longer a member"),
            survivor.last().index(),
            Timeline.termText(survivor.last().term()),
            survivor.appliedIndex(),
            HumanUnits.utc(survivor.time()),
            survivor.equals(recovery.chosen()) ? "  <- most up to date, will be used" : "");
  }

  private void printPossibleLosses(Recovery recovery, boolean survives) {
    List<Member> missing = recovery.votersMissing();
    printLine("missing: " + (missing.isEmpty() ? "no server" : serverList(missing)));
    if (recovery.mayHaveLost(survives)) {
      printLine(
          "possible loss: writes acknowledged after log index %d (last applied command: %s). %s, so the number of lost writes is unknown"
              .formatted(
                  recovery.chosen().last().index(),
                  HumanUnits.utc(recovery.chosen().time()),
                  recovery.mayHaveLost(false)
                      ? "Servers that are missing or rolled back, or whose last log record is corrupt, form a majority"
                      : "A missing server may have continued alone (survivor.takeover)"));
    } else {
      printLine("no acknowledged write is lost: the missing servers alone are not a majority");
    }
    if (recovery.unconfirmed() > 0) {
      printLine(
          "the last %d entries of the most up-to-date log are kept, although they may never have been acknowledged"
              .formatted(recovery.unconfirmed()));
    }
  }

  /// Prints where the old data is, and how to start the new cluster.
  private void report(ServerConfig config, NewCluster.Created created)
      throws IOException, ConfigException {
    created.renamed().forEach(renamed -> printLine("renamed: " + renamed));
    // A server may have been running until after the confirmation.
    AccessReport.lines(created.access()).stream()
        .filter(line -> !accessShown.contains(line))
        .forEach(this::printLine);
    restoreFiles(config, created);
    Set<Path> left = new LinkedHashSet<>(created.renamed());
    sources.stream().filter(Files::isDirectory).forEach(left::add);
    for (Path directory : left) {
      long waiting = SqliteRescuedWrites.waitingIn(directory);
      if (waiting > 0) {
        printLine(
            "%d writes are not in the new cluster: they were made while the old cluster was split, and had not been replayed yet. They remain in %s"
                .formatted(waiting, directory));
      }
    }
    printLine(
        "new cluster %s. Start %s on this machine: %s"
            .formatted(
                created.clusterId(),
                serverList(created.seeded()),
                Systemd.startCommand(config, created.seeded().stream().map(Member::id).toList())));
    if (!created.elsewhere().isEmpty()) {
      printLine(
          "Then start %s with empty data directories: on each machine, run its command below, which renames the old one. A machine that has this config file and secret, and no data, can just start its server. The commands contain the cluster secret, so keep them private. A server that starts with data of the old cluster retires"
              .formatted(serverList(created.elsewhere())));
    }
    for (Member other : created.elsewhere()) {
      String file = ServersFile.withServers(ServersFile.read(config.file()), config.servers());
      printLine(
          "On %s:%n  %s"
              .formatted(
                  other.host(),
                  JoinCommand.line(
                      spec, config, other, file, false, Optional.of(created.clusterId()))));
    }
  }

  /// Collects the attached files from the backup and from all old data directories.
  private void restoreFiles(ServerConfig config, NewCluster.Created created) throws IOException {
    List<FileDirectory> from =
        new ArrayList<>(filesDirectory.map(FileDirectory::new).stream().toList());
    for (Path source : sources) {
      if (Files.isDirectory(source)) {
        from.add(FileDirectory.in(source));
      } else {
        from.addAll(BackupFiles.directoriesOf(source));
      }
    }
    List<FileDirectory> given = List.copyOf(from);
    created.renamed().forEach(old -> from.add(FileDirectory.in(old)));
    Path first = config.directory(created.seeded().getFirst().id());
    List<StoredFile> named = BackupFiles.referencedBy(first.resolve("holdfast.db"));
    int missing = 0;
    for (Member member : created.seeded()) {
      FileDirectory target = FileDirectory.in(config.directory(member.id()));
      missing = BackupFiles.collect(named, from, target, SpareSpace.RESERVE_BYTES).size();
      from.addFirst(target);
    }
    if (config.servers().size() == 1) {
      // A link to the backup's file would leave a single server and its backup with one copy.
      long reserve = COPY_RESERVE_BYTES + 4 * first.resolve("holdfast.db").toFile().length();
      for (FileDirectory source : given) {
        var _ = FileDirectory.in(first).separateFrom(source, reserve);
      }
    }
    if (missing > 0) {
      printLine(
          "not in the backup: %d of %d files. Their messages are kept; to add the files, restore again with --files DIR"
              .formatted(missing, named.size()));
    } else if (!named.isEmpty()) {
      printLine("restored: %d files".formatted(named.size()));
    }
  }

  private static String serverList(List<Member> members) {
    return members.stream()
        .map(member -> "server " + member.id())
        .collect(Collectors.joining(", "));
  }
}

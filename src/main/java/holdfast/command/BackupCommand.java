package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.api.UserAdmin;
import holdfast.chat.model.StoredFile;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.config.ServerConfig.BackupConfig;
import holdfast.console.TerminalWriter;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.FileDownloads;
import holdfast.operate.HumanUnits;
import holdfast.operate.OperatorClient;
import holdfast.operate.status.ClusterAdvice;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.storage.restore.BackupChecksum;
import holdfast.storage.restore.BackupFile;
import holdfast.storage.restore.StateFile;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.FileOwner;
import holdfast.util.StandardOutput;
import java.io.EOFException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `backup` command: downloads a consistent copy of a running server's database.
@Command(
    name = "backup",
    description = "Download a consistent copy of a running server's database to FILE.",
    footer = {
      "",
      "The copy is throttled while users are writing, and is verified after the download. It contains "
          + "password hashes: protect it as you do the servers. Use restore to create a new cluster from it.",
      "With --last, the cluster becomes read-only before the backup, so that no write is missed when you move it.",
      "Exit status: 0 the file is complete and on disk, 1 failed, or the copy may lack acknowledged writes (except with --server), 4 rejected, for example if it is unclear which cluster to copy.",
      "Examples: backup monday.backup        backup --server 3 monday.backup"
    },
    mixinStandardHelpOptions = true)
final class BackupCommand extends ConfiguredCommand {
  /// Timeout for downloading one part of the backup. It is long because the server may have to
  /// finish a table check first.
  private static final Duration PART_TIMEOUT = Duration.ofMinutes(2);

  /// The attempts outlast an election, which is no reason to fail.
  private static final int CATCH_UP_ATTEMPTS = 3;

  private static final Duration CATCH_UP_INTERVAL = Duration.ofSeconds(1);

  private static final int PERCENT = 100;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "File to create; it must not exist. Its checksum is written to FILE.sha256.")
  private Optional<Path> target = Optional.empty();

  @Option(names = "--last", description = "Stop all writes before the backup, until --resume.")
  private boolean last;

  @Option(
      names = "--resume",
      description = "Allow writes again after --last, without making a backup.")
  private boolean resume;

  @Option(
      names = "--server",
      paramLabel = "N",
      description = "The server to copy from (default: the backup server with the lowest lag).")
  private Optional<ServerId> server = Optional.empty();

  @Option(
      names = "--files",
      paramLabel = "DIR",
      description =
          "Directory for attached files (default: FILE.files). Files that are already there are not downloaded again.")
  private Optional<Path> filesDirectory = Optional.empty();

  @Override
  public Integer call() throws Exception {
    if (resume ? last || target.isPresent() : target.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "specify either FILE or --resume");
    }
    if (resume) {
      ask(
          new UserAdmin.SetReadOnly(OperatorClient.idempotentHeader(), false),
          OkPayload.Written.class);
      printLine("the cluster accepts writes again; new writes are not in the backups made so far");
      return 0;
    }
    Path file = target.get();
    if (Files.exists(file)) {
      throw new IOException(file + " already exists: choose another name");
    }
    ServerConfig config = options.load();
    Optional<Path> dailyDirectory = config.backups().map(BackupConfig::directory);
    if (dailyDirectory.isPresent()) {
      checkFilesDirectory(dailyDirectory.get());
    }
    // A script must not take another cluster's data for a fresh backup, unless it names the server.
    ClusterStatus status =
        last || server.isEmpty()
            ? ClusterStatus.queryCluster(config).requireOwn()
            : queryToRead(config);
    List<Member> sources = sources(config, status);
    if (sources.isEmpty()) {
      printLine(
          "not done: no server answers. To back up a stopped server, copy its data directory");
      return ExitStatus.FAILED;
    }
    boolean isCurrent;
    try (DirectClient link = OperatorClient.connect(config, sources.getFirst(), status.choice())) {
      if (last) {
        stopWrites(link);
      }
      // With --last, the source has applied a write after all others.
      isCurrent = last || catchesUp(link);
      printLine("copying the database of server " + sources.getFirst().id());
      StateFile copy =
          downloadDatabase(
              link, file, progress(TerminalWriter.unfiltered(spec.commandLine().getErr())));
      printLine(
          "%s: %d accounts and %d messages, up to log index %d (%s) of cluster %s"
              .formatted(
                  file,
                  copy.accounts(),
                  copy.messages(),
                  copy.position().index(),
                  HumanUnits.utc(copy.time()),
                  copy.clusterId()));
    } catch (EOFException | SocketException e) {
      printLine(
          "no backup was written: lost the connection to server %s; run the command again"
              .formatted(sources.getFirst().id()));
      return ExitStatus.FAILED;
    }
    if (!isCurrent) {
      printError(
          "warning: server %s has no primary, or lags behind it, so acknowledged writes may be missing from this backup. Keep the earlier backups, and make another once it is up to date"
              .formatted(sources.getFirst().id()));
    }
    ClusterAdvice.otherCluster(status.choice()).ifPresent(this::printError);
    if (dailyDirectory.isPresent() && isIn(dailyDirectory.get(), file)) {
      // Give the backup file the same owner as the directory of the daily backups. The servers must
      // be able to read each backup in this directory, to find out which attached files are still
      // needed.
      FileOwner.inherit(file);
      FileOwner.inherit(BackupChecksum.fileOf(file));
    }
    int exitStatus = downloadFiles(config, sources, file);
    return isCurrent || server.isPresent() ? exitStatus : ExitStatus.FAILED;
  }

  /// Returns true once the server has applied every acknowledged write, which it does before it
  /// lists accounts. Returns false if it cannot confirm that.
  private static boolean catchesUp(DirectClient link) throws IOException, InterruptedException {
    UserAdmin request = new UserAdmin.Accounts(RequestHeader.PLAIN, "*", Optional.empty(), 1);
    for (int attempt = 0; attempt < CATCH_UP_ATTEMPTS; attempt++) {
      try {
        link.ask(request, OkPayload.Accounts.class, PART_TIMEOUT);
        return true;
      } catch (ChatException.Rejected e) {
        Thread.sleep(CATCH_UP_INTERVAL);
      }
    }
    return false;
  }

  /// Rejects `--files` if it points to the directory where the daily backups keep their attached
  /// files, unless the current user owns those backups. If a different user added files there, the
  /// servers could not open them.
  private void checkFilesDirectory(Path dailyDirectory) throws IOException {
    if (filesDirectory.isPresent()
        && filesDirectory.get().endsWith(FileDirectory.NAME)
        && isIn(dailyDirectory, filesDirectory.get())) {
      String owner = Files.getOwner(dailyDirectory).getName();
      if (!owner.equals(System.getProperty("user.name"))) {
        throw new IOException(
            "%s is used by the daily backups and belongs to the user %s; omit --files, or run the command with `sudo -u %2$s`"
                .formatted(filesDirectory.get(), owner));
      }
    }
  }

  private static boolean isIn(Path directory, Path file) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    return Files.exists(directory) && Files.exists(parent) && Files.isSameFile(directory, parent);
  }

  /// Makes the cluster read-only. The request goes to the server that is being backed up, because
  /// that server responds only after it has applied every earlier write. The backup then misses
  /// none of them.
  private void stopWrites(DirectClient link) throws IOException {
    try {
      link.ask(
          new UserAdmin.SetReadOnly(OperatorClient.idempotentHeader(), true),
          OkPayload.Written.class,
          PART_TIMEOUT);
    } catch (ChatException.Rejected | IOException e) {
      printLine(
          "no backup was written, and the cluster may be read-only now; run the command again, or run `backup --resume` to allow writes");
      throw e;
    }
    printLine(
        "all writes are stopped, even if this backup fails: `backup --resume` allows them again");
  }

  /// Downloads the attached files that the backup refers to.
  private int downloadFiles(ServerConfig config, List<Member> sources, Path file)
      throws IOException, ConfigException {
    List<StoredFile> named = BackupFiles.referencedBy(file);
    if (named.isEmpty()) {
      return 0;
    }
    FileDirectory directory =
        filesDirectory.map(FileDirectory::new).orElse(BackupFiles.beside(file));
    List<StoredFile> missing = new FileDownloads(config, sources).fetch(named, directory);
    printLine(
        "%s: %d of %d files"
            .formatted(directory.root(), named.size() - missing.size(), named.size()));
    if (!missing.isEmpty()) {
      printLine(
          "incomplete: the remaining files are missing on the reachable servers, or were deleted in the meantime; see `status`");
    }
    return missing.isEmpty() ? 0 : ExitStatus.FAILED;
  }

  /// Returns the servers to copy from, best first. With `--server`, the list holds only that
  /// server, which need not be in the config file. Otherwise it holds all reachable servers,
  /// ordered by lag. The primary comes last, to keep the load off it.
  private List<Member> sources(ServerConfig config, ClusterStatus status)
      throws InterruptedException, ConfigException {
    List<Member> reachable =
        status.responses().stream()
            .filter(response -> response.own().isPresent())
            .filter(response -> server.isEmpty() || server.get().equals(response.member().id()))
            .sorted(
                Comparator.<ClusterStatus.Response, Boolean>comparing(
                        ClusterStatus.Response::isPrimary)
                    .thenComparingLong(response -> response.own().orElseThrow().lagMs()))
            .map(ClusterStatus.Response::member)
            .toList();
    return reachable.isEmpty() && server.isPresent()
        ? List.of(ClusterStatus.member(config, server.get()))
        : reachable;
  }

  private static LongConsumer progress(PrintWriter err) {
    boolean watched = StandardOutput.isTerminal();
    long[] printed = {-1};
    return percent -> {
      if (watched && percent != printed[0]) {
        printed[0] = percent;
        err.print("\r" + percent + "%" + (percent == 100 ? "\n" : ""));
        err.flush();
      }
    };
  }

  /// Copies the database to `target`, which must not exist.
  ///
  /// @param progress receives the percentage
  private static StateFile downloadDatabase(DirectClient link, Path target, LongConsumer progress)
      throws IOException, InterruptedException, StoreException {
    try (Download download = new Download(link)) {
      return BackupFile.write(
          target.resolveSibling(target.getFileName() + ".part"),
          target,
          download,
          (bytes, total) ->
              progress.accept(Math.min(PERCENT, PERCENT * bytes / Math.max(1, total))));
    }
  }

  /// Prefetches the next part while the current one is being stored.
  private static final class Download
      implements BackupFile.Parts<InterruptedException>, AutoCloseable {
    private final DirectClient link;
    private final ExecutorService thread =
        Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("download").factory());
    private Optional<Future<SnapshotPart>> next = Optional.empty();

    Download(DirectClient link) {
      this.link = link;
    }

    @Override
    public SnapshotPart after(String reached) throws IOException, InterruptedException {
      SnapshotPart part = await(next.orElseGet(() -> fetch(Optional.empty())));
      next = part.last() ? Optional.empty() : Optional.of(fetch(Optional.of(part.to())));
      return part;
    }

    private Future<SnapshotPart> fetch(Optional<String> after) {
      ServerAdmin request =
          new ServerAdmin.BackupDatabase(RequestHeader.PLAIN, after, /* large= */ true);
      return thread.submit(
          () -> link.ask(request, OkPayload.BackupPart.class, PART_TIMEOUT).part());
    }

    /// Does not wait for a pending request, which ends when the link is closed.
    @Override
    public void close() {
      thread.shutdown();
    }

    private static SnapshotPart await(Future<SnapshotPart> part)
        throws IOException, InterruptedException {
      try {
        return part.get();
      } catch (ExecutionException e) {
        switch (e.getCause()) {
          case IOException failure -> throw failure;
          case RuntimeException failure -> throw failure;
          default ->
              throw new IllegalStateException(
                  "downloading a part of the backup failed unexpectedly", e);
        }
      }
    }
  }
}

package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.chat.model.StoredFile;
import holdfast.check.StandardOutput;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.console.TerminalWriter;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.storage.snapshot.BackupFile;
import holdfast.storage.snapshot.StateFile;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `backup` command: downloads a consistent copy of a running server's database.
@Command(
    name = "backup",
    description = "Download a consistent copy of a running server's database to FILE.",
    footer = {
      "",
      "The copy is made slowly, to keep the load low, and verified after the download. It contains "
          + "password hashes: protect it like the servers. restore creates a new cluster from it.",
      "Exit status: 0 the file is complete and on disk, 1 failed.",
      "Examples: backup monday.backup        backup --server 3 monday.backup"
    },
    mixinStandardHelpOptions = true)
final class BackupCommand extends ConfiguredCommand {
  /// How long a server may take for a part, which may have to wait for a check.
  private static final Duration PART_MAX = Duration.ofMinutes(2);

  private static final int PERCENT = 100;

  @Parameters(paramLabel = "FILE", description = "File to create; it must not exist.")
  private Path file = Path.of("holdfast.backup");

  @Option(
      names = "--server",
      paramLabel = "N",
      description = "The server to copy from (default: the backup server with the lowest lag).")
  private Optional<ServerId> server = Optional.empty();

  @Option(
      names = "--files",
      paramLabel = "FOLDER",
      description =
          "Where to put the files of messages (default: FILE.files). Only those that it lacks are downloaded.")
  private Optional<Path> filesFolder = Optional.empty();

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    PrintWriter out = spec.commandLine().getOut();
    Optional<Member> from = choose(config);
    if (from.isEmpty() && server.isPresent()) {
      from = Optional.of(config.server(server.get()));
    }
    if (from.isEmpty()) {
      out.println(
          "not done: no server answers. The data directory of a stopped server can simply be copied");
      return ExitStatus.FAILED;
    }
    try (DirectClient link = OperatorClient.connect(config, from.get())) {
      out.println("copying the database of server " + from.get().id());
      out.flush();
      StateFile stateFile =
          downloadDatabase(
              link, file, progress(TerminalWriter.unfiltered(spec.commandLine().getErr())));
      out.println(
          "%s: %d accounts and %d messages, up to log index %d (%s) of cluster %s"
              .formatted(
                  file,
                  stateFile.accounts(),
                  stateFile.messages(),
                  stateFile.position().index(),
                  HumanUnits.utc(stateFile.time()),
                  stateFile.clusterId()));
      return downloadFiles(link, out);
    }
  }

  private int downloadFiles(DirectClient link, PrintWriter out) throws IOException {
    List<StoredFile> named = BackupFiles.namedBy(file);
    if (named.isEmpty()) {
      return 0;
    }
    FileDirectory target = filesFolder.map(FileDirectory::new).orElse(BackupFiles.beside(file));
    int missing = 0;
    for (StoredFile stored : named) {
      missing += target.has(stored) || download(link, stored, target) ? 0 : 1;
    }
    out.println(
        "%s: %d of %d files".formatted(target.folder(), named.size() - missing, named.size()));
    if (missing > 0) {
      out.println(
          "incomplete: this server lacks the others, or they were deleted meanwhile; see `status`");
    }
    return missing == 0 ? 0 : ExitStatus.FAILED;
  }

  /// Returns false if the server has no intact copy.
  private static boolean download(DirectClient link, StoredFile stored, FileDirectory target)
      throws IOException {
    FileDirectory.Draft draft = target.draft();
    try {
      while (draft.length() < stored.size()) {
        ServerAdmin.BackupFile request =
            new ServerAdmin.BackupFile(RequestHeader.PLAIN, stored.key(), draft.length());
        byte[] piece =
            Base64.getDecoder()
                .decode(link.ask(request, OkPayload.BackupPiece.class, PART_MAX).data());
        if (piece.length == 0) {
          return false;
        }
        draft.append(piece);
      }
      return draft.complete(stored);
    } finally {
      draft.discard();
    }
  }

  /// The chosen server, also one that the file does not have. Without a choice the backup server
  /// with the lowest lag, to keep the load off the primary, which is used only if it is alone.
  private Optional<Member> choose(ServerConfig config) throws InterruptedException {
    ClusterStatus status = ClusterStatus.askCluster(config);
    return status.answers().stream()
        .filter(answer -> answer.own().isPresent())
        .filter(answer -> server.isEmpty() || server.get().equals(answer.member().id()))
        .min(
            Comparator.<ClusterStatus.Answer, Boolean>comparing(ClusterStatus.Answer::isPrimary)
                .thenComparingLong(answer -> answer.own().orElseThrow().lagMs()))
        .map(ClusterStatus.Answer::member);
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
      throws IOException, StoreException {
    if (Files.exists(target)) {
      throw new IOException(target + " already exists: choose another name");
    }
    return BackupFile.<IOException>write(
        target.resolveSibling(target.getFileName() + ".part"),
        target,
        reached -> part(link, Optional.of(reached).filter(text -> !text.isEmpty())).part(),
        (bytes, total) -> progress.accept(Math.min(PERCENT, PERCENT * bytes / Math.max(1, total))));
  }

  private static OkPayload.BackupPart part(DirectClient link, Optional<String> after)
      throws IOException {
    return link.ask(
        new ServerAdmin.BackupDatabase(RequestHeader.PLAIN, after),
        OkPayload.BackupPart.class,
        PART_MAX);
  }
}

package holdfast.command;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.chat.model.StoredFile;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.OperatorClient;
import holdfast.operate.RestoreTrial;
import holdfast.operate.check.RowComparison;
import holdfast.operate.check.TableComparison;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.storage.restore.BackupChecksum;
import holdfast.storage.restore.StateFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `check` command: verifies and compares the tables of all servers, or test-restores a backup.
@Command(
    name = "check",
    subcommands = AcceptLossCommand.class,
    description = "Verify and compare the tables of all servers, or test a backup.",
    footer = {
      "",
      "Servers are checked one at a time and stay available. A server that does not answer is skipped.",
      "Rows that differ are listed. If a majority of the servers agree, the cluster repairs the others "
          + "automatically. Otherwise inspect the rows with --show, and choose a server with --accept.",
      "FILE is compared with FILE.sha256. A temporary server is then started from it, on free ports and in a directory next "
          + "to FILE. Its tables and all attached files are verified, and the directory is deleted. This "
          + "needs as much free space as FILE occupies.",
      "Exit status: 0 all servers are intact and equal; 1 problems were found, a server was skipped, or "
          + "the backup lacks files; 4 the backup has changed or is unusable.",
      "Examples: check        check --show        check --accept 2        check monday.backup"
    },
    mixinStandardHelpOptions = true)
final class CheckCommand extends ConfiguredCommand {
  /// Timeout for requests that are normally quick. It is long because the server may first have to
  /// finish producing one part of a running backup.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(1);

  @Parameters(paramLabel = "FILE", arity = "0..1", description = "The backup to test.")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = "--files",
      paramLabel = "DIR",
      description =
          "Directory with the backup's attached files (default: FILE.files, or `files` next to FILE).")
  private Optional<Path> filesDirectory = Optional.empty();

  @Option(
      names = "--show",
      description =
          "Print each server's version of the rows that differ. The output may contain private data.")
  private boolean show;

  @Option(
      names = "--accept",
      paramLabel = "N",
      description =
          "Keep the database of server N, even if it is corrupt. Servers that differ from it receive a "
              + "copy, and keep their old database as replaced.db.")
  private Optional<ServerId> accepted = Optional.empty();

  @Option(names = "--yes", description = "With --accept: do not ask for confirmation.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    if (Stream.of(file.isPresent(), show, accepted.isPresent()).filter(is -> is).count() > 1) {
      throw new ParameterException(
          spec.commandLine(), "specify only one of FILE, --show and --accept");
    }
    if (accepted.isPresent()) {
      return accept(options.load(), accepted.get());
    }
    return file.isPresent() ? testBackup(file.get()) : compare();
  }

  private int testBackup(Path file) throws Exception {
    BackupChecksum checksum = BackupChecksum.compare(file);
    printLine(checksum.text());
    if (checksum.failed()) {
      return ExitStatus.REJECTED;
    }
    StateFile backup = StateFile.verified(file);
    printLine(RestoreCommand.summary(backup));
    List<String> faults = RestoreTrial.run(backup, file.toAbsolutePath().getParent()).faults();
    faults.forEach(this::printLine);
    printLine(
        faults.isEmpty()
            ? "a test server started from the backup and found its tables intact; its temporary data was deleted"
            : "a test server started from the backup, but its tables have errors: make another backup");
    if (!faults.isEmpty()) {
      return ExitStatus.REJECTED;
    }
    return hasAllFiles(file) ? 0 : ExitStatus.FAILED;
  }

  /// Verifies the attached files that a backup references, in the places where `restore` looks for
  /// them.
  private boolean hasAllFiles(Path backup) throws IOException {
    List<FileDirectory> places = new ArrayList<>(BackupFiles.directoriesOf(backup));
    filesDirectory.map(FileDirectory::new).ifPresent(places::addFirst);
    List<StoredFile> named = BackupFiles.referencedBy(backup);
    int missing = BackupFiles.missing(named, places).size();
    if (missing > 0) {
      printLine(
          "incomplete: %d of %d files are missing or corrupt in %s. If they are elsewhere, add --files DIR"
              .formatted(
                  missing,
                  named.size(),
                  places.stream()
                      .map(place -> place.root().toString())
                      .collect(Collectors.joining(" and "))));
    } else if (!named.isEmpty()) {
      printLine("%d of %1$d files are intact".formatted(named.size()));
    }
    return missing == 0;
  }

  private int compare() throws Exception {
    ServerConfig config = options.load();
    ClusterStatus status = queryToRead(config);
    List<Member> reachable =
        status.responses().stream().map(ClusterStatus.Response::member).toList();
    if (reachable.isEmpty()) {
      printLine("no server answers");
      return ExitStatus.FAILED;
    }
    // Check up to the lowest applied index, because all servers have reached that index. A server
    // without a database reports an applied index of 0, which is ignored here. That server is
    // reported below, when its check fails.
    long logIndex =
        status.responses().stream()
            .flatMap(response -> response.own().stream())
            .mapToLong(own -> own.appliedIndex())
            .filter(index -> index > 0)
            .min()
            .orElse(0);
    printLine("checking everything up to log index " + logIndex);
    TableComparison comparison = new TableComparison();
    List<String> failures = new ArrayList<>();
    for (Member member : reachable) {
      ask(config, member, logIndex, comparison, failures);
    }
    List<Member> skipped =
        status.members(config).stream().filter(one -> status.of(one).isEmpty()).toList();
    skipped.forEach(member -> printLine("server " + member.id() + ": no answer, skipped"));
    List<String> differences = comparison.differences();
    differences.forEach(this::printLine);
    boolean areRowsEqual = compareRows(config, reachable, comparison);
    boolean isHealthy =
        failures.isEmpty() && differences.isEmpty() && areRowsEqual && comparison.faults() == 0;
    String whole = skipped.isEmpty() ? "all servers" : "the servers that answered";
    printLine(
        isHealthy
            ? whole + " are intact and equal"
            : "problems found; see docs/REFERENCE.md#when-something-is-wrong");
    return isHealthy && skipped.isEmpty() ? 0 : ExitStatus.FAILED;
  }

  private void ask(
      ServerConfig config,
      Member member,
      long logIndex,
      TableComparison comparison,
      List<String> failures)
      throws ConfigException {
    try (DirectClient link = OperatorClient.connect(config, member)) {
      comparison.ask(link, member.id(), logIndex).forEach(this::printLine);
    } catch (ChatException.Rejected | IOException e) {
      failures.add(e.getMessage());
      printLine("server " + member.id() + ": check failed: " + e.getMessage());
    }
  }

  /// Prints the rows that differ in the tables whose digests do not match. Returns true if no row
  /// differs.
  private boolean compareRows(ServerConfig config, List<Member> members, TableComparison comparison)
      throws ConfigException, IOException {
    List<String> tables = comparison.unprovenTables();
    if (tables.isEmpty()) {
      return true;
    }
    List<DirectClient> links = new ArrayList<>();
    try {
      Map<ServerId, RowComparison.Source> sources = new TreeMap<>();
      for (Member member : members) {
        if (comparison.includes(member.id())) {
          DirectClient link = OperatorClient.connect(config, member);
          links.add(link);
          sources.put(
              member.id(), ask -> link.ask(ask, OkPayload.TableSlice.class, RESPONSE_TIMEOUT));
        }
      }
      RowComparison rows = new RowComparison(sources, this::printLine);
      List<RowComparison.Difference> all = new ArrayList<>();
      tables.forEach(table -> all.addAll(print(rows.differences(table))));
      if (!all.isEmpty()) {
        printLine(
            (show ? "" : "`check --show` prints these rows as each server has them. ")
                + "If `status` reports that no majority of the servers agrees on these rows, run `check --accept N` to keep the rows of server N");
      }
      return all.isEmpty();
    } finally {
      for (DirectClient link : links) {
        link.close();
      }
    }
  }

  /// Prints the rows that differ. It bypasses `printLine`, which would expand anything in the row
  /// values that looks like a command in backquotes.
  private List<RowComparison.Difference> print(List<RowComparison.Difference> ofOneTable) {
    PrintWriter out = spec.commandLine().getOut();
    for (RowComparison.Difference row : ofOneTable) {
      out.println(row.summary());
      if (show) {
        row.details().forEach(out::println);
      }
    }
    if (ofOneTable.size() == RowComparison.ROWS_MAX) {
      out.printf("table %s: further rows are not listed%n", ofOneTable.getFirst().table());
    }
    out.flush();
    return ofOneTable;
  }

  /// Tells all reachable servers to accept the database of the server `chosen`. That server is told
  /// first, because if it rejects the request, the others must not discard their databases.
  private int accept(ServerConfig config, ServerId chosen) throws Exception {
    ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
    List<Member> reachable =
        status.responses().stream()
            .map(ClusterStatus.Response::member)
            .sorted(Comparator.comparing(member -> !member.id().equals(chosen)))
            .toList();
    if (reachable.isEmpty() || !reachable.getFirst().id().equals(chosen)) {
      printLine("not done: server %s does not answer".formatted(chosen));
      return ExitStatus.FAILED;
    }
    if (!yes && !isConfirmed("accept the database of server %s as it is".formatted(chosen))) {
      return ExitStatus.FAILED;
    }
    ServerAdmin request = new ServerAdmin.AcceptDatabase(RequestHeader.PLAIN, chosen);
    for (Member member : reachable) {
      try (DirectClient link = OperatorClient.connect(config, member, status.choice())) {
        boolean isReplaced =
            link.ask(request, OkPayload.DatabaseAccepted.class, RESPONSE_TIMEOUT).damaged();
        printLine(
            "server %s: %s"
                .formatted(member.id(), isReplaced ? "will receive a copy" : "keeps its database"));
      } catch (ChatException.Rejected e) {
        // A server that has no database responds with SHUTTING_DOWN. That is harmless, because the
        // server has nothing to discard. It is an error only if it comes from the chosen server.
        if (member.id().equals(chosen) || e.code() != ErrorCode.SHUTTING_DOWN) {
          throw e;
        }
        printLine("server %s: %s".formatted(member.id(), e.getMessage()));
      }
    }
    printLine("run `check` again when `status` shows no copy in progress");
    return 0;
  }
}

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
import holdfast.operate.OperatorClient;
import holdfast.operate.RestoreTrial;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.BackupFiles;
import holdfast.storage.FileDirectory;
import holdfast.storage.snapshot.StateFile;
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

/// The `check` command: checks the tables of all servers and compares them, or tries out a backup.
@Command(
    name = "check",
    subcommands = AcceptLossCommand.class,
    description = "Check the tables of all servers and compare them; or try out a backup.",
    footer = {
      "",
      "Servers stay available; they are checked one after the other. One that does not answer is skipped.",
      "Rows that differ are named. A majority repairs them by itself. If there is none, look at them "
          + "with --show, and choose a server with --accept.",
      "With FILE, it starts a server with the backup, on free ports and in a temporary folder beside "
          + "FILE, checks its tables, and deletes the folder. It needs as much room as FILE takes. "
          + "It also verifies the file of every message.",
      "Exit status: 0 all servers are intact and equal, 1 not, or one was skipped, or the backup lacks files, "
          + "4 the backup cannot be used.",
      "Examples: check        check --show        check --accept 2        check monday.backup"
    },
    mixinStandardHelpOptions = true)
final class CheckCommand extends ConfiguredCommand {
  /// How long a server may take for a short request, which may wait behind a part of a backup.
  private static final Duration ANSWER_MAX = Duration.ofMinutes(1);

  @Parameters(paramLabel = "FILE", arity = "0..1", description = "A backup.")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = "--files",
      paramLabel = "FOLDER",
      description =
          "The backup's files, if they are neither in FILE.files nor in files beside FILE.")
  private Optional<Path> filesFolder = Optional.empty();

  @Option(
      names = "--show",
      description = "Print each server's version of the rows that differ. They may be private.")
  private boolean show;

  @Option(
      names = "--accept",
      paramLabel = "N",
      description =
          "Keep the database of server N, even if it is damaged. Servers that differ from it get a "
              + "copy, and keep their own as replaced.db.")
  private Optional<ServerId> accepted = Optional.empty();

  @Option(names = "--yes", description = "With --accept: do not ask for confirmation.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    if (Stream.of(file.isPresent(), show, accepted.isPresent()).filter(is -> is).count() > 1) {
      throw new ParameterException(
          spec.commandLine(), "give only one of FILE, --show and --accept");
    }
    if (accepted.isPresent()) {
      return accept(options.load(), accepted.get());
    }
    return file.isPresent() ? tryOut(file.get()) : compare();
  }

  private int tryOut(Path file) throws Exception {
    StateFile backup = StateFile.verified(file);
    say(RestoreCommand.summary(backup));
    List<String> faults = RestoreTrial.run(backup, file.toAbsolutePath().getParent()).faults();
    faults.forEach(this::say);
    say(
        faults.isEmpty()
            ? "a server started with it and found its tables intact; nothing of the trial is left"
            : "a server started with it, but its tables have faults: keep another backup");
    if (!faults.isEmpty()) {
      return ExitStatus.REFUSED;
    }
    return hasAllFiles(file) ? 0 : ExitStatus.FAILED;
  }

  /// Verifies the files that a backup names, where `restore` would look for them.
  private boolean hasAllFiles(Path backup) throws IOException {
    List<FileDirectory> places = new ArrayList<>(BackupFiles.directoriesOf(backup));
    filesFolder.map(FileDirectory::new).ifPresent(places::addFirst);
    List<StoredFile> named = BackupFiles.referencedBy(backup);
    int missing = BackupFiles.missing(named, places).size();
    if (missing > 0) {
      say(
          "incomplete: %d of %d files are missing or damaged in %s. If they are elsewhere, add --files FOLDER"
              .formatted(
                  missing,
                  named.size(),
                  places.stream()
                      .map(place -> place.root().toString())
                      .collect(Collectors.joining(" and "))));
    } else if (!named.isEmpty()) {
      say("%d of %1$d files are intact".formatted(named.size()));
    }
    return missing == 0;
  }

  private int compare() throws Exception {
    ServerConfig config = options.load();
    ClusterStatus status = ClusterStatus.askCluster(config);
    List<Member> answering = status.answers().stream().map(ClusterStatus.Answer::member).toList();
    if (answering.isEmpty()) {
      say("no server answers");
      return ExitStatus.FAILED;
    }
    // All that have a database have applied this index. The others fail the check.
    long logIndex =
        status.answers().stream()
            .flatMap(answer -> answer.own().stream())
            .mapToLong(own -> own.appliedIndex())
            .filter(index -> index > 0)
            .min()
            .orElse(0);
    say("checking everything up to log index " + logIndex);
    TableComparison comparison = new TableComparison();
    List<String> failures = new ArrayList<>();
    for (Member member : answering) {
      ask(config, member, logIndex, comparison, failures);
    }
    List<Member> skipped =
        status.view().map(ClusterStatus.Answer::members).orElse(config.servers()).stream()
            .filter(one -> status.of(one).isEmpty())
            .toList();
    skipped.forEach(member -> say("server " + member.id() + ": no answer, skipped"));
    List<String> differences = comparison.differences();
    differences.forEach(this::say);
    boolean areRowsEqual = compareRows(config, answering, comparison);
    boolean well =
        failures.isEmpty() && differences.isEmpty() && areRowsEqual && comparison.faults() == 0;
    String whole = skipped.isEmpty() ? "all servers" : "the others";
    say(well ? whole + " are intact and equal" : "problems found; see docs/OPERATING.md");
    return well && skipped.isEmpty() ? 0 : ExitStatus.FAILED;
  }

  private void ask(
      ServerConfig config,
      Member member,
      long logIndex,
      TableComparison comparison,
      List<String> failures)
      throws ConfigException {
    try (DirectClient link = OperatorClient.connect(config, member)) {
      comparison.ask(link, member.id(), logIndex).forEach(this::say);
    } catch (ChatException.Rejected | IOException e) {
      failures.add(e.getMessage());
      say("server " + member.id() + ": check failed: " + e.getMessage());
    }
  }

  /// Names the rows that differ, in the tables that are not proven to be equal. Returns true if
  /// there is none.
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
          sources.put(member.id(), ask -> link.ask(ask, OkPayload.TableSlice.class, ANSWER_MAX));
        }
      }
      RowComparison rows = new RowComparison(sources, this::say);
      List<RowComparison.Difference> all = new ArrayList<>();
      tables.forEach(table -> all.addAll(print(rows.differences(table))));
      if (!all.isEmpty()) {
        say(
            (show ? "" : "`check --show` prints each server's version. ")
                + "If `status` says that no majority decides, `check --accept N` keeps the rows of server N");
      }
      return all.isEmpty();
    } finally {
      for (DirectClient link : links) {
        link.close();
      }
    }
  }

  /// Does not use `say`, which would complete commands inside the values.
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

  /// Tells all servers that answer. The chosen one comes first: the others must not give up their
  /// databases if it refuses.
  private int accept(ServerConfig config, ServerId chosen) throws Exception {
    List<Member> answering =
        ClusterStatus.askCluster(config).answers().stream()
            .map(ClusterStatus.Answer::member)
            .sorted(Comparator.comparing(member -> !member.id().equals(chosen)))
            .toList();
    if (answering.isEmpty() || !answering.getFirst().id().equals(chosen)) {
      say("not done: server %s does not answer".formatted(chosen));
      return ExitStatus.FAILED;
    }
    if (!yes && !isConfirmed("accept the database of server %s as it is".formatted(chosen))) {
      return ExitStatus.FAILED;
    }
    ServerAdmin request = new ServerAdmin.AcceptDatabase(RequestHeader.PLAIN, chosen);
    for (Member member : answering) {
      try (DirectClient link = OperatorClient.connect(config, member)) {
        boolean isReplaced =
            link.ask(request, OkPayload.DatabaseAccepted.class, ANSWER_MAX).damaged();
        say(
            "server %s: %s"
                .formatted(member.id(), isReplaced ? "gets a copy" : "keeps its database"));
      } catch (ChatException.Rejected e) {
        // A server without a database has nothing to give up.
        if (member.id().equals(chosen) || e.code() != ErrorCode.SHUTTING_DOWN) {
          throw e;
        }
        say("server %s: %s".formatted(member.id(), e.getMessage()));
      }
    }
    say("run `check` again when `status` shows no copy under way");
    return 0;
  }
}

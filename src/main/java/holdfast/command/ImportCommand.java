package holdfast.command;

import holdfast.chat.model.ChatLimits;
import holdfast.client.ChatException;
import holdfast.console.TerminalWriter;
import holdfast.importexport.Cluster;
import holdfast.importexport.ImportException;
import holdfast.importexport.Importer;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.OperatorClient;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `import` command: previews and imports a Slack or Mattermost export.
@Command(
    name = "import",
    description = "Import a team's history from Slack or Mattermost.",
    footer = {
      "",
      "Without --yes, nothing changes: the command prints what it would import, and writes a table of names that you can edit. To resume an interrupted import, run the same command again.",
      "An import cannot be undone or updated: try it on a test cluster first.",
      "Exit status: 0 done, 4 rejected before the first write, 1 failed.",
      "Examples: import slack.zip --owner anna        import slack.zip --owner anna --yes"
    },
    mixinStandardHelpOptions = true)
final class ImportCommand extends ConfiguredCommand {
  /// Maximum number of conversations that an error message lists as examples.
  private static final int EXAMPLES_MAX = 3;

  private static final String ROW = "%-22s %14s %14s";

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "The export: a zip, a directory, or Mattermost's JSON lines.")
  private Optional<Path> export = Optional.empty();

  @Option(
      names = "--owner",
      paramLabel = "NAME",
      description =
          "Owner of the public rooms that have none: an imported user or an existing account.")
  private Optional<String> owner = Optional.empty();

  @Option(names = "--yes", description = "Perform the import.")
  private boolean yes;

  @Option(
      names = "--fetch-files",
      description = "Download the files that a Slack export links to from Slack's servers.")
  private boolean fetchFiles;

  @Option(
      names = "--fetch-from",
      paramLabel = "ORIGIN",
      description =
          "Let --fetch-files also contact this server, such as https://files.example.org.")
  private List<URI> origins = new ArrayList<>();

  @Option(
      names = "--skip-files",
      description =
          "Import without the linked files that were not downloaded. They cannot be added later.")
  private boolean skipFiles;

  @Option(
      names = "--allow-open-registration",
      description = "Import even though anyone can sign up and read the public rooms.")
  private boolean allowOpenRegistration;

  @Option(
      names = "--allow-duplicates",
      description = "Import even though these channels were already imported from another export.")
  private boolean allowDuplicates;

  @Option(
      names = "--folder",
      paramLabel = "DIR",
      description =
          "Directory for the table of names, claim links and temporary files (default: NAME.import in the current directory).")
  private Optional<Path> directory = Optional.empty();

  @Option(
      names = "--abandon",
      description =
          "Abandon an unfinished import. Its unfinished rooms are deleted, and #general is emptied again; its accounts and direct messages are kept.")
  private boolean abandon;

  @Override
  public Integer call() throws Exception {
    if (!abandon && (export.isEmpty() || owner.isEmpty())) {
      throw new ParameterException(spec.commandLine(), "specify FILE and --owner, or --abandon");
    }
    if (origins.stream().anyMatch(origin -> origin.getHost() == null)) {
      throw new ParameterException(
          spec.commandLine(), "--fetch-from takes an origin, such as https://files.example.org");
    }
    try (OperatorClient client = client()) {
      Cluster cluster = new Cluster(client);
      if (abandon) {
        Cluster.Abandoned result = cluster.abandon();
        printLine("abandoned %d unfinished conversations".formatted(result.count()));
        result.rejected().forEach(this::printError);
        return result.rejected().isEmpty() ? 0 : ExitStatus.FAILED;
      }
      Path file = export.orElseThrow();
      Path work =
          directory.isPresent()
              ? directory.get()
              : Path.of(file.toRealPath().getFileName() + ".import");
      try (Importer importer = new Importer(file, work, cluster)) {
        printLine("%s: an export from %s".formatted(file, importer.read()));
        return run(importer);
      }
    } catch (ImportException e) {
      printError(e.getMessage());
      return ExitStatus.REJECTED;
    }
  }

  private int run(Importer importer) throws IOException, InterruptedException {
    List<String> duplicates = importer.compare();
    if (!duplicates.isEmpty() && !allowDuplicates) {
      printError(
          "another export of this workspace was imported before, and an import cannot be updated: the cluster already has %d of these conversations (%s). If the earlier import was a trial, import this export into a new cluster. If this is a different workspace, or you want a second copy of every account, room and message, add --allow-duplicates"
              .formatted(
                  duplicates.size(),
                  String.join(", ", duplicates.stream().limit(EXAMPLES_MAX).toList())));
      return ExitStatus.REJECTED;
    }
    if (fetchFiles) {
      printLine("downloading files");
      for (String origin : importer.fetchFiles(origins)) {
        printLine(
            "files were not downloaded from %s; if you trust that server, add --fetch-from %<s"
                .formatted(origin));
      }
    }
    importer.plan(owner.orElseThrow());
    printTable(importer.counts(), Map.of());
    printSection("Left out:", importer.skipped());
    printSection("Imported with changes:", importer.changed());
    printLine(
        "Space needed on each server: about %s for messages and %s for files"
            .formatted(
                HumanUnits.size(importer.databaseBytes()), HumanUnits.size(importer.fileBytes())));
    if (importer.messagesExpiring() > 0) {
      printLine(
          "Retention would delete %d of these messages a day after the import; see `retention --help`"
              .formatted(importer.messagesExpiring()));
    }
    List<String> errors = errors(importer);
    List<String> risks = risks(importer);
    errors.forEach(this::printError);
    risks.forEach(
        yes
            ? this::printError
            : risk -> spec.commandLine().getOut().println("Before you add --yes: " + risk));
    if (!errors.isEmpty() || (yes && !risks.isEmpty())) {
      printError("nothing was imported");
      return ExitStatus.REJECTED;
    }
    if (!yes) {
      printLine(
          "Nothing was changed. Check the names in %s, then add --yes".formatted(importer.names()));
      return 0;
    }
    Importer.Result result;
    try {
      result =
          importer.write(new ProgressBar(importer.messagesLeft(), spec.commandLine().getErr()));
    } catch (ChatException.Rejected e) {
      // The exit status REJECTED would promise that nothing was written.
      throw new IOException(OperatorClient.reason(e), e);
    }
    printTable(importer.counts(), result.counts());
    if (Files.exists(importer.links())) {
      printLine(
          "Send each user their own link from %s, which also has their e-mail addresses. Each link works once and is valid for %d days. With single sign-on, a user needs no link if the provider has verified the same address"
              .formatted(importer.links(), ChatLimits.CLAIM_DAYS));
    }
    if (!result.differing().isEmpty()) {
      printError(
          "these conversations differ from the export: " + String.join(", ", result.differing()));
      return ExitStatus.FAILED;
    }
    return 0;
  }

  /// Returns the problems that prevent the import, with or without `--yes`.
  private List<String> errors(Importer importer) {
    List<String> errors = new ArrayList<>(importer.lackOfSpace().stream().toList());
    if (fetchFiles && !skipFiles && importer.filesTooLate() > 0) {
      errors.add(
          "it is too late for %d files: an earlier import stored their messages without attachments, and imported messages cannot be changed. If the earlier import is unfinished, run `import --abandon` and then this command again; otherwise import into a new cluster. To continue without these files, add --skip-files"
              .formatted(importer.filesTooLate()));
    }
    return errors;
  }

  /// Returns warnings about data that the import would expose or lose. A warning is omitted if the
  /// operator has accepted that risk with an option such as `--skip-files`.
  private List<String> risks(Importer importer) throws IOException, InterruptedException {
    List<String> risks = new ArrayList<>();
    Optional<String> registration = importer.openRegistration();
    if (registration.isPresent() && !allowOpenRegistration) {
      risks.add(
          "registration is %s, so anyone who can reach a server could sign up and read the public rooms. Run `%s` first, or add --allow-open-registration"
              .formatted(registration.get(), PrintedCommand.of(spec, "registration team")));
    }
    if (importer.filesNotDownloaded() > 0 && !skipFiles) {
      risks.add(
          (fetchFiles
                  ? "%d linked files could not be downloaded, and cannot be added after the import. Run the command again (with a new export if the links have expired), or add --skip-files to import without these files"
                  : "%d linked files are not downloaded, and cannot be added after the import. Add --fetch-files to download them, or --skip-files to import without them")
              .formatted(importer.filesNotDownloaded()));
    }
    return risks;
  }

  private void printSection(String heading, List<String> lines) {
    if (!lines.isEmpty()) {
      printLine(heading);
      lines.forEach(spec.commandLine().getOut()::println);
    }
  }

  private void printTable(Map<String, Long> planned, Map<String, Long> stored) {
    printLine(
        ROW.formatted("", "in the export", stored.isEmpty() ? "" : "in the cluster")
            .stripTrailing());
    planned.forEach((label, count) ->
        printLine(
            ROW.formatted(label, count, Objects.toString(stored.get(label), "")).stripTrailing()));
  }

  /// Shows progress and the remaining time. Updates in place on a terminal, and otherwise prints a
  /// line for every 10%.
  private static final class ProgressBar implements LongConsumer {
    private final int steps = StandardOutput.isTerminal() ? 100 : 10;
    private final long begunNanos = System.nanoTime();
    private final long total;
    private final PrintWriter err;
    private long done;

    ProgressBar(long total, PrintWriter err) {
      this.total = total;
      this.err = TerminalWriter.unfiltered(err);
    }

    @Override
    public void accept(long more) {
      done = Math.min(total, done + more);
      if (more > 0 && done * steps / total != (done - more) * steps / total) {
        long leftMs =
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos) * (total - done) / done;
        err.printf(
            "[%-20s] %d of %d messages, %s left  %s",
            "#".repeat((int) (20 * done / total)),
            done,
            total,
            HumanUnits.span(leftMs),
            StandardOutput.isTerminal() && done < total ? "\r" : "\n");
        err.flush();
      }
    }
  }
}

package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.UserAdmin;
import holdfast.console.TerminalSanitizer;
import holdfast.operate.OperatorClient;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `user files` command: shows what takes the space for files, and deletes files.
@Command(
    name = "files",
    description = {
      "Show who uses the space for files, list files, or delete them.",
      "With NAME, --before or --file it lists the files that match all of them. Messages stay when "
          + "their files are deleted. Backups keep the files that they have."
    })
final class UserFilesCommand extends ConfiguredCommand {
  @Parameters(arity = "0..1", paramLabel = "NAME", description = "Only files of this account.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--before",
      paramLabel = "DATE",
      description = "Only files sent before this day, as in 2026-01-31 (UTC).")
  private Optional<LocalDate> before = Optional.empty();

  @Option(names = "--file", paramLabel = "ID", description = "Only the file with this ID.")
  private Optional<String> file = Optional.empty();

  @Option(names = "--delete", description = "Delete these files from all servers.")
  private boolean delete;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    if (name.isEmpty() && before.isEmpty() && file.isEmpty()) {
      if (delete) {
        throw new ParameterException(spec.commandLine(), "--delete needs NAME, --before or --file");
      }
      printUsage();
      return 0;
    }
    OkPayload.StoredFiles first = ask(page(Optional.empty()), OkPayload.StoredFiles.class);
    String total = total(first.count().orElseThrow(), first.bytes().orElseThrow());
    if (!delete || first.files().isEmpty()) {
      forEachPage(first, (_, files) -> files.forEach(this::print));
      say(total);
      return 0;
    }
    if (!yes && !isConfirmed("delete %s permanently".formatted(total))) {
      return ExitStatus.FAILED;
    }
    forEachPage(first, UserFilesCommand::remove);
    say("deleted " + total);
    return 0;
  }

  private void printUsage() throws Exception {
    OkPayload.FileUsage usage =
        ask(new UserAdmin.FileUsage(OperatorClient.repeatable()), OkPayload.FileUsage.class);
    for (OkPayload.AccountUsage account : usage.accounts()) {
      say("%-32s  %s".formatted(account.username(), total(account.count(), account.bytes())));
    }
    say(
        "%s in all; files.limit is %s"
            .formatted(total(usage.count(), usage.bytes()), HumanUnits.size(usage.limit())));
  }

  private static String total(long count, long bytes) {
    return "%d file%s (%s)".formatted(count, count == 1 ? "" : "s", HumanUnits.size(bytes));
  }

  private void print(OkPayload.StoredFileInfo stored) {
    say(
        "%s  %s  %5s  %s to %s  %s"
            .formatted(
                stored.file(),
                HumanUnits.utc(stored.time()),
                HumanUnits.size(stored.bytes()),
                stored.sender(),
                stored.conversation().orElse("?"),
                TerminalSanitizer.line(stored.name().orElse(""))));
  }

  private static void remove(OperatorClient client, List<OkPayload.StoredFileInfo> files)
      throws Exception {
    List<String> ids = files.stream().map(OkPayload.StoredFileInfo::file).toList();
    client.ask(
        new UserAdmin.RemoveFiles(OperatorClient.repeatable(), ids), OkPayload.Written.class);
  }

  private interface PageAction {
    void run(OperatorClient client, List<OkPayload.StoredFileInfo> files) throws Exception;
  }

  private void forEachPage(OkPayload.StoredFiles first, PageAction action) throws Exception {
    try (OperatorClient client = client()) {
      OkPayload.StoredFiles page = first;
      while (!page.files().isEmpty()) {
        action.run(client, page.files());
        if (page.next().isEmpty()) {
          return;
        }
        page = client.ask(page(page.next()), OkPayload.StoredFiles.class);
      }
    }
  }

  private UserAdmin.StoredFiles page(Optional<String> next) {
    return new UserAdmin.StoredFiles(
        OperatorClient.repeatable(),
        name.map(UserCommand::account),
        before.map(day -> day.atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli()),
        file,
        next);
  }
}

package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.UserAdmin;
import holdfast.console.TerminalSanitizer;
import holdfast.console.TextTable;
import holdfast.operate.HumanUnits;
import holdfast.operate.OperatorClient;
import java.io.PrintWriter;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The files that `user files` lists or deletes.
final class FileSelection {
  @Parameters(arity = "0..1", paramLabel = "NAME", description = "Only files of this account.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--before",
      paramLabel = "DATE",
      description = "Only files sent before this day, such as 2026-01-31 (UTC).")
  private Optional<LocalDate> before = Optional.empty();

  @Option(names = "--file", paramLabel = "ID", description = "Only the file with this ID.")
  private Optional<String> file = Optional.empty();

  /// Processes one page of files.
  interface PageAction {
    void run(List<OkPayload.StoredFileInfo> files) throws Exception;
  }

  boolean hasFilter() {
    return name.isPresent() || before.isPresent() || file.isPresent();
  }

  /// Returns the request for the page at the cursor `next`, or for the first page if `next` is
  /// empty.
  UserAdmin.StoredFiles request(Optional<String> next) {
    return new UserAdmin.StoredFiles(
        OperatorClient.idempotentHeader(),
        name.map(UserCommand::account),
        before.map(day -> day.atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli()),
        file,
        next);
  }

  /// Runs `action` on `first` and on all following pages, which hold successively older files.
  void forEachPage(OperatorClient client, OkPayload.StoredFiles first, PageAction action)
      throws Exception {
    OkPayload.StoredFiles page = first;
    while (!page.files().isEmpty()) {
      action.run(page.files());
      if (page.next().isEmpty()) {
        return;
      }
      page = client.ask(request(page.next()), OkPayload.StoredFiles.class);
    }
  }

  static String total(long count, long bytes) {
    return "%d file%s (%s)".formatted(count, count == 1 ? "" : "s", HumanUnits.size(bytes));
  }

  static void print(OkPayload.FileUsage usage, PrintWriter out) {
    for (OkPayload.AccountUsage account : usage.accounts()) {
      out.printf("%-32s  %s%n", account.username(), total(account.count(), account.bytes()));
    }
    long unlisted =
        usage.count() - usage.accounts().stream().mapToLong(OkPayload.AccountUsage::count).sum();
    if (unlisted > 0) {
      out.println("accounts that use less space have " + TextTable.count(unlisted, "more file"));
    }
    out.printf(
        "%s in total; files.limit is %s%n",
        total(usage.count(), usage.bytes()), HumanUnits.size(usage.limit()));
    out.flush();
  }

  static void print(List<OkPayload.StoredFileInfo> files, PrintWriter out) {
    for (OkPayload.StoredFileInfo stored : files) {
      out.printf(
          "%s  %s  %5s  %s to %s  %s%n",
          stored.file(),
          HumanUnits.utc(stored.time()),
          HumanUnits.size(stored.bytes()),
          stored.sender(),
          stored.conversation().orElse("?") + (stored.onHold() ? " (on hold)" : ""),
          TerminalSanitizer.line(stored.name().orElse("")));
    }
  }
}

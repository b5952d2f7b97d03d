package holdfast.command;

import holdfast.api.NameSyntax;
import holdfast.importexport.MattermostWriter;
import holdfast.operate.ExitStatus;
import holdfast.storage.restore.BackupChecksum;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.Directories;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `export` command: converts an existing or a fresh backup to Mattermost's bulk format.
@Command(
    name = "export",
    description = "Write all conversations and files to DIR, in Mattermost's bulk format.",
    footer = {
      "",
      "The export includes private rooms and direct messages, but no password hashes or secrets. Only you can read the directory.",
      "With --room, it has only those rooms, and only the accounts that are members, or have written or reacted there.",
      "Exit status: 0 complete, 1 failed or files are missing.",
      "Examples: export chat        export --backup monday.backup chat        export --room legal case"
    },
    mixinStandardHelpOptions = true)
final class ExportCommand extends ConfiguredCommand {
  @Parameters(paramLabel = "DIR", description = "Directory to create; it must not exist.")
  private Path directory;

  @Option(
      names = {"--backup", "--from"},
      paramLabel = "FILE",
      description = "Export this backup instead of the running cluster.")
  private Optional<Path> backup = Optional.empty();

  @Option(
      names = "--room",
      paramLabel = "#ROOM",
      description = "Export only this room. Can be repeated.")
  private List<String> rooms = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    List<String> chosen = rooms.stream().map(UserCommand::room).map(NameSyntax::fold).toList();
    if (Files.exists(directory)) {
      throw new IOException(directory + " already exists: choose another name");
    }
    OwnerOnly.createDirectories(directory);
    Path scratch = directory.resolve("backup.part");
    try {
      Path source = backup.orElse(scratch.resolve("backup"));
      if (backup.isEmpty() && !download(source)) {
        return ExitStatus.FAILED;
      }
      var mismatch = backup.map(BackupChecksum::compare).filter(BackupChecksum::failed);
      mismatch.ifPresent(checksum -> printError(checksum.text()));
      MattermostWriter.Summary written = MattermostWriter.write(source, directory, chosen);
      printLine(
          "%s: %d accounts, %d rooms, %d messages and %d files"
              .formatted(
                  directory,
                  written.accounts(),
                  written.rooms(),
                  written.messages(),
                  written.files()));
      if (!written.changes().isEmpty()) {
        printLine("Changed so that Mattermost accepts it:");
        written.changes().forEach(spec.commandLine().getOut()::println);
      }
      if (written.missingFiles() > 0) {
        printError("incomplete: the backup lacks %d files".formatted(written.missingFiles()));
      }
      return written.missingFiles() > 0 ? ExitStatus.FAILED : 0;
    } catch (DiskFailedException e) {
      throw new IOException(
          "cannot read the backup: %s. `restore` can salvage its rows".formatted(e.getMessage()),
          e);
    } finally {
      Directories.deleteRecursively(
          Files.exists(directory.resolve("import.jsonl")) ? scratch : directory);
    }
  }

  /// Makes a backup, so that the export is a consistent snapshot of the cluster. Returns true if
  /// the backup file was created.
  private boolean download(Path file) throws IOException {
    OwnerOnly.createDirectories(file.getParent());
    String[] arguments = withOptions("backup", file.toString());
    CommandLine line = HoldfastCommand.commandLine(arguments);
    StringWriter printed = new StringWriter();
    line.setOut(new PrintWriter(printed)).setErr(spec.commandLine().getErr());
    if (line.execute(arguments) != 0) {
      printed.toString().lines().forEach(this::printLine);
    }
    return Files.exists(file);
  }
}

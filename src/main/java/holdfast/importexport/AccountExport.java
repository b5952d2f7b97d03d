package holdfast.importexport;

import static holdfast.api.RequestHeader.PLAIN;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.FileInfo;
import holdfast.api.UserAdmin;
import holdfast.chat.model.StoredFile;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.FileDownloads;
import holdfast.operate.OperatorClient;
import holdfast.storage.FileDirectory;
import holdfast.util.Directories;
import holdfast.util.OwnerOnly;
import holdfast.wire.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.databind.json.JsonMapper;

/// Writes one account's data as JSON lines: the account, its messages, and the files that it sent.
public final class AccountExport {
  /// The number of files that are downloaded at a time, which bounds the temporary disk space.
  private static final int BATCH_FILES = 16;

  private final ServerConfig config;
  private final PrintWriter out;
  private final Optional<Path> directory;
  private final List<FileInfo> sent = new ArrayList<>();
  private final Map<String, StoredFile> stored = new HashMap<>();
  private final boolean ownOnly;

  /// The account's current name, which the first page tells.
  private String self = "";

  private long messages;
  private long files;

  /// What an export has written.
  ///
  /// @param missingFiles the files whose content is on no reachable server
  public record Summary(long messages, long files, long missingFiles) {}

  private record Line(String type, @JsonUnwrapped Object content) {}

  /// @param directory is created for the files; without it, their lines have the content in base64
  /// @param ownOnly whether to leave out other accounts' messages and reactions
  public AccountExport(
      ServerConfig config, PrintWriter out, Optional<Path> directory, boolean ownOnly) {
    this.ownOnly = ownOnly;
    this.config = config;
    this.out = out;
    this.directory = directory;
  }

  /// Writes everything. If a server fails while it sends messages, the export continues on another,
  /// because a page cursor is valid on all of them.
  public Summary write(OperatorClient client, String username)
      throws IOException, ConfigException, InterruptedException {
    Optional<String> next = Optional.empty();
    Optional<String> nextPreferences = Optional.empty();
    do {
      OkPayload.Exported page =
          client.ask(
              new UserAdmin.ExportAccount(PLAIN, username, next, nextPreferences, ownOnly),
              OkPayload.Exported.class);
      writePage(page);
      nextPreferences = page.nextPreferences();
      next = nextPreferences.isPresent() ? Optional.empty() : page.next();
    } while (next.isPresent() || nextPreferences.isPresent());
    if (!sent.isEmpty()) {
      writeFiles();
    }
    return new Summary(messages, files, sent.size() - files);
  }

  private void writePage(OkPayload.Exported page) throws IOException {
    self = page.account().map(OkPayload.ExportedAccount::username).orElse(self);
    page.account().ifPresent(account -> writeLine("account", account));
    for (OkPayload.FoundMessage found : page.messages()) {
      boolean isOwn = found.message().sender().equals(self);
      if (ownOnly && !isOwn) {
        // An older server ignores the field that it does not know.
        throw new IOException(
            "a server sent a message that is not by %s; --own needs release 1.6 on all servers"
                .formatted(self));
      }
      writeLine("message", found);
      messages++;
      if (isOwn) {
        found.message().files().stream().filter(file -> !file.removed()).forEach(sent::add);
      }
    }
    page.files().stream()
        .flatMap(key -> StoredFile.ofKey(key).stream())
        .forEach(file -> stored.put(file.id(), file));
  }

  private void writeLine(String type, Object content) {
    out.println(new String(Json.write(new Line(type, content)), StandardCharsets.UTF_8));
  }

  private void writeFiles() throws IOException, ConfigException, InterruptedException {
    FileDownloads downloads =
        new FileDownloads(
            config,
            OperatorClient.requireStatus(config).responses().stream()
                .map(ClusterStatus.Response::member)
                .toList());
    Path scratch =
        directory.isPresent()
            ? Files.createTempDirectory(OwnerOnly.createDirectories(directory.get()), "partial")
            : Files.createTempDirectory("holdfast-export");
    FileDirectory local = new FileDirectory(scratch);
    try {
      for (List<FileInfo> batch :
          sent.stream().gather(Gatherers.windowFixed(BATCH_FILES)).toList()) {
        downloads.fetch(batch.stream().flatMap(file -> stored(file).stream()).toList(), local);
        for (FileInfo file : batch) {
          writeFile(file, stored(file).filter(local::has).map(local::path));
        }
      }
    } finally {
      Directories.deleteRecursively(scratch);
    }
  }

  private Optional<StoredFile> stored(FileInfo file) {
    return Optional.ofNullable(stored.get(file.file()));
  }

  /// Writes the line of a file, and moves or deletes the downloaded `content`.
  private void writeFile(FileInfo file, Optional<Path> content) throws IOException {
    try (JsonGenerator line =
        JsonMapper.shared()
            .writer()
            .without(StreamWriteFeature.AUTO_CLOSE_TARGET)
            .createGenerator(out)) {
      line.writeStartObject()
          .writeStringProperty("type", "file")
          .writeStringProperty("file", file.file())
          .writeStringProperty("name", file.name());
      if (content.isEmpty()) {
        line.writeBooleanProperty("missing", true);
      } else if (directory.isPresent()) {
        String name = Texts.fileName(file.name(), MattermostWriter.FILE_NAME_CHARACTERS_MAX);
        Path own = OwnerOnly.createDirectories(directory.get().resolve(Long.toString(++files)));
        Files.move(content.get(), own.resolve(name));
        line.writeStringProperty("path", directory.get().getFileName() + "/" + files + "/" + name);
      } else {
        try (InputStream in = Files.newInputStream(content.get())) {
          line.writeName("data").writeBinary(in, Math.toIntExact(file.size()));
        }
        Files.delete(content.get());
        files++;
      }
      line.writeEndObject();
    }
    out.println();
  }
}

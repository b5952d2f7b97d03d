package holdfast.migration;

import holdfast.chat.model.StoredFile;
import holdfast.migration.Workspace.FileRef;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/// The contents of attached files: from the export, or downloaded into a folder.
final class ExportFiles {
  private static final Duration CONNECT_MAX = Duration.ofSeconds(10);
  private static final Duration DOWNLOAD_MAX = Duration.ofMinutes(10);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);
  private static final int ATTEMPTS_MAX = 3;
  private static final int HEAD_BYTES = 256;
  private static final Pattern PAGE = Pattern.compile("(?i)\\W{0,200}<(!doctype html|html)");

  private final Archive archive;
  private final Path downloads;

  ExportFiles(Archive archive, Path downloads) {
    this.archive = archive;
    this.downloads = downloads;
  }

  private Path download(FileRef file) {
    return downloads.resolve(Long.toHexString(Workspace.hash(file.url())));
  }

  InputStream open(FileRef file) throws IOException {
    return file.entry().isEmpty()
        ? Files.newInputStream(download(file))
        : archive.read(file.entry());
  }

  long size(FileRef file) throws IOException {
    return file.entry().isEmpty() ? Files.size(download(file)) : archive.size(file.entry());
  }

  /// Returns why a file cannot be imported, or empty.
  Optional<String> fault(FileRef file) throws IOException {
    if (file.entry().isEmpty() && !Files.exists(download(file))) {
      return Optional.of(
          file.url().isEmpty()
              ? "files that the export does not contain"
              : "files that are only links, and were not downloaded (--fetch-files)");
    }
    if (size(file) < 1 || size(file) > StoredFile.BYTES_MAX) {
      return Optional.of(
          "files that are empty or larger than " + (StoredFile.BYTES_MAX >> 20) + " MiB");
    }
    if (file.url().isEmpty() || file.name().matches("(?i).*\\.(x?html?|txt)")) {
      return Optional.empty();
    }
    try (InputStream in = open(file)) {
      return PAGE.matcher(new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1))
              .lookingAt()
          ? Optional.of("files that are a sign-in page instead of their content")
          : Optional.empty();
    }
  }

  /// Refuses a file that is damaged in the export.
  void verify(FileRef file) throws IOException {
    if (!file.entry().isEmpty()) {
      archive.verify(file.entry());
    }
  }

  /// Downloads the linked files that the folder lacks. One that fails stays missing.
  void fetchAll(Workspace workspace) throws IOException, InterruptedException {
    OwnerOnly.createDirectories(downloads);
    try (HttpClient http =
        HttpClient.newBuilder()
            .connectTimeout(CONNECT_MAX)
            .followRedirects(HttpClient.Redirect.NORMAL)
            .build()) {
      workspace.forEachPost(post -> {
        for (FileRef file : post.files()) {
          if (file.entry().isEmpty()
              && file.url().startsWith("http")
              && !Files.exists(download(file))) {
            fetch(http, file);
          }
        }
      });
    }
  }

  private void fetch(HttpClient http, FileRef file) throws IOException, InterruptedException {
    Path part = downloads.resolve("part");
    for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      Files.deleteIfExists(part);
      int status;
      try {
        HttpRequest request = HttpRequest.newBuilder(URI.create(file.url())).build();
        status =
            http.sendAsync(
                    request, BodyHandlers.limiting(BodyHandlers.ofFile(part), StoredFile.BYTES_MAX))
                .get(DOWNLOAD_MAX.toSeconds(), TimeUnit.SECONDS)
                .statusCode();
      } catch (ExecutionException | TimeoutException | IllegalArgumentException e) {
        // The plan reports the file. The exception is not shown, since it may contain the token.
        return;
      }
      if (status == HttpURLConnection.HTTP_OK) {
        Files.move(part, download(file));
        if (fault(file).isPresent()) {
          Files.delete(download(file));
        }
      }
      // Only "too many requests" and errors of the server may pass.
      if (status != 429 && status < HttpURLConnection.HTTP_INTERNAL_ERROR) {
        return;
      }
      Thread.sleep(RETRY_PAUSE.multipliedBy(attempt));
    }
  }
}

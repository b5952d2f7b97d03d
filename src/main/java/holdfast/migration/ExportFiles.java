package holdfast.migration;

import holdfast.chat.model.StoredFile;
import holdfast.migration.Workspace.FileRef;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/// The contents of attached files: from the export, or downloaded into a folder.
final class ExportFiles {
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
  void fetchAll(Workspace workspace, Downloader downloader)
      throws IOException, InterruptedException {
    OwnerOnly.createDirectories(downloads);
    Path part = downloads.resolve("part");
    workspace.forEachPost(post -> {
      for (FileRef file : post.files()) {
        if (file.entry().isEmpty()
            && !Files.exists(download(file))
            && downloader.download(file.url(), part)) {
          Files.move(part, download(file));
          if (fault(file).isPresent()) {
            Files.delete(download(file));
          }
        }
      }
    });
  }
}

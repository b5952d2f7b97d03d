package holdfast.importexport;

import holdfast.chat.model.StoredFile;
import holdfast.importexport.Workspace.FileRef;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/// Provides the content of attached files and avatars, from the export or from a download
/// directory.
final class ExportFiles {
  private static final Pattern HTML_PAGE =
      Pattern.compile(
          "(?i)(?:[^\\w<]++|<[!?](?:--|xml)[^>]*+>)*+<(?:!doctype\\s++html|html|head|body)\\b");

  private static final Pattern TEXT_FILE_NAME = Pattern.compile("(?is).*\\.(x?html?|txt)");

  /// Why a file cannot be imported.
  enum Fault {
    MISSING("files that the export does not contain"),
    NOT_DOWNLOADED("linked files that were not downloaded"),
    BAD_SIZE("files that are empty or larger than " + (StoredFile.BYTES_MAX >> 20) + " MiB"),
    SIGN_IN_PAGE("files that contain a sign-in page instead of their content");

    final String description;

    Fault(String description) {
      this.description = description;
    }
  }

  private final Archive archive;
  private final Path downloads;

  ExportFiles(Archive archive, Path downloads) {
    this.archive = archive;
    this.downloads = downloads;
  }

  private Path download(FileRef file) {
    return downloads.resolve(Long.toHexString(Workspace.hash(file.url())));
  }

  boolean isDownloaded(FileRef file) {
    return !file.url().isEmpty() && Files.exists(download(file));
  }

  InputStream open(FileRef file) throws IOException {
    return isDownloaded(file) ? Files.newInputStream(download(file)) : archive.read(file.entry());
  }

  long size(FileRef file) throws IOException {
    return isDownloaded(file) ? Files.size(download(file)) : archive.size(file.entry());
  }

  /// Returns why a file cannot be imported, or empty if it can.
  Optional<Fault> fault(FileRef file) throws IOException {
    if (file.entry().isEmpty() && !isDownloaded(file)) {
      if (file.url().isEmpty()) {
        return Optional.of(Fault.MISSING);
      }
      return Optional.of(
          file.statedSize() > StoredFile.BYTES_MAX ? Fault.BAD_SIZE : Fault.NOT_DOWNLOADED);
    }
    if (size(file) < 1 || size(file) > StoredFile.BYTES_MAX) {
      return Optional.of(Fault.BAD_SIZE);
    }
    return isSignInPage(file) ? Optional.of(Fault.SIGN_IN_PAGE) : Optional.empty();
  }

  /// Returns whether the file contains Slack's sign-in page, which Slack serves when a link has no
  /// valid token.
  ///
  /// Any HTML content is taken to be that page. To avoid rejecting an HTML file that a user really
  /// uploaded, the content is examined only if the file's size differs from the size recorded in
  /// the export. If no size is recorded, every linked file is examined unless its name has an HTML
  /// or text extension.
  private boolean isSignInPage(FileRef file) throws IOException {
    boolean isSuspect =
        file.statedSize() > 0
            ? file.statedSize() != size(file)
            : !file.url().isEmpty() && !TEXT_FILE_NAME.matcher(file.name()).matches();
    return isSuspect
        && HTML_PAGE
            .matcher(isDownloaded(file) ? Archive.head(open(file)) : archive.head(file.entry()))
            .lookingAt();
  }

  /// Throws an exception if the export's copy of the file is corrupt. Downloaded files are not
  /// checked.
  void verify(FileRef file) throws IOException {
    if (!isDownloaded(file)) {
      archive.verify(file.entry());
    }
  }

  /// Returns an image as a base64 avatar, or empty if it is unavailable or unusable.
  Optional<String> avatar(FileRef image) throws IOException {
    if (fault(image).isPresent() || size(image) > Avatars.FILE_BYTES_MAX) {
      return Optional.empty();
    }
    verify(image);
    try (InputStream in = open(image)) {
      return Avatars.convert(in.readNBytes(Avatars.FILE_BYTES_MAX));
    }
  }

  /// Downloads the linked files and avatars that are not available yet. Failed downloads are
  /// skipped.
  void fetchAll(Workspace workspace, Downloader downloader)
      throws IOException, InterruptedException {
    OwnerOnly.createDirectories(downloads);
    workspace.forEachPost(post -> {
      for (FileRef file : post.files()) {
        fetch(file, downloader);
      }
    });
    for (Workspace.Person person : workspace.people.values()) {
      if (person.avatar().isPresent()) {
        fetch(person.avatar().get(), downloader);
      }
    }
  }

  private void fetch(FileRef file, Downloader downloader) throws IOException, InterruptedException {
    Path part = downloads.resolve("part");
    boolean isWanted =
        fault(file)
            .filter(it -> it == Fault.NOT_DOWNLOADED || it == Fault.SIGN_IN_PAGE)
            .isPresent();
    if (isWanted && !isDownloaded(file) && downloader.download(file.url(), part)) {
      Files.move(part, download(file));
      // Delete a bad download, so that the next run retries it.
      if (isSignInPage(file) || (size(file) == 0 && file.statedSize() > 0)) {
        Files.delete(download(file));
      }
    }
  }
}

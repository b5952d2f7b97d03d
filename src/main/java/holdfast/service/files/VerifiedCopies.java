package holdfast.service.files;

import holdfast.chat.model.StoredFile;
import holdfast.storage.FileDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.attribute.FileTime;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/// Remembers which local files have passed a SHA-256 check in this process and have not been
/// modified since. Thread-safe.
final class VerifiedCopies {
  /// Maximum number of entries. The least recently used copy is evicted, and verified again on its
  /// next use.
  private static final int COPIES_MAX = 16_384;

  private final FileDirectory directory;

  /// The modification time of each copy when it was verified. Guarded by `this`.
  private final SequencedMap<StoredFile, FileTime> copies = new LinkedHashMap<>();

  VerifiedCopies(FileDirectory directory) {
    this.directory = directory;
  }

  void add(StoredFile file) throws IOException {
    modified(file).ifPresent(time -> put(file, time));
  }

  boolean contains(StoredFile file) throws IOException {
    return modified(file).filter(time -> touch(file, time)).isPresent();
  }

  private synchronized void put(StoredFile file, FileTime modified) {
    copies.putLast(file, modified);
    if (copies.size() > COPIES_MAX) {
      copies.pollFirstEntry();
    }
  }

  private synchronized boolean touch(StoredFile file, FileTime modified) {
    return modified.equals(copies.get(file)) && copies.putLast(file, modified) != null;
  }

  private Optional<FileTime> modified(StoredFile file) throws IOException {
    try {
      return directory.has(file)
          ? Optional.of(Files.getLastModifiedTime(directory.path(file)))
          : Optional.empty();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }
}

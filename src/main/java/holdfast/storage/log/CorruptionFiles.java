package holdfast.storage.log;

import holdfast.util.Directories;
import holdfast.util.DurableFiles;
import holdfast.util.OwnerOnly;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;

/// The files that record corruption of the log:
///
/// - `log/doubt-TERM` is an empty marker file. It means that acknowledged entries up to that term
///   may be lost.
/// - `log-damaged/` is the quarantine directory for dropped records and files. Only an operator
///   deletes it.
final class CorruptionFiles {
  private static final String LOST_TAIL_PREFIX = "doubt-";
  private static final String QUARANTINE = "log-damaged";

  private final Path log;
  private final Path quarantineDirectory;

  /// False once the quarantine directory is known not to exist. This spares a healthy server from
  /// checking the disk on every call. Guarded by `this`.
  private boolean mayHaveQuarantine = true;

  /// @param log the log directory
  CorruptionFiles(Path log) {
    this.log = log;
    this.quarantineDirectory = log.resolveSibling(QUARANTINE);
  }

  /// Returns the highest term that has a marker file, or 0 if there is none.
  long lostTailTerm() throws IOException {
    return markers().stream()
        .mapToLong(marker ->
            Long.parseLong(marker.getFileName().toString().substring(LOST_TAIL_PREFIX.length())))
        .max()
        .orElse(0);
  }

  void markLostTail(long term) throws IOException {
    OwnerOnly.createFile(log.resolve(LOST_TAIL_PREFIX + term));
    DurableFiles.sync(log);
  }

  void clearLostTail() throws IOException {
    for (Path marker : markers()) {
      Files.delete(marker);
    }
    DurableFiles.sync(log);
  }

  private List<Path> markers() throws IOException {
    return Directories.list(log).stream()
        .filter(file -> file.getFileName().toString().matches(LOST_TAIL_PREFIX + "[0-9]{1,18}"))
        .toList();
  }

  /// Returns the quarantine directory, if it exists.
  synchronized Optional<Path> quarantineDirectory() {
    mayHaveQuarantine = mayHaveQuarantine && Files.exists(quarantineDirectory);
    return Optional.of(quarantineDirectory).filter(_ -> mayHaveQuarantine);
  }

  /// Saves the tail of `file` in the quarantine directory, before it is erased.
  void quarantine(LogFile file, LogTail tail) throws IOException {
    Path copy = quarantinePath(file.path.getFileName() + "-at-" + tail.offset());
    OwnerOnly.createFile(copy);
    try (FileOutputStream out = new FileOutputStream(copy.toFile())) {
      out.write(tail.written());
      out.getFD().sync();
    }
    DurableFiles.sync(quarantineDirectory);
  }

  /// Saves `file` in the quarantine directory, before it is deleted.
  void quarantine(LogFile file) throws IOException {
    Path copy = quarantinePath(file.path.getFileName().toString());
    Files.deleteIfExists(copy);
    try {
      Files.createLink(copy, file.path);
    } catch (UnsupportedOperationException | IOException e) {
      // The file system does not support hard links.
      Files.copy(file.path, copy, StandardCopyOption.COPY_ATTRIBUTES);
      try (FileOutputStream out = new FileOutputStream(copy.toFile(), true)) {
        out.getFD().sync();
      }
    }
    DurableFiles.sync(quarantineDirectory);
  }

  private Path quarantinePath(String name) throws IOException {
    OwnerOnly.createDirectories(quarantineDirectory);
    synchronized (this) {
      mayHaveQuarantine = true;
    }
    DurableFiles.sync(quarantineDirectory.getParent());
    return quarantineDirectory.resolve(name);
  }
}

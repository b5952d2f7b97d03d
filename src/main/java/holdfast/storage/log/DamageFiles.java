package holdfast.storage.log;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.OwnerOnly;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The files that record corruption of the log:
///
/// - `log/doubt-TERM` is an empty marker file. It means that acknowledged entries up to that term
///   may be lost.
/// - `log-damaged/` is the quarantine directory for dropped records and files. Only an operator
///   deletes it.
final class DamageFiles {
  private static final String DOUBT = "doubt-";
  private static final String EVIDENCE = "log-damaged";

  private final Path log;
  private final Path evidence;

  /// False once the quarantine directory is known not to exist, which saves a healthy server a disk
  /// access. Guarded by `this`.
  private boolean mayHaveEvidence = true;

  /// @param log the log directory
  DamageFiles(Path log) {
    this.log = log;
    this.evidence = log.resolveSibling(EVIDENCE);
  }

  /// Returns the highest term that has a marker file, or 0 if there is none.
  long doubtTerm() throws IOException {
    return marks().stream()
        .mapToLong(mark -> Long.parseLong(mark.getFileName().toString().substring(DOUBT.length())))
        .max()
        .orElse(0);
  }

  void markDoubt(long term) throws IOException {
    OwnerOnly.createFile(log.resolve(DOUBT + term));
    DataDirectory.sync(log);
  }

  void clearDoubt() throws IOException {
    for (Path mark : marks()) {
      Files.delete(mark);
    }
    DataDirectory.sync(log);
  }

  private List<Path> marks() throws IOException {
    try (Stream<Path> all = Files.list(log)) {
      return all.filter(file -> file.getFileName().toString().matches(DOUBT + "[0-9]{1,18}"))
          .toList();
    }
  }

  /// Returns the quarantine directory, if it exists.
  synchronized Optional<Path> evidence() {
    mayHaveEvidence = mayHaveEvidence && Files.exists(evidence);
    return Optional.of(evidence).filter(_ -> mayHaveEvidence);
  }

  /// Saves the tail of `file` in the quarantine directory, before it is erased.
  void keep(LogFile file, LogTail tail) throws IOException {
    Path kept = placeFor(file.path.getFileName() + "-at-" + tail.offset());
    OwnerOnly.createFile(kept);
    try (FileOutputStream out = new FileOutputStream(kept.toFile())) {
      out.write(tail.written());
      out.getFD().sync();
    }
    DataDirectory.sync(evidence);
  }

  /// Saves `file` in the quarantine directory, before it is deleted.
  void keep(LogFile file) throws IOException {
    Path kept = placeFor(file.path.getFileName().toString());
    Files.deleteIfExists(kept);
    try {
      Files.createLink(kept, file.path);
    } catch (UnsupportedOperationException | IOException e) {
      // The file system does not support hard links.
      Files.copy(file.path, kept, StandardCopyOption.COPY_ATTRIBUTES);
      try (FileOutputStream out = new FileOutputStream(kept.toFile(), true)) {
        out.getFD().sync();
      }
    }
    DataDirectory.sync(evidence);
  }

  private Path placeFor(String name) throws IOException {
    OwnerOnly.createDirectories(evidence);
    synchronized (this) {
      mayHaveEvidence = true;
    }
    DataDirectory.sync(evidence.getParent());
    return evidence.resolve(name);
  }
}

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

/// What a data directory remembers of damage in its log:
///
/// - `log/doubt-TERM`, an empty file, says that acknowledged entries up to that term may be lost.
/// - `log-damaged/` has the dropped records and files. Only an operator deletes it.
final class DamageFiles {
  private static final String DOUBT = "doubt-";
  private static final String EVIDENCE = "log-damaged";

  private final Path log;
  private final Path evidence;

  /// Spares a healthy server the look at the disk. Guarded by `this`.
  private boolean mayHaveEvidence = true;

  /// @param log the folder of the log
  DamageFiles(Path log) {
    this.log = log;
    this.evidence = log.resolveSibling(EVIDENCE);
  }

  /// The highest term that is marked; 0: none.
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

  /// The folder of the evidence, while it exists.
  synchronized Optional<Path> evidence() {
    mayHaveEvidence = mayHaveEvidence && Files.exists(evidence);
    return Optional.of(evidence).filter(_ -> mayHaveEvidence);
  }

  /// Keeps the bytes of `file` that are about to be erased.
  void keep(LogFile file, LogTail tail) throws IOException {
    Path kept = placeFor(file.path.getFileName() + "-at-" + tail.offset());
    OwnerOnly.createFile(kept);
    try (FileOutputStream out = new FileOutputStream(kept.toFile())) {
      out.write(tail.written());
      out.getFD().sync();
    }
    DataDirectory.sync(evidence);
  }

  /// Keeps a file that is about to be deleted.
  void keep(LogFile file) throws IOException {
    Path kept = placeFor(file.path.getFileName().toString());
    Files.deleteIfExists(kept);
    try {
      Files.createLink(kept, file.path);
    } catch (UnsupportedOperationException | IOException e) {
      // A file system without links.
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

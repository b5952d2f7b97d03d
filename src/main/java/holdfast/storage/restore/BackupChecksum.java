package holdfast.storage.restore;

import holdfast.chat.model.Digest;
import holdfast.util.DurableFiles;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestInputStream;
import java.util.HexFormat;

/// The result of comparing a backup with its SHA-256, which `FILE.sha256` holds in the format of
/// `sha256sum`. That file is on disk before the backup gets its name. So a crash can leave a
/// checksum without a backup, but no backup with a missing or outdated checksum.
///
/// @param text the result, for the operator
public record BackupChecksum(Result result, String text) {
  private static final int HASH_DIGITS = 64;

  public enum Result {
    MATCH,
    NO_CHECKSUM,
    MISMATCH,
    UNREADABLE
  }

  /// Returns whether there is a checksum file that does not confirm the backup.
  public boolean failed() {
    return result == Result.MISMATCH || result == Result.UNREADABLE;
  }

  /// Returns the path of the checksum file of `backup`.
  public static Path fileOf(Path backup) {
    return Path.of(backup + ".sha256");
  }

  /// Compares `backup` with its checksum. Ignores the recorded name, so both files may be renamed.
  public static BackupChecksum compare(Path backup) {
    Path file = fileOf(backup);
    if (!Files.exists(file)) {
      return new BackupChecksum(
          Result.NO_CHECKSUM, "no checksum was compared: " + file + " does not exist");
    }
    try {
      return recorded(backup).equalsIgnoreCase(hash(backup))
          ? new BackupChecksum(Result.MATCH, "the backup matches the SHA-256 checksum in " + file)
          : new BackupChecksum(
              Result.MISMATCH,
              "%s does not match the SHA-256 checksum in %s: one of them has changed since it was written. Use another copy if you have one"
                  .formatted(backup, file));
    } catch (IOException e) {
      return new BackupChecksum(
          Result.UNREADABLE,
          "cannot compare %s with its checksum: %s".formatted(backup, FileOwner.describe(e)));
    }
  }

  /// Renames a backup within its directory. Its checksum is copied, because a new one would hide a
  /// change of the backup.
  public static void rename(Path backup, Path target) throws IOException {
    if (Files.exists(fileOf(backup))) {
      write(target, recorded(backup));
    }
    Files.move(backup, target, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.sync(target.toAbsolutePath().getParent());
    Files.deleteIfExists(fileOf(backup));
  }

  /// Writes and fsyncs the checksum file of a backup that does not have the name `backup` yet.
  static void write(Path backup, String hash) throws IOException {
    // `sha256sum` marks a line that has an escaped name with a leading backslash.
    String name = backup.getFileName().toString().replace("\\", "\\\\").replace("\n", "\\n");
    String line = (name.contains("\\") ? "\\" : "") + hash + "  " + name + "\n";
    Files.deleteIfExists(fileOf(backup));
    try (OutputStream out = OwnerOnly.newFile(fileOf(backup))) {
      out.write(line.getBytes(StandardCharsets.UTF_8));
    }
    DurableFiles.sync(fileOf(backup));
    DurableFiles.sync(backup.toAbsolutePath().getParent());
  }

  static String hash(Path file) throws IOException {
    try (var in = new DigestInputStream(Files.newInputStream(file), Digest.sha256())) {
      in.transferTo(OutputStream.nullOutputStream());
      return HexFormat.of().formatHex(in.getMessageDigest().digest());
    }
  }

  private static String recorded(Path backup) throws IOException {
    try (InputStream in = Files.newInputStream(fileOf(backup))) {
      String start = new String(in.readNBytes(HASH_DIGITS + 1), StandardCharsets.US_ASCII);
      return start.replace("\\", "").strip();
    }
  }
}

package holdfast.util;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Optional;

/// Reads hand-written text files, such as configuration files, secrets and passwords.
public final class TextFile {
  /// The maximum file size, in bytes.
  public static final long BYTES_MAX = 1L << 20;

  private TextFile() {}

  /// Reads the whole text, by the rules of [TextDecoder] for UTF-8.
  ///
  /// @throws NotTextException if it is too large, or not UTF-8
  public static String read(Path file, LinkOption... options) throws IOException {
    if (Files.size(file) > BYTES_MAX) {
      throw new NotTextException(
          "the file is larger than the limit of 1 MiB; check that the path is correct");
    }
    try (InputStream in = Files.newInputStream(file, options)) {
      return TextDecoder.decode(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (CharacterCodingException e) {
      throw new NotTextException("not UTF-8 text");
    }
  }

  /// Reads the lines that are not blank, without surrounding spaces.
  public static List<String> lines(Path file, LinkOption... options) throws IOException {
    return read(file, options).lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
  }

  /// Returns a warning if `file`, which contains a secret, is world-readable.
  public static Optional<String> exposureWarning(Path file) throws IOException {
    boolean posix = FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
    return posix && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)
        ? Optional.of(
            "%s contains a secret, but every user can read it: run `%s`"
                .formatted(file, FileOwner.closingCommand(file)))
        : Optional.empty();
  }

  /// Describes an invalid path. A common cause is a service without a locale: Java then accepts
  /// only ASCII file names.
  public static String invalidPathMessage(InvalidPathException e) {
    String charset = System.getProperty("sun.jnu.encoding", "UTF-8");
    String cause =
        charset.equals("UTF-8")
            ? ""
            : "; this process does not use a UTF-8 locale (file names are encoded as "
                + charset
                + "): start it with LC_ALL=C.UTF-8";
    return "not a path: " + e.getReason() + cause;
  }

  /// The file is too large, or not UTF-8.
  public static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1L;

    NotTextException(String message) {
      super(message);
    }
  }
}

package holdfast.util;

import ch.qos.logback.classic.Level;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// Prefixes log lines with their priority for the systemd journal (see sd-daemon(3)), so that
/// `journalctl -p warning` works. Used only if standard error is connected to the journal.
public final class JournalPriority {
  /// Whether standard error is connected to the journal.
  static final boolean IS_JOURNAL =
      isJournal(Optional.ofNullable(System.getenv("JOURNAL_STREAM")), Path.of("/proc/self/fd/2"));

  private JournalPriority() {}

  /// Returns whether `standardError` is the journal stream.
  ///
  /// @param stream the value of `JOURNAL_STREAM`: the device and inode numbers of that stream
  static boolean isJournal(Optional<String> stream, Path standardError) {
    if (stream.isEmpty()) {
      return false;
    }
    try {
      Map<String, Object> file = Files.readAttributes(standardError, "unix:dev,ino");
      return stream.get().equals(file.get("dev") + ":" + file.get("ino"));
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return false;
    }
  }

  /// Prefixes each line of `text` with the priority.
  static byte[] prefixed(byte[] text, Level level) {
    String prefix = "<" + priority(level) + ">";
    String lines = new String(text, StandardCharsets.UTF_8);
    return (prefix + lines.stripTrailing().replace("\n", "\n" + prefix) + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  /// Returns the prefix for a fatal error, or an empty string if the journal is not in use.
  public static String ofError() {
    return IS_JOURNAL ? "<" + priority(Level.ERROR) + ">" : "";
  }

  private static int priority(Level level) {
    return switch (level.toInt()) {
      case Level.ERROR_INT -> 3;
      case Level.WARN_INT -> 4;
      case Level.INFO_INT -> 6;
      default -> 7;
    };
  }
}

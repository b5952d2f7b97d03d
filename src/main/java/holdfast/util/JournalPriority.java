package holdfast.util;

import ch.qos.logback.classic.Level;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// The prefix by which systemd's journal knows how urgent a line is (sd-daemon(3)), so that
/// `journalctl -p warning` shows the warnings. Only where standard error leads to the journal.
public final class JournalPriority {
  /// Whether standard error leads to the journal.
  static final boolean IS_JOURNAL =
      isJournal(Optional.ofNullable(System.getenv("JOURNAL_STREAM")), Path.of("/proc/self/fd/2"));

  private JournalPriority() {}

  /// @param stream device and inode of the stream to the journal, as systemd states them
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

  /// Puts the priority before each line of `text`.
  static byte[] prefixed(byte[] text, Level level) {
    String prefix = "<" + priority(level) + ">";
    String lines = new String(text, StandardCharsets.UTF_8);
    return (prefix + lines.stripTrailing().replace("\n", "\n" + prefix) + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  /// The prefix of an error that ends the process; empty without a journal.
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

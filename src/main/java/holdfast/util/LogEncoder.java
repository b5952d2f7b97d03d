package holdfast.util;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.encoder.JsonEscapeUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.Optional;

/// Writes each log event as one line: as text, or as a JSON object for log collectors.
public final class LogEncoder extends EncoderBase<ILoggingEvent> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);

  /// The environment sets it for the lines before the configuration is read.
  private static volatile boolean json = "json".equals(System.getenv("HOLDFAST_LOG_FORMAT"));

  private final PatternLayoutEncoder text = new PatternLayoutEncoder();

  /// Whether later lines are JSON, from `log.format`.
  public static void useJson(boolean wanted) {
    json = wanted;
  }

  public static boolean isJson() {
    return json;
  }

  /// Called by logback with the format of text lines.
  public void setPattern(String pattern) {
    text.setPattern(pattern);
  }

  @Override
  public void start() {
    text.setContext(getContext());
    text.start();
    super.start();
  }

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    byte[] line = json ? object(event).getBytes(StandardCharsets.UTF_8) : text.encode(event);
    return JournalPriority.IS_JOURNAL ? JournalPriority.prefixed(line, event.getLevel()) : line;
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }

  private static String object(ILoggingEvent event) {
    StringBuilder line =
        object(
            event.getTimeStamp(),
            event.getLevel().toString(),
            event.getThreadName(),
            event.getLoggerName(),
            event.getFormattedMessage());
    if (event.getThrowableProxy() != null) {
      add(line, "exception", ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    return line.append("}\n").toString();
  }

  /// An error as a JSON object, for a process that can no longer log.
  public static String errorObject(String logger, String message) {
    return object(
            System.currentTimeMillis(), "ERROR", Thread.currentThread().getName(), logger, message)
        .append('}')
        .toString();
  }

  private static StringBuilder object(
      long timeMs, String level, String thread, String logger, String message) {
    StringBuilder line = new StringBuilder(256).append('{');
    add(line, "time", TIME.format(Instant.ofEpochMilli(timeMs)));
    add(line, "level", level);
    add(line, "thread", thread);
    add(line, "logger", logger);
    add(line, "message", message);
    return line;
  }

  private static void add(StringBuilder line, String name, String value) {
    line.append(line.length() == 1 ? "\"" : ",\"").append(name).append("\":\"");
    line.append(JsonEscapeUtil.jsonEscapeString(value)).append('"');
  }

  /// The prefix by which systemd's journal knows how urgent a line is (sd-daemon(3)), so that
  /// `journalctl -p warning` shows the warnings. Only where standard error leads to the journal.
  public static final class JournalPriority {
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
}

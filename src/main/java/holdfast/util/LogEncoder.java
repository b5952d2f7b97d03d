package holdfast.util;

import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.encoder.JsonEscapeUtil;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;

/// Writes each log event as one line: as text, or as a JSON object for log collectors.
public final class LogEncoder extends EncoderBase<ILoggingEvent> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);

  /// Whether lines are written as JSON. The initial value comes from the environment, and applies
  /// until the configuration has been read.
  private static volatile boolean json = "json".equals(System.getenv("HOLDFAST_LOG_FORMAT"));

  private final PatternLayoutEncoder text = new PatternLayoutEncoder();

  /// Sets whether subsequent lines are written as JSON (the `log.format` setting).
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

  /// Formats an error as a JSON log line, for a process that can no longer use the logger.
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
}

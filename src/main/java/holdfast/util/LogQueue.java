package holdfast.util;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A bounded queue in front of the thread that writes the log, so that a blocked terminal or pipe
/// never blocks the caller. If the queue is full, lines are dropped. The number of dropped lines is
/// logged as soon as there is space again.
public final class LogQueue extends AsyncAppender {
  /// The maximum number of queued lines.
  static final int LINES_MAX = 1_024;

  /// The maximum time for writing the queued lines before the process exits, in milliseconds.
  static final int FLUSH_MAX_MS = 1_000;

  /// The appender's name in logback.xml.
  private static final String NAME = "queue";

  private long dropped;

  /// Called by logback.
  public LogQueue() {
    setQueueSize(LINES_MAX);
    setDiscardingThreshold(0);
    setNeverBlock(true);
    setMaxFlushTime(FLUSH_MAX_MS);
  }

  @Override
  protected synchronized void append(ILoggingEvent event) {
    // Keep one slot free for the warning about dropped lines.
    if (getRemainingCapacity() < 2) {
      dropped++;
      return;
    }
    if (dropped > 0) {
      super.append(
          new LoggingEvent(
              LogQueue.class.getName(),
              ((LoggerContext) getContext()).getLogger(LogQueue.class),
              Level.WARN,
              "dropped {} log lines before this line, because the log output was blocked",
              null,
              new Object[] {dropped}));
      dropped = 0;
    }
    super.append(event);
  }

  /// Writes the queued lines before the process exits. Lines that are logged afterwards are lost.
  public static synchronized void flush() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      Optional.ofNullable(context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(NAME))
          .ifPresent(queue -> queue.stop());
    }
  }
}

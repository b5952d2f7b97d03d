package holdfast.util;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/// Collects what a class logs in this thread, as `LEVEL text`. Other threads run other tests.
public final class LogLines implements AutoCloseable {
  private final Logger logger;
  private final Thread owner = Thread.currentThread();
  private final ListAppender<ILoggingEvent> appender =
      new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (Thread.currentThread().equals(owner)) {
            super.append(event);
          }
        }
      };

  public LogLines(Class<?> type) {
    logger = (Logger) LoggerFactory.getLogger(type);
    appender.start();
    // A test of commands that ran before in this process may have switched the log off.
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
  }

  /// The lines since the last call.
  public List<String> take() {
    List<String> lines =
        appender.list.stream()
            .map(event -> event.getLevel() + " " + event.getFormattedMessage())
            .toList();
    appender.list.clear();
    return lines;
  }

  @Override
  public void close() {
    logger.detachAppender(appender);
    logger.setLevel(null);
  }
}

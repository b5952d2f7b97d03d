package holdfast.util;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/// Collects the lines that a class logs on the current thread, as `LEVEL text`. Other threads are
/// ignored, because they run other tests.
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

  @SuppressWarnings("LockOnNonEnclosingClassLiteral") // SLF4J offers no other way to wait for it.
  public LogLines(Class<?> type) {
    // While another thread initializes SLF4J, under this lock, it would return a substitute logger.
    synchronized (LoggerFactory.class) {
      logger = (Logger) LoggerFactory.getLogger(type);
    }
    appender.start();
    // An earlier command test in this process may have disabled logging.
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
  }

  /// Returns the lines logged since the last call.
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

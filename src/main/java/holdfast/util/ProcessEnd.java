package holdfast.util;

import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Terminates the process immediately, on request or when a critical thread fails. After a failure
/// the exit status is 1, or 4 if a restart would not help.
///
/// Queued log lines are written first, if possible. The process exits even if the logger fails, the
/// terminal is blocked, or a class can no longer be loaded.
public final class ProcessEnd implements Runnable {
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);
  private static final int FAILED = 1;
  private static final int FAILED_PERMANENTLY = 4;

  private final Thread thread;
  private final Throwable failure;

  private ProcessEnd(Thread thread, Throwable failure) {
    this.thread = thread;
    this.failure = failure;
  }

  /// Returns a builder for a platform thread whose uncaught exceptions and errors terminate the
  /// process.
  public static Thread.Builder.OfPlatform criticalThread(String name) {
    return Thread.ofPlatform().name(name).uncaughtExceptionHandler(ProcessEnd::onFailure);
  }

  /// Registers `action` as a shutdown hook, which runs on Ctrl-C, for example. Closing the result
  /// removes the hook.
  public static Hook onShutdown(String name, Runnable action) {
    Thread thread = new Thread(action, name);
    Runtime.getRuntime().addShutdownHook(thread);
    return new Hook(thread);
  }

  /// A registered shutdown hook.
  public record Hook(Thread thread) implements AutoCloseable {
    @Override
    public void close() {
      try {
        Runtime.getRuntime().removeShutdownHook(thread);
      } catch (IllegalStateException e) {
        // The process is exiting, and the hook is running.
      }
    }
  }

  /// Terminates the process without running shutdown hooks. Never returns.
  public static void halt(int status) {
    try {
      LogQueue.flush();
    } finally {
      Runtime.getRuntime().halt(status);
    }
  }

  /// Terminates the process because essential work is stuck.
  public static void onHang(String message) {
    onFailure(Thread.currentThread(), new IllegalStateException(message));
  }

  private static void onFailure(Thread thread, Throwable failure) {
    try {
      Thread logger = new Thread(new ProcessEnd(thread, failure), "last-words");
      logger.setDaemon(true);
      logger.start();
      logger.join(LOG_TIMEOUT);
    } catch (InterruptedException e) {
      thread.interrupt();
    } finally {
      Runtime.getRuntime().halt(remedy(failure).isPresent() ? FAILED_PERMANENTLY : FAILED);
    }
  }

  private static Optional<String> remedy(Throwable failure) {
    return failure instanceof DataLoss lost ? lost.remedy() : Optional.empty();
  }

  /// Logs the failure. Runs on a separate thread, because logging may block.
  @Override
  public void run() {
    try {
      Logger log = LoggerFactory.getLogger(ProcessEnd.class);
      remedy(failure)
          .ifPresentOrElse(
              message -> log.error("this server must stop: {}", message),
              () ->
                  log.error(
                      "thread {} failed, so this server must exit: {}",
                      thread.getName(),
                      failure.getMessage(),
                      failure));
      LogQueue.flush();
    } catch (RuntimeException | Error e) {
      failure.printStackTrace(System.err);
    }
  }

  /// An exception that may indicate data loss. If data was lost, the server must stay down, and
  /// restarting it does not help.
  public interface DataLoss {
    /// Returns a message that says what happened and what the operator must do, or empty if a
    /// restart may help.
    Optional<String> remedy();
  }
}

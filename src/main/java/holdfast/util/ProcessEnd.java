package holdfast.util;

import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Ends the process at once: on request, or when a thread fails that the process cannot work
/// without. Its status is 1, or 4 if another start would not help. Waiting log lines are written
/// first, if possible. The end does not depend on the logger, on a blocked terminal, or on a class
/// that can no longer be loaded.
public final class ProcessEnd implements Runnable {
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);
  private static final int FAILED = 1;
  private static final int REFUSED = 4;

  private final Thread thread;
  private final Throwable failure;

  private ProcessEnd(Thread thread, Throwable failure) {
    this.thread = thread;
    this.failure = failure;
  }

  /// Builds a platform thread that must not fail: an uncaught exception or error ends the process.
  public static Thread.Builder.OfPlatform vitalThread(String name) {
    return Thread.ofPlatform().name(name).uncaughtExceptionHandler(ProcessEnd::onFailure);
  }

  /// Runs `action` if the process is asked to end, for example by Ctrl-C, before the result is
  /// closed.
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

  /// Ends the process without running shutdown hooks. Never returns.
  public static void halt(int status) {
    try {
      LogQueue.flush();
    } finally {
      Runtime.getRuntime().halt(status);
    }
  }

  /// Ends the process because work that it cannot do without will never end.
  public static void onHang(String what) {
    onFailure(Thread.currentThread(), new IllegalStateException(what));
  }

  private static void onFailure(Thread thread, Throwable failure) {
    try {
      Thread speaker = new Thread(new ProcessEnd(thread, failure), "last-words");
      speaker.setDaemon(true);
      speaker.start();
      speaker.join(LOG_TIMEOUT);
    } catch (InterruptedException e) {
      thread.interrupt();
    } finally {
      Runtime.getRuntime().halt(remedy(failure).isPresent() ? REFUSED : FAILED);
    }
  }

  private static Optional<String> remedy(Throwable failure) {
    return failure instanceof LostData lost ? lost.remedy() : Optional.empty();
  }

  /// Logs the failure, on a thread of its own because that may block.
  @Override
  public void run() {
    try {
      Logger log = LoggerFactory.getLogger(ProcessEnd.class);
      remedy(failure)
          .ifPresentOrElse(
              sentence -> log.error("this server must stop: {}", sentence),
              () ->
                  log.error(
                      "thread {} failed, which ends this server: {}",
                      thread.getName(),
                      failure.getMessage(),
                      failure));
      LogQueue.flush();
    } catch (RuntimeException | Error e) {
      failure.printStackTrace(System.err);
    }
  }

  /// A failure after which a server must not go on with its data, however often it is started.
  public interface LostData {
    /// What happened and what the operator must do, as a sentence; empty if another start may help.
    Optional<String> remedy();
  }
}

package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.storage.RejectedReadException;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A platform thread that runs operators' long database reads, one at a time.
final class OperatorThread {
  private static final Logger log = LoggerFactory.getLogger(OperatorThread.class);

  /// Maximum number of running and queued requests. Further requests fail with BUSY.
  private static final int REQUESTS_MAX = 16;

  private final Semaphore slots = new Semaphore(REQUESTS_MAX);
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("operator").factory());

  /// Runs `work` after the tasks already queued, and returns its result.
  <T> T run(Callable<T> work) throws RequestRejectedException, InterruptedException {
    if (!slots.tryAcquire()) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "this server is busy with other backups and checks; try again later");
    }
    try {
      return thread.submit(work).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RequestRejectedException rejected) {
        throw rejected;
      }
      throw failed(e.getCause());
    } finally {
      slots.release();
    }
  }

  private static RequestRejectedException failed(Throwable cause) {
    return switch (cause) {
      case DiskFullException e ->
          new RequestRejectedException(ErrorCode.DISK_FULL, "disk full: " + e.getMessage());
      case RejectedReadException e -> new RequestRejectedException(ErrorCode.BUSY, e.getMessage());
      case IOException e -> unreadable(e);
      case DiskFailedException e when e.corruptFile().isPresent() ->
          new RequestRejectedException(
              ErrorCode.INTERNAL, "cannot read the database: " + e.getMessage());
      case DiskFailedException e -> unreadable(e);
      case InterruptedException e -> RequestRejectedException.shuttingDown();
      default -> throw new IllegalStateException("operator request failed", cause);
    };
  }

  private static RequestRejectedException unreadable(Exception cause) {
    log.error("operator request failed: cannot read the database", cause);
    return new RequestRejectedException(
        ErrorCode.INTERNAL, "cannot read the database; see the server log");
  }

  /// Queues `work` without waiting for it.
  void post(Runnable work) {
    if (!thread.isShutdown()) {
      thread.execute(work);
    }
  }

  /// Stops the thread and waits for it. Returns true if it has exited.
  boolean close(Duration timeout) {
    thread.shutdownNow();
    try {
      return thread.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}

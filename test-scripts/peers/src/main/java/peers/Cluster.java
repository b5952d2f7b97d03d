package peers;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/// One system under measurement: three server processes, numbered from 0, and their clients.
abstract class Cluster {
  static final int SERVERS = 3;
  static final String HOST = "127.0.0.1";

  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  final Processes processes = new Processes();

  /// A client of one server. Thread-safe.
  interface Writer extends AutoCloseable {
    /// Stores `value` under `id`. The result completes when the write is acknowledged.
    CompletableFuture<?> write(long id, String value) throws Exception;
  }

  /// Returns the command line of a server, which runs in `directory`.
  abstract List<String> command(int server, Path directory) throws Exception;

  /// Returns the clients that share the load, beginning with the primary's. Throws an exception if
  /// the cluster is not ready yet.
  abstract List<Writer> connect() throws Exception;

  /// Starts the servers, and returns their clients.
  final List<Writer> start(Path directory) throws Exception {
    startServers(directory);
    return retry(this::connect);
  }

  final void startServers(Path directory) throws Exception {
    for (int server = 0; server < SERVERS; server++) {
      ProcessBuilder process = new ProcessBuilder(command(server, directory));
      // Holdfast runs with its default settings.
      process.environment().keySet().removeIf(name -> name.matches("HOLDFAST_(?!JAVA_OPTS).*"));
      processes.start(process, directory.resolve(server + ".log"));
    }
  }

  static <T> T retry(Callable<T> attempt) throws Exception {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (true) {
      try {
        return attempt.call();
      } catch (Exception e) {
        if (System.nanoTime() - deadline >= 0) {
          throw new IllegalStateException("the servers did not become ready", e);
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  static void require(boolean condition, String failure) {
    if (!condition) {
      throw new IllegalStateException(failure);
    }
  }
}

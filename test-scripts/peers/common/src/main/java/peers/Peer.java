package peers;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// One system under measurement: three server processes, and clients for it.
public abstract class Peer {
  /// Maximum time for the servers to become ready.
  protected static final long START_SECONDS_MAX = 60;

  private static final long SETTLE_MS = 1_500;

  /// A client connected to one server, or to the leader if the system's clients follow it.
  public interface Writer extends AutoCloseable {
    /// Stores `value` under `id`; completes when the system has acknowledged the write.
    CompletableFuture<?> write(long id, String value) throws Exception;

    @Override
    void close();
  }

  protected final Cluster cluster;

  protected Peer(Cluster cluster) {
    this.cluster = cluster;
  }

  /// Starts every server and returns once writes are possible.
  public abstract void start() throws Exception;

  /// Returns the index of the current leader.
  public abstract int leader() throws Exception;

  /// Returns a client connected to the server with index `node`.
  public abstract Writer connect(int node) throws Exception;

  /// Returns the ids of all stored writes, starting at `from`.
  public abstract Set<Long> readBack(long from) throws Exception;

  /// Returns the servers that receive load, one connection each. The default is all servers.
  public List<Integer> loadNodes() throws Exception {
    return cluster.all();
  }

  /// Whether a client drops its connection after a failed or late write and opens a new one.
  public boolean reconnects() {
    return false;
  }

  /// Restarts a killed server and waits until all servers take part again.
  public void restart(int node) throws Exception {
    cluster.start(node);
    awaitWhole();
  }

  /// Waits until a write through each server is acknowledged.
  protected void awaitWhole() throws Exception {
    for (int node : cluster.all()) {
      awaitWritable(node);
    }
    Thread.sleep(SETTLE_MS);
  }

  protected final void awaitWritable(int node) throws Exception {
    await(
        "server " + node + " takes writes",
        () -> {
          try (Writer writer = connect(node)) {
            writer.write(0, Payload.of(0)).get(1, TimeUnit.SECONDS);
            return true;
          }
        });
  }

  /// A condition to wait for. It may throw while it cannot be evaluated yet.
  protected interface Condition {
    boolean holds() throws Exception;
  }

  /// Polls the condition until it holds, for at most `START_SECONDS_MAX`.
  protected static void await(String what, Condition condition) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS_MAX);
    Exception last = null;
    while (System.nanoTime() < end) {
      try {
        if (condition.holds()) {
          return;
        }
      } catch (Exception e) {
        last = e;
      }
      Thread.sleep(100);
    }
    throw new IllegalStateException("timed out waiting until " + what, last);
  }

  /// Kills all processes.
  public void stop() {
    cluster.stopAll();
  }
}

package holdfast.node;

import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import io.prometheus.metrics.core.metrics.Histogram;
import java.util.Map;
import java.util.TreeMap;

/// The metrics of the replica thread. Thread-safe.
public final class NodeMetrics {
  private final ReplicaLoop loop;
  private final ReplicaDriver driver;
  private final SqliteStore store;

  NodeMetrics(ReplicaLoop loop, SqliteStore store) {
    this.loop = loop;
    this.driver = loop.driver();
    this.store = store;
  }

  /// Returns the number of primary elections that this server has observed since it started.
  public int primaryChanges() {
    return driver.views().primaryChanges();
  }

  /// Returns the number of servers whose databases differ from the local database, or 0 if this
  /// server is not primary.
  public int differing() {
    return driver.snapshots().differing();
  }

  /// Returns how far each voter's clock is ahead of the median clock, in ms. Omits voters whose
  /// clocks are unknown.
  public Map<ServerId, Long> clockOffsetsMs() {
    Map<ServerId, Long> offsets = new TreeMap<>();
    for (ServerId voter : driver.views().current().membership().voters()) {
      driver.clock().offsetMs(voter).ifPresent(ms -> offsets.put(voter, ms));
    }
    return offsets;
  }

  /// Returns the response times of writes from this server's clients.
  public Histogram writeTimes() {
    return driver.pendingWrites().writeTimes();
  }

  /// Returns the time that writes waited before they were proposed or forwarded.
  public Histogram queueTimes() {
    return driver.pendingWrites().queueTimes();
  }

  /// Returns the durations of the log's fsync calls.
  public Histogram syncTimes() {
    return store.syncTimes();
  }

  /// Returns the time that this primary's entries took to reach a quorum.
  public Histogram commitTimes() {
    return driver.requests().slowWrites().commitTimes();
  }

  /// Returns the time taken to apply each batch of entries.
  public Histogram applyTimes() {
    return loop.applyTimes();
  }
}

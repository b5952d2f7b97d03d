package holdfast.node;

import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import io.prometheus.metrics.core.metrics.Histogram;
import java.util.Map;
import java.util.TreeMap;

/// The measurements of the replica thread. Any thread may read them.
public final class NodeMetrics {
  private final ReplicaLoop loop;
  private final ReplicaDriver driver;
  private final SqliteStore store;

  NodeMetrics(ReplicaLoop loop, SqliteStore store) {
    this.loop = loop;
    this.driver = loop.driver();
    this.store = store;
  }

  /// How often a primary was elected, as far as this server has noticed since its start.
  public int primaryChanges() {
    return driver.views().primaryChanges();
  }

  /// On the primary, the number of servers whose databases differ from its own.
  public int differing() {
    return driver.snapshots().differing();
  }

  /// How far each voter's clock is from the median, in ms, where that is known.
  public Map<ServerId, Long> clockOffsetsMs() {
    Map<ServerId, Long> offsets = new TreeMap<>();
    for (ServerId voter : driver.views().current().membership().voters()) {
      driver.clock().offsetMs(voter).ifPresent(ms -> offsets.put(voter, ms));
    }
    return offsets;
  }

  /// How long the writes of this server's clients took until they were answered.
  public Histogram writeTimes() {
    return driver.pendingWrites().writeTimes();
  }

  /// How long writes waited for the replica thread.
  public Histogram queueTimes() {
    return driver.pendingWrites().queueTimes();
  }

  /// How long syncs of the log took.
  public Histogram syncTimes() {
    return store.syncTimes();
  }

  /// How long entries of this primary took until a quorum had them.
  public Histogram commitTimes() {
    return driver.requests().slowWrites().commitTimes();
  }

  /// How long it took to apply the entries of each step.
  public Histogram applyTimes() {
    return loop.applyTimes();
  }
}

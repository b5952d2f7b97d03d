package holdfast.node;

import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.log.Applier;
import holdfast.node.pending.RequestRouter;
import holdfast.replication.Effects;
import holdfast.replication.Effects.Envelope;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaResponse;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.session.AppliedEntry;
import holdfast.session.LocalClients;
import holdfast.storage.Store;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.util.Backoff;
import holdfast.util.Check;
import holdfast.util.Durations;
import holdfast.util.Latencies;
import holdfast.util.MonotonicClock;
import holdfast.wire.peer.Peers;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.Unit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The event loop of the replica thread. Each iteration, called a *pass*, feeds all pending input
/// to the core as one batch, and executes the effects in the only safe order:
///
/// 1. Send the messages that claim nothing about this server's disk.
/// 2. Apply committed entries, and save hard state and new entries with one fsync.
/// 3. Send the remaining messages.
/// 4. Respond to requests.
///
/// Several steps share one SQL transaction, which is committed when it is due. The replica thread
/// owns the core, the store's write connection, and everything in `ReplicaDriver`.
public final class ReplicaLoop {
  /// Maximum duration of a pass: half a heartbeat interval, so that heartbeats are sent and peer
  /// frames are read in time.
  private static final long PASS_NANOS_MAX = 50_000_000L;

  /// Maximum number of ticks between passes, so that the watchdog can tell an idle thread from a
  /// blocked one.
  private static final int IDLE_TICKS_MAX = 10;

  /// The delay before a write to a full disk is retried. It grows if the disk fills up again soon
  /// after a successful retry, as happens when there is space for the log but not for the database.
  private static final Backoff DISK_FULL_RETRY =
      new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(32));

  /// The retry delay is reset after this long without a failure.
  private static final long DISK_RETRY_RESET_NANOS = 60_000_000_000L;

  /// A warning is logged if a pass of the event loop starts at least this much later than planned.
  private static final long LATE_NANOS = 1_000_000_000L;

  private static final Logger log = LoggerFactory.getLogger(ReplicaLoop.class);

  private final LongConsumer input;
  private final Store store;
  private final Replica replica;
  private final Applier applier;
  private final ReplicaDriver driver;
  private final RequestRouter requests;
  private final CoreMessageSender messages;
  private final LocalClients clients;
  private final MonotonicClock monotonic;
  private final long tickNanos;
  private final long startNanos;
  private final Histogram applyTimes =
      Latencies.histogram(
          "holdfast_log_apply_seconds",
          "Time to apply a batch of committed entries and to queue their events");
  private long ticks;

  /// How many ticks the thread planned to sleep after the last pass; at least 1. If more ticks than
  /// this have elapsed, the next pass is late.
  private int idleTicks = 1;

  private final UnsavedState unsaved = new UnsavedState();
  private boolean diskFull;
  private long diskTriedNanos;
  private int diskRecoveries;

  /// True if the previous step postponed applying the committed entries. The current step must then
  /// apply them, so that applying is not postponed indefinitely. The only exception is a step that
  /// has to save the commit index.
  private boolean applyPending;

  /// The index of the last entry whose outcome and events were sent to clients.
  private long announcedIndex;

  /// Creates the loop and everything that it owns.
  ///
  /// @param input processes input from peers and clients until the given `Host.monotonicClock`
  ///   deadline
  public ReplicaLoop(
      NodeSettings settings,
      Store store,
      Peers peers,
      LocalClients clients,
      Host host,
      LongConsumer input) {
    this.input = input;
    this.store = store;
    this.clients = clients;
    this.driver = new ReplicaDriver(settings, store, peers, clients, host);
    this.replica = driver.core();
    this.applier = driver.applier();
    this.requests = driver.requests();
    this.messages = new CoreMessageSender(peers, driver.clock(), driver.status());
    this.monotonic = host.monotonicClock();
    this.tickNanos = settings.tickNanos();
    this.startNanos = monotonic.nanos();
  }

  public ReplicaDriver driver() {
    return driver;
  }

  /// Returns the time until the next pass is due if no input arrives.
  public long idleNanos() {
    if (hasWork()) {
      return 0;
    }
    long now = monotonic.nanos();
    if (now - tickTime(1) >= 0) {
      return 0;
    }
    idleTicks = Math.min(driver.ticksToWork(), IDLE_TICKS_MAX);
    long toTick = tickTime(idleTicks) - now;
    return Math.min(toTick, store.commitDueNanos().orElse(toTick));
  }

  /// Returns the time at which `count` ticks will have elapsed since the last pass.
  private long tickTime(int count) {
    return startNanos + (ticks + count) * tickNanos;
  }

  /// Runs one pass, which is one iteration of the event loop.
  public void pass() {
    long deadline = monotonic.nanos() + PASS_NANOS_MAX;
    boolean isFirst = ticks == 0;
    int elapsed = elapsedTicks();
    if (elapsed > 0) {
      if (!isFirst) {
        logIfLate(elapsed - idleTicks);
      }
      // Ticks come first, so that a primary that was paused checks its quorum before it handles any
      // message.
      driver.onTick(elapsed, Math.min(elapsed, idleTicks));
      step(driver.takeEvents());
    }
    idleTicks = 1;
    input.accept(deadline);
    do {
      step(driver.takeEvents());
    } while (hasWork() && monotonic.nanos() - deadline < 0);
    driver.afterPass();
    while (driver.hasEvents() && monotonic.nanos() - deadline < 0) {
      step(driver.takeEvents());
    }
    messages.sendCommits();
    messages.flush();
    clients.flush();
    if (store.commitDueNanos().orElse(Long.MAX_VALUE) == 0) {
      commitStore();
    }
    compact();
  }

  /// Logs a warning if this server has stalled. Called before the ticks are processed, so that the
  /// stall appears in the server log before its consequences, such as the loss of the primary role.
  private void logIfLate(int lateTicks) {
    long lateNanos = lateTicks * tickNanos;
    if (lateNanos >= LATE_NANOS) {
      log.warn(
          "this server stalled for {}: its process or machine was paused, or its disk was slow",
          Durations.format(lateNanos));
    }
  }

  /// Commits the store's open transaction, if there is one.
  void commitStore() {
    Check.that(
        unsaved.isEmpty() || diskFull,
        "cannot commit the SQL transaction: the step's log entries or hard state are not saved");
    try {
      store.commit();
    } catch (DiskFullException e) {
      onDiskFull(new ArrayList<>());
    }
  }

  /// Rolls back the open transaction after a failed pass, so that no read waits for it.
  void abandon() {
    store.rollback();
  }

  private void compact() {
    try {
      driver.compact();
    } catch (DiskFullException e) {
      onDiskFull(new ArrayList<>());
    }
  }

  /// Returns true if there is work to do even without new input.
  private boolean hasWork() {
    return driver.hasEvents() || ((applier.hasWork(replica) || driver.hasRows()) && !diskFull);
  }

  private int elapsedTicks() {
    long due = (monotonic.nanos() - startNanos) / tickNanos;
    int elapsed = (int) Math.min(due - ticks, Integer.MAX_VALUE);
    ticks = due;
    return elapsed;
  }

  private void step(List<Event> events) {
    if (events.isEmpty() && !applier.hasWork(replica) && unsaved.isEmpty() && !driver.hasRows()) {
      return;
    }
    Effects effects = replica.step(events);
    requests.slowWrites().onStep(replica, effects);
    // While the disk is full, the current term may not be on disk yet. A message must not contain a
    // term that this server could forget in a crash, so in that case every message waits until the
    // term is saved.
    boolean termSaved = unsaved.hardState().isEmpty();
    if (termSaved) {
      send(effects.sendBeforeSync());
    }
    List<AppliedEntry> applied = new ArrayList<>();
    if (persist(effects, applied)) {
      if (!termSaved) {
        send(effects.sendBeforeSync());
      }
      send(effects.sendAfterSync());
    }
    for (ReplicaResponse response : effects.responses()) {
      requests.onResponse(response);
    }
    requests.slowWrites().onPersisted(effects, applier.appliedIndex());
    if (!applied.isEmpty()) {
      driver.add(new Event.Applied(applier.appliedIndex()));
      requests.readIndexes().onApplied(applier.appliedIndex());
    }
    driver.afterStep(effects);
  }

  private void send(List<Envelope> envelopes) {
    for (Envelope envelope : envelopes) {
      messages.send(envelope);
    }
    messages.flush();
  }

  /// Saves a step's hard state and entries. Also applies committed entries, unless that is
  /// postponed to the next step.
  ///
  /// Returns false if the disk is full. The caller then drops all of the step's unsent messages,
  /// including those that do not depend on a disk write. As a result, the other servers treat this
  /// server as down and continue without it.
  private boolean persist(Effects effects, List<AppliedEntry> applied) {
    unsaved.add(effects);
    if (diskFull && !retrySaving()) {
      return false;
    }
    // Decide whether the commit index must be saved now. It must be on disk before removed members
    // are disconnected, and before a rescued write (a write from a lost timeline) is marked as
    // done.
    boolean hasRows = driver.hasRows();
    boolean savesCommit =
        hasRows || replica.committedMembership().index() > store.savedCommitIndex();
    boolean saves = savesCommit || !unsaved.isEmpty();
    // Decide whether to apply committed entries in this step. If the step has something to save,
    // applying is normally postponed to the next step, because saving and acknowledging new entries
    // is more urgent. Applying is not postponed if a local client is waiting for an outcome, or if
    // the previous step already postponed it. A step that saves the commit index never applies
    // entries.
    boolean applies = !savesCommit && (!saves || applyPending || !requests.writes().isEmpty());
    try {
      if (applies && applier.hasWork(replica)) {
        apply(applied);
      }
      applyPending = !applies;
      if (saves) {
        save();
      }
      if (hasRows) {
        driver.writeRows();
      }
      if (!replica.mayHaveLostEntries()) {
        store.clearLostTail(); // any loss of entries has been ruled out or accepted
      }
      store.saveRollbackState(replica.rollbackState());
    } catch (DiskFullException e) {
      onDiskFull(applied);
      return false;
    }
    return true;
  }

  private void apply(List<AppliedEntry> applied) {
    long startedNanos = monotonic.nanos();
    try {
      applier.apply(
          replica,
          entry -> {
            applied.add(entry);
            announce(entry);
          });
    } finally {
      // Even if the disk has filled up, each connection must know what it was told before the
      // rollback, so that its reads do not miss it.
      clients.flush();
    }
    if (!applied.isEmpty()) {
      applyTimes.observe(Unit.nanosToSeconds(monotonic.nanos() - startedNanos));
    }
  }

  /// Returns the time taken to apply each batch of entries. May be called from any thread.
  Histogram applyTimes() {
    return applyTimes;
  }

  private void save() {
    store.save(unsaved.hardState(), unsaved.entries(), replica.commitIndex());
    if (!unsaved.isEmpty()) {
      unsaved.saved();
      driver.add(new Event.Synced(replica.last()));
    }
  }

  /// Sends clients the outcome and events of an applied entry, without waiting for the SQL
  /// transaction to commit. This is safe because a quorum has the entry, so it is final even if the
  /// local disk fails. Entries that are applied a second time after a rollback are not sent again.
  private void announce(AppliedEntry entry) {
    store.announceApplied();
    if (entry.index() > announcedIndex) {
      driver.onApplied(entry);
      announcedIndex = entry.index();
    } else if (entry.index() == announcedIndex) {
      clients.onReapplied();
    }
    clients.setVisible(entry.id());
  }

  private void onDiskFull(List<AppliedEntry> applied) {
    applied.clear();
    store.rollback();
    applier.rolledBack();
    clients.setVisible(store.appliedId());
    long now = monotonic.nanos();
    if (now - diskTriedNanos > DISK_RETRY_RESET_NANOS) {
      diskRecoveries = 0;
    }
    diskFull = true;
    diskTriedNanos = now;
    driver.onDiskFull();
  }

  /// Retries saving the state that did not fit on the disk, if the retry delay has passed. Returns
  /// true if the state is now saved.
  private boolean retrySaving() {
    long now = monotonic.nanos();
    if (now - diskTriedNanos < DISK_FULL_RETRY.after(diskRecoveries + 1).toNanos()) {
      return false;
    }
    diskTriedNanos = now;
    if (!store.hasFreeSpace()) {
      return false;
    }
    try {
      save();
    } catch (DiskFullException e) {
      return false;
    }
    diskFull = false;
    diskRecoveries++;
    driver.onDiskSpaceFreed();
    return true;
  }

  /// Hard state and log entries that the core has produced but that are not on disk yet. Normally
  /// they come from the current step only. While the disk is full, they accumulate over several
  /// steps. Owned by the replica thread.
  private static final class UnsavedState {
    private Optional<HardState> hardState = Optional.empty();
    private List<LogEntry> entries = List.of();

    /// Adds a step's state and entries. Entries replace earlier ones with the same index.
    void add(Effects effects) {
      hardState = effects.hardState().or(() -> hardState);
      if (effects.entries().isEmpty()) {
        return;
      }
      if (entries.isEmpty()) {
        entries = effects.entries();
        return;
      }
      long from = effects.entries().getFirst().index();
      List<LogEntry> both = new ArrayList<>(entries);
      both.removeIf(entry -> entry.index() >= from);
      both.addAll(effects.entries());
      entries = both;
    }

    Optional<HardState> hardState() {
      return hardState;
    }

    List<LogEntry> entries() {
      return entries;
    }

    boolean isEmpty() {
      return hardState.isEmpty() && entries.isEmpty();
    }

    /// Clears the state after it has been saved.
    void saved() {
      hardState = Optional.empty();
      entries = List.of();
    }
  }
}

package holdfast.storage.index;

import holdfast.storage.index.Memtable.MemtableRow;
import holdfast.storage.index.RequestBlock.RequestPacker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/// The committed rows that are not in the index yet, as a list of memtables, oldest first. The
/// replica thread adds rows to the last one; the merge thread removes the first one after merging
/// it.
///
/// Readers use three sources in this order: first this list, then a snapshot of the index, then the
/// main file.
///
/// - A memtable that was removed before a reader took the list is in its snapshot of the index,
///   because it is removed only after the merge was committed. With the opposite order, a table
///   merged in between would be in neither.
/// - The last memtable grows while it is read, so the main file comes last: rows are added here
///   only after they are committed there.
/// - If a reader is suspended between list and snapshot, the index may become newer than the list.
///   So it checks after taking the snapshot whether its last memtable is still waiting, and
///   otherwise starts again.
///
/// Blocks of requests also wait here for the merge thread. Readers do not use them.
public final class MemtableList {
  /// The total limit in full tables: some are merged while the next one fills.
  private static final int TABLES = 4;

  /// The maximum number of waiting blocks of requests.
  private static final int BLOCKS_MAX = 16;

  private final int weightMax;
  private final int tableWeightMax;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /// Written under `lock`.
  private volatile List<Memtable> memtables = List.of(new Memtable());

  /// For each table but the last: the value of `rowsEver` when it was full.
  private final ArrayDeque<Long> fullAt = new ArrayDeque<>();

  /// The weight of all tables (`Memtable.weight`). Protected by `lock`, as the following fields
  /// are.
  private int weight;

  /// The number of rows added since the start.
  private long rowsEver;

  /// The number of these rows that are on disk in the main file.
  private long durableRows;

  private Optional<RuntimeException> failure = Optional.empty();

  private final ArrayDeque<RequestPacker.Full> blocks = new ArrayDeque<>();

  public MemtableList(int weightMax) {
    this.weightMax = weightMax;
    this.tableWeightMax = weightMax / TABLES;
  }

  /// The current memtables, oldest first; at least one.
  public List<Memtable> tables() {
    return memtables;
  }

  /// Adds committed rows.
  public void add(List<MemtableRow> added) {
    lock.lock();
    try {
      Memtable filling = memtables.getLast();
      int before = filling.weight();
      added.forEach(filling::add);
      weight += filling.weight() - before;
      rowsEver += added.size();
      if (filling.weight() >= tableWeightMax) {
        List<Memtable> more = new ArrayList<>(memtables);
        more.add(new Memtable());
        memtables = List.copyOf(more);
        fullAt.add(rowsEver);
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Records that the first `count` rows ever added are on disk. Only then may their memtable be
  /// merged: otherwise the index could be ahead of the main file after a power failure.
  public void durable(long count) {
    lock.lock();
    try {
      durableRows = Math.max(durableRows, count);
      if (isFirstDurable()) {
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Whether the oldest memtable is full and its rows are on disk.
  private boolean isFirstDurable() {
    return isDurable(0);
  }

  /// Whether the memtable after `older` others is full and its rows are on disk.
  private boolean isDurable(int older) {
    return fullAt.stream().skip(older).limit(1).anyMatch(rowsThen -> rowsThen <= durableRows);
  }

  /// Whether no transaction may add rows until a memtable is merged.
  public boolean isFull() {
    lock.lock();
    try {
      return weight >= weightMax;
    } finally {
      lock.unlock();
    }
  }

  /// Waits until there is space for another transaction's rows, all of which must be on disk.
  /// Throws the exception that prevents the merge, if any.
  public void awaitRoom() {
    lock.lock();
    try {
      // With nothing to merge there is nothing to wait for: the next commit fills the last table.
      while (weight >= weightMax && memtables.size() > 1) {
        if (failure.isPresent()) {
          throw failure.get();
        }
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Adds a block of requests for the index. If too many are waiting, the oldest is removed and
  /// returned, so that the caller can reuse its memory.
  Optional<RequestPacker.Full> offer(RequestPacker.Full block) {
    lock.lock();
    try {
      Optional<RequestPacker.Full> dropped =
          blocks.size() == BLOCKS_MAX ? Optional.of(blocks.remove()) : Optional.empty();
      blocks.add(block);
      changed.signalAll();
      return dropped;
    } finally {
      lock.unlock();
    }
  }

  /// Removes and returns the oldest block of requests, if any.
  public Optional<RequestPacker.Full> takeBlock() {
    lock.lock();
    try {
      return Optional.ofNullable(blocks.poll());
    } finally {
      lock.unlock();
    }
  }

  /// Waits for a full memtable whose rows are on disk and returns the oldest one. Returns empty
  /// after `nanos`, or, with `orBlock`, as soon as there is a block of requests.
  Optional<Memtable> awaitFull(long nanos, boolean orBlock) throws InterruptedException {
    lock.lock();
    try {
      long left = nanos;
      while (!isFirstDurable()) {
        if (left <= 0 || (orBlock && !blocks.isEmpty())) {
          return Optional.empty();
        }
        left = changed.awaitNanos(left);
      }
      return Optional.of(memtables.getFirst());
    } finally {
      lock.unlock();
    }
  }

  /// Waits for `nanos`. Returns false if it ended early, because there is a full memtable whose
  /// rows are on disk, or because the thread was interrupted; its interrupt status stays set.
  boolean restUnlessFull(long nanos) {
    return restUnless(this::isFirstDurable, nanos);
  }

  /// Waits like `restUnlessFull`, for the thread that is merging the oldest memtable. That is
  /// urgent only when the next one is full, too, or there is no more space.
  boolean restUnlessCrowded(long nanos) {
    return restUnless(() -> isDurable(1) || weight >= weightMax, nanos);
  }

  private boolean restUnless(BooleanSupplier urgent, long nanos) {
    lock.lock();
    try {
      long left = nanos;
      while (!urgent.getAsBoolean()) {
        if (left <= 0) {
          return true;
        }
        left = changed.awaitNanos(left);
      }
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      lock.unlock();
    }
  }

  /// Removes the oldest memtable, whose rows are now committed in the index.
  void merged() {
    lock.lock();
    try {
      weight -= memtables.getFirst().weight();
      memtables = List.copyOf(memtables.subList(1, memtables.size()));
      fullAt.remove();
      failure = Optional.empty();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Records that merging failed, temporarily or for good.
  void failed(RuntimeException reason) {
    lock.lock();
    try {
      failure = Optional.of(reason);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// The number of rows added since the start.
  public long rowsEver() {
    lock.lock();
    try {
      return rowsEver;
    } finally {
      lock.unlock();
    }
  }

  /// The weight of all memtables.
  int weight() {
    lock.lock();
    try {
      return weight;
    } finally {
      lock.unlock();
    }
  }
}

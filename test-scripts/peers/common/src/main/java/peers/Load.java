package peers;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Generates load: closed loops of 64, 256 and 1 outstanding writes, or an open loop at a fixed
/// rate.
final class Load {
  private static final int WARM_UP_SECONDS_MAX = 10;
  private static final int SETTLE_SECONDS = 2;
  private static final int ALONE_SECONDS_MAX = 8;

  /// How long the last writes of a phase may take.
  private static final int DRAIN_SECONDS_MAX = 15;

  private static final long AFTER_FAILURE_MS = 10;

  /// Warm-up time before a fixed-rate run, which lets the JIT compilers finish.
  private static final int BUSY_SECONDS = 20;

  /// In a fixed-rate run, the writes that are due are sent in batches at this interval.
  private static final long GROUP_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private static final int BUSY = 256;
  private static final int MODERATE = 64;

  private static final ScheduledExecutorService TIMER =
      Executors.newSingleThreadScheduledExecutor(
          task -> Thread.ofPlatform().daemon().name("load-timer").unstarted(task));

  private final Peer peer;
  private final Report report;
  private final AtomicLong ids = new AtomicLong(1);

  Load(Peer peer, Report report) {
    this.peer = peer;
    this.report = report;
  }

  void run(int seconds) throws Exception {
    List<Peer.Writer> writers = connect();
    new Phase(writers, MODERATE, Math.min(WARM_UP_SECONDS_MAX, seconds)).run();
    new Phase(writers, MODERATE, seconds).run().report("c64_");
    new Phase(writers, BUSY, SETTLE_SECONDS).run();
    new Phase(writers, BUSY, seconds).run().report("c256_");
    List<Peer.Writer> one = writers.subList(0, 1);
    new Phase(one, 1, SETTLE_SECONDS).run();
    new Phase(one, 1, Math.min(ALONE_SECONDS_MAX, seconds)).run().report("c1_");
    end(writers);
  }

  /// Runs an open loop of `rate` writes per second. Response time is measured from when a write was
  /// due, so it includes any wait for one of the `BUSY` slots. More slots would be no faster, and
  /// Redis needs a connection for each.
  void runAt(int rate, int seconds) throws Exception {
    List<Peer.Writer> writers = connect();
    new Phase(writers, BUSY, BUSY_SECONDS).run();
    atRate(writers, rate, SETTLE_SECONDS);
    Usage before = peer.cluster.usage();
    Samples samples = atRate(writers, rate, seconds);
    report.put("rate", rate);
    samples.report(report, "rate_", seconds, peer.cluster.usage().minus(before));
    end(writers);
  }

  /// Connects to each server that takes load. The leader comes first, because a single writer uses
  /// the first connection.
  private List<Peer.Writer> connect() throws Exception {
    int leader = peer.leader();
    List<Integer> nodes = new ArrayList<>(peer.loadNodes());
    nodes.sort((a, b) -> Boolean.compare(b == leader, a == leader));
    List<Peer.Writer> writers = new ArrayList<>();
    for (int node : nodes) {
      writers.add(peer.connect(node));
    }
    return writers;
  }

  private void end(List<Peer.Writer> writers) {
    report.put("rss_mib", peer.cluster.all().stream().map(peer.cluster::rssMiB).toList());
    report.put("written", ids.get());
    writers.forEach(Peer.Writer::close);
  }

  private Samples atRate(List<Peer.Writer> writers, int rate, int seconds) throws Exception {
    Samples samples = new Samples();
    int writes = Math.multiplyExact(rate, seconds);
    CountDownLatch answered = new CountDownLatch(writes);
    Semaphore free = new Semaphore(BUSY);
    long begun = System.nanoTime();
    for (int i = 0; i < writes; i++) {
      long due = begun + i * TimeUnit.SECONDS.toNanos(1) / rate;
      while (due - System.nanoTime() > 0) {
        LockSupport.parkNanos(GROUP_NANOS);
      }
      if (!free.tryAcquire(DRAIN_SECONDS_MAX, TimeUnit.SECONDS)) {
        throw new IllegalStateException(BUSY + " writes were never answered");
      }
      long id = ids.getAndIncrement();
      CompletableFuture<?> write;
      try {
        write = writers.get(i % writers.size()).write(id, Payload.of(id));
      } catch (Exception e) {
        write = CompletableFuture.failedFuture(e);
      }
      write.whenComplete((result, failure) -> {
        if (failure == null) {
          samples.acknowledged(System.nanoTime() - due);
        } else {
          samples.failed(failure);
        }
        free.release();
        answered.countDown();
      });
    }
    if (!answered.await(DRAIN_SECONDS_MAX, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          answered.getCount() + " of " + writes + " writes were never answered");
    }
    return samples;
  }

  /// A closed loop with a fixed number of outstanding writes. Each slot sends its next write when
  /// the previous one is acknowledged.
  private final class Phase {
    private final List<Peer.Writer> writers;
    private final int outstanding;
    private final int seconds;
    private final CountDownLatch done;
    private final Samples samples = new Samples();
    private volatile long end;
    private Usage used;

    Phase(List<Peer.Writer> writers, int outstanding, int seconds) {
      this.writers = writers;
      this.outstanding = outstanding;
      this.seconds = seconds;
      this.done = new CountDownLatch(outstanding);
    }

    Phase run() throws Exception {
      Usage before = peer.cluster.usage();
      end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
      for (int i = 0; i < outstanding; i++) {
        next(writers.get(i % writers.size()));
      }
      if (!done.await(seconds + DRAIN_SECONDS_MAX, TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            done.getCount() + " of " + outstanding + " writes were never answered");
      }
      used = peer.cluster.usage().minus(before);
      return this;
    }

    private void next(Peer.Writer writer) {
      while (System.nanoTime() < end) {
        long id = ids.getAndIncrement();
        String value = Payload.of(id);
        long begun = System.nanoTime();
        CompletableFuture<?> write;
        try {
          write = writer.write(id, value);
        } catch (Exception e) {
          write = CompletableFuture.failedFuture(e);
        }
        if (!write.isDone()) {
          write.whenComplete((result, failure) -> {
            if (recorded(begun, failure)) {
              next(writer);
            } else {
              nextAfterFailure(writer);
            }
          });
          return;
        }
        if (!recorded(begun, write.isCompletedExceptionally() ? write.exceptionNow() : null)) {
          nextAfterFailure(writer);
          return;
        }
      }
      done.countDown();
    }

    private void nextAfterFailure(Peer.Writer writer) {
      TIMER.schedule(() -> next(writer), AFTER_FAILURE_MS, TimeUnit.MILLISECONDS);
    }

    /// Records the outcome of a write, and returns true if it succeeded.
    private boolean recorded(long begun, Throwable failure) {
      if (failure != null) {
        samples.failed(failure);
        return false;
      }
      long now = System.nanoTime();
      if (now <= end) {
        samples.acknowledged(now - begun);
      }
      return true;
    }

    void report(String prefix) {
      samples.report(report, prefix, seconds, used);
    }
  }
}

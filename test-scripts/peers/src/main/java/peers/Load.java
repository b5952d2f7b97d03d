package peers;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/// A closed loop: each slot sends its next write when its previous one is acknowledged. A failed
/// write ends the measurement.
final class Load implements AutoCloseable {
  /// A chat message of about 150 bytes, before and after its id.
  private static final String BEFORE_ID = "{\"type\":\"message\",\"id\":";

  private static final String AFTER_ID =
      ",\"room\":\"general\",\"from\":\"alice\",\"ts\":1700000000000,"
          + "\"body\":\"the quick brown fox jumps over the lazy dog 0123456789\"}";

  /// How long the last writes of a run may take.
  private static final int DRAIN_SECONDS_MAX = 15;

  /// All ids have twelve digits.
  private static final long FIRST_ID = 100_000_000_000L;

  private final List<Cluster.Writer> writers;
  private final LongFunction<String> valueOfId;
  private final AtomicLong ids = new AtomicLong(FIRST_ID);

  private final AtomicLong acknowledged = new AtomicLong();
  private volatile long endNanos;

  Load(List<Cluster.Writer> writers) {
    this(writers, id -> BEFORE_ID + id + AFTER_ID);
  }

  Load(List<Cluster.Writer> writers, LongFunction<String> valueOfId) {
    this.writers = writers;
    this.valueOfId = valueOfId;
  }

  /// Returns the number of writes of all runs. Between runs, all of them are acknowledged.
  long writes() {
    return ids.get() - FIRST_ID;
  }

  /// Returns the number of acknowledged writes per second.
  long run(int outstanding, int seconds) throws Exception {
    acknowledged.set(0);
    endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    CompletableFuture<?>[] slots =
        IntStream.range(0, outstanding)
            .mapToObj(slot -> {
              CompletableFuture<Void> done = new CompletableFuture<>();
              write(writers.get(slot % writers.size()), done);
              return done;
            })
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(slots).get(seconds + DRAIN_SECONDS_MAX, TimeUnit.SECONDS);
    return acknowledged.get() / seconds;
  }

  private void write(Cluster.Writer writer, CompletableFuture<Void> done) {
    long id = ids.getAndIncrement();
    try {
      writer
          .write(id, valueOfId.apply(id))
          .whenComplete((_, failure) -> {
            if (failure != null) {
              done.completeExceptionally(failure);
            } else if (System.nanoTime() - endNanos < 0) {
              acknowledged.incrementAndGet();
              write(writer, done);
            } else {
              done.complete(null);
            }
          });
    } catch (Exception e) {
      done.completeExceptionally(e);
    }
  }

  @Override
  public void close() throws Exception {
    for (Cluster.Writer writer : writers) {
      writer.close();
    }
  }
}

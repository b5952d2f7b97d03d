package holdfast.transport;

import holdfast.transport.tls.SocketStream;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A few threads that read and write many line channels: each waits until any of its own has
/// something to read or takes something again. So a connection costs no thread, and a line is in
/// its handler's hands after one wake-up.
public final class IoThreads implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IoThreads.class);

  /// Bytes read from one connection before the next one's turn.
  private static final int READ_BYTES_MAX = 64 * 1_024;

  /// Connections without a login that are served, and tasks that are run, before those who have
  /// signed in get their turn: thousands may come or go at once.
  static final int STRANGERS_MAX = 64;

  private static final int TASKS_MAX = 128;

  /// Of a longer queue, a turn runs one part in four.
  private static final int TURNS_OF_ALL = 4;

  /// Silent connections are looked for this often, or eight times in `idleMax` if that is shorter.
  private static final Duration SWEEP = Duration.ofSeconds(1);

  private static final int SWEEPS_PER_IDLE = 8;

  /// How long each may take to end.
  private static final Duration END_MAX = Duration.ofSeconds(2);

  private final List<IoThread> threads = new ArrayList<>();
  private final AtomicInteger next = new AtomicInteger();

  /// @param name begins the threads' names
  /// @param idleMax a connection on which nothing came for so long is closed
  public IoThreads(String name, int count, Duration idleMax) throws IOException {
    for (int i = 1; i <= count; i++) {
      threads.add(new IoThread(name + "-" + i, idleMax));
    }
  }

  /// Takes over a connected stream. Reading begins when the handler has been made.
  ///
  /// @throws IOException if it is closed already; then no handler is made
  public LineChannel open(
      SocketStream stream,
      LineChannel.Settings settings,
      Function<LineChannel, LineHandler> handler)
      throws IOException {
    return open(stream, settings, handler, () -> {});
  }

  /// Opens a channel like the method above.
  ///
  /// @param ended runs when the channel is closed
  public LineChannel open(
      SocketStream stream,
      LineChannel.Settings settings,
      Function<LineChannel, LineHandler> handler,
      Runnable ended)
      throws IOException {
    IoThread thread = threads.get(Math.floorMod(next.getAndIncrement(), threads.size()));
    LineChannel line = new LineChannel(stream, settings, thread, ended);
    line.handledBy(handler.apply(line));
    thread.register(line);
    return line;
  }

  /// Whether every thread gets on with its work; for one caller, several times a second. Ends the
  /// process if a thread will never serve its connections again.
  public boolean isResponsive() {
    boolean isResponsive = true;
    for (IoThread thread : threads) {
      Progress.State state = thread.progress();
      isResponsive &= state == Progress.State.WORKS;
      if (state == Progress.State.HANGS) {
        ProcessEnd.onHang(thread.thread);
      }
    }
    return isResponsive;
  }

  /// Tells a thread that hangs from one that is slow. Both stay at one step: the turn of a
  /// connection, or a task. Only one that hangs spends processor time on it without end; a paused
  /// or overloaded machine gives none.
  static final class Progress {
    enum State {
      WORKS,
      BUSY,
      HANGS
    }

    /// Checks in a row that find the same step before the thread counts as busy. An idle one makes
    /// a step a second.
    static final int BUSY_CHECKS = 10;

    /// No step takes so much processor time.
    static final Duration STEP_CPU_MAX = Duration.ofSeconds(10);

    private long step = -1;
    private int checks;
    private long cpuNanos;

    /// @param now the number of the present step
    /// @param cpu the processor time of the thread, in ns
    State check(long now, LongSupplier cpu) {
      if (now != step) {
        step = now;
        checks = 0;
        return State.WORKS;
      }
      checks++;
      if (checks < BUSY_CHECKS) {
        return State.WORKS;
      }
      if (checks == BUSY_CHECKS) {
        cpuNanos = cpu.getAsLong();
      }
      return cpu.getAsLong() - cpuNanos < STEP_CPU_MAX.toNanos() ? State.BUSY : State.HANGS;
    }
  }

  /// Closes all channels and ends the threads.
  @Override
  public void close() {
    threads.forEach(IoThread::end);
    try {
      for (IoThread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// One of them.
  static final class IoThread implements Runnable {
    private final Selector selector = Selector.open();
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final byte[] buffer = new byte[READ_BYTES_MAX];
    private final long idleNanos;
    private final long sweepNanos;
    private final Thread thread;
    private final Progress progress = new Progress();

    /// Counts the steps of this thread, for `Progress`.
    private final AtomicLong steps = new AtomicLong();

    private int strangersLeft;
    private volatile boolean ending;

    private IoThread(String name, Duration idleMax) throws IOException {
      idleNanos = idleMax.toNanos();
      sweepNanos = Math.min(SWEEP.toNanos(), idleNanos / SWEEPS_PER_IDLE + 1);
      thread = ProcessEnd.vitalThread(name).daemon(true).start(this);
    }

    private Progress.State progress() {
      return thread.isAlive()
          ? progress.check(
              steps.get(),
              () -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()))
          : Progress.State.WORKS;
    }

    /// Runs `task` of `line` on this thread, soon. If it fails, that ends `line` only.
    void execute(LineChannel line, Runnable task) {
      tasks.add(() -> {
        try {
          task.run();
        } catch (RuntimeException | Error e) {
          onBug(line, e);
        }
      });
      wakeUp();
    }

    boolean isCurrent() {
      return Thread.currentThread().equals(thread);
    }

    /// What this thread reads into.
    byte[] buffer() {
      return buffer;
    }

    void wakeUp() {
      if (!isCurrent()) {
        selector.wakeup();
      }
    }

    private void register(LineChannel line) {
      try {
        line.register(selector);
        wakeUp();
      } catch (ClosedChannelException e) {
        line.close();
      }
    }

    private void end() {
      ending = true;
      selector.wakeup();
    }

    private void join() throws InterruptedException {
      if (!thread.join(END_MAX)) {
        log.warn("{} does not end", thread.getName());
      }
    }

    @Override
    public void run() {
      long sweepAt = System.nanoTime() + sweepNanos;
      try (selector) {
        while (!ending) {
          steps.incrementAndGet();
          strangersLeft = STRANGERS_MAX;
          if (tasks.isEmpty()) {
            long untilSweep = sweepAt - System.nanoTime();
            selector.select(this::serve, Math.max(1, untilSweep / 1_000_000 + 1));
          } else {
            selector.selectNow(this::serve);
          }
          // What tasks add waits for the next turn: a busy connection must not keep out the others.
          // Counting a long queue takes time: then each turn serves a part of it.
          int waiting = tasks.size();
          int turn = Math.min(waiting, Math.max(TASKS_MAX, waiting / TURNS_OF_ALL));
          for (int turns = turn; turns > 0; turns--) {
            steps.incrementAndGet();
            tasks.remove().run();
          }
          long now = System.nanoTime();
          if (now - sweepAt >= 0) {
            sweepAt = now + sweepNanos;
            selector.keys().forEach(key -> LineChannel.of(key).sweep(now - idleNanos, now));
          }
        }
        List.copyOf(selector.keys()).forEach(key -> LineChannel.of(key).close());
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
          task.run();
        }
      } catch (IOException e) {
        throw new UncheckedIOException("cannot wait for connections any more", e);
      }
    }

    private void serve(SelectionKey key) {
      LineChannel line = LineChannel.of(key);
      if (!line.memory().isTrusted() && strangersLeft-- <= 0) {
        // The next turn finds it again.
        return;
      }
      steps.incrementAndGet();
      try {
        line.onReady(key, buffer);
      } catch (IOException e) {
        line.close(e.getMessage());
      } catch (RuntimeException | Error e) {
        onBug(line, e);
      }
    }

    /// The others' connections go on.
    private static void onBug(LineChannel line, Throwable failure) {
      line.close("a bug");
      log.error("the connection of {} ended by a bug", line.remote(), failure);
    }
  }
}

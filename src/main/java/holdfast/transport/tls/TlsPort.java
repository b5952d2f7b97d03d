package holdfast.transport.tls;

import holdfast.transport.budget.ConnectionBudget.Origin;
import holdfast.transport.budget.FairQueue;
import holdfast.transport.tls.SocketStream.PlainStream;
import holdfast.transport.tls.TlsStream.TlsSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;

/// A port for TLS and plain text, distinguished by a connection's first byte. Plain text is
/// accepted from this machine only, unless the operator allows it from others (`client.plaintext`).
public final class TlsPort implements AutoCloseable {
  /// Time after which an idle handshake thread ends.
  private static final long THREAD_KEPT_SECONDS = 10;

  private final ServerCertificates certificates;
  private final boolean takesPlain;
  private final ExecutorService tasks;
  private final HandshakeSlots slots = new HandshakeSlots();

  /// A plain connection came from another machine.
  public static final class PlainRefusedException extends IOException {
    private static final long serialVersionUID = 1L;
    private final byte[] begin;

    PlainRefusedException(byte[] begin) {
      super("it is not encrypted");
      this.begin = begin;
    }

    /// What was received.
    public byte[] begin() {
      return begin.clone();
    }
  }

  /// @param takesPlain accepts plain text from other machines, too
  public TlsPort(ServerCertificates certificates, boolean takesPlain) {
    this.certificates = certificates;
    this.takesPlain = takesPlain;
    // Thousands may sign in at once; those who are signed in need processors, too.
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    // Each connection has at most one task at a time.
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            THREAD_KEPT_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("tls-handshake-", 1).daemon(true).factory());
    pool.allowCoreThreadTimeOut(true);
    tasks = pool;
  }

  /// Returns the stream of a new connection on a non-blocking socket.
  public SocketStream accept(SocketChannel channel) {
    return accept(channel, isFromHere(channel));
  }

  SocketStream accept(SocketChannel channel, boolean isFromHere) {
    return new Undecided(channel, takesPlain || isFromHere, certificates::engine);
  }

  /// Like `accept`, at a port for browsers.
  public SocketStream acceptBrowser(SocketChannel channel) {
    return new Undecided(channel, takesPlain || isFromHere(channel), certificates::browserEngine);
  }

  /// Returns true if the other end is on this machine.
  public static boolean isFromHere(SocketChannel channel) {
    InetAddress remote = channel.socket().getInetAddress();
    return remote != null
        && (ServerTrust.isHere(remote) || remote.equals(channel.socket().getLocalAddress()));
  }

  @Override
  public void close() {
    tasks.shutdown();
  }

  /// A connection whose first byte has not been received, or the stream that it selected.
  final class Undecided implements SocketStream {
    private final SocketChannel channel;
    private final boolean mayBePlain;
    private final Supplier<SSLEngine> engine;
    private volatile Optional<SocketStream> decided = Optional.empty();
    private Runnable go = () -> {};

    /// Present once the other side has begun a TLS handshake.
    private volatile Optional<HandshakeSlots.Slot> slot = Optional.empty();

    /// Another thread may close the connection while this one begins the handshake.
    private volatile boolean isClosed;

    /// What was received before the handshake had its slot.
    private byte[] begun = {};

    Undecided(SocketChannel channel, boolean mayBePlain, Supplier<SSLEngine> engine) {
      this.engine = engine;
      this.channel = channel;
      this.mayBePlain = mayBePlain;
    }

    @Override
    public SocketChannel channel() {
      return channel;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
      if (decided.isPresent()) {
        return readDecided(decided.get(), target);
      }
      if (slot.isPresent()) {
        return slot.get().isTaken() ? handshake(target) : 0;
      }
      int start = target.position();
      int count = channel.read(target);
      if (count <= 0) {
        return count;
      }
      if (target.get(start) == TlsSettings.FIRST_BYTE || !mayBePlain) {
        begun = new byte[count];
        target.get(start, begun);
      }
      if (target.get(start) != TlsSettings.FIRST_BYTE) {
        decided = Optional.of(new PlainStream(channel));
        if (!mayBePlain) {
          throw new PlainRefusedException(begun);
        }
        return count;
      }
      target.position(start);
      slot = Optional.of(slots.slot(Origin.of(channel.socket()), () -> go.run()));
      if (isClosed) {
        slot.get().release();
        throw new ClosedChannelException();
      }
      return slot.get().isTaken() ? handshake(target) : 0;
    }

    private int handshake(ByteBuffer target) throws IOException {
      SocketStream tls = TlsStream.accept(channel, ByteBuffer.wrap(begun), engine.get(), tasks);
      begun = new byte[0];
      HandshakeSlots.Slot mine = slot.orElseThrow();
      tls.onProgress(() -> {
        mine.awaitOther(System.nanoTime());
        go.run();
      });
      decided = Optional.of(tls);
      return readDecided(tls, target);
    }

    private int readDecided(SocketStream stream, ByteBuffer target) throws IOException {
      int count = stream.read(target);
      if (stream.isWritable()) {
        slot.ifPresent(HandshakeSlots.Slot::release);
      }
      return count;
    }

    @Override
    public int heldBytes() {
      return decided.isPresent() ? decided.get().heldBytes() : begun.length;
    }

    @Override
    public boolean isOverdue(long nowNanos) {
      boolean isAwaited = decided.isPresent() && !decided.get().isBusy();
      return slot.isPresent() && slot.get().isOverdue(nowNanos, isAwaited);
    }

    @Override
    public void onClosed() {
      isClosed = true;
      slot.ifPresent(HandshakeSlots.Slot::release);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      return decided.isPresent() ? decided.get().write(source) : channel.write(source);
    }

    @Override
    public boolean isWritable() {
      return decided.isPresent() && decided.get().isWritable();
    }

    @Override
    public void speakFirst() {
      if (decided.isEmpty() && mayBePlain) {
        decided = Optional.of(new PlainStream(channel));
      }
    }

    @Override
    public boolean isBusy() {
      return decided.isPresent()
          ? decided.get().isBusy()
          : slot.isPresent() && !slot.get().isTaken();
    }

    @Override
    public boolean isEncrypted() {
      return slot.isPresent();
    }

    @Override
    public boolean flush() throws IOException {
      return decided.isEmpty() || decided.get().flush();
    }

    @Override
    public void endOutput() throws IOException {
      if (decided.isPresent()) {
        decided.get().endOutput();
      } else {
        channel.shutdownOutput();
      }
    }

    @Override
    public void onProgress(Runnable run) {
      go = run;
    }
  }

  /// Limits the TLS handshakes that are under way: each takes as much memory as a hundred requests.
  /// Further ones wait before they cost anything, and addresses take turns. For any number of
  /// threads.
  static final class HandshakeSlots {
    /// As many as the processors can compute in a fraction of a second.
    static final int SLOTS = 256;

    /// Time of a whole handshake.
    private static final long HANDSHAKE_MAX_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// Time for the other side's next message while others wait.
    private static final long AWAITED_MAX_NANOS = TimeUnit.SECONDS.toNanos(2);

    // Guarded by this object's lock.
    private final FairQueue<Slot> waiting = new FairQueue<>(Integer.MAX_VALUE);
    private int taken;

    /// The place of one handshake.
    final class Slot {
      private final String origin;
      private final Runnable begin;
      private boolean isTaken;
      private boolean isReleased;
      private long sinceNanos;

      /// When this server had last something to compute. What it takes for others does not count
      /// against this handshake.
      private long awaitedNanos;

      private Slot(String origin, Runnable begin) {
        this.origin = origin;
        this.begin = begin;
      }

      /// Whether the handshake may go on.
      boolean isTaken() {
        synchronized (HandshakeSlots.this) {
          return isTaken;
        }
      }

      /// This server has computed its part: the other side's time begins.
      void awaitOther(long nowNanos) {
        synchronized (HandshakeSlots.this) {
          awaitedNanos = nowNanos;
        }
      }

      /// Whether the handshake has taken too long, or the other side does not go on while others
      /// wait.
      ///
      /// @param isAwaited whether the other side must act next, not this server
      boolean isOverdue(long nowNanos, boolean isAwaited) {
        synchronized (HandshakeSlots.this) {
          if (!isTaken || isReleased) {
            return false;
          }
          if (!isAwaited) {
            awaitedNanos = nowNanos;
          }
          return nowNanos - sinceNanos > HANDSHAKE_MAX_NANOS
              || (!waiting.isEmpty() && nowNanos - awaitedNanos > AWAITED_MAX_NANOS);
        }
      }

      /// The handshake has ended, or will not begin.
      void release() {
        synchronized (HandshakeSlots.this) {
          if (isReleased) {
            return;
          }
          isReleased = true;
          if (!isTaken) {
            waiting.remove(origin, this);
            return;
          }
          taken--;
        }
        giveNext();
      }
    }

    /// Returns a slot. If it is not taken yet, `begin` runs when it is.
    Slot slot(String origin, Runnable begin) {
      Slot slot = new Slot(origin, begin);
      synchronized (this) {
        if (taken < SLOTS) {
          take(slot);
        } else {
          waiting.add(origin, slot);
        }
      }
      return slot;
    }

    private void take(Slot slot) {
      taken++;
      slot.isTaken = true;
      slot.sinceNanos = System.nanoTime();
      slot.awaitedNanos = slot.sinceNanos;
    }

    private void giveNext() {
      Slot next;
      synchronized (this) {
        if (taken >= SLOTS || waiting.isEmpty()) {
          return;
        }
        next = waiting.poll().orElseThrow();
        take(next);
      }
      next.begin.run();
    }
  }
}

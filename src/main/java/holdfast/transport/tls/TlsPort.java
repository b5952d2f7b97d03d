package holdfast.transport.tls;

import holdfast.transport.budget.Origin;
import holdfast.transport.tls.SocketStream.PlainStream;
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

  /// The limit on handshakes, which the web port shares.
  public HandshakeSlots slots() {
    return slots;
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
}

package holdfast.transport.tls;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.Origin;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// A port for TLS and plain text, distinguished by a connection's first byte. Thread-safe.
public final class TlsPort {
  /// The measured memory of an `SSLSocket`, with the buffers for `RECORD_BYTES`.
  private static final int SOCKET_BYTES = 20 << 10;

  /// The size of the largest TLS record that this server sends. It is small because an `SSLSocket`
  /// never releases the buffers that it allocated for its largest record.
  private static final int RECORD_BYTES = 4 << 10;

  /// How often a waiting handshake checks whether it has timed out or its socket is closed.
  private static final int CHECK_MS = 500;

  /// Time after which an idle thread of `HANDSHAKES` ends.
  private static final int THREAD_IDLE_SECONDS = 5;

  /// Runs handshakes on platform threads, because they need milliseconds of CPU time, which is too
  /// long for a virtual thread. `HandshakeSlots` bounds the number of threads.
  private static final ExecutorService HANDSHAKES =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          THREAD_IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Thread.ofPlatform().name("tls-handshake").daemon().factory());

  private final ServerCertificates certificates;
  private final Predicate<Socket> allowsPlain;
  private final HandshakeSlots slots = new HandshakeSlots();
  private final LargeRecordLocks largeRecords = new LargeRecordLocks();

  /// Limits the handshakes that use a CPU at the same time. Thousands of clients may connect at
  /// once, and established connections need CPU time too.
  private final Semaphore cpuPermits =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  /// @param allowsPlain tests whether a connection may use plain text
  public TlsPort(ServerCertificates certificates, Predicate<Socket> allowsPlain) {
    this.certificates = certificates;
    this.allowsPlain = allowsPlain;
  }

  /// Returns true if the other end is on this machine.
  public static boolean isLocal(Socket socket) {
    InetAddress remote = socket.getInetAddress();
    return remote != null
        && (ServerTrust.isLocal(remote) || remote.equals(socket.getLocalAddress()));
  }

  /// Returns whether this connection may use plain text.
  public boolean allowsPlain(Socket socket) {
    return allowsPlain.test(socket);
  }

  /// Waits for a connection's first byte, and performs the TLS handshake if that byte starts one.
  ///
  /// @param reservation is charged for the TLS buffers
  /// @throws SocketTimeoutException if no byte arrives within `firstByteMax`; the socket stays
  ///   usable
  public SecuredSocket accept(
      Socket socket, ConnectionBudget.Reservation reservation, Duration firstByteMax)
      throws IOException {
    PushbackInputStream in = new PushbackInputStream(socket.getInputStream());
    socket.setSoTimeout(Math.toIntExact(firstByteMax.toMillis()));
    try {
      int first = in.read();
      if (first >= 0) {
        in.unread(first);
      }
      return first == TlsSettings.FIRST_BYTE
          ? handshake(socket, in, reservation)
          : SecuredSocket.plain(socket, in);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted before the TLS handshake");
    } finally {
      if (!socket.isClosed()) {
        socket.setSoTimeout(0);
      }
    }
  }

  private SecuredSocket handshake(
      Socket socket, InputStream in, ConnectionBudget.Reservation reservation)
      throws IOException, InterruptedException {
    CountDownLatch taken = new CountDownLatch(1);
    HandshakeSlots.Slot slot = slots.slot(Origin.of(socket), taken::countDown);
    try {
      while (!slot.isTaken() && !taken.await(CHECK_MS, TimeUnit.MILLISECONDS)) {
        if (socket.isClosed()) {
          throw new SocketException(
              "the connection was closed while waiting for its TLS handshake");
        }
      }
      reservation.addOverhead(SOCKET_BYTES);
      socket.setSoTimeout(CHECK_MS);
      RecordInput records = new RecordInput(in, reservation, slot);
      return HANDSHAKES.submit(() -> compute(socket, records)).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException("the TLS handshake failed", e.getCause());
    } finally {
      slot.release();
    }
  }

  private SecuredSocket compute(Socket socket, RecordInput records) throws IOException {
    cpuPermits.acquireUninterruptibly();
    try {
      SecuredSocket secured =
          certificates.accept(socket, records, largeRecords.listener(socket, records.reservation));
      return new SecuredSocket(
          socket, secured.in(), new SmallRecords(secured.out()), secured.tls());
    } finally {
      records.handshake = Optional.empty();
      cpuPermits.release();
    }
  }

  /// The raw input of a connection, before TLS decrypts it. This stream charges the connection's
  /// reservation for buffers that fit the largest TLS record received so far. During the handshake,
  /// it also enforces the timeouts, and releases the thread's permit from `cpuPermits` while
  /// waiting for the client.
  private final class RecordInput extends FilterInputStream {
    private final ConnectionBudget.Reservation reservation;

    private Optional<HandshakeSlots.Slot> handshake;
    private int largestRecord;

    /// The time spent waiting for the client's part of the handshake.
    private long waitedNanos;

    RecordInput(
        InputStream in, ConnectionBudget.Reservation reservation, HandshakeSlots.Slot slot) {
      super(in);
      this.reservation = reservation;
      this.handshake = Optional.of(slot);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (length > largestRecord) {
        // One buffer for the record, and one for its plain text.
        reservation.addOverhead(2L * (length - largestRecord));
        largestRecord = length;
      }
      if (handshake.isEmpty()) {
        return in.read(bytes, offset, length);
      }
      cpuPermits.release();
      long begun = System.nanoTime();
      try {
        return readHandshake(handshake.get(), bytes, offset, length);
      } finally {
        waitedNanos += System.nanoTime() - begun;
        cpuPermits.acquireUninterruptibly();
      }
    }

    private int readHandshake(HandshakeSlots.Slot slot, byte[] bytes, int offset, int length)
        throws IOException {
      slot.awaitClient(System.nanoTime() - waitedNanos);
      while (!slot.isOverdue(System.nanoTime())) {
        try {
          return in.read(bytes, offset, length);
        } catch (SocketTimeoutException _) {
          // Loop to check the timeouts again. The client's timeout becomes shorter as soon as other
          // handshakes are waiting for a slot.
        }
      }
      throw new SocketException("the TLS handshake timed out");
    }
  }

  /// Splits writes into records of at most `RECORD_BYTES`.
  private static final class SmallRecords extends FilterOutputStream {
    SmallRecords(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; done += RECORD_BYTES) {
        out.write(bytes, offset + done, Math.min(RECORD_BYTES, length - done));
      }
    }
  }
}

package holdfast.transport;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;

/// Reads the lines of one client. Charges the read buffer to the connection's reservation, stops
/// reading while memory is low, and tracks the client's read deadlines. Owned by the connection's
/// thread, except for `timeoutReason` and `setSilenceMax`.
final class MeteredInput {
  /// Time allowed for the first line, and for each line of an unauthenticated client.
  static final Duration LINE_MAX = Duration.ofSeconds(60);

  /// How often a blocked reader checks whether memory has become available.
  private static final Duration MEMORY_PAUSE = Duration.ofMillis(200);

  private final SecuredSocket socket;
  private final ConnectionBudget.Reservation reservation;
  private final LineReader lines;
  private final long idleMaxNanos;

  /// The bytes of the read buffer that are charged to the reservation.
  private int countedBytes;

  private boolean hasLine;

  /// Whether the thread is blocked in a read. Only that time counts as idle time: while this server
  /// is not reading, it cannot know whether the client is silent.
  private volatile boolean isListening;

  private volatile long listeningSinceNanos;

  /// Whether the client must complete a line within `LINE_TIMEOUT` of `lineStartNanos`.
  private volatile boolean owesLine;

  private volatile long owesSinceNanos;

  /// The idle timeout that the client has requested.
  private volatile long silenceMaxNanos = Long.MAX_VALUE;

  MeteredInput(
      SecuredSocket socket,
      ConnectionBudget.Reservation reservation,
      int lineBytesMax,
      Duration idleMax) {
    this.socket = socket;
    this.reservation = reservation;
    this.idleMaxNanos = idleMax.toNanos();
    this.lines =
        new LineReader(
            new FilterInputStream(socket.in()) {
              @Override
              public int read(byte[] bytes, int offset, int length) throws IOException {
                return readMetered(bytes, offset, length);
              }
            },
            lineBytesMax);
  }

  /// Waits for the next line.
  LineReader.Result readLine() throws IOException {
    LineReader.Result result = lines.read();
    hasLine = true;
    owesLine = false;
    return result;
  }

  /// Returns the unterminated last line, after the end of the input.
  byte[] rest() {
    return lines.rest();
  }

  /// Frees the buffer. No further line may be read.
  void release() {
    lines.clear();
    count(0);
  }

  void setSilenceMax(Duration most) {
    silenceMaxNanos = most.toNanos();
  }

  /// Returns the reason to close the connection if a deadline has passed.
  Optional<String> overdue(long nowNanos) {
    if (isListening && nowNanos - listeningSinceNanos > Math.min(idleMaxNanos, silenceMaxNanos)) {
      return Optional.of("idle timeout");
    }
    return owesLine && nowNanos - owesSinceNanos > LINE_MAX.toNanos()
        ? Optional.of("timed out waiting for a complete line")
        : Optional.empty();
  }

  private int readMetered(byte[] bytes, int offset, int length) throws IOException {
    if (!owesLine && (!hasLine || (lines.restBytes() > 0 && !reservation.isAuthenticated()))) {
      owesSinceNanos = System.nanoTime();
      owesLine = true;
    }
    count(lines.bufferBytes());
    awaitMemory();
    listeningSinceNanos = System.nanoTime();
    isListening = true;
    try {
      return socket.in().read(bytes, offset, length);
    } finally {
      isListening = false;
    }
  }

  private void count(int bufferBytes) {
    if (bufferBytes != countedBytes) {
      reservation.add(bufferBytes - countedBytes);
      countedBytes = bufferBytes;
    }
  }

  private void awaitMemory() throws InterruptedIOException {
    try {
      while (!reservation.allowsInput(lines.bufferBytes()) && !socket.isClosed()) {
        Thread.sleep(MEMORY_PAUSE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for memory");
    }
  }
}

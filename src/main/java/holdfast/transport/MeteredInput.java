package holdfast.transport;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;

/// The lines of one client. Counts their buffer in the connection's reservation, stops reading
/// while memory is short, and knows when the client is overdue. Owned by the connection's thread,
/// except for `overdue` and `setSilenceMax`.
final class MeteredInput {
  /// Time for the first line, and for every line before a login.
  static final Duration LINE_MAX = Duration.ofSeconds(60);

  /// Interval between two checks for memory while there is none.
  private static final Duration MEMORY_PAUSE = Duration.ofMillis(200);

  private final SecuredSocket socket;
  private final ConnectionBudget.Reservation reservation;
  private final LineReader lines;
  private final long idleMaxNanos;

  /// The part of the reader's buffer that the reservation holds.
  private int countedBytes;

  private boolean hasLine;

  /// Whether the thread waits for the client, and since when. While this server does not read, it
  /// cannot know whether the client is silent.
  private volatile boolean isListening;

  private volatile long listeningSinceNanos;

  /// Whether the client must finish a line within `LINE_MAX`, and from when.
  private volatile boolean owesLine;

  private volatile long owesSinceNanos;

  /// The longest silence that the client has announced.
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

  /// The unfinished last line, after the end of the input.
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

  /// Why the connection must be closed, if it must.
  Optional<String> overdue(long nowNanos) {
    if (isListening && nowNanos - listeningSinceNanos > Math.min(idleMaxNanos, silenceMaxNanos)) {
      return Optional.of("nothing is heard");
    }
    return owesLine && nowNanos - owesSinceNanos > LINE_MAX.toNanos()
        ? Optional.of("a line takes too long")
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

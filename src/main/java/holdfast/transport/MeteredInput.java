package holdfast.transport;

import holdfast.quota.LifeCycle;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import java.io.FilterInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Reads the lines of one client. Charges the read buffer to the connection's reservation, stops
/// reading while memory is low or the client is over its quota, and tracks the client's read
/// deadlines. Owned by the connection's thread, except for `timeoutReason` and `setSilenceMax`.
final class MeteredInput {
  /// Time allowed for the first line, and for each line of an unauthenticated client.
  static final Duration LINE_TIMEOUT = Duration.ofSeconds(60);

  /// How often a blocked reader checks whether memory has become available.
  private static final Duration MEMORY_POLL_INTERVAL = Duration.ofMillis(200);

  private final SecuredSocket socket;
  private final ConnectionBudget.Reservation reservation;
  private final LineReader lines;
  private final long idleMaxNanos;

  /// The bytes of the read buffer that are charged to the reservation.
  private int chargedBytes;

  private boolean hasLine;

  /// Whether the connection's thread is blocked in a read. Only time spent in a read counts toward
  /// the idle timeout: while this server is not reading, it cannot tell whether the client has sent
  /// anything.
  private volatile boolean isReading;

  private volatile long readingSinceNanos;

  /// Whether a line deadline is running. If so, the client must complete a line no later than
  /// `LINE_TIMEOUT` after `lineStartNanos`.
  private volatile boolean hasLineDeadline;

  private volatile long lineStartNanos;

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
    hasLineDeadline = false;
    return result;
  }

  /// Returns the unterminated last line, after the end of the input.
  byte[] rest() {
    return lines.remaining();
  }

  /// Frees the buffer. No further line may be read.
  void release() {
    lines.clear();
    charge(0);
  }

  void setSilenceMax(Duration timeout) {
    silenceMaxNanos = timeout.toNanos();
  }

  /// Returns the reason to close the connection if a deadline has passed.
  Optional<String> timeoutReason(long nowNanos) {
    if (isReading && nowNanos - readingSinceNanos > Math.min(idleMaxNanos, silenceMaxNanos)) {
      return Optional.of("idle timeout");
    }
    return hasLineDeadline && nowNanos - lineStartNanos > LINE_TIMEOUT.toNanos()
        ? Optional.of("timed out waiting for a complete line")
        : Optional.empty();
  }

  private int readMetered(byte[] bytes, int offset, int length) throws IOException {
    charge(lines.bufferBytes());
    if (lines.remainingBytes() > 0) {
      awaitQuota();
    }
    if (!hasLineDeadline
        && (!hasLine || (lines.remainingBytes() > 0 && !reservation.isAuthenticated()))) {
      lineStartNanos = System.nanoTime();
      hasLineDeadline = true;
    }
    awaitMemory();
    readingSinceNanos = System.nanoTime();
    isReading = true;
    try {
      return socket.in().read(bytes, offset, length);
    } finally {
      isReading = false;
    }
  }

  /// Waits for the quota in the middle of a line. Otherwise a client could keep this thread busy
  /// with lines that arrive one byte at a time. The wait does not count towards the line deadline.
  private void awaitQuota() {
    boolean hadDeadline = hasLineDeadline;
    hasLineDeadline = false;
    long elapsedNanos = System.nanoTime() - lineStartNanos;
    reservation.awaitInput();
    lineStartNanos = System.nanoTime() - elapsedNanos;
    hasLineDeadline = hadDeadline;
  }

  private void charge(int bufferBytes) {
    if (bufferBytes != chargedBytes) {
      reservation.add(bufferBytes - chargedBytes);
      chargedBytes = bufferBytes;
    }
  }

  private void awaitMemory() {
    boolean isOpen = true;
    while (isOpen && !reservation.allowsInput(lines.bufferBytes())) {
      isOpen = reservation.lifeCycle().park(LifeCycle.State.CLOSED, MEMORY_POLL_INTERVAL.toNanos());
    }
  }
}

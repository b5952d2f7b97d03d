package holdfast.console;

import holdfast.api.AllMentions;
import java.io.IOException;
import java.io.Reader;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Splits a text of any length into messages, at line ends where possible. Nothing in it is a
/// command. Only control characters and the blank lines around a message are dropped.
///
/// A text that arrives at once stays together. Input that does not end, as from `tail -f`, is
/// returned after a pause, or after it has been held for a while. Only the length limit splits a
/// line, and a code block is held longer than other lines. A thread of its own reads the input.
final class VerbatimText implements AutoCloseable {
  /// The pause in the input after which whole lines are returned.
  static final Duration PAUSE = Duration.ofSeconds(1);

  /// Maximum time for which whole lines are held if the input does not pause.
  static final Duration HOLD_MAX = Duration.ofSeconds(5);

  /// How many times longer an open code block is held. Its fence may never be closed.
  private static final int CODE_HOLD_FACTOR = 12;

  private final int charactersMax;
  private final long pauseNanos;
  private final long holdNanos;
  private final Thread reader;

  // Guarded by `this`.

  /// What has been read, but not returned yet.
  private final StringBuilder buffer = new StringBuilder();

  private long heldSinceNanos;
  private long lastReadNanos;
  private boolean hasEnded;
  private Optional<IOException> failure = Optional.empty();

  VerbatimText(Reader in, int charactersMax, Duration pause, Duration holdMax) {
    this.charactersMax = charactersMax;
    pauseNanos = pause.toNanos();
    holdNanos = holdMax.toNanos();
    reader = Thread.ofPlatform().name("console-input").daemon().start(() -> read(in));
  }

  private void read(Reader in) {
    try {
      for (int c = in.read(); c >= 0; c = in.read()) {
        append((char) c);
      }
    } catch (IOException e) {
      synchronized (this) {
        failure = Optional.of(e);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      end();
    }
  }

  private synchronized void append(char c) throws InterruptedException {
    while (isFull()) {
      wait();
    }
    lastReadNanos = System.nanoTime();
    if (c == '\n' && buffer.indexOf("\n") < 0) {
      heldSinceNanos = lastReadNanos;
    }
    buffer.append(c);
    if (c == '\n' || isFull()) {
      notifyAll();
    }
  }

  /// The buffer reaches beyond the limit, so that a cut can see the end of a code block.
  private boolean isFull() {
    return buffer.length() >= 2 * charactersMax;
  }

  /// Stops waiting for more input: [#next] returns what has been read.
  synchronized void end() {
    hasEnded = true;
    notifyAll();
  }

  @Override
  public void close() {
    reader.interrupt();
  }

  /// Waits for the next message. Returns empty at the end of the input.
  synchronized Optional<String> next() throws IOException, InterruptedException {
    for (int end = awaitMessage(); end > 0; end = awaitMessage()) {
      String text = TerminalSanitizer.typed(buffer.substring(0, end)).stripTrailing();
      buffer.delete(0, end);
      heldSinceNanos = System.nanoTime();
      lastReadNanos = heldSinceNanos;
      notifyAll();
      if (!text.isEmpty()) {
        int indent = text.length() - text.stripLeading().length();
        return Optional.of(text.substring(text.lastIndexOf('\n', indent) + 1));
      }
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
    return Optional.empty();
  }

  /// Waits until the start of the buffer is due, and returns its length, or 0 if nothing is left.
  private int awaitMessage() throws InterruptedException {
    while (!hasEnded && !isFull()) {
      int lines = buffer.lastIndexOf("\n") + 1;
      if (lines == 0) {
        wait();
        continue;
      }
      long now = System.nanoTime();
      long held = now - heldSinceNanos;
      long left = Math.min(holdNanos - held, pauseNanos - (now - lastReadNanos));
      if (left <= 0) {
        int outsideCode = AllMentions.lineEndOutsideOpenCode(buffer.toString(), lines);
        left = CODE_HOLD_FACTOR * holdNanos - held;
        if (outsideCode > 0 || left <= 0) {
          return lines > charactersMax ? cut() : outsideCode > 0 ? outsideCode : lines;
        }
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return buffer.length() > charactersMax ? cut() : buffer.length();
  }

  /// Returns the last line end within the limit, outside a code block if possible. Without one,
  /// returns the last border between graphemes.
  private int cut() {
    int outsideCode = AllMentions.lineEndOutsideCode(buffer.toString(), charactersMax + 1);
    int end = outsideCode > 0 ? outsideCode : buffer.lastIndexOf("\n", charactersMax) + 1;
    if (end == 0) {
      while (Graphemes.end(buffer, end) <= charactersMax) {
        end = Graphemes.end(buffer, end);
      }
    }
    return end > 0 ? end : charactersMax;
  }
}

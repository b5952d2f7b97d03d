package holdfast.console;

import java.io.IOException;
import java.io.Reader;
import java.util.Optional;

/// Splits a text of any length into messages, at line ends where possible. Nothing in it is a
/// command. Only control characters and the blank lines around a message are dropped.
final class VerbatimText {
  private final Reader in;
  private final int charactersMax;

  /// What has been read, but not returned yet.
  private final StringBuilder buffer = new StringBuilder();

  private boolean hasEnded;

  VerbatimText(Reader in, int charactersMax) {
    this.in = in;
    this.charactersMax = charactersMax;
  }

  /// Returns the next message, or empty at the end of the input.
  Optional<String> next() throws IOException {
    while (fill()) {
      int end = buffer.length() > charactersMax ? cut() : buffer.length();
      String text = TerminalSanitizer.typed(buffer.substring(0, end)).stripTrailing();
      buffer.delete(0, end);
      if (!text.isEmpty()) {
        int indent = text.length() - text.stripLeading().length();
        return Optional.of(text.substring(text.lastIndexOf('\n', indent) + 1));
      }
    }
    return Optional.empty();
  }

  /// Reads beyond the limit, so that a cut can see the next character. Returns false if nothing is
  /// left.
  private boolean fill() throws IOException {
    while (!hasEnded && buffer.length() < charactersMax + 2) {
      int c = in.read();
      hasEnded = c < 0;
      if (!hasEnded) {
        buffer.append((char) c);
      }
    }
    return !buffer.isEmpty();
  }

  /// Returns the last line end within the limit, or else the last border between graphemes.
  private int cut() {
    int end = buffer.lastIndexOf("\n", charactersMax) + 1;
    if (end == 0) {
      while (Graphemes.end(buffer, end) <= charactersMax) {
        end = Graphemes.end(buffer, end);
      }
    }
    return end > 0 ? end : charactersMax;
  }
}

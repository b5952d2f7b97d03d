package holdfast.console;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.Locale;

/// Prints what a command says, without letting text from servers or other users control the
/// terminal: control characters and characters that change the writing direction appear as escapes
/// such as `\u001b`. So JSON stays what it was.
public final class TerminalWriter extends PrintWriter {
  private final PrintWriter target;

  private TerminalWriter(PrintWriter out) {
    super(new Escaping(out), true);
    target = out;
  }

  /// A writer for text from anywhere.
  public static PrintWriter of(PrintWriter out) {
    return out instanceof TerminalWriter ? out : new TerminalWriter(out);
  }

  /// The writer behind `out`, for lines that contain the program's own control characters and
  /// nothing from elsewhere.
  public static PrintWriter unfiltered(PrintWriter out) {
    return out instanceof TerminalWriter filtered ? filtered.target : out;
  }

  /// Also flushes.
  @Override
  public boolean checkError() {
    return super.checkError() || target.checkError();
  }

  private static final class Escaping extends Writer {
    private final PrintWriter out;

    Escaping(PrintWriter out) {
      this.out = out;
    }

    @Override
    public void write(char[] text, int offset, int length) {
      StringBuilder safe = new StringBuilder(length);
      for (int i = offset; i < offset + length; i++) {
        boolean endsLine = text[i] == '\r' && i + 1 < offset + length && text[i + 1] == '\n';
        if (endsLine || !TerminalSanitizer.controlsTerminal(text[i])) {
          safe.append(text[i]);
        } else {
          safe.append(String.format(Locale.ROOT, "\\u%04x", (int) text[i]));
        }
      }
      out.print(safe);
    }

    @Override
    public void flush() {
      out.flush();
    }

    @Override
    public void close() {
      out.close();
    }
  }
}

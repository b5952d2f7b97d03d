package holdfast.console;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.Locale;

/// A writer that prevents text from servers or other users from controlling the terminal. Control
/// characters and text direction characters are printed as escapes such as `\u001b`. These escapes
/// are also valid JSON, so JSON output keeps its meaning.
public final class TerminalWriter extends PrintWriter {
  private final PrintWriter target;

  private TerminalWriter(PrintWriter out) {
    super(new Escaping(out), true);
    target = out;
  }

  /// Wraps `out` in a writer that escapes control characters, so that untrusted text is safe to
  /// print.
  public static PrintWriter of(PrintWriter out) {
    return out instanceof TerminalWriter ? out : new TerminalWriter(out);
  }

  /// Returns the writer underlying `out`, for trusted output that contains the program's own
  /// control characters.
  public static PrintWriter unfiltered(PrintWriter out) {
    return out instanceof TerminalWriter filtered ? filtered.target : out;
  }

  /// Flushes, and returns true if this writer or the underlying one has failed.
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

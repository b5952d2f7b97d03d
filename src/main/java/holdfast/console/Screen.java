package holdfast.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jline.utils.AttributedString;

/// A terminal or a pipe. Any thread may print, even while a line is being typed.
interface Screen extends AutoCloseable {
  /// Reads a line. Returns empty at the end of the input (Ctrl-D).
  Optional<String> readLine(String prompt);

  /// Reads a line without echo and without keeping it in the history.
  Optional<String> readSecret(String prompt);

  /// Returns true if input is known to wait for the next `readLine`. Does not block.
  default boolean hasUnreadInput() {
    return false;
  }

  /// Returns true if the last line may be the rest of a paste that arrives line by line.
  default boolean mayContinuePaste() {
    return true;
  }

  /// Prints a line that has been sanitized (`TerminalSanitizer`).
  void print(AttributedString line);

  /// Rings the bell, unless a program reads the output.
  void alert(String text);

  /// Returns the width for wrapping, or 0 to disable wrapping.
  int columns();

  /// Returns true if a user sees what is typed, so that it need not be printed again.
  boolean echoes();

  @Override
  void close();

  /// A pipe, a file or a dumb terminal: plain lines without colours. Prompts are shown only to a
  /// user at a terminal.
  final class Plain implements Screen {
    private final BufferedReader in;
    private final Lock reading = new ReentrantLock();
    private final PrintWriter out;
    private final Optional<Function<String, Optional<String>>> secrets;

    /// @param secrets reads a secret without echo. It is present only for a user at a terminal, and
    ///   also enables prompts.
    Plain(
        BufferedReader in, PrintWriter out, Optional<Function<String, Optional<String>>> secrets) {
      this.in = in;
      this.out = out;
      this.secrets = secrets;
    }

    @Override
    public Optional<String> readLine(String prompt) {
      if (secrets.isPresent()) {
        out.print(prompt);
        out.flush();
      }
      reading.lock();
      try {
        return Optional.ofNullable(in.readLine());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        reading.unlock();
      }
    }

    @Override
    public boolean hasUnreadInput() {
      if (!reading.tryLock()) {
        return false;
      }
      try {
        return in.ready();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        reading.unlock();
      }
    }

    @Override
    public Optional<String> readSecret(String prompt) {
      reading.lock();
      try {
        return secrets.isPresent() ? secrets.get().apply(prompt) : readLine(prompt);
      } finally {
        reading.unlock();
      }
    }

    @Override
    public void print(AttributedString line) {
      out.println(line.toString());
      out.flush();
    }

    @Override
    public void alert(String text) {
      out.append(echoes() ? "\u0007" : "").flush();
    }

    @Override
    public int columns() {
      return 0;
    }

    @Override
    public boolean echoes() {
      return secrets.isPresent();
    }

    @Override
    public void close() {
      out.flush();
    }
  }
}

package holdfast.command;

import holdfast.console.TerminalSanitizer;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.NonBlockingReader;

/// Prints a text that is refreshed every second. On a terminal each update replaces the previous
/// one, until the user presses q or Ctrl-C. Otherwise updates are appended until the output is
/// closed.
final class RefreshingOutput implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final String HOME_AND_CLEAR = "\u001b[H\u001b[2J";

  private final PrintWriter out;
  private final Optional<Terminal> terminal;
  private final Optional<Attributes> before;
  private final CountDownLatch interrupted = new CountDownLatch(1);

  private RefreshingOutput(PrintWriter out, Optional<Terminal> terminal) {
    this.out = out;
    this.terminal = terminal;
    this.before = terminal.map(Terminal::enterRawMode);
    terminal.ifPresent(screen -> screen.handle(Terminal.Signal.INT, _ -> interrupted.countDown()));
  }

  /// Opens the output.
  ///
  /// @param plain whether to append updates even on a terminal
  static RefreshingOutput open(PrintWriter out, boolean plain) throws IOException {
    boolean isTerminal = StandardOutput.isTerminal();
    return new RefreshingOutput(
        out,
        isTerminal && !plain
            ? Optional.of(TerminalBuilder.builder().system(true).build())
            : Optional.empty());
  }

  /// Shows `text` for a second. Returns false if the user has quit, or if the program that reads
  /// the output has closed the pipe.
  boolean show(String text) throws IOException, InterruptedException {
    if (terminal.isEmpty()) {
      out.print(text);
      // checkError also flushes.
      boolean isRead = !out.checkError();
      return isRead && !interrupted.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }
    Terminal screen = terminal.get();
    screen.writer().print(HOME_AND_CLEAR + TerminalSanitizer.text(text) + "\nq or Ctrl-C quits\n");
    screen.flush();
    return !quits(screen.reader());
  }

  private boolean quits(NonBlockingReader keys) throws IOException {
    long deadline = System.nanoTime() + INTERVAL.toNanos();
    while (interrupted.getCount() > 0) {
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (left <= 0) {
        return false;
      }
      int key = keys.read(left);
      if (key == 'q' || key == 'Q' || key == NonBlockingReader.EOF) {
        return true;
      }
    }
    return true;
  }

  @Override
  public void close() throws IOException {
    if (terminal.isPresent()) {
      before.ifPresent(terminal.get()::setAttributes);
      terminal.get().close();
    }
  }
}

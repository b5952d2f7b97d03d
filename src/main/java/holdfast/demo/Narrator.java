package holdfast.demo;

import holdfast.util.StandardOutput;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Prints the commentary of a drill, in colour on a terminal. Thread-safe.
public final class Narrator {
  private static final String RESET = "\u001b[0m";
  private static final String BOLD = "\u001b[1m";
  private static final String DIM = "\u001b[2m";
  private static final String RED = "\u001b[31m";
  private static final String GREEN = "\u001b[32m";
  private static final String CYAN = "\u001b[36m";

  private static final Duration SILENCE_MAX = Duration.ofSeconds(10);

  private final PrintWriter out;
  private final boolean coloured;
  private boolean muted;
  private volatile long printedAt = System.nanoTime();

  public Narrator(PrintWriter out, boolean coloured) {
    this.out = out;
    this.coloured = coloured;
  }

  /// Creates a narrator with colours if the output is a terminal and NO_COLOR is not set
  /// (no-color.org).
  public static Narrator onTerminal(PrintWriter out) {
    boolean terminal = StandardOutput.isTerminal();
    String asked = System.getenv().getOrDefault("NO_COLOR", "");
    return new Narrator(out, terminal && asked.isEmpty());
  }

  /// Prints a heading.
  public void chapter(String title) {
    print("");
    print(paint(BOLD, title));
  }

  /// Prints a line.
  public void say(String line) {
    print("  " + line);
  }

  void aside(String line) {
    print("  " + paint(DIM, line));
  }

  /// Prints a line in green.
  public void good(String line) {
    print("  " + paint(GREEN, line));
  }

  /// Prints a line in red.
  public void bad(String line) {
    print("  " + paint(RED, line));
  }

  /// Prints a chat message with its sender, server and delivery time.
  void chat(String who, String server, String text, Duration took) {
    print(
        String.format(
            Locale.ROOT,
            "    %s %-66s %s",
            paint(CYAN, String.format(Locale.ROOT, "%-5s on server %s:", who, server)),
            text,
            paint(DIM, "delivered in " + took.toMillis() + " ms")));
  }

  /// Starts a thread that prints `activity` whenever nothing was printed for `SILENCE_MAX`. The
  /// caller ends it with an interrupt.
  Thread reportSilences(Supplier<String> activity) {
    return Thread.ofPlatform().name("narrator").daemon().start(() -> report(activity));
  }

  private void report(Supplier<String> activity) {
    while (!Thread.interrupted()) {
      long remainingNanos = printedAt + SILENCE_MAX.toNanos() - System.nanoTime();
      if (remainingNanos > 0) {
        LockSupport.parkNanos(remainingNanos);
      } else {
        aside(activity.get() + " ...");
      }
    }
  }

  private String paint(String colour, String text) {
    return coloured ? colour + text + RESET : text;
  }

  private synchronized void print(String line) {
    printedAt = System.nanoTime();
    if (!muted) {
      out.println(line);
      out.flush();
    }
  }

  /// Suppresses all further output, after an interruption.
  synchronized void mute() {
    muted = true;
  }
}

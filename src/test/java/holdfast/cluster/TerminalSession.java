package holdfast.cluster;

import holdfast.util.Processes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs a program in a real terminal (one tmux server per program), types into it and reads its
/// screen. The terminal never outlives its test: it exits on `close`, at JVM shutdown, and when it
/// notices that the JVM was killed.
public final class TerminalSession implements AutoCloseable {
  private static final AtomicInteger NUMBERS = new AtomicInteger();

  /// Interval at which the terminal checks that this JVM is still running.
  private static final int WATCH_SECONDS = 2;

  private final Path socket;
  private final Thread shutdownHook = new Thread(this::killTmux, "terminal-end");

  private TerminalSession(Path socket) {
    this.socket = socket;
  }

  /// Starts a program.
  ///
  /// @param directory where tmux creates its socket
  /// @param environment additional environment variables
  public static TerminalSession start(
      Path directory, int columns, int rows, Map<String, String> environment, List<String> command)
      throws IOException, InterruptedException {
    TerminalSession session =
        new TerminalSession(directory.resolve("terminal-" + NUMBERS.incrementAndGet()));
    Runtime.getRuntime().addShutdownHook(session.shutdownHook);
    List<String> whole = new ArrayList<>(List.of("env"));
    environment.forEach((name, value) -> whole.add(name + "=" + value));
    whole.addAll(command);
    List<String> quoted = whole.stream().map(word -> "'" + word + "'").toList();
    String watch =
        "(while kill -0 %d 2>/dev/null; do sleep %d; done; tmux -S '%s' kill-server) & "
            .formatted(ProcessHandle.current().pid(), WATCH_SECONDS, session.socket);
    // The final `cat` keeps the screen open after the program has exited.
    session.tmux(
        "new-session",
        "-d",
        "-x",
        Integer.toString(columns),
        "-y",
        Integer.toString(rows),
        watch + String.join(" ", quoted) + "; echo \"ended with $?\"; cat");
    return session;
  }

  /// Starts the console, connected to `servers`.
  static TerminalSession chat(
      ServerProcesses servers,
      int columns,
      int rows,
      Map<String, String> environment,
      String... options)
      throws IOException, InterruptedException {
    Map<String, String> all = new LinkedHashMap<>(Map.of("LC_ALL", "C.UTF-8", "TZ", "UTC"));
    all.put("TERM", "xterm-256color");
    // A new state directory, so that the console has no saved session.
    all.put(
        "XDG_STATE_HOME", Files.createTempDirectory(servers.workDirectory(), "state").toString());
    all.putAll(environment);
    List<String> command = TestJvm.command("-Dstdout.encoding=UTF-8");
    command.addAll(List.of("chat", "--config", servers.file(1).toString()));
    command.addAll(List.of(options));
    return start(servers.workDirectory(), columns, rows, all, command);
  }

  private String tmux(String... arguments) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of("tmux", "-u", "-S", socket.toString(), "-f", "/dev/null"));
    command.addAll(Arrays.asList(arguments));
    Process process = Processes.start(new ProcessBuilder(command).redirectErrorStream(true));
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + ": " + output);
    }
    return output;
  }

  /// Types text literally.
  public void type(String text) throws IOException, InterruptedException {
    tmux("send-keys", "-l", text);
  }

  /// Types text and presses Enter.
  public void line(String text) throws IOException, InterruptedException {
    type(text);
    press("Enter");
  }

  /// Presses keys, given by tmux's names like `M-a` or `PageUp`.
  public void press(String... keys) throws IOException, InterruptedException {
    for (String key : keys) {
      tmux("send-keys", key);
    }
  }

  void resize(int columns, int rows) throws IOException, InterruptedException {
    tmux("resize-window", "-x", Integer.toString(columns), "-y", Integer.toString(rows));
  }

  /// Returns the lines of the screen, without trailing spaces.
  public List<String> screen() throws IOException, InterruptedException {
    return tmux("capture-pane", "-p").lines().map(String::stripTrailing).toList();
  }

  /// Returns the lines that have scrolled off the top, followed by those of the screen.
  List<String> scrollbackAndScreen() throws IOException, InterruptedException {
    return tmux("capture-pane", "-p", "-S", "-").lines().map(String::stripTrailing).toList();
  }

  /// Returns the screen with its colour escape codes.
  public String coloured() throws IOException, InterruptedException {
    return tmux("capture-pane", "-p", "-e", "-N");
  }

  /// Waits until the screen contains this text.
  public List<String> await(String part) throws InterruptedException {
    return await(part, screen -> screen.stream().anyMatch(line -> line.contains(part)));
  }

  interface ScreenCondition {
    boolean holds(List<String> screen) throws IOException, InterruptedException;
  }

  List<String> await(String what, ScreenCondition condition) throws InterruptedException {
    List<List<String>> last = new ArrayList<>(List.of(List.of()));
    try {
      ServerProcesses.await(
          what,
          () -> {
            last.set(0, screen());
            return condition.holds(last.getFirst());
          });
    } catch (AssertionError e) {
      throw new AssertionError(
          "no '" + what + "' on the screen:\n" + String.join("\n", last.getFirst()), e);
    }
    return last.getFirst();
  }

  @Override
  public void close() {
    killTmux();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down.
    }
  }

  private void killTmux() {
    try {
      tmux("kill-server");
    } catch (IOException e) {
      // The tmux server has already exited.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package holdfast.console;

import holdfast.client.ClientSettings;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.terminal.impl.ExternalTerminal;

/// Runs a short console session during the training run for the JVM's start-up cache. The console
/// starts faster if the cache has its classes.
public final class ConsoleRehearsal {
  private ConsoleRehearsal() {}

  /// Signs in, writes to `room`, and quits. Returns why that has failed or timed out, if it has.
  /// The servers need their cache in that case, too.
  ///
  /// @param state the directory for what the console saves
  public static Optional<Exception> run(
      ClientSettings settings,
      String user,
      String password,
      String room,
      Path state,
      Duration timeout)
      throws InterruptedException {
    FutureTask<Integer> session =
        new FutureTask<>(() -> chat(settings, user, password, room, state, timeout));
    Thread.ofPlatform().name("console-rehearsal").daemon().start(session);
    try {
      int status = session.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      return status == Console.SUCCESS
          ? Optional.empty()
          : Optional.of(new IOException("the console exited with status " + status));
    } catch (ExecutionException | TimeoutException e) {
      return Optional.of(e);
    } finally {
      session.cancel(true);
    }
  }

  private static int chat(
      ClientSettings settings,
      String user,
      String password,
      String room,
      Path state,
      Duration timeout)
      throws IOException {
    // The training run has no terminal, but looking for one loads JLine's native bindings.
    TerminalBuilder.builder().system(true).dumb(true).graphemeCluster(false).build().close();
    String lines = "/room " + room + "\rhello\r/quit\r";
    try (PipedOutputStream keys = new PipedOutputStream();
        PipedInputStream in = new PipedInputStream(keys)) {
      Terminal terminal =
          new ExternalTerminal(
              "rehearsal",
              "xterm-256color",
              in,
              OutputStream.nullOutputStream(),
              StandardCharsets.UTF_8);
      terminal.setSize(Size.of(80, 24));
      try (Screen screen = new TerminalScreen(terminal, InputStream.nullInputStream(), true)) {
        keys.write(lines.getBytes(StandardCharsets.UTF_8));
        keys.flush();
        SavedSessions sessions = new SavedSessions(state, settings.servers());
        int status =
            new Console(
                    screen,
                    ZoneId.systemDefault(),
                    settings.savingServersIn(state),
                    timeout,
                    InstantSource.system(),
                    Optional.of(sessions))
                .run(user, Optional.of(password));
        // The usual start reads a saved session.
        var _ = sessions.find(user);
        return status;
      }
    }
  }
}

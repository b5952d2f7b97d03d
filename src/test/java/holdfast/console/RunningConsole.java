package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.protocol.TestServers;
import holdfast.transport.tls.ServerTrust;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.jline.terminal.Size;
import org.jline.terminal.impl.ExternalTerminal;

/// A running console. With `--plain`, its user answers every prompt for a password.
final class RunningConsole implements AutoCloseable {
  enum Mode {
    TERMINAL,
    PLAIN,
    PIPE
  }

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final PrintWriter keys;
  private final Screen screen;

  /// Whether a terminal reports that input waits. It is set explicitly, because whether typed keys
  /// do depends on timing.
  private volatile boolean isPasting;

  private final InputStream waiting =
      new FilterInputStream(InputStream.nullInputStream()) {
        @Override
        public int available() {
          return isPasting ? 1 : 0;
        }
      };

  private final CompletableFuture<Integer> status;

  RunningConsole(int port, String user) throws IOException {
    this(port, user, Mode.PLAIN);
  }

  RunningConsole(int port, String user, Mode mode) throws IOException {
    this(port, user, mode, Duration.ofMinutes(1));
  }

  RunningConsole(int port, String user, Mode mode, Duration requestTimeout) throws IOException {
    this(
        new ClientSettings(
                List.of(new HostPort("127.0.0.1", port)),
                "test",
                ClientFixture.LONG_TIMEOUTS.withRequestTimeout(requestTimeout))
            .trusting(ServerTrust.unencrypted()),
        user,
        mode,
        user.isEmpty() ? "name: " : "Welcome");
  }

  /// @param awaited the output that ends the start
  RunningConsole(ClientSettings settings, String user, Mode mode, String awaited)
      throws IOException {
    Pipe pipe = Pipe.open();
    keys = new PrintWriter(Channels.newWriter(pipe.sink(), StandardCharsets.UTF_8), true);
    if (mode == Mode.TERMINAL) {
      var terminal =
          new ExternalTerminal(
              "test",
              "xterm-256color",
              Channels.newInputStream(pipe.source()),
              out,
              StandardCharsets.UTF_8);
      terminal.setSize(Size.of(200, 24));
      screen = new TerminalScreen(terminal, waiting, false);
    } else {
      screen =
          new Screen.Plain(
              new BufferedReader(Channels.newReader(pipe.source(), StandardCharsets.UTF_8)),
              new PrintWriter(out, true, StandardCharsets.UTF_8),
              mode == Mode.PIPE
                  ? Optional.empty()
                  : Optional.of(_ -> Optional.of(TestServers.PASSWORD)));
    }
    Console console =
        new Console(
            screen,
            ZoneOffset.UTC,
            settings,
            Duration.ofMinutes(1),
            InstantSource.system(),
            Optional.empty());
    status =
        CompletableFuture.supplyAsync(
            () -> console.run(user, Optional.of(TestServers.PASSWORD)), Thread::startVirtualThread);
    await(awaited);
  }

  void type(String... lines) {
    List.of(lines).forEach(keys::println);
  }

  /// Types `text` without pressing Enter.
  void press(String text) {
    keys.append(text).flush();
  }

  void setPasting(boolean on) {
    isPasting = on;
  }

  /// Discards the output so far.
  void clear() {
    out.reset();
  }

  /// Waits for `text`, and returns all output.
  String await(String text) {
    return Awaitility.await()
        .until(() -> out.toString(StandardCharsets.UTF_8), all -> all.contains(text));
  }

  @Override
  public void close() {
    type("/quit");
    assertEquals(Console.SUCCESS, status.join());
    keys.close();
    screen.close();
  }
}

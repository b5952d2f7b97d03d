package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.protocol.TestServers;
import holdfast.transport.tls.ServerTrust;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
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

/// A running `chat --plain`, whose user answers every prompt for a password.
final class PlainConsole implements AutoCloseable {
  private final StringWriter out = new StringWriter();
  private final PrintWriter keys;
  private final CompletableFuture<Integer> status;

  PlainConsole(int port, String user) throws IOException {
    this(port, user, Duration.ofMinutes(1));
  }

  PlainConsole(int port, String user, Duration requestTimeout) throws IOException {
    Pipe pipe = Pipe.open();
    keys = new PrintWriter(Channels.newWriter(pipe.sink(), StandardCharsets.UTF_8), true);
    Screen screen =
        new Screen.Plain(
            new BufferedReader(Channels.newReader(pipe.source(), StandardCharsets.UTF_8)),
            new PrintWriter(out),
            Optional.of(_ -> Optional.of(TestServers.PASSWORD)));
    ClientSettings settings =
        new ClientSettings(
                List.of(new HostPort("127.0.0.1", port)),
                "test",
                ClientFixture.LONG_TIMEOUTS.withRequestTimeout(requestTimeout))
            .trusting(ServerTrust.unencrypted());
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
            () -> console.run(user, Optional.empty()), Thread::startVirtualThread);
    await(user.isEmpty() ? "name: " : "Welcome");
  }

  void type(String... lines) {
    List.of(lines).forEach(keys::println);
  }

  /// Waits for `text`, and returns all output.
  String await(String text) {
    return Awaitility.await().until(out::toString, all -> all.contains(text));
  }

  @Override
  public void close() {
    keys.close();
    assertEquals(Console.SUCCESS, status.join());
  }
}

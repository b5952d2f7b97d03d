package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.FreePorts;
import holdfast.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that `health --live` fails only if a restart can help. A server's process is represented
/// by the lock on its data directory.
final class HealthCommandTest {
  private final List<Integer> ports = FreePorts.take(2);

  @TempDir Path directory;
  private Path config;

  @BeforeEach
  void writeConfig() throws IOException {
    config =
        Files.writeString(
            directory.resolve("servers.properties"),
            "server.1=127.0.0.1:" + ports.get(0) + ":" + ports.get(1));
  }

  private DataDirectory lock() throws Exception {
    return DataDirectory.lock(directory.resolve("data/server-1"));
  }

  private int health(String... options) {
    Stream<String> command = Stream.of("health", "1", "--config=" + config);
    return HoldfastCommand.commandLine()
        .setOut(new PrintWriter(new StringWriter()))
        .execute(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  @Test
  void stoppedServerIsNotLive() {
    assertEquals(1, health("--live"));
  }

  @Test
  void serverThatPreparesItsDataIsLiveButNotHealthy() throws Exception {
    try (DataDirectory _ = lock()) {
      assertEquals(0, health("--live"));
      assertEquals(1, health());
    }
  }

  @Tag("slow")
  @Test
  void serverThatListensButDoesNotRespondIsNotLive() throws Exception {
    try (DataDirectory _ = lock();
        ServerSocket _ = new ServerSocket(ports.get(0), 0, InetAddress.getLoopbackAddress())) {
      assertEquals(1, health("--live"));
    }
  }
}

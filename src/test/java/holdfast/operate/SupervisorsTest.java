package holdfast.operate;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests several supervisors in one `data.dir`.
final class SupervisorsTest {
  @TempDir private Path directory;

  @Test
  void serverHasOneSupervisorAtATime() throws IOException {
    List<ServerId> first = List.of(new ServerId(1));
    try (OperatorLock _ = OperatorLock.supervise(directory, first).orElseThrow();
        OperatorLock _ =
            OperatorLock.supervise(directory, List.of(new ServerId(2))).orElseThrow()) {
      assertTrue(OperatorLock.supervise(directory, first).isEmpty());
    }
    OperatorLock.supervise(directory, first).orElseThrow().close();
  }

  @Test
  void everySupervisorIsAskedEvenIfOneCannotReadTheRequest() throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("servers.properties"), "server.1=127.0.0.1:8091:8081\n");
    ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
    Path data = Files.createDirectories(config.dataDir());
    AtomicInteger asked = new AtomicInteger();
    try (var _ = hangingUp(data.resolve("supervisor-1.sock"), asked);
        var _ = hangingUp(data.resolve("supervisor-2.sock"), asked)) {
      String error =
          assertThrows(IOException.class, () -> LocalServers.holdSupervisors(config)).getMessage();
      assertEquals(2, asked.get());
      assertMentions(error, "release");
      assertFalse(error.contains("accepts only"), error);
    }
  }

  private static ServerSocketChannel hangingUp(Path socket, AtomicInteger asked)
      throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    listener.bind(UnixDomainSocketAddress.of(socket));
    Thread.startVirtualThread(() -> {
      try (SocketChannel channel = listener.accept()) {
        if (Channels.newInputStream(channel).readAllBytes().length > 0) {
          asked.incrementAndGet();
        }
      } catch (IOException e) {
        // The test has closed the listener.
      }
    });
    return listener;
  }
}

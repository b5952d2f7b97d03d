package holdfast.operate.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ExitStatus;
import holdfast.replication.log.Member;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how `up` and `restart` wait for servers.
final class StartupMonitorTest {
  @TempDir private Path directory;

  @Test
  void primaryReportedOnlyByOtherServersCountsAsReady() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = listener.getLocalPort();
      Path file = directory.resolve("servers.properties");
      Files.writeString(file, "server.2=127.0.0.1:%d:1\n".formatted(port));
      ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
      Member member = config.servers().getFirst();
      // On a busy machine, a query times out, and the monitor sends another.
      Thread.ofVirtual()
          .start(() -> {
            while (!listener.isClosed()) {
              answer(listener, port);
            }
          });
      List<String> printed = new ArrayList<>();
      StartupMonitor watch = new StartupMonitor(config, printed::add, _ -> "", 0);
      watch.add(member, Optional.empty());
      assertEquals(0, watch.await(Duration.ofMinutes(1), true));
      assertEquals("server 1 is primary: the cluster is ready", printed.getLast());
    }
  }

  @Test
  void timeoutDoesNotRunWhileTheServerPreparesItsData() throws Exception {
    try (Socket refusing = new Socket()) {
      refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      assertEquals(ExitStatus.REJECTED, awaitServerThatExitsLate(refusing.getLocalPort()));
    }
  }

  @Test
  void timeoutRunsOnceTheServerHasOpenedItsPort() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      assertEquals(ExitStatus.FAILED, awaitServerThatExitsLate(silent.getLocalPort()));
    }
  }

  /// Waits, with a timeout of zero, for a server that is rejected at the third poll.
  private int awaitServerThatExitsLate(int port) throws Exception {
    Path file = directory.resolve("servers.properties");
    Files.writeString(file, "server.2=127.0.0.1:%d:1\n".formatted(port));
    ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
    Member member = config.servers().getFirst();
    Path log = Files.createFile(directory.resolve("server.log"));
    AtomicInteger polls = new AtomicInteger();
    BackgroundProcess.Exit exit =
        () -> Optional.of(ExitStatus.REJECTED).filter(_ -> polls.incrementAndGet() >= 3);
    try (DataDirectory _ = DataDirectory.lockForServer(config.directory(member.id()))) {
      StartupMonitor watch = new StartupMonitor(config, _ -> {}, _ -> "", 0);
      watch.add(member, Optional.of(new BackgroundProcess.Started(member.id(), 0, log, 0, exit)));
      return watch.awaitPrepared(Duration.ZERO);
    }
  }

  private static void answer(ServerSocket listener, int port) {
    ServerStatus row =
        new ServerStatus(
            "2",
            "127.0.0.1",
            port,
            1,
            "BACKUP",
            7,
            true,
            30,
            30,
            30,
            true,
            0,
            0,
            "",
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    OkPayload.Status status =
        TestPayloads.status(
            List.of(row), Optional.of("1"), 7, 2, 0, false, Optional.empty(), Optional.empty());
    try (Socket socket = listener.accept()) {
      int next = socket.getInputStream().read();
      while (next >= 0 && next != '\n') {
        next = socket.getInputStream().read();
      }
      socket.getOutputStream().write(ClientCodec.ok(Optional.of("1"), status));
    } catch (IOException e) {
      // The query has timed out, or the test has ended.
    }
  }
}

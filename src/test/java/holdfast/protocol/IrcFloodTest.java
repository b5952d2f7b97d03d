package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests the resource limits for numerous or hostile IRC clients.
@Isolated("counts the timers of the whole process")
class IrcFloodTest {
  private static final int CONNECTIONS = 20;

  /// Enough messages to exceed what the kernel and the server buffer for one client.
  private static final int LONG_TEXTS = 600;

  private static final int LONG_TEXT = 8_000;
  private static final int EMOJI_BYTES = 4;
  private static final int LINE_BYTES = 512;
  private static final long IRSSI_QUIET_MS = 2_200;

  /// Shorter than the delay of the timers, so that they cannot expire while the test waits.
  private static final Duration TIMER_CANCEL_TIMEOUT = Duration.ofSeconds(10);

  private static TestServers servers;
  private static int irc;

  @BeforeAll
  static void start(@TempDir Path tempDir) throws Exception {
    irc = FreePorts.take(1).getFirst();
    servers = TestServers.start(tempDir, 1, "irc.port=" + irc);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /// A timer that outlives its connection retains all memory of that connection.
  @Test
  void closedConnectionsLeaveNoTimers() throws Exception {
    String alice = servers.newUser("alice").name();
    long before = ForkJoinPool.commonPool().getDelayedTaskCount();
    for (int i = 0; i < CONNECTIONS; i++) {
      try (IrcSocket client = IrcSocket.signIn(irc, alice, "")) {
        client.send("PING 1");
        client.until("PONG holdfast :1");
      }
    }
    await()
        .atMost(TIMER_CANCEL_TIMEOUT)
        .until(
            () -> ForkJoinPool.commonPool().getDelayedTaskCount() - before,
            left -> left <= CONNECTIONS / 2);
  }

  @Test
  void openBatchAndMonitorListAreChargedUntilTheConnectionCloses(@TempDir Path own)
      throws Exception {
    int port = FreePorts.take(1).getFirst();
    try (TestServers alone = TestServers.start(own, 1, "irc.port=" + port)) {
      try (IrcSocket client = IrcSocket.signIn(port, alone.newUser("alice").name(), "")) {
        client.send("BATCH +b draft/multiline #general");
        for (int i = 0; i < 100; i += 4) {
          client.send("MONITOR + n%d,n%d,n%d,n%d".formatted(i, i + 1, i + 2, i + 3));
        }
        client.send("PING 1");
        client.until("PONG holdfast :1");
        long used = alone.server(1).clientResources().get("bytes");
        assertTrue(used > 64 << 10, "only " + used + " bytes are charged");
      }
      await().until(() -> alone.server(1).clientResources().get("bytes"), used -> used == 0);
    }
  }

  /// irssi delays its user's messages until it has sent nothing for 2.2 s, and each PONG restarts
  /// that delay.
  @Tag("slow")
  @Test
  void pingsInABusyRoomLeaveIrssiTimeToSend() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    String bob = servers.newUser("bob").name();
    try (IrcSocket reader = IrcSocket.signIn(irc, bob, "");
        RawClient writer = servers.as(alice, 1)) {
      AtomicBoolean isOver = new AtomicBoolean();
      // The first PING follows the first message at once, but this thread may read it late.
      long first = System.nanoTime();
      Thread writing =
          Thread.ofVirtual()
              .start(() -> {
                await()
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> {
                      writer.ok("SEND", "{'to':'@" + bob + "','text':'and another thing'}");
                      return isOver.get();
                    });
              });
      reader.confirm();
      reader.confirm();
      long between = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - first);
      isOver.set(true);
      writing.join();
      assertTrue(between > IRSSI_QUIET_MS, "only " + between + " ms between two PINGs");
    }
  }

  @Tag("slow")
  @Test
  void aClientThatDoesNotReadIsDisconnected() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    String bob = servers.newUser("bob").name();
    String text = "\ud83d\ude00".repeat(LONG_TEXT);
    try (IrcSocket stalled = IrcSocket.signIn(irc, bob, "");
        RawClient writer = servers.as(alice, 1)) {
      for (int i = 0; i < LONG_TEXTS; i++) {
        writer.ok("SEND", "{'to':'@" + bob + "','text':'" + text + "'}");
        writer.discardEvents();
      }
      int lines = stalled.linesToTheEnd();
      assertTrue(
          lines < LONG_TEXTS * (LONG_TEXT * EMOJI_BYTES / LINE_BYTES),
          "all " + lines + " lines arrived");
    }
  }
}

package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ClientRequest;
import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A restored copy responds at an address that the console knows.
@Tag("slow")
final class ClusterChangeTest {
  @TempDir Path state;
  private final FakeCluster own = new FakeCluster();
  private final FakeCluster copy = new FakeCluster("f".repeat(32));
  private final FakeServer server = own.server("1");
  private final FakeServer spare = copy.server("9");
  private final StringWriter errors = new StringWriter();

  /// Signs in to the own cluster with both addresses, before the copy runs.
  @BeforeEach
  void signInOnce() {
    List.of(own, copy).forEach(cluster -> cluster.account("alice", TestServers.PASSWORD));
    spare.mute();
    assertEquals(Console.SUCCESS, script("", Duration.ofMinutes(1), server, spare));
  }

  private void startCopy() {
    spare.hasPrimary(true);
  }

  @AfterEach
  void stop() {
    own.close();
    copy.close();
  }

  private ClientSettings settings(FakeServer... servers) {
    return new ClientSettings(
            Stream.of(servers).map(FakeServer::address).toList(),
            "test",
            ClientFixture.LONG_TIMEOUTS)
        .savingServersIn(state);
  }

  private int script(String input, Duration connectTimeout, FakeServer... servers) {
    var in = new LineNumberReader(new StringReader(input));
    var out = new PrintWriter(errors, true);
    return new Script(settings(servers), connectTimeout, in, out, out, false, false)
        .run("alice", TestServers.PASSWORD);
  }

  @Test
  void runningConsoleChangesOnlyWithSwitch() throws IOException {
    try (var console =
        new RunningConsole(settings(server, spare), "alice", Mode.PLAIN, "Welcome")) {
      console.type("/switch", "/room #plans");
      assertMentions(console.await("No messages"), "no other cluster");
      // A copy that responded well before the own server would be offered at the start.
      startCopy();
      server.kill();
      console.type("one");
      console.await("/switch changes");
      assertEquals(List.of(), spare.all(ClientRequest.Login.class));
      console.type("/switch");
      Awaitility.await().until(copy::texts, List.of("one")::equals);
    }
  }

  @Test
  void startingConsoleAsksAndScriptsThenFollow() throws IOException {
    startCopy();
    server.kill();
    assertEquals(Console.NOT_CONNECTED, script("#plans one", Duration.ofSeconds(2), server, spare));
    try (var console =
        new RunningConsole(settings(server, spare), "alice", Mode.PLAIN, "/switch")) {
      assertEquals(List.of(), spare.all(ClientRequest.Login.class));
      console.type("/switch");
      console.await("Welcome");
    }
    assertEquals(Console.SUCCESS, script("#plans two", Duration.ofMinutes(1), server, spare));
    assertEquals(List.of("two"), copy.texts());
  }

  @Test
  void scriptFollowsAClusterThatHasTakenOverItsAddresses() {
    startCopy();
    assertEquals(Console.SUCCESS, script("#plans one", Duration.ofMinutes(1), spare));
    assertMentions(errors.toString(), "another cluster");
    assertEquals(List.of("one"), copy.texts());
  }
}

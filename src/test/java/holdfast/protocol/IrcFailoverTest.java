package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.ServerId;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a crash of the primary only delays messages for IRC clients of the surviving servers.
class IrcFailoverTest {
  private static final int MESSAGES = 60;

  @Test
  void everyLineArrivesOnceAndInOrderAcrossAFailover(@TempDir Path tempDir) throws Exception {
    List<Integer> ports = FreePorts.take(3);
    try (TestServers servers = TestServers.start(tempDir, 3, "irc.port=" + ports.getFirst())) {
      int primary = servers.primary();
      int here = primary % 3 + 1;
      int there = here % 3 + 1;
      String alice = servers.newUser("alice").name();
      TestServers.TestUser bob = servers.newUser("bob");
      try (IrcSocket writer = IrcSocket.signIn(port(servers, here), alice, "");
          IrcSocket reader = IrcSocket.signIn(port(servers, there), bob.name(), "");
          RawClient json = servers.as(bob, here)) {
        writer.send("JOIN #town");
        writer.until(" 366 ");
        reader.send("JOIN #town");
        reader.until(" 366 ");
        List<String> texts = IntStream.range(0, MESSAGES).mapToObj(i -> "line " + i).toList();
        for (int i = 0; i < MESSAGES; i++) {
          writer.send("PRIVMSG #town :" + texts.get(i));
          if (i == MESSAGES / 3) {
            servers.server(primary).close();
          }
        }
        for (String text : texts) {
          reader.expect(":%1$s!%1$s@holdfast PRIVMSG #town :%2$s".formatted(alice, text));
        }
        assertEquals(List.of(), reader.all());
        assertEquals(
            texts,
            json.ok("HISTORY", "{'conversation':'#town','limit':200}", "'read':'linearizable'")
                .path("messages")
                .valueStream()
                .map(message -> message.path("text").asString())
                .toList());
      }
    }
  }

  @Test
  void clientsOfAStoppingServerAreNotifiedAndDisconnected(@TempDir Path tempDir) throws Exception {
    int port = FreePorts.take(1).getFirst();
    try (TestServers servers = TestServers.start(tempDir, 1, "irc.port=" + port)) {
      String alice = servers.newUser("alice").name();
      try (IrcSocket client = IrcSocket.signIn(port, alice, "")) {
        Thread stopping = Thread.ofVirtual().start(servers.server(1)::stop);
        assertTrue(client.until("ERROR").getLast().startsWith("ERROR :Closing link: "));
        client.assertClosed();
        stopping.join();
      }
    }
  }

  @Tag("slow")
  @Test
  void aReaderIsToldWhileTheServerHasNoPrimary(@TempDir Path tempDir) throws Exception {
    List<Integer> ports = FreePorts.take(3);
    try (TestServers servers = TestServers.start(tempDir, 3, "irc.port=" + ports.getFirst());
        IrcSocket reader =
            IrcSocket.signIn(port(servers, 1), servers.newUser("alice").name(), "")) {
      servers.server(2).close();
      servers.server(3).close();
      assertTrue(reader.until("NOTICE").getLast().contains("majority"));
      servers.restart(2);
      assertTrue(reader.until("NOTICE").getLast().contains("again"));
    }
  }

  private static int port(TestServers servers, int number) throws Exception {
    return servers.config().ircPort(servers.config().server(new ServerId(number))).orElseThrow();
  }
}

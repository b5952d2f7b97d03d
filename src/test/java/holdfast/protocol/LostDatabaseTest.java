package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests servers that lose their database, or fall behind, after the log was compacted.
@Tag("slow")
@Order(1)
final class LostDatabaseTest {
  private static final String LONG_TEXT = "\ud83d\ude00".repeat(8_000);

  @TempDir private Path tempDir;
  private TestServers servers;
  private TestUser alice;
  private int sent;

  /// Writes until no server has its first log file.
  @BeforeEach
  void start() throws Exception {
    servers =
        TestServers.start(tempDir, 3, "log.keep=1MiB", "irc.port=" + FreePorts.take(3).getFirst());
    alice = servers.newUser("alice");
    await()
        .until(() -> {
          send(LONG_TEXT, 1);
          return Stream.of(1, 2, 3)
              .noneMatch(n -> Files.exists(directory(n).resolve("log/0000000001")));
        });
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  private Path directory(int number) {
    return servers.config().directory(new ServerId(number));
  }

  /// Sends a message to server `through`, and returns once every server in sync has it.
  private void send(String text, int through) throws IOException {
    String payload = "{'to':'@%s','text':'%s'}".formatted(alice.name(), text);
    AsyncRequest.RequestSpec spec =
        AsyncRequest.RequestSpec.of(
            alice, "SEND", payload, "'ack':'all','request_id':'%d'".formatted(++sent));
    assertEquals(
        List.of("OK"),
        List.copyOf(
            AsyncRequest.codes(AsyncRequest.lastReplies(servers, through, List.of(spec)))
                .values()));
  }

  private void assertHasAllMessages(int number) throws Exception {
    String payload = "{'conversation':'@%s','limit':1}".formatted(alice.name());
    AsyncRequest.RequestSpec spec =
        AsyncRequest.RequestSpec.of(alice, "HISTORY", payload, "'read':'linearizable'");
    assertEquals(
        sent,
        AsyncRequest.lastReplies(servers, number, List.of(spec))
            .get(spec.name())
            .at("/payload/messages/0/seq")
            .asInt());
  }

  private void restartWithNoise(int number) throws Exception {
    Files.writeString(directory(number).resolve("holdfast.db"), "noise".repeat(9_000));
    servers.restart(number);
  }

  private List<Path> logFiles(int number) throws IOException {
    try (Stream<Path> files = Files.list(directory(number).resolve("log"))) {
      return files.filter(file -> file.getFileName().toString().matches("\\d+")).toList();
    }
  }

  private boolean hasQuarantinedDatabase(int number) throws IOException {
    try (Stream<Path> files = Files.list(directory(number))) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith("damaged-"));
    }
  }

  /// Only server 1 has the last message, and only server 3 has a database.
  @Test
  void serverWithoutDatabaseReplicatesItsLogAndThenReceivesASnapshot() throws Exception {
    send("on all", 3);
    servers.server(3).close();
    send("not on server 3", 1);
    servers.closeAll();
    restartWithNoise(1);
    try (RawClient client = servers.client(1)) {
      client.error("SHUTTING_DOWN", "LOGIN", TestServers.credentials(alice.name()));
    }
    assertTrue(hasQuarantinedDatabase(1));
    servers.restart(3);
    assertEquals(Server.RESTART, servers.server(1).awaitExit());
    servers.server(1).close();
    servers.restart(1);
    assertTrue(hasQuarantinedDatabase(1), "no majority has confirmed the snapshot yet");
    assertHasAllMessages(1);
    assertHasAllMessages(3);
  }

  /// A directory in the place of the incoming snapshot makes every transfer fail.
  @Test
  void serverThatWaitsForASnapshotRedirectsItsClientsUntilItHasCaughtUp() throws Exception {
    send("on all", 3);
    servers.server(3).close();
    send("not on server 3", 1);
    List<Path> needed = Stream.concat(logFiles(1).stream(), logFiles(2).stream()).toList();
    await()
        .until(() -> {
          send(LONG_TEXT, 1);
          return needed.stream().noneMatch(Files::exists);
        });
    Path obstacle = Files.createDirectories(directory(3).resolve("snapshot-arriving.db/full"));
    servers.restart(3);
    String token = "{'token':'%s'}".formatted(alice.token());
    // This client cannot sign in, because a server that has just started catches up first.
    try (RawClient client = servers.client(3)) {
      await().until(() -> client.ok("STATUS", "{}").has("avoided"));
      RawClient.errorPayload("SHUTTING_DOWN", client.push());
      assertTrue(client.ok("HELLO", "{}").path("primary").isNull());
    }
    try (RawClient client = servers.client(3)) {
      client.error("SHUTTING_DOWN", "LOGIN", token);
    }
    int ircPort = servers.config().ircPort(servers.config().server(new ServerId(3))).orElseThrow();
    try (IrcSocket irc = new IrcSocket(ircPort)) {
      irc.send("PASS :" + TestServers.PASSWORD, "NICK " + alice.name(), "USER a 0 * :a");
      String line = irc.next();
      assertTrue(line.matches("ERROR .*use another server.*"), line);
      irc.assertClosed();
    }
    Files.delete(obstacle);
    Files.deleteIfExists(obstacle.getParent());
    assertEquals(Server.RESTART, servers.server(3).awaitExit());
    servers.server(3).close();
    servers.restart(3);
    send("through the repaired server", 3);
    assertHasAllMessages(3);
  }

  @Test
  void primaryDropsCorruptOldLogFileWarnsAndSendsASnapshotInstead() throws Exception {
    send("on all", 3);
    servers.server(3).close();
    for (int i = 0; i < 20; i++) {
      send(LONG_TEXT, 1);
    }
    servers.closeAll();
    List<Path> logFiles;
    try (Stream<Path> files = Files.list(directory(1).resolve("log"))) {
      logFiles = files.sorted().toList();
    }
    // The last file is preallocated and unused, and the one before it is being written.
    Path sealed = logFiles.get(logFiles.size() - 3);
    overwrite(sealed, Files.size(sealed) / 2, 0xff);
    servers.restart(1);
    servers.restart(3);
    assertEquals(Server.RESTART, servers.server(3).awaitExit());
    servers.server(3).close();
    servers.restart(3);
    assertHasAllMessages(3);
    assertFalse(Files.exists(sealed));
    try (RawClient client = servers.client(1)) {
      assertTrue(client.ok("STATUS", "{}").path("warning").asString().contains("log-damaged"));
    }
  }

  @Test
  void databaseWithInvalidHeaderIsQuarantined() throws Exception {
    servers.closeAll();
    overwrite(directory(1).resolve("holdfast.db"), 18, 7);
    overwrite(directory(2).resolve("holdfast.db"), 47, 9);
    for (int number : List.of(1, 2)) {
      servers.restart(number);
      assertTrue(hasQuarantinedDatabase(number));
    }
  }

  private static void overwrite(Path path, long offset, int value) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(offset);
      file.write(value);
    }
  }

  @Test
  void serversStopIfNoneHasADatabase() throws Exception {
    servers.closeAll();
    for (int number = 1; number <= 3; number++) {
      restartWithNoise(number);
    }
    for (int number = 1; number <= 3; number++) {
      assertEquals(Server.REMOVED, servers.server(number).awaitExit());
      assertTrue(hasQuarantinedDatabase(number));
    }
  }
}

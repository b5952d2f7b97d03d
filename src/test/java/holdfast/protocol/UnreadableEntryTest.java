package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/// Tests a three-server cluster in which some servers cannot decode a committed entry.
@Tag("slow")
final class UnreadableEntryTest {
  private static final String READABLE = "{\"v\":1,\"type\":\"NOOP\"}";
  private static final String CORRUPT = "{\"v\":1,\"type\":\"NOOP\"";
  private static final String NEWER = "{\"v\":9,\"type\":\"NOOP\"}";

  @TempDir private Path tempDir;

  /// Appends one entry to the log of every server, and restarts them. Each server gets its own
  /// element of `commands` as the entry's command. Returns the index of the entry.
  private static long restartWith(TestServers servers, String... commands) throws Exception {
    servers.closeAll();
    List<SqliteStore> stores = new ArrayList<>();
    for (int number = 1; number <= commands.length; number++) {
      Path directory = servers.config().directory(new ServerId(number));
      stores.add(
          SqliteStore.open(
              directory, StoreSettings.defaults(), new CommandCodec(), new CommandCodec()));
    }
    SqliteStore longest =
        stores.stream().max(Comparator.comparingLong(SqliteStore::lastIndex)).orElseThrow();
    Membership members = new Membership(0, servers.config().servers());
    LogPosition last = longest.storedLog(members).last();
    List<LogEntry> log = longest.read(1, Integer.MAX_VALUE, Long.MAX_VALUE);
    for (int i = 0; i < commands.length; i++) {
      try (SqliteStore store = stores.get(i)) {
        List<LogEntry> added = new ArrayList<>(log.subList((int) store.lastIndex(), log.size()));
        added.add(new LogEntry(last.index() + 1, last.term(), commands[i].getBytes(UTF_8)));
        HardState own = store.storedLog(members).hardState();
        HardState state =
            own.term() < last.term() ? new HardState(last.term(), Optional.empty()) : own;
        store.save(Optional.of(state), added, store.savedCommitIndex());
      }
    }
    for (int number = 1; number <= commands.length; number++) {
      servers.restart(number);
    }
    return last.index() + 1;
  }

  private static JsonNode status(TestServers servers, int number) throws IOException {
    try (RawClient client = servers.client(number)) {
      return client.ok("STATUS", "{}");
    }
  }

  private static int health(TestServers servers, String... arguments) {
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(new StringWriter()));
    List<String> all = new ArrayList<>(List.of("health", "--config=" + servers.config().file()));
    all.addAll(List.of(arguments));
    return line.execute(all.toArray(String[]::new));
  }

  /// Registers a user, and waits until every server has applied the registration.
  private static TestUser user(TestServers servers) throws IOException {
    TestUser alice = servers.newUser("alice");
    for (int number = 1; number <= servers.size(); number++) {
      servers.as(alice, number).close();
    }
    return alice;
  }

  private static JsonNode write(TestServers servers, int number, TestUser user) throws IOException {
    try (RawClient client = servers.client(number)) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
      return client.ask("SEND", "{'to':'@%s','text':'x'}".formatted(user.name()));
    }
  }

  @Test
  void onlyServerThatCannotApplyAnEntryHandsOverAndRedirectsItsClients() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3, "primary.preference=1")) {
      TestUser alice = user(servers);
      long index = restartWith(servers, CORRUPT, READABLE, READABLE);

      await()
          .until(() -> List.of("2", "3").contains(status(servers, 1).path("primary").asString("")));
      JsonNode status = await().until(() -> status(servers, 1), all -> all.has("avoided"));
      String fault = status.path("fault").asString();
      assertMentions(fault, "server 1", "log entry " + index, "not a valid command");
      assertFalse(fault.contains("newer"), fault);
      assertEquals(index - 1, status.path("servers").path(0).path("applied_index").asLong());
      // The server may lack a revocation.
      await()
          .until(() -> {
            try (RawClient client = servers.client(1)) {
              JsonNode reply = client.ask("LOGIN", "{'token':'%s'}".formatted(alice.token()));
              return reply.at("/payload/code").asString("").equals("SHUTTING_DOWN");
            }
          });
      assertEquals(1, health(servers, "1"));
      await().until(() -> health(servers, "1", "--live") == 0);

      await().until(() -> write(servers, 2, alice), RawClient::isOk);
      await().until(() -> health(servers, "2") == 0);
      assertEquals(0, status(servers, 2).path("failures_tolerated").asInt());
    }
  }

  @Test
  void serversThatShareTheFaultAreUnhealthyButKeepTheirClients() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser alice = user(servers);
      restartWith(servers, NEWER, NEWER, NEWER);

      for (int number = 1; number <= servers.size(); number++) {
        int asked = number;
        JsonNode status = await().until(() -> status(servers, asked), all -> all.has("fault"));
        assertTrue(status.path("fault").asString().contains("newer version"), status::toString);
        assertFalse(status.has("avoided"), status::toString);
        RawClient.errorPayload("NO_PRIMARY", write(servers, number, alice));
        assertEquals(1, health(servers, Integer.toString(number)));
      }
    }
  }
}

package holdfast.protocol;

import static holdfast.protocol.ImportTest.run;
import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import holdfast.tools.GeneratedExport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests retention as operators and clients see it, on servers whose clocks the test advances.
@Tag("slow")
final class RetentionTest {
  private static final String DEN = "{'conversation':'#den'}";

  @TempDir private Path home;
  private final AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
  private final InstantSource clock = () -> Instant.now().plus(ahead.get());
  private TestServers servers;
  private TestUser alice;

  private RawClient start(int count, String... settings) throws Exception {
    servers = TestServers.startWithClocks(home, Collections.nCopies(count, clock), settings);
    alice = servers.newUser("alice");
    RawClient client = servers.as(alice, servers.primary());
    client.ok("CREATE_ROOM", "{'room':'#den'}");
    return client;
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  /// Lets a day and a half pass without a jump. After a jump, deduplication entries stay for a day.
  private void passGradually(RawClient client) {
    for (int i = 0; i < 3; i++) {
      pass(client, Duration.ofHours(11));
    }
  }

  /// Advances the clocks, and waits until the log has the new time.
  private void pass(RawClient client, Duration time) {
    ahead.set(ahead.get().plus(time));
    long now = clock.millis();
    String note = "{'to':'@%s','text':'tick'}".formatted(alice.name());
    await()
        .pollInterval(Duration.ofMillis(200))
        .until(() -> client.ok("SEND", note).path("time").asLong() >= now);
  }

  private static long send(RawClient client, String more) throws IOException {
    return client.ok("SEND", "{'to':'#den',%s}".formatted(more)).path("seq").asLong();
  }

  private static List<Long> seqs(JsonNode page) {
    return page.path("messages").valueStream().map(one -> one.path("seq").asLong()).toList();
  }

  private static void awaitExpired(RawClient client, long seq) {
    await().until(() -> client.ok("HISTORY", DEN).path("expired").asLong(0) == seq);
  }

  private static void awaitPaused(RawClient client, boolean isPaused) {
    await()
        .until(() -> client.ok("STATUS", "{}").toString().contains("RETENTION_PAUSED") == isPaused);
  }

  @Test
  void oldMessagesAndTheirFilesGoAndNewerRepliesStay() throws Exception {
    int ircPort = FreePorts.take(1).getFirst();
    try (RawClient client = start(1, "irc.port=" + ircPort)) {
      String cursor =
          client.ok("LOGIN", TestServers.credentials(alice.name())).path("cursor").asString();
      send(client, "'text':'obsolete root'");
      send(client, "'text':'obsolete reply','reply_to':1");
      String file = FileClient.send(client, "#den", FileClient.image(1_000));
      pass(client, Duration.ofDays(5));
      send(client, "'text':'newer reply','reply_to':2");
      send(client, "'text':'newest reply','reply_to':1");
      pass(client, Duration.ofDays(2));
      passGradually(client);

      assertMentions(run(1, home, "retention", "7"), "would be deleted", "--yes");
      assertMentions(run(2, home, "retention", "6", "--yes"), "7");
      assertMentions(run(0, home, "retention"), "off");
      assertMentions(run(0, home, "retention", "9", "--yes"), "0 messages");
      client.discardEvents();
      run(0, home, "retention", "7", "--yes");
      awaitExpired(client, 3);

      assertEquals(List.of(4L, 5L), seqs(client.ok("HISTORY", DEN)));
      JsonNode view = client.ok("HISTORY", "{'conversation':'#den','timeline':true}");
      assertEquals(List.of(4L), seqs(view));
      assertTrue(view.at("/messages/0/broadcast").asBoolean());
      assertEquals(2, view.at("/messages/0/thread/replies").asLong(0));
      client.ok("MUTE_THREAD", "{'conversation':'#den','seq':1}");
      client.ok("MARK_READ", "{'conversation':'#den','seq':2}");
      client.ok("MARK_SEEN", "{'conversation':'#den','seqs':[2,4]}");
      assertEquals(6, send(client, "'text':'still here','reply_to':1"));
      JsonNode thread = client.ok("REPLIES", "{'conversation':'#den','seq':1}");
      assertEquals(List.of(4L, 5L, 6L), seqs(thread));
      assertTrue(thread.path("muted").asBoolean() && !thread.has("first"), thread::toString);
      await().until(() -> FileClient.copyIn(home.resolve("data/server-1"), file).isEmpty());

      String missed = replay(cursor);
      assertTrue(missed.contains("EXPIRED") && missed.contains("newer reply"), missed);
      assertFalse(missed.contains("obsolete"), missed);
      try (IrcSocket irc = IrcSocket.signIn(ircPort, alice.name(), "draft/chathistory batch")) {
        irc.all();
        irc.send("CHATHISTORY LATEST #den * 50");
        assertEquals(
            1, irc.all().stream().filter(line -> line.contains("deleted automatically")).count());
      }
      try (RawClient operator = servers.operator(1)) {
        assertEquals(
            List.of("expire_messages", "set_retention", "set_retention"),
            operator.ok("ADMIN_ACTIONS", "{}").findValuesAsString("action"));
      }
      // Hiding the reply that stands in for the root does not hide the later ones.
      client.ok("DELETE", "{'conversation':'#den','seq':4,'for':'me'}");
      view = client.ok("HISTORY", "{'conversation':'#den','timeline':true}");
      assertEquals(List.of(5L), seqs(view));
      assertEquals(6, view.at("/messages/0/thread/last_seq").asLong(0));
      run(0, home, "check");
    }
  }

  /// Returns the events that a client gets when it resumes from `cursor`.
  private String replay(String cursor) throws IOException {
    try (RawClient client = servers.client(1)) {
      client.ok(
          "LOGIN", "{'token':'%s','cursor':'%s','mark_end':true}".formatted(alice.token(), cursor));
      StringBuilder events = new StringBuilder();
      while (events.indexOf("CAUGHT_UP") < 0) {
        events.append(client.push());
      }
      return events.toString();
    }
  }

  @Test
  void afterAJumpOfTimeOrARestoreNothingIsDeletedUntilAnOperatorConfirms() throws Exception {
    Path backup = home.resolve("old.backup");
    try (RawClient client = start(1)) {
      send(client, "'text':'precious'");
      run(0, home, "retention", "7", "--yes");
      run(0, home, "backup", backup.toString());
      pass(client, Duration.ofDays(8));
      passGradually(client);
      awaitPaused(client, true);
      assertMentions(run(0, home, "retention"), "paused", "time jump");
      assertEquals(List.of(1L), seqs(client.ok("HISTORY", DEN)));
      run(0, home, "retention", "7", "--yes");
      awaitExpired(client, 1);
      awaitPaused(client, false);
      assertEquals(2, send(client, "'text':'the numbering continues'"));
    }
    servers.closeAll();
    run(0, home, "restore", "--yes", backup.toString());
    servers.restart(1);
    servers.awaitPrimary();
    try (RawClient client = servers.client(1)) {
      client.ok("LOGIN", TestServers.credentials(alice.name()));
      pass(client, Duration.ZERO);
      awaitPaused(client, true);
      assertMentions(run(0, home, "retention"), "paused", "restore", "1 message");
      assertEquals(List.of(1L), seqs(client.ok("HISTORY", DEN)));
    }
  }

  @Test
  void anImportCountsByOriginalTimesAndItsDeletionContinuesAfterAFailover() throws Exception {
    Path export = home.resolve("export.jsonl");
    GeneratedExport.write(export, 3_000, 10);
    String[] importing = {
      "import",
      export.toString(),
      "--owner",
      "user0",
      "--folder",
      home.resolve("work").toString(),
      "--allow-open-registration",
      "--yes"
    };
    try (RawClient client = start(3)) {
      run(0, home, "retention", "30", "--yes");
      assertMentions(run(0, home, importing), "would delete 3000");
      assertEquals(3_000, waitingAt(1));
      passGradually(client);
      await().until(() -> waitingAt(1) < 3_000);
      int primary = servers.primary();
      int survivor = primary % 3 + 1;
      servers.server(primary).stop();
      await()
          .ignoreExceptionsInstanceOf(AssertionError.class)
          .until(() -> waitingAt(survivor) == 0);
      servers.restart(primary);
      servers.awaitPrimary();
      // Running the import again brings nothing back, and takes no gap for corruption.
      run(0, home, importing);
      assertEquals(0, waitingAt(survivor));
      run(0, home, "check");
    }
  }

  private long waitingAt(int number) throws Exception {
    try (RawClient operator = servers.operator(number)) {
      return operator.ok("RETENTION", "{}").path("messages").asLong();
    }
  }
}

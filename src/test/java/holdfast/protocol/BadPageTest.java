package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.storage.RawSql;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.PageFaults;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Flips a bit in the text of a message while its server runs.
@Tag("slow")
final class BadPageTest {
  private static final String TEXT = "pay 1000 euros";
  private static final String FILLER = "\ud83d\ude00".repeat(8_000);

  @TempDir private Path tempDir;
  private TestServers servers;
  private TestUser ann;

  @AfterEach
  void stop() {
    servers.close();
  }

  /// Starts servers. Ann's first message is in a page that later writes do not touch.
  private void start(int count, String... settings) throws Exception {
    servers = TestServers.start(tempDir, count, settings);
    ann = servers.newUser("ann");
    send(TEXT);
    for (int i = 0; i < 6; i++) {
      send("x".repeat(3_000));
    }
  }

  private void send(String text) throws IOException {
    String payload = "{'to':'@%s','text':'%s'}".formatted(ann.name(), text);
    String fields = "'ack':'all','request_id':'%s'".formatted(TestServers.freshName("send"));
    List<AsyncRequest.RequestSpec> specs =
        List.of(AsyncRequest.RequestSpec.of(ann, "SEND", payload, fields));
    assertEquals(
        List.of("OK"),
        List.copyOf(AsyncRequest.codes(AsyncRequest.lastReplies(servers, 1, specs)).values()));
  }

  private void compactLog() {
    await()
        .until(() -> {
          send(FILLER);
          return Files.notExists(directory().resolve("log/0000000001"));
        });
  }

  private Path directory() {
    return servers.config().directory(new ServerId(1));
  }

  private Path database() {
    return directory().resolve(DataDirectory.MAIN);
  }

  private List<Path> quarantined() throws IOException {
    return Directories.list(directory()).stream()
        .filter(file -> file.getFileName().toString().matches("damaged-.*db"))
        .toList();
  }

  /// Flips the bit on server 1, and then makes its readers drop their cached pages.
  private void flip() throws IOException {
    await().until(() -> !RawSql.longs(database(), "SELECT 1 FROM message WHERE seq = 7").isEmpty());
    try (Sqlite sqlite = Sqlite.open(database(), 100)) {
      await().until(sqlite::tryTruncateWal);
      PageFaults.flipIn(database(), "1000 euros");
      sqlite.inTransaction(() -> sqlite.run("UPDATE state SET time = time + 1"));
    }
  }

  private JsonNode firstMessage() throws IOException {
    try (RawClient client = servers.as(ann, 1)) {
      String first = "{'conversation':'@%s','after':0,'limit':1}".formatted(ann.name());
      return client.ask("HISTORY", first);
    }
  }

  private void assertIsRepairedByRestart() throws Exception {
    assertEquals("ERROR", firstMessage().path("type").asString());
    assertEquals(Server.RESTART, servers.server(1).awaitExit());
    servers.server(1).close();
    servers.restart(1);
    servers.awaitPrimary();
    assertEquals(TEXT, firstMessage().at("/payload/messages/0/text").asString());
    assertEquals(1, quarantined().size());
  }

  private String warning() throws Exception {
    try (RawClient client = servers.operator(1)) {
      return client.ok("STATUS", "{}").path("warning").asString("");
    }
  }

  @Test
  void oneOfThreeServersIsRepaired() throws Exception {
    start(3);
    flip();
    assertEquals("ERROR", firstMessage().path("type").asString());
    assertEquals(Server.RESTART, servers.server(1).awaitExit());
    servers.server(1).close();
    servers.restart(1);
    send("after the repair");
    assertEquals(TEXT, firstMessage().at("/payload/messages/0/text").asString());
  }

  @Test
  void aSingleServerRebuildsFromItsLog() throws Exception {
    start(1);
    flip();
    assertIsRepairedByRestart();
  }

  @Test
  void aSingleServerRebuildsFromItsNewestIntactBackupAndItsLog() throws Exception {
    Path backups = Files.createDirectory(tempDir.resolve("backups"));
    start(1, "log.keep=1MiB", "backup.dir=" + backups);
    compactLog();
    Path intact = backups.resolve(servers.config().clusterName() + "-20200101-000000.backup");
    Path corrupt = backups.resolve(servers.config().clusterName() + "-20200102-000000.backup");
    LastBackupTest.run(servers.config().file(), "backup", intact.toString());
    PageFaults.flipIn(Files.copy(intact, corrupt), "1000 euros");
    send("after the backup");
    long messages = lastSeq();
    flip();
    assertIsRepairedByRestart();
    assertEquals(messages, lastSeq());
  }

  private long lastSeq() throws IOException {
    try (RawClient client = servers.as(ann, 1)) {
      String last = "{'conversation':'@%s','limit':1}".formatted(ann.name());
      return client.ok("HISTORY", last, "'read':'linearizable'").at("/messages/0/seq").asLong();
    }
  }

  @Test
  void withoutABackupItKeepsServingAndRestoreListsTheUnverifiedRows() throws Exception {
    start(1, "log.keep=1MiB");
    compactLog();
    flip();
    assertEquals("ERROR", firstMessage().path("type").asString());
    assertMentions(warning(), "`restore " + database().toRealPath());
    send("still here");
    long messages = lastSeq();
    try (RawClient client = servers.operator(1)) {
      assertEquals("ERROR", client.ask("BACKUP_DATABASE", "{}").path("type").asString());
    }
    servers.closeAll();
    Path saved = tempDir.resolve("saved.db");
    assertTrue(Salvage.isNeeded(database()));
    List<String> losses = Salvage.run(database(), saved);
    assertMentions(losses.toString(), "@" + ann.name(), "messages 1 to 2", "unverified");
    assertFalse(losses.toString().contains("table account"), losses::toString);
    assertEquals(messages, RawSql.countMessages(saved));
    assertEquals(
        List.of("pay 9000 euros"), RawSql.strings(saved, "SELECT text FROM message WHERE seq = 1"));
  }

  @Test
  void statusWarnsIfTheDatabaseCannotBeConverted() throws Exception {
    start(1);
    servers.closeAll();
    PageFaults.runWithoutChecksums(database(), "VACUUM");
    // The sparse extension, which SQLite ignores, makes the disk too small for a copy.
    try (RandomAccessFile file = new RandomAccessFile(database().toFile(), "rw")) {
      file.setLength(Files.getFileStore(tempDir).getTotalSpace() & -4096);
    }
    servers.restart(1);
    servers.awaitPrimary();
    assertMentions(warning(), "page checksums", "MiB");
    assertEquals(TEXT, firstMessage().at("/payload/messages/0/text").asString());
  }
}

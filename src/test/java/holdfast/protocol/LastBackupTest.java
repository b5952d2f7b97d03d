package holdfast.protocol;

import static holdfast.protocol.FileClient.download;
import static holdfast.protocol.FileClient.image;
import static holdfast.protocol.FileClient.link;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/// Tests moving a cluster with `backup --last` and `restore`, and restoring the data of older
/// versions.
final class LastBackupTest {
  private static final String WEB = "web.address=127.0.0.1:0";
  private static final String LINEARIZABLE = "'read':'linearizable'";
  private static final byte[] IMAGE = image(2_000);

  @TempDir private Path tempDir;

  /// Runs a command that must succeed.
  static void run(Path config, String... arguments) {
    StringWriter printed = new StringWriter();
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + config);
    assertEquals(0, line.execute(all.toArray(String[]::new)), printed::toString);
  }

  private TestServers restore(Path backup, int count) throws Exception {
    return TestServers.startPrepared(
        Files.createDirectories(tempDir.resolve("new")),
        count,
        config -> run(config, "restore", backup.toString()),
        WEB);
  }

  private static RawClient login(TestServers servers, int number, String name) throws IOException {
    RawClient client = servers.client(number);
    client.ok("LOGIN", TestServers.credentials(name));
    return client;
  }

  private static JsonNode history(RawClient client, String conversation) throws IOException {
    return client
        .ok("HISTORY", "{'conversation':'%s'}".formatted(conversation), LINEARIZABLE)
        .path("messages");
  }

  private static List<String> texts(JsonNode messages) {
    return messages.valueStream().map(message -> message.path("text").asString()).toList();
  }

  @Tag("slow")
  @Test
  void lastBackupStopsWritesUntilRestoreOrResume() throws Exception {
    Path backup = tempDir.resolve("last.backup");
    Path config = tempDir.resolve("servers.properties");
    TestUser alice;
    String file;
    String note;
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      alice = servers.newUser("alice");
      note = "{'to':'@%s','text':'later'}".formatted(alice.name());
      try (RawClient client = servers.as(alice, 1)) {
        file = FileClient.send(client, "@" + alice.name(), IMAGE);
      }
      run(config, "backup", "--last", backup.toString());
      assertReadOnly(servers, alice, note);

      servers.closeAll();
      for (int number = 1; number <= servers.size(); number++) {
        servers.restart(number);
      }
      servers.awaitPrimary();
      assertReadOnly(servers, alice, note);

      run(config, "backup", "--resume");
      try (RawClient client = servers.as(alice, 1)) {
        assertEquals(2, client.ok("SEND", note).path("seq").asInt());
      }
    }
    try (TestServers servers = restore(backup, 1);
        RawClient client = login(servers, 1, alice.name())) {
      assertArrayEquals(IMAGE, download(servers, 1, link(client, file)));
      assertEquals(2, client.ok("SEND", note).path("seq").asInt());
    }
  }

  /// Without its backups, the primary cannot commit SET_READ_ONLY.
  @Test
  @Tag("slow")
  void writeBehindUncommittedSetReadOnlyIsNotAccepted() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser alice = servers.newUser("alice");
      int primary = servers.primary();
      try (RawClient client = servers.as(alice, primary);
          RawClient operator = servers.operator(primary)) {
        servers.server(primary % 3 + 1).close();
        servers.server((primary + 1) % 3 + 1).close();
        operator.send("SET_READ_ONLY", "{'read_only':true}");
        Path log = servers.config().directory(new ServerId(primary)).resolve("log");
        await()
            .until(() ->
                contains(log, "SET_READ_ONLY")
                    || !client.ok("HELLO", "{}").path("role").asString().equals("PRIMARY"));
        String note = "{'to':'@%s','text':'late'}".formatted(alice.name());
        JsonNode reply = client.ask("SEND", note, "'ack':'primary'");
        assertTrue(RawClient.isError(reply), reply::toString);
      }
    }
  }

  /// Returns true if a file in `directory` contains `text`.
  private static boolean contains(Path directory, String text) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
          return true;
        }
      }
    }
    return false;
  }

  private static void assertReadOnly(TestServers servers, TestUser user, String note)
      throws Exception {
    for (int number = 1; number <= servers.size(); number++) {
      try (RawClient client = servers.as(user, number)) {
        JsonNode rejection = client.error("FORBIDDEN", "SEND", note);
        assertTrue(rejection.toString().contains("stopped all writes"), rejection::toString);
        client.error("FORBIDDEN", "SEND", note, "'ack':'primary'");
        assertEquals(List.of("look"), texts(history(client, "@" + user.name())));
      }
    }
    try (RawClient client = servers.client(servers.primary())) {
      await()
          .until(() -> client.ok("STATUS", "{}").path("warning").asString("").contains("--resume"));
    }
  }

  /// The file was made by `backup` of 1.0.0, whose schema has no threads.
  @Test
  void repliesInABackupOfVersion100FormThreads() throws Exception {
    unpack("/holdfast/storage/backup-1.0.0.zip");
    try (TestServers servers = restore(tempDir.resolve("old.backup"), 1);
        RawClient alice = login(servers, 1, "alice");
        RawClient bob = login(servers, 1, "bob")) {
      JsonNode thread = alice.ok("REPLIES", "{'conversation':'#garden','seq':1}");
      assertEquals(List.of("save me one", "two, even"), texts(thread.path("messages")));
      String mute = "{'conversation':'#garden','seq':3}";
      await().until(() -> bob.ask("MUTE_THREAD", mute).path("type").asString().equals("OK"));
      bob.ok("SEND", "{'to':'#garden','text':'thanks','reply_to':4}");

      JsonNode mentions = alice.ok("MENTIONS", "{}", LINEARIZABLE);
      assertEquals(List.of("thanks", "lunch, @alice?"), texts(mentions.path("messages")));
      assertEquals(
          1, mentions.path("unread").asInt(), "a mention from 1.0.0 is not marked as unread");
      awaitMigrated();
    }
  }

  /// The directory was written by 1.1.0. It has a single sign-on account, and imported messages.
  @Test
  void aDataDirectoryOfVersion110OpensAndIsMigratedAfterARestore() throws Exception {
    unpack("/holdfast/storage/data-1.1.0.zip");
    Path old = tempDir.resolve("data-1.1.0");
    CommandCodec codec = new CommandCodec();
    try (SqliteStore store = SqliteStore.open(old, StoreSettings.defaults(), codec, codec)) {
      assertEquals(2, Schema.versionOf(store.main));
      assertTrue(store.reads().accountNamed("anna").orElseThrow().isSso());
    }
    try (TestServers servers = restore(old.resolve(DataDirectory.MAIN), 1);
        RawClient alice = login(servers, 1, "alice")) {
      awaitMigrated();
      alice.ok("JOIN_ROOM", "{'room':'#first'}");
      assertEquals(1_500_000_000_001L, history(alice, "#first").path(0).path("time").asLong());
      assertEquals(1, number("SELECT count(*) FROM account WHERE identity GLOB '* id-anna'"));
    }
  }

  /// The directory was written by 1.2.0. It has a group of alice and bob, and bob's mute for it.
  @Test
  void aDataDirectoryOfVersion120OpensAndItsGroupKeepsNotifying() throws Exception {
    unpack("/holdfast/storage/data-1.2.0.zip");
    Path old = tempDir.resolve("data-1.2.0");
    CommandCodec codec = new CommandCodec();
    try (SqliteStore store = SqliteStore.open(old, StoreSettings.defaults(), codec, codec)) {
      assertEquals(Schema.VERSION_1_2, Schema.versionOf(store.main));
    }
    try (TestServers servers = restore(old.resolve(DataDirectory.MAIN), 1);
        RawClient bob = login(servers, 1, "bob")) {
      awaitMigrated();
      bob.ok("SEND", "{'to':'#us','text':'at one','reply_to':1}");
      assertEquals("alice", history(bob, "#us").at("/1/notifies/0").asString());
      assertEquals(
          RawClient.json("{'mute.#us':'on','notify.#us':'all'}"),
          bob.ok("PREFERENCES", "{}").path("preferences").toString());
    }
  }

  private void awaitMigrated() {
    await().until(() -> number("PRAGMA user_version") == Schema.MAIN.version());
  }

  /// Queries the database of the first restored server.
  private long number(String sql) {
    Path file = tempDir.resolve("new/data/server-1").resolve(DataDirectory.MAIN);
    try (Sqlite database = Sqlite.openQueryOnly(file, 64)) {
      return database.number(sql);
    }
  }

  private void unpack(String resource) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream(resource))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = tempDir.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }
}

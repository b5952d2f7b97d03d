package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.EventCursor;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.storage.DatabaseFile;
import holdfast.storage.RawSql;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.sqlite.Schema;
import holdfast.util.Facts;
import holdfast.util.LogLines;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests a single server with a corrupt value in a row or an index. It must not show a message to
/// an unauthorized user or delete a file, and it must report the corruption.
final class CorruptRowsTest {
  private static final String TOWN = "(SELECT id FROM room WHERE name = '#town')";
  private static final String SECRET = "(SELECT id FROM message WHERE text = 'word secret')";
  private static final byte[] PHOTO = FileClient.image(5_000);

  @TempDir private Path tempDir;
  private TestServers servers;
  private TestUser ann;
  private TestUser bob;
  private String photo;

  /// Starts the server and fills it. Ann writes to `#town` and to herself. Bob pins and saves a
  /// message in `#town`.
  private void start() throws Exception {
    servers = TestServers.start(tempDir, 1, "web.address=127.0.0.1:0");
    ann = servers.newUser("ann");
    bob = servers.newUser("bob");
    try (RawClient a = servers.as(ann, 1);
        RawClient b = servers.as(bob, 1)) {
      b.ok("CREATE_ROOM", "{'room':'#town'}");
      a.ok("JOIN_ROOM", "{'room':'#town'}");
      a.ok("SEND", "{'to':'#town','text':'word one'}");
      a.ok("SEND", "{'to':'#town','text':'word two'}");
      photo = FileClient.send(a, "@" + ann.name(), PHOTO);
      a.ok("SEND", "{'to':'@%s','text':'word secret'}".formatted(ann.name()));
      b.ok("PIN", "{'room':'#town','seq':2}");
      b.ok("SAVE", "{'conversation':'#town','seq':2}");
    }
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @Test
  void indexEntryThatPointsToAnotherMessageExposesNeither() throws Exception {
    start();
    restartAfter(
        "UPDATE message_index SET ids = unhex(hex(substr(ids, 1, 8)) || format('%016X', "
            + SECRET
            + ")) WHERE low = 0");
    String seen = seenBy(bob);
    assertTrue(seen.contains("word one"), seen);
    assertFalse(seen.contains("secret") || seen.contains("word two"), seen);
    assertTrue(seenBy(ann).contains("secret"));
  }

  @Test
  void rowWithWrongConversationIsHiddenFromAllUsers() throws Exception {
    start();
    restartAfter(
        "UPDATE message SET low = 0, seq = 3, high = %s WHERE id = %s".formatted(TOWN, SECRET));
    String seen = seenBy(bob) + seenBy(ann);
    assertTrue(seen.contains("word two"), seen);
    assertFalse(seen.contains("secret"), seen);
    try (RawClient client = servers.operator(1)) {
      JsonNode backup = client.ask("BACKUP_DATABASE", "{}");
      assertEquals("ERROR", backup.path("type").asString(), "a restore would index the wrong row");
      assertTrue(backup.toString().contains("`restore "), backup::toString);
    }
  }

  @Test
  void futureTimestampBlocksNeitherStartupNorWrites() throws Exception {
    start();
    restartAfter("UPDATE message SET time = time + (1 << 36) WHERE seq = 1");
    try (RawClient client = servers.as(ann, 1)) {
      client.ok("SEND", "{'to':'#town','text':'word three'}");
    }
  }

  @Test
  void corruptAccountListsExposeNoOtherUsersMessages() throws Exception {
    start();
    restartAfter(
        "UPDATE saved SET message = " + SECRET,
        "UPDATE account_conversation SET account = (SELECT account FROM saved)");
    assertFalse(seenBy(bob).contains("secret"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE message_index SET last_seq = last_seq + 1 WHERE low = 0",
        "UPDATE read_position SET seq = seq - 1",
        "DELETE FROM account_conversation"
      })
  void singleServerReportsCorruptIndex(String corruption) throws Exception {
    start();
    assertEquals(List.of(), faults());
    restartAfter(corruption);
    assertTrue(warning().contains("`restore "), warning());
    assertFalse(faults().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ban_of_account", "sqlite_autoindex_account_1", "message_index"})
  void indexWithCorruptPageIsRebuilt(String index) throws Exception {
    start();
    String before = seenBy(bob) + seenBy(ann);
    servers.closeAll();
    clearRootPage(index);
    try (LogLines log = new LogLines(DatabaseFile.class)) {
      servers.restart(1);
      // Check the log output, because replaying the log into an empty database would also pass the
      // assertions below.
      assertTrue(log.take().toString().contains("has been rebuilt"));
    }
    servers.awaitPrimary();
    assertEquals(texts(before), texts(seenBy(bob) + seenBy(ann)));
    assertEquals(List.of(), faults());
  }

  @Test
  void rowsAreSalvagedAsUnverifiedIfTheSchemaIsCorrupt() throws Exception {
    start();
    servers.closeAll();
    clearRootPage("sqlite_master");
    Path saved = tempDir.resolve("saved.db");
    List<String> losses = Salvage.run(directory().resolve("holdfast.db"), saved);
    assertEquals(1, losses.size(), losses::toString);
    Facts.assertMentions(losses.getFirst(), "unverified");
    assertEquals(4, RawSql.countMessages(saved));
  }

  private void clearRootPage(String name) throws Exception {
    long page =
        Long.parseLong(
            value(
                "SELECT coalesce(max(rootpage), 1) FROM sqlite_master WHERE name = '%s'"
                    .formatted(name)));
    try (RandomAccessFile file =
        new RandomAccessFile(directory().resolve("holdfast.db").toFile(), "rw")) {
      // The schema table starts on page 1, after the file header.
      int header = page == 1 ? 100 : 0;
      file.seek((page - 1) * Schema.PAGE_BYTES + header);
      file.write(new byte[Schema.PAGE_BYTES - header]);
    }
  }

  private static Set<String> texts(String seen) {
    return Pattern.compile("word \\w+")
        .matcher(seen)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toSet());
  }

  private List<JsonNode> faults() throws Exception {
    try (RawClient client = servers.operator(1)) {
      return client.ok("CHECK", "{}").path("faults").valueStream().toList();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE message SET files = replace(files, '-5000-', '-5001-')",
        "UPDATE message SET files = ''",
        "UPDATE file SET id = id + 1",
        "UPDATE file SET id = id + 1000"
      })
  void fileIsKeptIfItsRowsAreInconsistent(String corruption) throws Exception {
    start();
    restartAfter(corruption);
    await().until(() -> warning().contains("quarantined"));
    assertArrayEquals(
        PHOTO, Files.readAllBytes(FileClient.copyIn(directory(), photo).orElseThrow()));
  }

  /// Returns everything that `user` can read, using every kind of read request.
  private String seenBy(TestUser user) throws Exception {
    List<JsonNode> seen = new ArrayList<>();
    try (RawClient client = servers.as(user, 1)) {
      seen.add(client.ok("HISTORY", "{'conversation':'#town'}"));
      seen.add(client.ok("HISTORY", "{'conversation':'@%s'}".formatted(user.name())));
      seen.add(client.ok("CONVERSATIONS", "{}"));
      seen.add(client.ok("PINS", "{'room':'#town'}"));
      seen.add(client.ok("SAVED", "{}"));
      seen.add(client.ok("SEARCH", "{'query':'word'}"));
      String cursor = EventCursor.text(value("SELECT cluster_id FROM state"), 1, 0);
      client.send("SYNC", "{'cursor':'%s'}".formatted(cursor));
      do {
        seen.add(client.next());
      } while (!seen.getLast().has("id"));
      RawClient.okPayload(seen.getLast());
    }
    return seen.toString();
  }

  private String warning() throws Exception {
    try (RawClient client = servers.operator(1)) {
      return client.ok("STATUS", "{}").path("warning").asString("");
    }
  }

  private Path directory() {
    return servers.config().directory(new ServerId(1));
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + directory().resolve("holdfast.db"));
  }

  private String value(String query) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getString(1);
    }
  }

  private void restartAfter(String... changes) throws Exception {
    servers.closeAll();
    for (String change : changes) {
      assertTrue(RawSql.change(directory().resolve("holdfast.db"), change) > 0, change);
    }
    servers.restart(1);
    servers.awaitPrimary();
  }
}

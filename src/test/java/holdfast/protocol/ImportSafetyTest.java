package holdfast.protocol;

import static holdfast.protocol.ImportTest.run;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import holdfast.wire.ClientCodec;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests that `import` never silently exposes, duplicates or loses data, and that `export` follows
/// Mattermost's rules. Each test has its own server. JSON is written with single quotes.
@Tag("slow")
final class ImportSafetyTest {
  private static final String OPEN = "--allow-open-registration";
  private static final String SIGN_IN_PAGE = "<!DOCTYPE html><html><body>Sign in</body></html>";

  @TempDir private Path tempDir;
  private TestServers servers;

  /// An account that no export mentions.
  private RawClient reader;

  @BeforeEach
  void startServer() throws Exception {
    servers = TestServers.start(tempDir, 1);
    reader = servers.as(servers.register("reader"), 1);
  }

  @AfterEach
  void stopServer() throws Exception {
    reader.close();
    servers.close();
  }

  private Path write(String name, String json) throws IOException {
    Path file = tempDir.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, json.replace('\'', '"'));
  }

  /// Writes a Slack export with the channel `kiln`, and one message from `ruta` for each element of
  /// `fields`.
  private void slack(String export, String channelId, String... fields) throws IOException {
    write(export + "/users.json", "[{'id':'U1','name':'ruta'}]");
    write(
        export + "/channels.json",
        "[{'id':'%s','name':'kiln','members':['U1']}]".formatted(channelId));
    StringBuilder day = new StringBuilder();
    for (int i = 0; i < fields.length; i++) {
      day.append("{'user':'U1','ts':'170000000%d.0',%s}\n".formatted(i, fields[i]));
    }
    write(export + "/kiln/2024-01-01.json", day.toString());
  }

  private String importing(int status, String export, String... options) {
    Stream<String> command =
        Stream.of(
            "import",
            tempDir.resolve(export).toString(),
            "--owner=ruta",
            "--folder=" + tempDir.resolve(export + ".import"));
    return run(status, tempDir, Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private List<String> publicRooms() throws IOException {
    return reader
        .ok("ROOMS", "{}")
        .path("rooms")
        .valueStream()
        .map(it -> it.path("room").asString())
        .toList();
  }

  private JsonNode history(String room) throws IOException {
    reader.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
    return reader.ok("HISTORY", "{'conversation':'%s'}".formatted(room)).path("messages");
  }

  private static void assertContains(String printed, String... parts) {
    for (String part : parts) {
      assertTrue(printed.contains(part), () -> part + " is not in\n" + printed);
    }
  }

  @Test
  void importRequiresClosedRegistrationAndKeepsPrivateDataPrivate() throws Exception {
    slack("slack", "C1", "'text':'see <#G1|merger> and <#C1|old-name>'");
    write(
        "slack/groups.json",
        "[{'id':'G1','name':'merger','members':['U1']},{'id':'G2','name':'deserted'}]");
    write(
        "slack/users.json",
        "[{'id':'U1','name':'ruta'},{'id':'U2','name':'temp','is_restricted':true}]");
    assertContains(importing(0, "slack"), "registration is open");
    for (String registration : List.of("open", "guests")) {
      run(0, tempDir, "registration", registration);
      assertContains(importing(4, "slack", "--yes"), "registration team", OPEN);
    }
    assertEquals(List.of(), publicRooms());

    run(0, tempDir, "registration", "invite");
    assertContains(
        importing(0, "slack", "--yes"),
        "adds the --owner): #deserted",
        "limited to their rooms: temp");
    assertEquals("see [private channel] and #kiln", history("#kiln").at("/0/text").asString());
    assertContains(Files.readString(tempDir.resolve("slack.import/links.tsv")), "temp\t");
    assertContains(run(0, tempDir, "user", "list", "temp"), "external");
  }

  @Test
  void channelsOfInviteOnlyTeamArePrivateUnlessNameTableMakesThemPublic() throws Exception {
    write(
        "teams.jsonl",
        """
        {'type':'version','version':1}
        {'type':'team','team':{'name':'works','type':'O','allow_open_invite':true}}
        {'type':'team','team':{'name':'board','type':'O','allow_open_invite':false}}
        {'type':'channel','channel':{'team':'works','name':'kiln','type':'O'}}
        {'type':'channel','channel':{'team':'board','name':'wages','type':'O'}}
        {'type':'channel','channel':{'team':'board','name':'news','type':'O'}}
        {'type':'user','user':{'username':'ruta'}}
        """);
    assertContains(importing(0, "teams.jsonl"), "opens one): #board-wages; #board-news");
    Path table = tempDir.resolve("teams.jsonl.import/names.tsv");
    Files.writeString(table, Files.readString(table).replace("news\tprivate", "news\tpublic"));
    importing(0, "teams.jsonl", "--yes", OPEN);
    assertEquals(List.of("#board-news", "#works-kiln"), publicRooms());
  }

  @Test
  void newerExportIsRejectedButOtherWorkspacesAreNot() throws Exception {
    slack("monday", "C1", "'text':'one'");
    importing(0, "monday", "--yes", OPEN);
    slack("friday", "C1", "'text':'one'", "'text':'two'");
    write("friday/channels.json", "[{'id':'C1','name':'renamed'}]");
    Files.move(tempDir.resolve("friday/kiln"), tempDir.resolve("friday/renamed"));
    assertContains(importing(4, "friday", "--yes", OPEN), "#kiln", "--allow-duplicates");
    assertFalse(run(0, tempDir, "user", "list").contains("ruta-2"));

    Files.delete(tempDir.resolve("monday.import/names.tsv"));
    importing(0, "monday", "--yes", OPEN);
    slack("other", "C2", "'text':'one'");
    importing(0, "other", "--yes", OPEN);
    assertEquals(List.of("#kiln", "#kiln-2"), publicRooms());
    importing(0, "friday", "--yes", OPEN, "--allow-duplicates");
    importing(0, "friday", "--yes", OPEN);
    assertEquals(List.of("#kiln", "#kiln-2", "#renamed"), publicRooms());
  }

  @Test
  void linkedFilesAreSkippedOnlyOnRequest() throws Exception {
    HttpServer files =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    files.createContext(
        "/",
        exchange -> {
          boolean isExpired = exchange.getRequestURI().getPath().equals("/expired");
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write((isExpired ? SIGN_IN_PAGE : "recipe").getBytes(UTF_8));
          exchange.close();
        });
    files.start();
    try {
      String origin = "http://127.0.0.1:" + files.getAddress().getPort();
      String file = "'files':[{'name':'a.txt','size':6,'url_private':'" + origin + "/%s'}]";
      String[] fetching = {"--yes", OPEN, "--fetch-files", "--fetch-from=" + origin};
      slack("expired", "C1", file.formatted("expired"));
      assertContains(importing(4, "expired", fetching), "1 linked files could not", "--skip-files");

      slack("skipped", "C2", file.formatted("valid"));
      assertContains(importing(4, "skipped", "--yes", OPEN), "--fetch-files", "--skip-files");
      assertEquals(List.of(), publicRooms());
      importing(0, "skipped", "--yes", OPEN, "--skip-files");
      assertContains(importing(4, "skipped", fetching), "too late for 1 files");

      slack("fetched", "C3", file.formatted("valid"));
      importing(0, "fetched", fetching);
      importing(0, "fetched", fetching);
      assertEquals(6, history("#kiln-2").at("/0/files/0/size").asInt());
    } finally {
      files.stop(0);
    }
  }

  @Test
  void signInPageIsRecognizedByItsSize() throws Exception {
    String record = "{'id':'%s','name':'%s','size':%d}";
    slack(
        "dump",
        "C1",
        "'files':[%s,%s,%s]"
            .formatted(
                record.formatted("F1", "log.txt", 48_000),
                record.formatted("F2", "page.bin", SIGN_IN_PAGE.length()),
                record.formatted("F3", "short.txt", 100)));
    write("dump/__uploads/F1/log.txt", SIGN_IN_PAGE);
    write("dump/__uploads/F2/page.bin", SIGN_IN_PAGE);
    write("dump/__uploads/F3/short.txt", "short");
    assertContains(
        importing(0, "dump", "--yes", OPEN),
        "their content: log.txt",
        "short.txt (5 bytes, not 100)");
    assertEquals(
        List.of("page.bin", "short.txt"),
        history("#kiln").at("/0/files").findValuesAsString("name"));
  }

  @Test
  void importedMentionsAndAvatarsAreShownWithoutNotifications() throws Exception {
    slack("dump", "C1", "'text':'<@U1> <!channel> @reader @nobody `@here`'");
    Path avatar = write("dump/__avatars/U1/original.png", "");
    ImageIO.write(new BufferedImage(300, 200, BufferedImage.TYPE_INT_RGB), "png", avatar.toFile());
    importing(0, "dump", "--yes", OPEN);
    JsonNode message = history("#kiln").path(0);
    assertEquals("[\"ruta\",\"all\",\"reader\"]", message.path("mentions").toString());
    assertFalse(message.has("notifies") || message.has("all"), message::toString);
    assertEquals(0, reader.ok("MENTIONS", "{}").path("messages").size());
    JsonNode profiles = reader.ok("PROFILES", "{'usernames':['ruta'],'faces':true}");
    assertTrue(profiles.at("/profiles/0").has("face"), profiles::toString);
  }

  @Test
  void historyOfMessagesFullOfMentionsFitsIntoAFrame() throws Exception {
    List<String> names = IntStream.range(0, 32).mapToObj("%032d"::formatted).toList();
    String message =
        "{'user':'U1','ts':'1700000%03d.0','text':'@" + String.join(" @", names) + "'}";
    slack("slack", "C1");
    write(
        "slack/kiln/2024-01-01.json",
        IntStream.range(0, 200).mapToObj(message::formatted).toList().toString());
    write(
        "slack/users.json",
        Stream.concat(names.stream(), Stream.of("ruta"))
            .map("{'id':'%s'}"::formatted)
            .toList()
            .toString());
    importing(0, "slack", "--yes", OPEN);
    reader.ok("JOIN_ROOM", "{'room':'#kiln'}");
    JsonNode page = reader.ok("HISTORY", "{'conversation':'#kiln','limit':200}");
    assertEquals(names.size(), page.at("/messages/0/mentions").size());
    assertTrue(page.toString().length() < ClientCodec.LINE_BYTES_MAX);
  }

  @Test
  void broadcastReplyKeepsItsFlag() throws Exception {
    String reply = "'thread_ts':'1700000000.0','text':";
    slack(
        "slack",
        "C1",
        "'text':'root'",
        reply + "'quiet'",
        reply + "'loud','subtype':'thread_broadcast'");
    importing(0, "slack", "--yes", OPEN);
    run(0, tempDir, "export", tempDir.resolve("out").toString());
    String thread = Files.readAllLines(tempDir.resolve("out/import.jsonl")).getLast();
    JsonNode replies = JsonMapper.shared().readTree(thread).at("/post/replies");
    assertFalse(replies.at("/0/props").has("holdfast_broadcast"), thread);
    assertTrue(replies.at("/1/props").has("holdfast_broadcast"), thread);
  }

  @Test
  void importCannotTakeTheNameOfTheCluster() throws Exception {
    String name = reader.ok("HELLO", "{}").path("cluster").asString();
    slack("slack", "C1", "'text':'hi'");
    write(
        "slack/users.json", "[{'id':'U1','name':'ruta'},{'id':'U2','name':'%s'}]".formatted(name));
    assertContains(importing(0, "slack", "--yes", OPEN), " is now " + name + "-2");
    try (RawClient operator = servers.operator(1)) {
      operator.error(
          "USERNAME_TAKEN",
          "IMPORT_ACCOUNT",
          "{'source':1,'item':1,'username':'%s'}".formatted(name));
    }
  }

  @Test
  void exportFollowsMattermostsRulesAndLosesNothingInARoundTrip() throws Exception {
    servers.register("system");
    servers.register("system-2");
    servers.register("a..b.");
    run(0, tempDir, "user", "external", "system-2");
    reader.ok("CREATE_ROOM", "{'room':'#town-square','private':true}");
    reader.ok("SET_ROOM", "{'room':'#town-square','title':'%s'}".formatted("t".repeat(70)));
    reader.ok("SEND", "{'to':'#town-square','text':'ask @system.'}");
    for (String emoji : List.of("ok!", "👍")) {
      reader.ok("REACT", "{'conversation':'#town-square','seq':1,'emoji':'%s'}".formatted(emoji));
    }
    Path first = tempDir.resolve("first");
    assertContains(
        run(0, tempDir, "export", first.toString()),
        "system is now system-3",
        "a..b. is now a-.b-",
        "#town-square is now town-square-2",
        "titles shortened",
        "for their emoji: ok!");
    List<String> lines = Files.readAllLines(first.resolve("import.jsonl"));
    JsonNode all = JsonMapper.shared().readTree(lines.toString());
    assertEquals(64, all.findValue("channel").path("display_name").asString().length());
    assertContains(lines.toString(), "\"roles\":\"system_guest\"", "team_guest");
    assertEquals("ask @system-3.", all.findValue("message").asString());
    assertEquals(List.of("+1"), all.findValue("reactions").findValuesAsString("emoji_name"));

    Path other = Files.createDirectory(tempDir.resolve("other"));
    try (TestServers _ = TestServers.start(other, 1)) {
      run(
          0,
          other,
          "import",
          first.toString(),
          "--owner=reader",
          "--yes",
          OPEN,
          "--folder=" + other.resolve("work"));
      run(0, other, "export", other.resolve("second").toString());
    }
    assertEquals(lines, Files.readAllLines(other.resolve("second/import.jsonl")));
  }
}

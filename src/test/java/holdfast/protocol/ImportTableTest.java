package holdfast.protocol;

import static holdfast.protocol.ImportTest.run;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.importexport.Cluster;
import holdfast.importexport.Importer;
import holdfast.operate.OperatorClient;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests that an import does what its table of names says, and that `user export` finds what was
/// imported. Each test has its own server, with an empty `#general` that `anna` owns.
@Tag("slow")
final class ImportTableTest {
  private static final String WEBHOOK =
      "{'room':'#general','secret':'%s','name':'ci','text':'hi'}".formatted("1".repeat(32));

  @TempDir private Path tempDir;
  private TestServers servers;
  private RawClient anna;

  @BeforeEach
  void start() throws Exception {
    servers = TestServers.start(tempDir, 1);
    anna = servers.as(servers.register("anna"), 1);
    anna.ok("CREATE_ROOM", "{'room':'#general'}");
    write(
        "users.json",
        "[{'id':'U1','name':'ruta','real_name':'Ruta Müller','profile':{'email':'ruta@example.org'}},{'id':'U2','name':'ines'}]");
    write(
        "channels.json",
        "[{'id':'C1','name':'all-pottery','is_general':true,'members':['U1'],'creator':'U1'},{'id':'C2','name':'kiln','members':['U1','U2']}]");
    for (String channel : List.of("all-pottery", "kiln")) {
      write(
          channel + "/2024-01-01.json",
          "[{'user':'U1','ts':'1.0','text':'ruta in %s'},{'user':'U2','ts':'2.0','text':'ines in %<s'}]"
              .formatted(channel));
    }
  }

  @AfterEach
  void stop() throws Exception {
    anna.close();
    servers.close();
  }

  private Path write(String name, String json) throws IOException {
    Path file = tempDir.resolve("slack").resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, json.replace('\'', '"'));
  }

  private String importing(int status, String... options) {
    Stream<String> command =
        Stream.of(
            "import",
            tempDir.resolve("slack").toString(),
            "--owner=anna",
            "--allow-open-registration",
            "--folder=" + tempDir.resolve("work"));
    return run(status, tempDir, Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  /// Writes a new table by a preview, and edits it.
  private void editTable(UnaryOperator<String> edit) throws IOException {
    Path table = tempDir.resolve("work/names.tsv");
    Files.deleteIfExists(table);
    importing(0);
    Files.writeString(table, edit.apply(Files.readString(table)));
  }

  private List<String> rooms() throws IOException {
    return anna.ok("ROOMS", "{}").path("rooms").findValuesAsString("room");
  }

  private static List<String> texts(RawClient client, String room) throws IOException {
    return client.ok("HISTORY", "{'conversation':'%s'}".formatted(room)).findValuesAsString("text");
  }

  /// Imports the messages, and stops before it adds the members and unlocks the rooms.
  private void importPartly() throws Exception {
    try (OperatorClient client = new OperatorClient(servers.config(), _ -> {});
        Importer importer =
            new Importer(tempDir.resolve("slack"), tempDir.resolve("work"), new Cluster(client))) {
      importer.read();
      importer.compare();
      importer.plan("anna");
      assertThrows(
          IllegalStateException.class,
          () ->
              importer.write(count -> {
                if (count > 0) {
                  throw new IllegalStateException("interrupted");
                }
              }));
    }
  }

  @Test
  void generalChannelFillsTheRoomThatNewcomersJoin() throws Exception {
    assertMentions(importing(0), "all-pottery is now #general");
    importing(0, "--yes");
    assertEquals(List.of("#general", "#kiln"), rooms());
    assertEquals(0, anna.ok("CONVERSATIONS", "{}").findValue("unread").asInt());
    assertEquals(
        List.of("owner", "owner"),
        anna.ok("MEMBERS", "{'room':'#general'}").findValuesAsString("role"));
    try (RawClient newcomer = servers.client(1)) {
      newcomer.ok(
          "REGISTER",
          "{'username':'new','password':'%s','general':true}".formatted(TestServers.PASSWORD));
      newcomer.ok("LOGIN", TestServers.credentials("new"));
      assertEquals(
          List.of("ruta in all-pottery", "ines in all-pottery"), texts(newcomer, "#general"));
    }
    List<String> links = Files.readAllLines(tempDir.resolve("work/links.tsv"));
    assertTrue(
        links.getLast().matches("ruta\t\\S+/claim/ruta/\\w+\truta@example.org"), links::toString);
  }

  @Test
  void tableThatCannotBeFollowedIsRejectedBeforeTheFirstWrite() throws Exception {
    editTable(table -> table.replace("#general\tpublic", "#general\tprivate"));
    assertMentions(importing(4, "--yes"), "names.tsv, line 7", "#general");
    editTable(table -> table.replace("#kiln", "#general"));
    assertMentions(importing(4, "--yes"), "names.tsv, line 8", "#general");
    editTable(table -> table.replaceAll("person\tU2.*\n", ""));
    assertMentions(importing(4, "--yes"), "names.tsv", "ines");
    editTable(table -> table);
    anna.ok("SEND", "{'to':'#general','text':'after the preview'}");
    assertMentions(importing(4, "--yes"), "names.tsv, line 7", "#general");
    assertEquals(List.of("#general"), rooms());
    assertFalse(run(0, tempDir, "user", "list").contains("ruta"));
  }

  @Test
  void channelIsLeftOutByItsRowAndCanFollowLater() throws Exception {
    for (String row : List.of("", "#$0", "room\tC2\tkiln\t\tskip")) {
      editTable(table -> table.replaceAll("room\tC2.*", row));
      assertMentions(importing(0, "--yes"), "leaves out: kiln");
      assertEquals(List.of("#general"), rooms());
    }
    editTable(table -> table);
    importing(0, "--yes");
    anna.ok("JOIN_ROOM", "{'room':'#kiln'}");
    assertEquals(List.of("ruta in kiln", "ines in kiln"), texts(anna, "#kiln"));
    editTable(table -> table.replace("#kiln\tpublic", "#kiln\tprivate"));
    assertMentions(importing(4, "--yes"), "names.tsv", "#kiln", "public");
  }

  @Test
  void directoryThatMatchesNoChannelBecomesARoomOnlyOnRequest() throws Exception {
    write("stray/2024-01-01.json", "[{'user':'U1','ts':'1.0','text':'lost'}]");
    assertMentions(importing(0, "--yes"), "match no channel", "stray");
    assertFalse(run(0, tempDir, "room", "list").contains("stray"));
    editTable(table -> table.replace("#stray\tskip", "#found\tprivate+owner"));
    importing(0, "--yes");
    assertEquals(List.of("lost"), texts(anna, "#found"));
  }

  @Test
  void interruptedImportKeepsItsRoomsLockedAndAsTheyWereCreated() throws Exception {
    anna.ok("CREATE_WEBHOOK", WEBHOOK);
    importPartly();
    anna.error("FORBIDDEN", "POST_WEBHOOK", WEBHOOK);
    anna.error("FORBIDDEN", "SEND", "{'to':'#general','text':'in between'}");
    for (String row : List.of("#kiln\tprivate", "#oven\tpublic", "#kiln\tskip")) {
      editTable(table -> table.replace("#kiln\tpublic", row));
      assertMentions(importing(4, "--yes"), "names.tsv", "#kiln");
    }
    editTable(table -> table);
    importing(0, "--yes");
    anna.ok("POST_WEBHOOK", WEBHOOK);
    assertEquals(
        List.of("ruta in all-pottery", "ines in all-pottery", "hi"), texts(anna, "#general"));
  }

  @Test
  void abandonedImportLeavesGeneralAsItWas() throws Exception {
    String general = "{'room':'#general'}";
    TestServers.TestUser troll = servers.register("troll");
    anna.ok("BAN", "{'room':'#general','username':'troll'}");
    anna.ok("CREATE_WEBHOOK", WEBHOOK);
    anna.ok("SET_INVITE_CODE", "{'room':'#general','invite_code':'%s'}".formatted("c".repeat(20)));
    List<JsonNode> before = describe(general);
    importPartly();
    run(0, tempDir, "import", "--abandon");
    assertEquals(List.of("#general"), rooms());
    assertEquals(List.of(), texts(anna, "#general"));
    assertEquals(before, describe(general));
    try (RawClient banned = servers.as(troll, 1)) {
      banned.error("FORBIDDEN", "JOIN_ROOM", general);
    }
    importing(0, "--yes");
    anna.ok("POST_WEBHOOK", WEBHOOK);
    assertEquals(
        List.of("ruta in all-pottery", "ines in all-pottery", "hi"), texts(anna, "#general"));
    run(0, tempDir, "user", "create", "newcomer");
    assertTrue(anna.ok("MEMBERS", general).findValuesAsString("username").contains("newcomer"));
  }

  @Test
  void aLockedRoomKeepsItsNameAndOnlyOneOnHoldIsNotAbandoned() throws Exception {
    importPartly();
    assertMentions(run(4, tempDir, "room", "rename", "#kiln", "#oven"), "imported");
    anna.error("FORBIDDEN", "RENAME_ROOM", "{'room':'#general','name':'#lobby'}");
    // The order in which rooms are abandoned follows from their ids in the import.
    for (String held : List.of("#kiln", "#general")) {
      run(0, tempDir, "room", "hold", held);
      assertMentions(run(1, tempDir, "import", "--abandon"), "abandoned 1", held);
      run(0, tempDir, "room", "hold", held, "--remove");
      assertMentions(run(0, tempDir, "import", "--abandon"), "abandoned 1");
      importPartly();
    }
  }

  @Test
  void theNameOfADeletedPrivateRoomWithoutAnOwnerIsTaken() throws Exception {
    try (RawClient bob = servers.as(servers.register("bob"), 1)) {
      bob.ok("CREATE_ROOM", "{'room':'#kiln','private':true}");
    }
    // An external account stays a member, but owns nothing.
    run(0, tempDir, "user", "external", "bob", "--yes");
    run(0, tempDir, "room", "delete", "#kiln", "--yes");
    importing(0, "--yes");
    assertEquals(List.of("#general", "#kiln-2"), rooms());
  }

  private List<JsonNode> describe(String room) throws IOException {
    return List.of(
        anna.ok("MEMBERS", room).at("/members/0/role"),
        anna.ok("BANS", room).path("bans"),
        anna.ok("INVITE_CODES", room).path("codes"));
  }

  @Test
  void userExportHasTheImportedHistoryTheProfileAndOwnFiles() throws Exception {
    String withFile =
        "{'user':'U%d','ts':'1%<d.0','text':'file','files':[{'id':'F%<d','name':'a.bin'}]}";
    write("kiln/2024-01-02.json", withFile.formatted(1) + withFile.formatted(2));
    byte[] content = FileClient.image(300_000);
    Files.write(write("__uploads/F1/a.bin", ""), content);
    write("__uploads/F2/a.bin", "not hers");
    Path avatar = write("__avatars/U1/original.png", "");
    ImageIO.write(new BufferedImage(9, 9, BufferedImage.TYPE_INT_RGB), "png", avatar.toFile());
    importing(0, "--yes");
    run(0, tempDir, "user", "disable", "ruta");

    JsonNode lines = parse(run(0, tempDir, "user", "export", "ruta").lines().toList());
    assertEquals("Ruta Müller", lines.at("/0/name").asString());
    assertTrue(lines.at("/0/face").asString().startsWith("/9j/"));
    assertEquals(
        List.of(
            "file",
            "file",
            "ines in all-pottery",
            "ines in kiln",
            "ruta in all-pottery",
            "ruta in kiln"),
        lines.findValuesAsString("text").stream().sorted().toList());
    assertEquals(1, lines.findValues("data").size());
    assertArrayEquals(content, Base64.getDecoder().decode(lines.findValue("data").asString()));

    Path file = tempDir.resolve("ruta.jsonl");
    run(0, tempDir, "user", "export", "ruta", "--file=" + file);
    String path = parse(Files.readAllLines(file)).findValue("path").asString();
    assertEquals("ruta.jsonl.files/1/a.bin", path);
    assertArrayEquals(content, Files.readAllBytes(tempDir.resolve(path)));

    // She was in no imported channel, and joins later.
    anna.ok("JOIN_ROOM", "{'room':'#kiln'}");
    assertFalse(run(0, tempDir, "user", "export", "anna").contains("in kiln"));
  }

  private static JsonNode parse(List<String> lines) {
    return JsonMapper.shared().readTree(lines.toString());
  }
}

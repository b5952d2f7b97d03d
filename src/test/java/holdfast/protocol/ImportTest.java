package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import holdfast.chat.model.ChatLimits;
import holdfast.command.HoldfastCommand;
import holdfast.importexport.Cluster;
import holdfast.importexport.Importer;
import holdfast.operate.OperatorClient;
import holdfast.protocol.TestServers.TestUser;
import holdfast.tools.GeneratedExport;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests `import` and `export` against in-process servers.
final class ImportTest {
  private static final Path INPUTS = Path.of("src/test/resources/holdfast/importexport");
  private static final String LINEARIZABLE = "'read':'linearizable'";

  @TempDir private Path tempDir;

  /// Runs a command for the cluster in `home`, and returns what it printed.
  static String run(int status, Path home, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + home.resolve("servers.properties"));
    StringWriter printed = new StringWriter();
    CommandLine line = HoldfastCommand.commandLine(arguments);
    line.setOut(new PrintWriter(printed, true)).setErr(new PrintWriter(printed, true));
    assertEquals(status, line.execute(all.toArray(String[]::new)), printed::toString);
    return printed.toString();
  }

  private static String importing(int status, Path home, Path export, String owner) {
    return run(
        status,
        home,
        "import",
        export.toString(),
        "--owner",
        owner,
        "--folder",
        home.resolve("work").toString(),
        "--allow-open-registration",
        "--skip-files",
        "--yes");
  }

  /// Claims an account with its link, and signs in.
  private RawClient claim(TestServers servers, String name) throws IOException {
    String link =
        Files.readAllLines(tempDir.resolve("work/links.tsv")).stream()
            .filter(line -> line.startsWith(name + "\t"))
            .findFirst()
            .orElseThrow()
            .split("\t", -1)[1];
    String code = link.substring(link.lastIndexOf('/') + 1);
    String claim =
        "{'username':'%s','old':'%s','new':'%s'}".formatted(name, code, TestServers.PASSWORD);
    RawClient client = servers.client(servers.primary());
    client.error("USERNAME_TAKEN", "REGISTER", TestServers.credentials(name));
    client.error(
        "PASSWORD_EXPIRED", "LOGIN", "{'username':'%s','password':'%s'}".formatted(name, code));
    client.ok("SET_PASSWORD", claim);
    client.error("BAD_CREDENTIALS", "SET_PASSWORD", claim);
    client.ok("LOGIN", TestServers.credentials(name));
    return client;
  }

  private static JsonNode history(RawClient client, String conversation) throws IOException {
    return client
        .ok("HISTORY", "{'conversation':'%s','limit':200}".formatted(conversation), LINEARIZABLE)
        .path("messages");
  }

  @ParameterizedTest
  @CsvSource({"slack.zip,slack", "slackdump.zip,slackdump", "mattermost.zip,mattermost"})
  void exportIsImportedAsExpectedAndSurvivesARoundTrip(String input, String expected)
      throws Exception {
    List<JsonNode> wanted =
        Files.readAllLines(INPUTS.resolve("expected/" + expected + ".jsonl")).stream()
            .map(JsonMapper.shared()::readTree)
            .toList();
    Path first = tempDir.resolve("first");
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      importing(0, tempDir, INPUTS.resolve(input), "ruta");
      run(0, tempDir, "export", first.toString());
      importing(
          0,
          tempDir,
          INPUTS.resolve(input.equals("slack.zip") ? "bad/repacked-on-a-mac.zip" : input),
          "ruta");
      run(0, tempDir, "export", tempDir.resolve("again").toString());
      assertEquals(lines(first), lines(tempDir.resolve("again")));
      assertEquals(
          "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(first)));
      try (RawClient ruta = claim(servers, "ruta")) {
        ruta.ok("CONVERSATIONS", "{}")
            .path("conversations")
            .forEach(one -> assertEquals(0, one.path("unread").asInt(), one::toString));
        // The fixtures' group conversations are the rooms named after their members.
        for (JsonNode one : ruta.ok("CONVERSATIONS", "{}").path("conversations")) {
          assertEquals(
              one.path("conversation").asString().matches("#.*-ruta(-.*)?"),
              one.has("group"),
              one::toString);
        }
        assertRooms(wanted, lines(first));
        assertMessages(ruta, wanted);
      }
    }
    Path other = Files.createDirectory(tempDir.resolve("other"));
    try (TestServers _ = TestServers.start(other, 1)) {
      importing(0, other, first, "ruta");
      run(0, other, "backup", other.resolve("backup").toString());
      run(
          0,
          other,
          "export",
          "--backup",
          other.resolve("backup").toString(),
          other.resolve("second").toString());
    }
    assertEquals(lines(first), lines(other.resolve("second")));
  }

  @Test
  void linkedFilesAreDownloadedOnlyFromAllowedOriginsEvenAfterARedirect() throws Exception {
    List<String> requests = new CopyOnWriteArrayList<>();
    HttpServer inner = fileServer(requests);
    HttpServer files = fileServer(requests);
    try (TestServers _ = TestServers.start(tempDir, 1)) {
      String[] links = {
        origin(inner) + "/direct?t=TOKEN",
        origin(files) + "/leaving?to=" + origin(inner) + "/redirected",
        origin(files) + "/moved?to=/notes",
        "https://files.slack.com@" + origin(inner).substring("http://".length()) + "/disguised"
      };
      String command =
          "import %s --owner anna --folder %s --fetch-files --skip-files --allow-open-registration"
              .formatted(exportLinking(links), tempDir.resolve("work"));
      String printed = run(0, tempDir, command.split(" ", -1));
      assertEquals(List.of(), requests);
      assertTrue(printed.contains("--fetch-from " + origin(inner)), printed);
      assertFalse(printed.contains("TOKEN"), printed);

      run(0, tempDir, (command + " --yes --fetch-from " + origin(files)).split(" ", -1));
      assertEquals(List.of("/leaving", "/moved", "/notes"), requests);
      run(0, tempDir, "export", tempDir.resolve("out").toString());
      try (Stream<Path> exported = Files.walk(tempDir.resolve("out/data"))) {
        List<Path> found = exported.filter(Files::isRegularFile).toList();
        assertEquals(1, found.size(), found::toString);
        assertEquals("the content of /notes", Files.readString(found.getFirst()));
      }
    } finally {
      inner.stop(0);
      files.stop(0);
    }
  }

  /// Starts a server that records each requested path, and redirects if the query is `to=URL`.
  private static HttpServer fileServer(List<String> requests) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          URI url = exchange.getRequestURI();
          requests.add(url.getPath());
          boolean redirects = String.valueOf(url.getQuery()).startsWith("to=");
          if (redirects) {
            exchange.getResponseHeaders().set("Location", url.getQuery().substring("to=".length()));
          }
          exchange.sendResponseHeaders(redirects ? 302 : 200, 0);
          exchange.getResponseBody().write(("the content of " + url.getPath()).getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    return server;
  }

  private static String origin(HttpServer server) {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /// Writes a Slack export with one message, whose files are only links.
  private Path exportLinking(String... links) throws IOException {
    Path export = tempDir.resolve("slack");
    Files.createDirectories(export.resolve("general"));
    String files =
        Stream.of(links)
            .map("{'name':'notes.txt','url_private':'%s'}"::formatted)
            .collect(Collectors.joining(","));
    Map<String, String> contents =
        Map.of(
            "users.json", "[{'id':'U1','name':'anna'}]",
            "channels.json", "[{'id':'C1','name':'general','members':['U1']}]",
            "general/2020-01-01.json",
                "[{'type':'message','user':'U1','ts':'1577880000.000100','text':'notes','files':[%s]}]"
                    .formatted(files));
    for (Map.Entry<String, String> file : contents.entrySet()) {
      Files.writeString(export.resolve(file.getKey()), file.getValue().replace('\'', '"'));
    }
    return export;
  }

  private static List<String> lines(Path export) throws IOException {
    return Files.readAllLines(export.resolve("import.jsonl"));
  }

  private static Stream<JsonNode> all(List<JsonNode> lines, String type) {
    return lines.stream().filter(line -> line.has(type)).map(line -> line.get(type));
  }

  private static void assertRooms(List<JsonNode> wanted, List<String> exported) {
    List<JsonNode> lines = exported.stream().map(JsonMapper.shared()::readTree).toList();
    assertEquals(
        all(wanted, "account").count(), all(lines, "user").count() + all(lines, "bot").count());
    assertEquals(all(wanted, "room").count(), all(lines, "channel").count());
    all(wanted, "room")
        .forEach(room -> {
          String name = room.path("room").asString().substring(1).replace('.', '-');
          JsonNode channel =
              all(lines, "channel")
                  .filter(it -> it.path("name").asString().equals(name))
                  .findFirst()
                  .orElseThrow(() -> new AssertionError(name));
          assertEquals(
              room.path("private").asBoolean(), channel.path("type").asString().equals("P"), name);
          assertEquals(room.has("archived"), channel.path("deleted_at").asLong() > 0, name);
          assertEquals(room.path("topic"), channel.path("header"));
          assertEquals(
              room.path("members").valueStream().toList(),
              all(lines, "user")
                  .filter(
                      user -> user.at("/teams/0/channels").toString().contains('"' + name + '"'))
                  .map(user -> user.path("username"))
                  .toList());
        });
  }

  private static void assertMessages(RawClient ruta, List<JsonNode> wanted) throws IOException {
    for (JsonNode message : all(wanted, "message").toList()) {
      String conversation = message.path("conversation").asString().replaceAll("@ruta | @ruta", "");
      JsonNode found = history(ruta, conversation).path(message.path("seq").asInt() - 1);
      for (String field :
          message.has("deleted")
              ? List.of("time", "deleted")
              : List.of(
                  "sender",
                  "time",
                  "text",
                  "edited",
                  "reply_to",
                  "notice",
                  "reactions",
                  "broadcast")) {
        if (message.has(field)) {
          assertEquals(message.path(field), found.path(field), found::toString);
        }
      }
      assertEquals(message.path("files").size(), found.path("files").size(), found::toString);
    }
  }

  @Test
  void messagesWithTimestampsAMinuteAheadAreImported() throws Exception {
    Path export = exportLinking();
    Path day = export.resolve("general/2020-01-01.json");
    long ahead = Instant.now().plusSeconds(60).getEpochSecond();
    Files.writeString(day, Files.readString(day).replace("1577880000", Long.toString(ahead)));
    try (TestServers _ = TestServers.start(tempDir, 1)) {
      String printed = importing(0, tempDir, export, "anna");
      assertTrue(Pattern.compile("messages +1 +1\n").matcher(printed).find(), printed);
    }
  }

  @Test
  void invalidInputIsRejectedAndPathsCannotEscapeTheExport() throws Exception {
    try (TestServers _ = TestServers.start(tempDir, 1)) {
      for (String bad : List.of("day-cut-short.zip", "download-cut-short.zip", "no-users.zip")) {
        assertTrue(importing(4, tempDir, INPUTS.resolve("bad/" + bad), "ruta").contains(bad));
      }
      assertFalse(run(0, tempDir, "user", "list").contains("ruta"));
      Map.of(
              "times.zip",
              "messages +1 +1\n",
              "repacked-on-windows.zip",
              "messages +1 +1\n",
              "paths-that-leave",
              "files +0 +0\n")
          .forEach((input, row) -> {
            String printed =
                run(
                    0,
                    tempDir,
                    "import",
                    INPUTS.resolve("bad/" + input).toString(),
                    "--owner=ruta",
                    "--yes",
                    "--allow-open-registration",
                    "--allow-duplicates",
                    "--folder=" + tempDir.resolve(input));
            assertTrue(Pattern.compile(row).matcher(printed).find(), printed);
          });
    }
  }

  @Test
  void existingDataIsKeptAndOnlyTheNameTableMergesAccounts() throws Exception {
    Path table = tempDir.resolve("work/names.tsv");
    try (TestServers servers = TestServers.start(tempDir, 1);
        RawClient ruta = servers.as(servers.register("ruta"), 1)) {
      servers.register("tomas.k");
      servers.register("mio_1987");
      ruta.ok("CREATE_ROOM", "{'room':'#general'}");
      ruta.ok("SEND", "{'to':'#general','text':'before'}");
      ruta.ok("SEND", "{'to':'@tomas.k','text':'before'}");
      run(
          0,
          tempDir,
          "import",
          INPUTS.resolve("slack.zip").toString(),
          "--owner=ruta",
          "--folder=" + table.getParent());
      Files.writeString(
          table, Files.readString(table).replaceAll("\t(ruta|tomas\\.k)-2\tnew", "\t$1\texisting"));
      importing(0, tempDir, INPUTS.resolve("slack.zip"), "ruta");
      assertEquals(1, history(ruta, "#general").size());
      assertEquals(1, history(ruta, "@tomas.k").size());
      assertEquals(1, history(ruta, "#ruta-tomas.k").size());
      assertEquals("mio_1987-2", history(ruta, "#general-2").path(2).path("sender").asString());
      await()
          .until(() ->
              ruta.ok("SEARCH", "{'query':'porcelain'}").toString().contains("1772442300000"));
    }
  }

  /// Aborts an import after a few batches, as a crash of the command would.
  private void importPartly(TestServers servers, Path export) throws Exception {
    try (OperatorClient client = new OperatorClient(servers.config(), _ -> {});
        Importer importer = new Importer(export, tempDir.resolve("work"), new Cluster(client))) {
      importer.read();
      importer.compare();
      importer.plan("user0");
      AtomicLong sent = new AtomicLong();
      assertThrows(
          IllegalStateException.class,
          () ->
              importer.write(count -> {
                if (sent.addAndGet(count) > 300) {
                  throw new IllegalStateException("interrupted");
                }
              }));
    }
  }

  @Tag("slow")
  @Test
  void interruptedImportResumesAndPreservesDeduplication() throws Exception {
    Path export = tempDir.resolve("generated.jsonl");
    GeneratedExport.write(export, 1_000, 4);
    AtomicLong aheadMs = new AtomicLong();
    try (TestServers servers =
        TestServers.startWithClocks(
            tempDir, List.of(() -> Instant.now().plusMillis(aheadMs.get())))) {
      TestUser alice = servers.newUser("alice");
      String note = "{'to':'@%s','text':'once'}".formatted(alice.name());
      try (RawClient client = servers.as(alice, 1)) {
        client.ok("SEND", note, "'request_id':'before'");
        importPartly(servers, export);
        client.error("FORBIDDEN", "JOIN_ROOM", "{'room':'#room-1'}");
        importing(4, tempDir, INPUTS.resolve("slack.zip"), "ruta");
        run(0, tempDir, "import", "--abandon");
        client.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#room-1'}");
        // The next import uses a newer export, and reuses the imported accounts.
        GeneratedExport.write(export, 1_500, 4);
      }
      importPartly(servers, export);
      servers.closeAll();
      servers.restart(1);
      servers.awaitPrimary();
      try (RawClient client = servers.as(alice, 1)) {
        assertEquals(1, client.ok("SEND", note, "'request_id':'before'").path("seq").asInt());
        assertTrue(
            Pattern.compile("messages +1500 +1500\n")
                .matcher(importing(0, tempDir, export, "user0"))
                .find());
        aheadMs.set(2 * ChatLimits.DAY_MS);
        client.ok("SEND", note);
      }
      assertTrue(
          Pattern.compile("messages +1500 +1500\n")
              .matcher(importing(0, tempDir, export, "user0"))
              .find());
      claim(servers, "user1").close();
      assertFalse(run(0, tempDir, "user", "list").contains("user1-2"));
      run(0, tempDir, "check");
    }
  }
}

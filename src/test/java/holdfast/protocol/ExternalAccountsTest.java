package holdfast.protocol;

import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.RequestTypes;
import holdfast.api.ServerEvent;
import holdfast.protocol.ExternalPaths.Kind;
import holdfast.protocol.TestServers.TestUser;
import holdfast.util.RecordShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Walks every path in [ExternalPaths] as an external account. Everything that it must not see has
/// `hidden` in its name or text.
final class ExternalAccountsTest {
  private static final Path SOURCES = Path.of("src/main/java/holdfast/gateway");
  private static final String LINK = "kibomu-tasole-refina";
  private static final String CAPABILITIES =
      "batch message-tags away-notify extended-monitor invite-notify setname draft/multiline"
          + " draft/chathistory draft/read-marker draft/message-redaction";

  private static TestServers servers;
  private static int ircPort;
  private static TestUser ann;
  private static TestUser hidden;
  private static TestUser eve;
  private static RawClient operator;

  /// The cursor from before the hidden things happened.
  private static String cursor;

  /// @param sent what to send; empty if nothing
  private record Row(String name, String kind, String sent) {
    static List<Row> of(String table) {
      return table
          .lines()
          .map(line -> line.split(" \\| ", 3))
          .map(cells -> new Row(cells[0], cells[1], cells.length > 2 ? cells[2] : ""))
          .toList();
    }

    /// Returns each way to fill in the row with `%%` for the name under test. Its other name is one
    /// that the caller knows.
    Set<String> variants() {
      Set<String> all = new TreeSet<>();
      all.add(fill("#%%", "ann", true));
      all.add(fill("#shared", "%%", false));
      all.removeIf(text -> !text.contains("%%"));
      return all;
    }

    String fill(String room, String user, boolean isAboutRoom) {
      return sent.replace("$room", room)
          .replace("$user", user)
          .replace("$conversation", isAboutRoom ? room : "@" + user)
          .replace("$target", isAboutRoom ? room : user)
          .replace("$cursor", cursor);
    }
  }

  @BeforeAll
  static void start(@TempDir Path tempDir) throws Exception {
    ircPort = FreePorts.take(1).getFirst();
    servers = TestServers.start(tempDir, 1, "irc.port=" + ircPort, "web.address=127.0.0.1:0");
    operator = servers.operator(1);
    ann = servers.register("ann");
    hidden = servers.register("hidden");
    servers.register("hidden-banned");
    servers.register("hidden-deleted");
    operator.ok("REMOVE_ACCOUNT", "{'username':'hidden-deleted'}");
    try (RawClient owner = servers.as(ann, 1);
        RawClient other = servers.as(hidden, 1);
        RawClient external = servers.client(1)) {
      owner.ok("CREATE_ROOM", "{'room':'#shared'}");
      operator.ok(
          "ISSUE_EXTERNAL_LINK", "{'invite_code':'%s','rooms':['#shared']}".formatted(LINK));
      assertEquals(
          "#shared",
          external
              .ok("INVITATION", "{'invite_code':'%s'}".formatted(LINK))
              .at("/external_rooms/0")
              .asString());
      external.ok(
          "REGISTER",
          "{'username':'eve','password':'%s','invite_code':'%s','general':true}"
              .formatted(TestServers.PASSWORD, LINK));
      assertEquals("created", owner.event("ROOM").path("change").asString());
      assertTrue(owner.event("ROOM").path("external").asBoolean());
      JsonNode login = external.ok("LOGIN", TestServers.credentials("eve"));
      eve = new TestUser("eve", login.path("token").asString());

      external.ok("SEND", "{'to':'#shared','text':'is @hidden there?'}");
      external.event("MESSAGE");
      external.ok("SEND", "{'to':'#shared','text':'never mind'}");
      cursor = external.event("MESSAGE").path("cursor").asString();

      owner.ok("SET_ROLE", "{'room':'#shared','username':'eve','role':'moderator'}");
      owner.ok("INVITE", "{'room':'#shared','username':'hidden'}");
      owner.ok("BAN", "{'room':'#shared','username':'hidden-banned'}");
      other.ok("SET_PROFILE", "{'name':'Hidden Person'}");
      other.ok("BLOCK", "{'username':'eve'}");
      other.ok("CREATE_ROOM", "{'room':'#hidden','topic':'hidden topic'}");
      owner.ok("JOIN_ROOM", "{'room':'#hidden'}");
      other.ok("SEND", "{'to':'#hidden','text':'hidden plans for @eve'}");
      other.ok("SEND", "{'to':'@ann','text':'hidden plans'}");
      operator.ok("ANNOUNCE", "{'text':'hidden news'}");
    }
  }

  @AfterAll
  static void stop() throws IOException {
    operator.close();
    servers.close();
  }

  private static void assertNothingHidden(Object received) {
    assertFalse(
        received.toString().toLowerCase(Locale.ROOT).contains("hidden"), received::toString);
  }

  private static void assertClassified(Stream<String> existing, Stream<String> classified) {
    assertEquals(
        existing.distinct().sorted().toList(),
        classified.distinct().sorted().toList(),
        "classify these in ExternalPaths");
  }

  private static Stream<String> names(String table) {
    return Row.of(table).stream().map(Row::name);
  }

  private static Stream<String> words(String text) {
    return Stream.of(text.strip().split("\\s+", -1));
  }

  private static Stream<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1));
  }

  private static boolean isForOperators(String request) {
    return ClientRequest.Operator.class.isAssignableFrom(RequestTypes.find(request).orElseThrow())
        && !request.equals("ADMIN");
  }

  @Test
  void everyPathIsClassified() throws IOException {
    assertClassified(
        RequestTypes.names().stream().filter(name -> !isForOperators(name)),
        names(ExternalPaths.REQUESTS));
    assertClassified(
        RecordShape.records(ServerEvent.class).stream()
            .map(type -> RecordShape.of(type).typeName()),
        names(ExternalPaths.EVENTS));
    assertClassified(
        Stream.of(ErrorCode.values()).map(ErrorCode::name),
        Stream.of(
                ExternalPaths.ERRORS_FOR_NAMES,
                ExternalPaths.ERRORS_THAT_REVEAL,
                ExternalPaths.OTHER_ERRORS)
            .flatMap(ExternalAccountsTest::words));
    assertClassified(
        matches("case (\".*\") ->", Files.readString(SOURCES.resolve("irc/IrcConnection.java")))
            .flatMap(labels -> matches("\"(\\w+)\"", labels)),
        names(ExternalPaths.IRC_COMMANDS));
    assertClassified(
        matches(
            "(?:case |path\\.\\w+\\()\"?([\\w./]+)\"?(?: ->|\\))",
            Files.readString(SOURCES.resolve("web/WebSite.java"))),
        names(ExternalPaths.HTTP_PATHS));
  }

  /// Returns a response's type and payload, without what differs between any two requests.
  private static String ask(RawClient client, String type, String payload) throws IOException {
    JsonNode reply = client.ask(type, payload);
    ((ObjectNode) reply.path("payload")).remove("index");
    if (RawClient.isError(reply)) {
      String code = reply.at("/payload/code").asString();
      assertTrue(
          words(ExternalPaths.ERRORS_FOR_NAMES).anyMatch(code::equals), type + payload + reply);
    }
    return reply.path("type") + " " + reply.path("payload");
  }

  @Test
  void requestsRevealNothingHidden() throws Exception {
    try (RawClient external = servers.as(eve, 1);
        RawClient _ = servers.as(hidden, 1)) {
      for (Row row : Row.of(ExternalPaths.REQUESTS)) {
        Kind kind = Kind.valueOf(row.kind());
        if (kind == Kind.LIST) {
          assertNothingHidden(external.ok(row.name(), row.fill("", "", true)));
        } else if (kind == Kind.OWN && !row.sent().isEmpty()) {
          assertNothingHidden(external.ask(row.name(), row.sent()));
        } else if (kind == Kind.NAMES || kind == Kind.DENIED) {
          assertFalse(row.variants().isEmpty(), row::toString);
          for (String variant : row.variants()) {
            assertEquals(
                ask(external, row.name(), variant.replace("%%", "absent")),
                ask(external, row.name(), variant.replace("%%", "hidden"))
                    .replace("hidden", "absent"),
                row.name() + variant);
          }
        }
        if (kind == Kind.DENIED) {
          external.error("FORBIDDEN", row.name(), row.fill("#shared", "ann", true));
        }
      }
      assertNothingHidden(external.ok("PROFILES", "{'usernames':['hidden-deleted']}"));
      assertEquals(
          List.of("ann", "eve"), external.ok("USERS", "{}").findValuesAsString("username"));
      assertEquals(List.of("#shared"), external.ok("ROOMS", "{}").findValuesAsString("room"));
    }
  }

  @Test
  void externalAccountCannotBecomeAnAdministratorOrOwner() throws Exception {
    operator.error("FORBIDDEN", "SET_ADMINISTRATOR", "{'username':'eve'}");
    operator.error("FORBIDDEN", "GIVE_ROOM", "{'room':'#shared','username':'eve'}");
    try (RawClient owner = servers.as(ann, 1);
        RawClient external = servers.as(eve, 1)) {
      owner.error("FORBIDDEN", "SET_ROLE", "{'room':'#shared','username':'eve','role':'owner'}");
      external.error("FORBIDDEN", "ACCOUNTS", "{}");
      external.error("FORBIDDEN", "SET_EXTERNAL", "{'username':'eve','remove':true}");
      assertEquals(1, owner.ok("ROOMS", "{'pattern':'#shared'}").at("/rooms/0/external").asInt());
      assertEquals(
          "external", owner.ok("USERS", "{'pattern':'eve'}").at("/users/0/kind").asString());
    }
  }

  private static String run(IrcSocket irc, String lines) throws IOException {
    irc.send(lines.split("\\\\n", -1));
    // Changes of presence and profiles arrive at any time.
    return String.join(
        "\n",
        irc.all().stream()
            .filter(line -> !line.matches("(@\\S+ )?:(ann|eve)!\\S+ (AWAY|SETNAME).*"))
            .toList());
  }

  @Test
  void ircCommandsRevealNothingHidden() throws Exception {
    try (IrcSocket irc = IrcSocket.signIn(ircPort, "eve", CAPABILITIES);
        IrcSocket other = IrcSocket.signIn(ircPort, "hidden", "")) {
      assertTrue(run(irc, "PING welcome").contains("NOTICE #shared :External people"));
      for (Row row : Row.of(ExternalPaths.IRC_COMMANDS)) {
        if (Kind.valueOf(row.kind()) == Kind.NAMES) {
          for (String variant : row.variants()) {
            assertEquals(
                run(irc, variant.replace("%%", "absent")),
                run(irc, variant.replace("%%", "hidden")).replace("hidden", "absent"),
                variant);
          }
        } else if (!row.sent().isEmpty()) {
          assertNothingHidden(run(irc, row.sent()));
        }
      }
      // The other is monitored now.
      run(other, "AWAY :hidden reason\\nSETNAME :Hidden Name");
      try (RawClient owner = servers.as(ann, 1)) {
        // Changes of profiles are delivered in order.
        owner.ok("SET_PROFILE", "{'name':'Ann Last'}");
        assertNothingHidden(irc.until("Ann Last"));
      }
    }
  }

  /// Returns the frames up to the first one that `isLast` accepts.
  private static List<JsonNode> until(RawClient client, Predicate<String> isLast)
      throws IOException {
    List<JsonNode> frames = new ArrayList<>();
    do {
      frames.add(client.next());
    } while (!isLast.test(frames.getLast().toString()));
    return frames;
  }

  @Test
  void eventsRevealNothingHiddenWhetherLiveOrReplayed() throws Exception {
    try (RawClient external = servers.as(eve, 1);
        RawClient ordinary = servers.as(ann, 1);
        RawClient typist = servers.as(hidden, 1);
        RawClient owner = servers.as(ann, 1)) {
      TestUser newcomer = servers.register("hidden-newcomer");
      owner.ok("SEND", "{'to':'@hidden-newcomer','text':'hidden hello'}");
      try (RawClient other = servers.as(newcomer, 1)) {
        other.ok("MARK_READ", "{'conversation':'@ann','seq':1}");
        other.ok("JOIN_ROOM", "{'room':'#hidden'}");
        other.ok("TYPING", "{'conversation':'@eve'}");
        typist.ok("TYPING", "{'conversation':'#hidden'}");
        long seq = other.ok("SEND", "{'to':'#hidden','text':'@eve @all'}").path("seq").asLong();
        String message = "{'conversation':'#hidden','seq':" + seq;
        other.ok("EDIT", message + ",'text':'hidden edit'}");
        other.ok("REACT", message + ",'emoji':'👍'}");
        other.ok("DELETE", message + "}");
        String file = FileClient.send(other, "#hidden", FileClient.image(100));
        operator.ok("REMOVE_FILES", "{'files':['%s']}".formatted(file));
        owner.ok("INVITE", "{'room':'#shared','username':'hidden-newcomer'}");
        owner.ok("KICK", "{'room':'#shared','username':'hidden-newcomer'}");
        operator.ok("ANNOUNCE", "{'text':'hidden news'}");
        other.ok("SET_PROFILE", "{'name':'Hidden Newcomer'}");
        operator.ok("RENAME_ACCOUNT", "{'username':'hidden-newcomer','name':'hidden-renamed'}");
      }

      Set<String> awaited =
          Row.of(ExternalPaths.EVENTS).stream()
              .filter(row -> row.kind().equals("HIDDEN"))
              .map(Row::name)
              .collect(toCollection(TreeSet::new));
      while (!awaited.isEmpty()) {
        JsonNode frame = assertDoesNotThrow(ordinary::next, awaited::toString);
        if (frame.toString().contains("hidden")) {
          awaited.remove(frame.path("type").asString());
        }
      }
      owner.ok("SEND", "{'to':'#shared','text':'the end'}");
      assertNothingHidden(until(external, frame -> frame.contains("the end")));
    }
    try (RawClient resumed = servers.client(1)) {
      resumed.send("LOGIN", "{'token':'%s','cursor':'%s'}".formatted(eve.token(), cursor));
      assertNothingHidden(until(resumed, frame -> frame.contains("the end")));
      // SYNC reads the events from the database.
      assertNothingHidden(resumed.ok("LOGIN", "{'token':'%s'}".formatted(eve.token())));
      resumed.send("SYNC", "{'cursor':'%s'}".formatted(cursor));
      assertNothingHidden(until(resumed, frame -> frame.contains("the end")));
    }
  }

  @Test
  void hiddenFileIsMissing() throws Exception {
    try (RawClient external = servers.as(eve, 1);
        RawClient other = servers.as(hidden, 1)) {
      String file = FileClient.send(other, "#hidden", FileClient.image(100));
      var missing = FileClient.get(servers, 1, FileClient.link(external, FileClient.newId()));
      var secret = FileClient.get(servers, 1, FileClient.link(external, file));
      assertEquals(404, secret.statusCode());
      assertArrayEquals(missing.body(), secret.body());
    }
  }

  @Test
  void changeReachesOpenConnectionsAtOnceInBothDirections() throws Exception {
    try (RawClient changed = servers.as(servers.register("hidden-temp"), 1);
        RawClient other = servers.as(hidden, 1)) {
      changed.ok("MEMBERS", "{'room':'#hidden'}");
      operator.ok("SET_EXTERNAL", "{'username':'hidden-temp'}");
      changed.error("NO_SUCH_ROOM", "MEMBERS", "{'room':'#hidden'}");
      changed.error("NO_SUCH_USER", "SEND", "{'to':'@hidden','text':'hello'}");
      assertEquals("hidden-temp", changed.profile().path("username").asString());

      // A conversation makes its two accounts known to each other, and so does an invitation a
      // room.
      other.ok("SEND", "{'to':'@hidden-temp','text':'hello'}");
      changed.ok("SEND", "{'to':'@hidden','text':'hello'}");
      assertEquals(
          List.of("hidden", "hidden-temp"),
          changed.ok("USERS", "{}").findValuesAsString("username"));
      other.ok("INVITE", "{'room':'#hidden','username':'hidden-temp'}");
      assertEquals(List.of("#hidden"), changed.ok("ROOMS", "{}").findValuesAsString("room"));
      changed.error("NOT_A_MEMBER", "MEMBERS", "{'room':'#hidden'}");

      operator.ok("SET_EXTERNAL", "{'username':'hidden-temp','remove':true}");
      changed.ok("MEMBERS", "{'room':'#shared'}");
    }
  }
}

package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.RequestTypes;
import holdfast.chat.model.ErasedName;
import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Facts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Erases an account that has a marker in its name and in every field that it can write, and looks
/// for the marker in everything that users and operators can read. The requests and IRC commands
/// are those of [ExternalPaths], which is complete.
@Tag("slow")
final class ErasureTest {
  private static final String MARKER = "xyzzy";
  private static final String NAME = MARKER + ".vera";
  private static final String ALIAS = MARKER;
  private static final String EMOJI = "🦆";

  private static final Set<String> IRC_WRITES = Set.of("PART", "KICK", "REDACT");
  private static final List<String> ROOMS = List.of("#shared", "#hers", "#retitled");

  @TempDir private Path directory;

  private TestServers servers;
  private int ircPort;
  private TestUser ann;
  private int exports;

  /// Ann's cursor from before the erased account did anything.
  private String cursor;

  @BeforeEach
  void write() throws Exception {
    ircPort = FreePorts.take(1).getFirst();
    servers = TestServers.start(directory, 1, "irc.port=" + ircPort);
    ann = servers.register("ann");
    servers.register("invited");
    servers.register("banned");
    try (RawClient other = servers.as(ann, 1);
        RawClient kicked = servers.as(servers.register("kicked"), 1);
        RawClient vera = servers.as(servers.register(ALIAS), 1)) {
      other.ok("CREATE_ROOM", "{'room':'#shared'}");
      cursor = other.event("ROOM").path("cursor").asString();
      run("user", "rename", ALIAS, NAME);
      run("user", "admin", NAME);
      vera.ok("CREATE_ROOM", "{'room':'#hers','topic':'xyzzy topic'}");
      other.ok("CREATE_ROOM", "{'room':'#retitled'}");
      other.ok("JOIN_ROOM", "{'room':'#hers'}");
      kicked.ok("JOIN_ROOM", "{'room':'#shared'}");
      for (String room : List.of("#shared", "#retitled")) {
        vera.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
        other.ok("SET_ROLE", "{'room':'%s','username':'%s','role':'owner'}".formatted(room, NAME));
      }
      other.ok("SEND", "{'to':'#shared','text':'plans of ann'}");
      other.ok("SEND", "{'to':'#shared','text':'to be deleted'}");
      other.ok("SEND", "{'to':'@%s','text':'plans for you'}".formatted(NAME));
      other.ok(
          "CREATE_GROUP",
          "{'room':'#ann-xyzzy','title':'Ann, Xyzzy','usernames':['%s','kicked']}".formatted(NAME));
      WRITES.lines().map(line -> line.split(" ", 2)).forEach(write -> ask(vera, write));
      vera.ok(
          "SEND",
          FileClient.message("#shared", FileClient.upload(vera, new byte[] {1}), "xyzzy.txt"));
      other.ok("SET_TOPIC", "{'room':'#retitled','topic':'topic of ann'}");
      other.ok("SET_PREFERENCE", "{'name':'mute.#ann-xyzzy','value':'true'}");
      other.ok("SAVE", "{'conversation':'#shared','seq':3}");
      other.ok("SET_PREFERENCE", "{'name':'mute.@%s','value':'true'}".formatted(NAME));
      other.ok("SET_PREFERENCE", "{'name':'ignore','value':'%s banned'}".formatted(NAME));
      other.ok("BLOCK", "{'username':'%s'}".formatted(NAME));
    }
  }

  private static final String WRITES =
      """
      SET_PROFILE {'name':'Xyzzy Vera'}
      SET_PREFERENCE {'name':'xyzzy','value':'xyzzy'}
      SEND {'to':'#shared','text':'xyzzy plans for @ann'}
      SEND {'to':'#shared','text':'xyzzy reply','reply_to':1}
      EDIT {'conversation':'#shared','seq':4,'text':'xyzzy edit'}
      SEND {'to':'#hers','text':'xyzzy plans'}
      SEND {'to':'#ann-xyzzy','text':'xyzzy plans'}
      SEND {'to':'@ann','text':'xyzzy plans'}
      REACT {'conversation':'#shared','seq':1,'emoji':'🦆'}
      REACT {'conversation':'@ann','seq':1,'emoji':'🦆'}
      MARK_READ {'conversation':'@ann','seq':1}
      DELETE {'conversation':'#shared','seq':2,'reason':'xyzzy deletion'}
      PIN {'room':'#shared','seq':1}
      PIN {'room':'#shared','seq':3}
      SET_TOPIC {'room':'#shared','topic':'xyzzy topic'}
      SET_TOPIC {'room':'#retitled','topic':'xyzzy replaced'}
      SET_ROOM {'room':'#retitled','title':'xyzzy title'}
      KICK {'room':'#shared','username':'kicked','reason':'xyzzy kick'}
      BAN {'room':'#shared','username':'banned'}
      INVITE {'room':'#shared','username':'invited'}
      SET_INVITE_CODE {'room':'#shared','invite_code':'xyzzy-xyzzy-xyzzy-xyzzy'}
      CREATE_WEBHOOK {'room':'#shared','name':'pager','secret':'xyzzy6789abcdef0123456789abcdef0'}
      LEAVE_ROOM {'room':'#retitled','reason':'xyzzy farewell'}
      ANNOUNCE {'text':'xyzzy news'}
      """;

  private static void ask(RawClient client, String[] write) {
    try {
      client.ok(write[0], write[1]);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  private String run(String... words) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    String[] arguments =
        Stream.concat(Stream.of(words), Stream.of("--config=" + servers.config().file()))
            .toArray(String[]::new);
    int status = HoldfastCommand.commandLine().setOut(out).setErr(out).execute(arguments);
    assertEquals(0, status, text::toString);
    return text.toString();
  }

  private void restart() throws Exception {
    servers.restart(1);
    servers.awaitPrimary();
  }

  @Test
  void nothingThatTheAccountWroteCanBeRead() throws Exception {
    List<String> before = marked(replay());
    for (String text : List.of("deletion", "kick", "farewell", "news", "title", "edit")) {
      assertTrue(before.stream().anyMatch(line -> line.contains("xyzzy " + text)), text);
    }

    assertEquals(4, marked(storedEventTexts()).size());
    assertEquals(List.of("xyzzy news"), auditedAnnouncements());

    run("user", "delete", NAME, "--messages", "--yes");

    assertEquals(List.of(), marked(storedEventTexts()));
    assertEquals(List.of(""), auditedAnnouncements());
    List<String> fromMemory = replay();
    assertEquals(List.of(), marked(fromMemory), "from memory");
    servers.closeAll();
    restart();
    List<String> replayed = replay();
    assertEquals(List.of(), marked(replayed), "from the database");
    for (List<String> events : List.of(fromMemory, replayed)) {
      String erasure = ".*\"old_name\":(\"@deleted~0\\w+\"),\"name\":\\1.*";
      assertEquals(1, events.stream().filter(line -> line.matches(erasure)).count());
    }
    assertTrue(replayed.stream().anyMatch(line -> line.contains("plans of ann")));
    assertErased();
    Facts.assertMentions(run("user", "delete", NAME, "--messages", "--yes"), "already");
  }

  private List<String> auditedAnnouncements() throws Exception {
    try (RawClient operator = servers.client(1).asOperator(servers.config(), 1)) {
      return operator
          .ok("ADMIN_ACTIONS", "{}")
          .path("actions")
          .valueStream()
          .filter(action -> action.path("action").asString().equals("announce"))
          .map(action -> action.path("detail").asString(""))
          .toList();
    }
  }

  /// Returns the texts of events in a new backup, wherever they may be stored.
  private List<String> storedEventTexts() {
    Path backup = directory.resolve("backup-" + ++exports);
    run("backup", backup.toString());
    try (Sqlite main = Sqlite.openReadOnly(backup, 64)) {
      return main.query(
              """
              SELECT text FROM event_text UNION ALL SELECT reason FROM deletion_reason
              UNION ALL SELECT detail FROM room_event UNION ALL SELECT text FROM announcement
              UNION ALL SELECT detail FROM admin_action WHERE kind = 'ANNOUNCE'
              """)
          .list(row -> row.getString(1));
    }
  }

  @Test
  void aRetriedRejectionDoesNotQuoteTheName() throws Exception {
    String add = "{'room':'#shared','usernames':['banned']}";
    try (RawClient other = servers.as(ann, 1)) {
      run("user", "rename", "banned", "plugh");
      assertTrue(other.ask("ADD_MEMBERS", add, "'request_id':'a'").toString().contains("plugh"));
      assertTrue(other.ask("ADD_MEMBERS", add, "'request_id':'a'").toString().contains("plugh"));
      run("user", "delete", "plugh", "--yes");
      assertEquals(
          "[\"banned\"]",
          other.ok("PROFILES", "{'usernames':['banned']}").path("deleted").toString());
      run("user", "delete", "plugh", "--messages", "--yes");

      JsonNode again = other.ask("ADD_MEMBERS", add, "'request_id':'a'");

      assertEquals("FORBIDDEN", again.at("/payload/code").asString());
      assertFalse(again.toString().contains("plugh"), again::toString);
    }
  }

  @Test
  void aRestoreRepeatsTheErasure() throws Exception {
    String backup = directory.resolve("monday").toString();
    run("backup", backup);
    run("user", "delete", NAME, "--messages", "--yes");
    servers.closeAll();

    Facts.assertMentions(run("restore", backup, "--yes"), "erased", NAME);

    restart();
    assertErased();
    try (RawClient operator = servers.operator(1)) {
      JsonNode room = operator.ok("ALL_ROOMS", "{'pattern':'#hers'}").at("/rooms/0");
      assertEquals(1, room.path("deleted_messages").asInt(), room::toString);
    }
    run("check");
  }

  /// Checks every path but the replay, and that what others wrote has stayed.
  private void assertErased() throws Exception {
    List<String> read = new ArrayList<>();
    try (RawClient reader = servers.client(1);
        RawClient operator = servers.operator(1)) {
      read.add(
          reader.ask("REGISTER", TestServers.credentials(NAME)).at("/payload/code").asString());
      assertEquals("USERNAME_TAKEN", read.getFirst());
      reader.error("USERNAME_TAKEN", "REGISTER", TestServers.credentials(ALIAS));
      read.add(reader.ok("LOGIN", TestServers.credentials("ann")).toString());
      reader.error("NO_SUCH_USER", "HISTORY", "{'conversation':'@%s'}".formatted(NAME));
      String erased =
          reader.ok("HISTORY", "{'conversation':'#hers'}").at("/messages/0/sender").asString();
      assertTrue(ErasedName.matches(erased), erased);
      assertEquals("banned", reader.ok("PREFERENCES", "{}").at("/preferences/ignore").asString());
      assertEquals(
          "topic of ann",
          reader.ok("ROOMS", "{'pattern':'#retitled'}").at("/rooms/0/topic").asString());
      for (String[] row : rows(ExternalPaths.REQUESTS, erased)) {
        if (ClientRequest.Read.class.isAssignableFrom(RequestTypes.find(row[0]).orElseThrow())) {
          read.add(reader.ask(row[0], row[1]).toString());
        }
      }
      for (String type :
          List.of("ACCOUNTS", "ALL_ROOMS", "ALL_INVITE_CODES", "FILE_USAGE", "STORED_FILES")) {
        read.add(operator.ok(type, "{}").toString());
      }
      read.addAll(irc(erased));
    }
    read.addAll(exported());
    assertTrue(read.stream().anyMatch(line -> line.contains("plans for you")));
    assertEquals(List.of(), marked(read));
  }

  /// Returns the name and the text of each row of `table`, once for each room and for the account.
  private List<String[]> rows(String table, String user) {
    List<String[]> rows = new ArrayList<>();
    for (String line : table.lines().toList()) {
      String[] cells = line.split(" \\| ", 3);
      for (String target : Stream.concat(ROOMS.stream(), Stream.of(user)).toList()) {
        boolean isRoom = target.startsWith("#");
        if (cells.length == 3 && !cells[2].contains("$cursor")) {
          String text =
              cells[2]
                  .replace("$room", isRoom ? target : "#shared")
                  .replace("$user", user)
                  .replace("$conversation", isRoom ? target : "@" + user)
                  .replace("$target", target);
          rows.add(new String[] {cells[0], text});
        }
      }
    }
    return rows;
  }

  private List<String> irc(String erased) throws IOException {
    String capabilities = "batch message-tags draft/chathistory draft/message-redaction";
    try (IrcSocket irc = IrcSocket.signIn(ircPort, "ann", capabilities)) {
      List<String> lines = new ArrayList<>(irc.all());
      Set<String> sent = new HashSet<>();
      for (String[] row : rows(ExternalPaths.IRC_COMMANDS, erased)) {
        // A colon begins a text, which would replace what is being looked for.
        if (!IRC_WRITES.contains(row[0]) && !row[1].contains(" :") && sent.add(row[1])) {
          irc.send(row[1]);
          lines.addAll(irc.all());
        }
      }
      return lines;
    }
  }

  /// Returns the names and contents of the files that both export commands write.
  private List<String> exported() throws IOException {
    Path target = Files.createDirectory(directory.resolve("exports-" + ++exports));
    run("export", target.resolve("all").toString());
    run("user", "export", "ann", "--file", target.resolve("ann").toString());
    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.walk(target)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        lines.add(target.relativize(file).toString());
        lines.addAll(new String(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList());
      }
    }
    return lines;
  }

  /// Returns the events that Ann gets when she resumes from `cursor`.
  private List<String> replay() throws IOException {
    List<String> events = new ArrayList<>();
    try (RawClient reader = servers.client(1)) {
      reader.ok(
          "LOGIN", "{'token':'%s','cursor':'%s','mark_end':true}".formatted(ann.token(), cursor));
      JsonNode event;
      do {
        event = reader.push();
        events.add(event.toString());
      } while (!event.path("type").asString().equals("CAUGHT_UP"));
    }
    return events;
  }

  private static List<String> marked(List<String> lines) {
    return lines.stream()
        .filter(line -> line.toLowerCase(Locale.ROOT).contains(MARKER) || line.contains(EMOJI))
        .distinct()
        .toList();
  }
}

package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests adding people to rooms, the default rooms and a reserved `@all`, as clients and operators
/// meet them.
@Tag("slow")
final class JoiningTest {
  private static TestServers servers;
  private static int irc;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    irc = FreePorts.take(1).getFirst();
    servers = TestServers.start(directory, 1, "irc.port=" + irc);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String run(int status, String words) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    String[] arguments =
        Stream.concat(
                Stream.of(words.split(" ", -1)), Stream.of("--config=" + servers.config().file()))
            .toArray(String[]::new);
    int actual = HoldfastCommand.commandLine().setOut(out).setErr(out).execute(arguments);
    assertEquals(status, actual, text::toString);
    return text.toString();
  }

  private static void createWithHistory(RawClient owner, String room) throws IOException {
    owner.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
    owner.ok("SEND", "{'to':'%s','text':'@all an old remark'}".formatted(room));
  }

  private static List<String> unread(RawClient client) throws IOException {
    return client
        .ok("CONVERSATIONS", "{}")
        .path("conversations")
        .valueStream()
        .map(one ->
            "%s %s %s"
                .formatted(
                    one.path("conversation").asString(), one.path("unread"), one.path("mentions")))
        .sorted()
        .toList();
  }

  /// Returns the ROOM events that arrive before the next message.
  private static List<JsonNode> changesUntilMessage(RawClient client) throws IOException {
    List<JsonNode> changes = new ArrayList<>();
    for (JsonNode event = client.push();
        !event.path("type").asString().equals("MESSAGE");
        event = client.push()) {
      if (event.path("type").asString().equals("ROOM")) {
        changes.add(event.path("payload"));
      }
    }
    return changes;
  }

  @Test
  void everyoneIsAddedInStepsOfWhichMembersGetOneEventEach() throws Exception {
    TestUser ann = servers.register("ann");
    TestUser bob = servers.register("bob");
    servers.register("banned");
    servers.register("eve");
    run(0, "user external eve");
    run(0, "user create robot --bot");
    try (RawClient owner = servers.as(ann, 1);
        RawClient added = servers.client(1);
        RawClient resumed = servers.client(1);
        RawClient operator = servers.operator(1)) {
      createWithHistory(owner, "#all");
      owner.ok("BAN", "{'room':'#all','username':'banned'}");
      Crowds.create(operator, 450);
      String cursor =
          added.ok("LOGIN", TestServers.credentials(bob.name())).path("cursor").asString();
      owner.discardEvents();

      String everyone = "{'room':'#all','everyone':true}";
      JsonNode first = operator.ok("ADD_ACCOUNTS", everyone, "'request_id':'first'");
      assertEquals(200, first.path("added").asInt());
      assertTrue(first.path("more").asBoolean());
      assertEquals(first, operator.ok("ADD_ACCOUNTS", everyone, "'request_id':'first'"));
      assertMentions(run(0, "room add #all --everyone --yes"), "banned (banned)");

      owner.ok("SEND", "{'to':'#all','text':'welcome'}");
      List<JsonNode> changes = changesUntilMessage(owner);
      assertEquals(
          List.of("added", "added", "added"),
          changes.stream().map(one -> one.path("change").asString()).toList());
      assertEquals(
          owner.ok("ROOMS", "{'pattern':'#all'}").at("/rooms/0/members").asInt() - 1,
          changes.stream().mapToInt(one -> one.path("added").asInt()).sum());
      List<JsonNode> live = changesUntilMessage(added);
      assertEquals(
          List.of("joined", "bob"),
          List.of(
              live.getFirst().path("change").asString(),
              live.getFirst().path("username").asString()));
      assertEquals(changes, live.subList(1, live.size()));
      resumed.ok("LOGIN", "{'token':'%s'}".formatted(bob.token()));
      for (boolean more = true; more; ) {
        JsonNode page = resumed.ok("SYNC", "{'cursor':'%s'}".formatted(cursor));
        cursor = page.path("cursor").asString();
        more = page.path("more").asBoolean();
      }
      assertEquals(live, changesUntilMessage(resumed));
      assertEquals(List.of("#all 1 0"), unread(added));

      assertMentions(run(0, "room add #all eve robot ann"), "2 accounts");
      assertTrue(owner.event("ROOM").path("external").asBoolean());
      JsonNode action = operator.ok("ADMIN_ACTIONS", "{}").at("/actions/0");
      assertMentions(action.toString(), "add_members", "#all", "2");
      run(2, "room add #all");
      run(2, "room add #all ann --everyone");
    }
  }

  @Test
  void newAccountJoinsTheDefaultRoomsAndThatOfItsCodeWithNothingUnread() throws Exception {
    try (RawClient owner = servers.as(servers.register("owner"), 1);
        RawClient newcomer = servers.client(1)) {
      for (String room : List.of("#news", "#lunch", "#project")) {
        createWithHistory(owner, room);
      }
      run(0, "room default #news");
      assertMentions(run(0, "room default #lunch"), "#lunch", "#news");
      owner.ok("SET_INVITE_CODE", "{'room':'#project','invite_code':'kibomu-tasole-refina'}");
      newcomer.ok(
          "REGISTER",
          "{'username':'new','password':'%s','invite_code':'kibomu-tasole-refina','general':true}"
              .formatted(TestServers.PASSWORD));
      newcomer.ok("LOGIN", TestServers.credentials("new"));
      assertEquals(List.of("#lunch 0 0", "#news 0 0", "#project 0 0"), unread(newcomer));

      owner.ok("SET_PRIVATE", "{'room':'#lunch','private':true}");
      run(4, "room default #lunch");
      run(0, "room default #news --remove");
      assertMentions(run(0, "room default"), "no room");
    }
  }

  @Test
  void memberLearnsThatAllIsReserved() throws Exception {
    try (RawClient owner = servers.as(servers.register("olga"), 1);
        RawClient member = servers.as(servers.register("mike"), 1)) {
      owner.ok("CREATE_ROOM", "{'room':'#quiet'}");
      owner.ok("ADD_MEMBERS", "{'room':'#quiet','usernames':['mike']}");
      assertEquals("olga", member.event("ROOM").path("by").asString());
      owner.ok("SET_ROOM", "{'room':'#quiet','reserve_all':true}");
      assertEquals("all_reserved", member.event("ROOM").path("change").asString());
      assertTrue(member.ok("ROOMS", "{'pattern':'#quiet'}").at("/rooms/0/all_denied").asBoolean());
      assertFalse(owner.ok("ROOMS", "{'pattern':'#quiet'}").at("/rooms/0").has("all_denied"));
      member.ok("SEND", "{'to':'#quiet','text':'@here lunch?'}");
      assertFalse(member.event("MESSAGE").has("all"));
    }
  }

  @Test
  void ircClientGetsItsJoinAndTheNamesOfManyNewMembers() throws Exception {
    servers.register("ivy");
    try (RawClient owner = servers.as(servers.register("otto"), 1);
        RawClient operator = servers.operator(1);
        IrcSocket ivy = IrcSocket.signIn(irc, "ivy", "account-tag")) {
      owner.ok("CREATE_ROOM", "{'room':'#irc'}");
      owner.ok("ADD_MEMBERS", "{'room':'#irc','usernames':['ivy']}");
      assertMentions(ivy.until(" JOIN ").getLast(), "account=ivy", "#irc");
      ivy.until(" 366 ivy #irc ");
      Crowds.addTo(operator, "#irc", 30);
      assertMentions(String.join(" ", ivy.until(" 366 ivy #irc ")), "crowd29");
    }
  }
}

package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/// Tests the hand-over of an account's rooms, webhooks and bots, and the management of bots.
final class HandOverTest {
  private static final String POST = "{'secret':'%s','text':'disk full'}";

  private static TestServers servers;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    servers = TestServers.start(directory, 1);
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

  private static String lineWith(String text, String output) {
    return output
        .lines()
        .filter(line -> line.contains(text))
        .findFirst()
        .orElse(output + " lacks it");
  }

  private static RawClient user(String name) throws Exception {
    return servers.as(servers.register(name), 1);
  }

  private static RawClient administrator(String name) throws Exception {
    TestUser user = servers.register(name);
    run(0, "user admin " + name);
    return servers.as(user, 1);
  }

  /// Creates a room with a webhook that has posted, and returns the payload of another post.
  private static String roomWithWebhook(RawClient owner, String room, boolean isPrivate)
      throws IOException {
    String secret = UUID.randomUUID().toString();
    owner.ok("CREATE_ROOM", "{'room':'%s','private':%s}".formatted(room, isPrivate));
    owner.ok(
        "CREATE_WEBHOOK", "{'room':'%s','secret':'%s','name':'monitor'}".formatted(room, secret));
    owner.ok("POST_WEBHOOK", POST.formatted(secret));
    return POST.formatted(secret);
  }

  private static JsonNode account(RawClient client, String name) throws IOException {
    return client.ok("ACCOUNTS", "{'pattern':'%s'}".formatted(name)).at("/accounts/0");
  }

  @Test
  void successorsKeepTheRoomsWebhooksAndBotsUntilNoneIsNamed() throws Exception {
    try (RawClient first = user("first");
        RawClient second = user("second");
        RawClient third = user("third");
        RawClient program = servers.client(1);
        RawClient operator = servers.operator(1)) {
      String post = roomWithWebhook(first, "#alerts", true);
      first.ok("CREATE_GROUP", "{'usernames':['third'],'room':'#gossip','title':'Gossip'}");
      run(0, "user create deployer --bot --responsible first");
      run(4, "user disable first --successor deployer");
      operator.error(
          "BAD_REQUEST", "DISABLE_ACCOUNT", "{'username':'first','successor':'deployer'}");

      String listed = run(0, "user disable first --successor second");
      assertMentions(lineWith("#alerts", listed), "second");
      assertMentions(lineWith("monitor[bot]", listed), "second");
      assertMentions(lineWith("deployer", listed), "second");
      assertMentions(lineWith("#gossip", listed), "third");
      program.ok("POST_WEBHOOK", post);
      second.error("NO_SUCH_ROOM", "MEMBERS", "{'room':'#gossip'}");

      run(0, "user delete second --successor third --yes");
      program.ok("POST_WEBHOOK", post);
      assertEquals(
          "third", third.ok("WEBHOOKS", "{'room':'#alerts'}").at("/webhooks/0/by").asString());
      assertEquals("third", account(operator, "deployer").path("responsible").asString());
      List<String> details = operator.ok("ADMIN_ACTIONS", "{}").findValuesAsString("detail");
      assertEquals(
          List.of("successor third", "successor second", "responsible first"),
          details.subList(0, 3));

      assertMentions(run(0, "user delete third --yes"), "monitor[bot]", "#alerts", "deployer");
      program.error("BAD_CREDENTIALS", "POST_WEBHOOK", post);
      assertFalse(account(operator, "deployer").has("responsible"));
    }
  }

  @Test
  void anAdministratorsSuccessorEntersNoPrivateRoomOfOthers() throws Exception {
    try (RawClient boss = administrator("boss");
        RawClient leaver = user("leaver");
        RawClient program = servers.client(1)) {
      String open = roomWithWebhook(leaver, "#open", false);
      String closed = roomWithWebhook(leaver, "#board", true);
      String request = "{'username':'leaver','successor':'boss'}";

      JsonNode preview = boss.ok("PREVIEW_HAND_OVER", request);
      assertEquals(1, preview.path("hidden_rooms").asInt());
      assertEquals(1, preview.path("hidden_webhooks").asInt());
      assertFalse(preview.toString().contains("board"), preview::toString);

      boss.ok("DISABLE_ACCOUNT", request);
      program.ok("POST_WEBHOOK", open);
      program.error("BAD_CREDENTIALS", "POST_WEBHOOK", closed);
      boss.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#board'}");

      run(0, "user disable leaver --successor boss");
      boss.ok("WEBHOOKS", "{'room':'#board'}");
    }
  }

  @Test
  void makingAnAccountExternalListsAndAuditsWhatItHandsOver() throws Exception {
    try (RawClient contractor = user("contractor");
        RawClient heir = user("heir");
        RawClient operator = servers.operator(1)) {
      String post = roomWithWebhook(contractor, "#builds", false);
      heir.ok("JOIN_ROOM", "{'room':'#builds'}");

      String listed = run(0, "user external contractor");
      heir.error("BAD_CREDENTIALS", "POST_WEBHOOK", post);
      JsonNode actions = operator.ok("ADMIN_ACTIONS", "{}");
      assertAll(
          () -> assertMentions(listed, "monitor[bot]", "#builds", "heir"),
          () ->
              assertEquals(
                  List.of("promote_owner", "make_external"),
                  actions.findValuesAsString("action").subList(0, 2)),
          () -> assertEquals("heir", actions.at("/actions/0/username").asString()));
    }
  }

  @Test
  void deletingAnAccountOffersThePrivateRoomsThatItWasTheLastToLeave() throws Exception {
    try (RawClient quitter = user("quitter");
        RawClient operator = servers.operator(1)) {
      roomWithWebhook(quitter, "#notes", true);
      quitter.ok("LEAVE_ROOM", "{'room':'#notes'}");
      assertMentions(run(0, "user delete quitter --rooms --yes"), "#notes", "1 message");
      assertEquals(0, operator.ok("ALL_ROOMS", "{'pattern':'notes'}").path("rooms").size());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "a, user admin %s --remove, true, false",
    "b, user disable %s, true, false",
    "c, user delete %s --yes, true, false",
    "d, user disable %s --successor heir-d, true, true",
    "e, user admin %s --remove, false, true",
    "f, user admin bot-f, false, false",
    "g, user exempt bot-g, true, false"
  })
  void aBotsPasswordEndsLikeAOneTimePassword(
      String id, String command, boolean isReplaced, boolean stays) throws Exception {
    String credentials = "{'username':'bot-%s','password':'kibomu-refina'}".formatted(id);
    String asBot = credentials.replace("}", ",'bot':true}");
    servers.register("heir-" + id);
    try (RawClient chief = administrator("chief-" + id);
        RawClient bot = servers.client(1)) {
      chief.ok("CREATE_ACCOUNT", asBot);
      if (isReplaced) {
        chief.ok("RESET_PASSWORD", asBot);
      }
      bot.ok("LOGIN", credentials);

      run(0, command.replace("%s", "chief-" + id));

      assertEquals(stays, RawClient.isOk(bot.ask("SESSIONS", "{}")));
      assertEquals(stays, RawClient.isOk(bot.ask("LOGIN", credentials)));
    }
  }

  @Test
  void aUserCanPreviewOnlyTheirOwnDeletion() throws Exception {
    try (RawClient quitter = user("own-quitter");
        RawClient other = user("own-other")) {
      roomWithWebhook(quitter, "#own-alerts", true);
      run(0, "user create own-bot --bot --responsible own-quitter");
      String own = "{'username':'own-quitter'}";

      assertEquals(
          List.of("room", "webhook", "bot"),
          quitter.ok("PREVIEW_HAND_OVER", own).path("items").findValuesAsString("type"));
      other.error("FORBIDDEN", "PREVIEW_HAND_OVER", own);
      quitter.error(
          "FORBIDDEN", "PREVIEW_HAND_OVER", own.replace("}", ",'successor':'own-other'}"));
    }
  }

  @Test
  void administratorsManageBotsButOnlyAnOperatorMarksAnAccount() throws Exception {
    String reset = "{'username':'%s','password':'kibomu-refina','bot':true}";
    try (RawClient chief = administrator("chief");
        RawClient person = user("person");
        RawClient robot = servers.client(1)) {
      chief.ok("CREATE_ACCOUNT", "{'username':'robot','password':'kibomu-tasole','bot':true}");
      assertEquals("chief", account(chief, "robot").path("responsible").asString());
      chief.ok("SET_BOT", "{'username':'robot','responsible':'person'}");
      assertEquals("person", account(chief, "robot").path("responsible").asString());

      chief.ok("RESET_PASSWORD", reset.formatted("robot"));
      robot.ok("LOGIN", "{'username':'robot','password':'kibomu-refina'}");
      assertEquals(
          List.of("chief"), robot.ok("SESSIONS", "{}").path("resets").findValuesAsString("by"));
      robot.ok("CREATE_ROOM", "{'room':'#robots'}");
      for (JsonNode list :
          List.of(
              person.ok("USERS", "{'pattern':'robot'}"),
              person.ok("MEMBERS", "{'room':'#robots'}"),
              person.ok("PROFILES", "{'usernames':['robot','chief']}"),
              account(chief, "robot"))) {
        assertEquals(List.of("bot"), list.findValuesAsString("kind"), list::toString);
      }

      chief.error("FORBIDDEN", "SET_BOT", "{'username':'person'}");
      chief.error("FORBIDDEN", "SET_BOT", "{'username':'robot','remove':true}");
      chief.error("FORBIDDEN", "RESET_PASSWORD", reset.formatted("person"));
      run(0, "user exempt robot");
      chief.error("FORBIDDEN", "RESET_PASSWORD", reset.formatted("robot"));

      run(0, "user bot person --responsible chief");
      assertMentions(run(0, "user list person"), "bot", "chief");
      run(0, "user bot person --remove");
      assertFalse(account(chief, "person").has("kind"));
    }
  }
}

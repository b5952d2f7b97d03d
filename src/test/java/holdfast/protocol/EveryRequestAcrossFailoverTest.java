package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.AsyncRequest.RequestSpec;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Sends every kind of request before, during and after the crash of the primary in a three-server
/// cluster.
final class EveryRequestAcrossFailoverTest {
  /// The request types that this test skips. Operator requests, END_SESSION, POST_WEBHOOK and
  /// single sign-on have their own tests, and QUIT closes the connection.
  private static final Set<String> TESTED_ELSEWHERE =
      Set.of(
          "QUIT",
          "ADMIN",
          "RESET_PASSWORD",
          "DISABLE_ACCOUNT",
          "ENABLE_ACCOUNT",
          "END_SESSION",
          "POST_WEBHOOK",
          "SSO_URL",
          "SSO_TOKEN",
          "APP_PASSWORD",
          "ACCOUNT_SESSIONS",
          "END_ACCOUNT_SESSION",
          "ANNOUNCE",
          "CREATE_ACCOUNT",
          "CREATE_ADMINISTRATOR",
          "SET_REGISTRATION",
          "SET_READ_ONLY",
          "SET_SSO_REQUIRED",
          "SET_SSO_EXEMPT",
          "SET_EXTERNAL",
          "RENAME_ACCOUNT",
          "RENAME_ANY_ROOM",
          "ISSUE_EXTERNAL_LINK",
          "ISSUE_INVITE_CODE",
          "ALL_INVITE_CODES",
          "ACCOUNTS",
          "GIVE_ROOM",
          "ADD_ACCOUNTS",
          "SET_DEFAULT_ROOM",
          "RETENTION",
          "SET_RETENTION",
          "SET_HOLD",
          "PREVIEW_HAND_OVER",
          "SET_BOT",
          "ALL_ROOMS",
          "REMOVE_ROOM",
          "REMOVE_ACCOUNT",
          "REMOVE_MESSAGES",
          "SET_ADMINISTRATOR",
          "ADMIN_ACTIONS",
          "FILE_USAGE",
          "STORED_FILES",
          "REMOVE_FILES",
          "EXPORT_ACCOUNT",
          "ADD_SERVER",
          "REMOVE_SERVER",
          "MOVE_SERVER",
          "REPLACE_SERVER",
          "TRANSFER_PRIMARY",
          "BACKUP_DATABASE",
          "BACKUP_FILE",
          "CHECK",
          "READ_SLICE",
          "ACCEPT_DATABASE",
          "FOUND_CLUSTER",
          "ACCEPT_LOSS",
          "ORDER_CERTIFICATE",
          "IMPORT_STATUS",
          "IMPORT_LOOKUP",
          "IMPORT_ACCOUNT",
          "IMPORT_ROOM",
          "IMPORT_DIRECT",
          "IMPORT_FILE",
          "IMPORT_MESSAGES",
          "IMPORT_MEMBERS",
          "IMPORT_TALLY",
          "END_IMPORT",
          "ISSUE_CLAIM",
          "SURVIVE",
          "UNREPLAYABLE");

  private static final String LINEARIZABLE = "'read':'linearizable'";

  @TempDir private static Path tempDir;
  private static TestServers servers;

  /// The two remaining servers.
  private static int[] survivors;

  /// The fixtures for the writes that are sent before and during the crash.
  private static RequestFixture before;

  private static RequestFixture during;
  private static TestUser outsider;
  private static String cursorBefore;
  private static String cursorDuring;

  private static Map<String, JsonNode> repliesBefore;
  private static Map<String, JsonNode> repliesDuring;

  /// The replies of the second survivor, which received the same writes concurrently.
  private static Map<String, JsonNode> repliesOfOtherSurvivor;

  private static Map<String, JsonNode> rejectedDuring;
  private static Map<String, JsonNode> readDuring;

  @BeforeAll
  static void sendAllRequests() throws Exception {
    servers = TestServers.start(tempDir, 3);
    int primary = servers.primary();
    survivors = new int[] {primary % 3 + 1, (primary + 1) % 3 + 1};
    before = RequestFixture.make(servers);
    during = RequestFixture.make(servers);
    outsider = servers.newUser("outsider");
    cursorBefore = cursor(before.owner());
    cursorDuring = cursor(during.owner());
    repliesBefore = AsyncRequest.lastReplies(servers, primary, before.writes());
    try (RawClient client = servers.as(outsider, primary);
        RawClient owner = servers.as(before.owner(), primary)) {
      client.ok("JOIN_ROOM", "{'room':'%s'}".formatted(before.toMake()));
      owner.ok("SEND", "{'to':'%s','text':'mine'}".formatted(before.toMake()));
    }
    // Wait until this server has applied all writes so far.
    servers.as(outsider, survivors[0]).close();
    List<AsyncRequest> writes = AsyncRequest.prepare(servers, survivors[0], during.writes());
    List<AsyncRequest> same = AsyncRequest.prepare(servers, survivors[1], during.writesForTwo());
    List<AsyncRequest> rejections = AsyncRequest.prepare(servers, survivors[0], rejections());
    List<AsyncRequest> reads = AsyncRequest.prepare(servers, survivors[0], reads());
    try {
      servers.server(primary).close();
      AsyncRequest.sendAll(writes);
      AsyncRequest.sendAll(same);
      AsyncRequest.sendAll(rejections);
      AsyncRequest.sendAll(reads);
      repliesDuring = AsyncRequest.lastReplies(writes);
      repliesOfOtherSurvivor = AsyncRequest.lastReplies(same);
      rejectedDuring = AsyncRequest.lastReplies(rejections);
      readDuring = AsyncRequest.lastReplies(reads);
    } finally {
      AsyncRequest.closeAll(writes);
      AsyncRequest.closeAll(same);
      AsyncRequest.closeAll(rejections);
      AsyncRequest.closeAll(reads);
    }
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String cursor(TestUser user) throws IOException {
    try (RawClient client = servers.client(1)) {
      return client.ok("LOGIN", "{'token':'%s'}".formatted(user.token())).path("cursor").asString();
    }
  }

  // ---- the requests

  private static List<RequestSpec> reads() {
    TestUser owner = before.owner();
    String chatRoom = "'conversation':'" + before.chatRoom() + "'";
    return List.of(
        RequestSpec.unauthenticated("HELLO", "{}", ""),
        RequestSpec.unauthenticated("PING", "{}", ""),
        RequestSpec.unauthenticated("HELP", "{}", ""),
        RequestSpec.unauthenticated("STATUS", "{}", ""),
        RequestSpec.unauthenticated("ELECTIONS", "{}", ""),
        RequestSpec.unauthenticated("EXISTS", "{'username':'%s'}".formatted(owner.name()), ""),
        RequestSpec.unauthenticated("EXISTS", "{'username':'nobody-at-all'}", ""),
        RequestSpec.unauthenticated(
            "INVITATION", "{'invite_code':'%s'}".formatted(before.code("made")), ""),
        RequestSpec.unauthenticated("LOGIN", TestServers.credentials(owner.name()), ""),
        RequestSpec.of(owner, "USERS", "{'pattern':'%s'}".formatted(owner.name())),
        RequestSpec.of(owner, "USERS", "{}", LINEARIZABLE),
        RequestSpec.of(before.member(), "PREFERENCES", "{}"),
        RequestSpec.of(owner, "PREFERENCES", "{}", LINEARIZABLE),
        RequestSpec.of(owner, "PROFILES", "{'usernames':['%s']}".formatted(before.member().name())),
        RequestSpec.of(owner, "SESSIONS", "{}"),
        RequestSpec.of(
            owner, "UPLOAD", "{'file':'%s','size':9,'data':'YWJj'}".formatted("a".repeat(32))),
        RequestSpec.of(owner, "LINKS", "{'files':['%s']}".formatted("a".repeat(32))),
        RequestSpec.of(owner, "PUSH", "{}"),
        RequestSpec.of(owner, "QR_CODE", "{'text':'a link'}"),
        RequestSpec.of(owner, "TICKET", TestServers.PASSWORD_ONLY),
        RequestSpec.of(owner, "CONVERSATIONS", "{}"),
        RequestSpec.of(owner, "CONVERSATIONS", "{}", LINEARIZABLE),
        RequestSpec.of(owner, "HISTORY", "{" + chatRoom + "}"),
        RequestSpec.of(owner, "HISTORY", "{" + chatRoom + "}", LINEARIZABLE),
        RequestSpec.of(owner, "SEARCH", "{'query':'better'}"),
        RequestSpec.of(owner, "SEARCH", "{'query':'better'}", LINEARIZABLE),
        RequestSpec.of(owner, "ROOMS", "{}"),
        RequestSpec.of(owner, "ROOMS", "{}", LINEARIZABLE),
        RequestSpec.of(owner, "MEMBERS", "{'room':'%s'}".formatted(before.chatRoom())),
        RequestSpec.of(
            owner, "MEMBERS", "{'room':'%s'}".formatted(before.chatRoom()), LINEARIZABLE),
        RequestSpec.of(owner, "BANS", "{'room':'%s'}".formatted(before.chatRoom())),
        RequestSpec.of(owner, "SAVED", "{}"),
        RequestSpec.of(owner, "MENTIONS", "{}"),
        RequestSpec.of(
            owner, "REPLIES", "{'conversation':'%s','seq':1}".formatted(before.chatRoom())),
        RequestSpec.of(
            owner, "UNREACHED", "{'conversation':'%s','seq':1}".formatted(before.chatRoom())),
        RequestSpec.of(owner, "WEBHOOKS", "{'room':'%s'}".formatted(before.chatRoom())),
        RequestSpec.of(owner, "PINS", "{'room':'%s'}".formatted(before.chatRoom())),
        RequestSpec.of(owner, "INVITE_CODES", "{'room':'%s'}".formatted(before.chatRoom())),
        RequestSpec.of(owner, "SYNC", "{'cursor':'%s'}".formatted(cursorBefore)),
        RequestSpec.of(owner, "TYPING", "{" + chatRoom + "}"));
  }

  /// Returns requests that are rejected permanently, with their codes. `outsider` is a regular
  /// member of only one room.
  private static Map<RequestSpec, String> expectedRejections() {
    Map<RequestSpec, String> rejected = new LinkedHashMap<>();
    TestUser owner = before.owner();
    String room = "'room':'" + before.toMake() + "'";
    String here = "'conversation':'" + before.toMake() + "'";
    String chatRoom = "'conversation':'" + before.chatRoom() + "'";
    String username = "'username':'" + owner.name() + "'";
    put(
        rejected,
        "USERNAME_TAKEN",
        RequestSpec.unauthenticated(
            "REGISTER", "{" + username + ",'password':'something else'}", ""));
    put(
        rejected,
        "BAD_CREDENTIALS",
        RequestSpec.unauthenticated("LOGIN", "{" + username + ",'password':'something else'}", ""),
        RequestSpec.unauthenticated("LOGIN", TestServers.credentials(before.gone().name()), ""),
        RequestSpec.unauthenticated(
            "LOGIN", "{'token':'%s'}".formatted(before.leaver().token()), ""),
        RequestSpec.of(outsider, "SET_PASSWORD", "{'old':'wrong','new':'something else'}"),
        RequestSpec.of(before.member(), "DELETE_ACCOUNT", "{'password':'wrong'}"));
    put(rejected, "NOT_LOGGED_IN", RequestSpec.unauthenticated("LOGOUT", "{'all':true}", ""));
    put(rejected, "ROOM_EXISTS", RequestSpec.of(outsider, "CREATE_ROOM", "{" + room + "}"));
    put(
        rejected,
        "NO_SUCH_ROOM",
        RequestSpec.of(outsider, "JOIN_ROOM", "{'room':'#nowhere-at-all'}"),
        RequestSpec.of(outsider, "HISTORY", "{'conversation':'#nowhere-at-all'}"),
        RequestSpec.of(outsider, "MEMBERS", "{'room':'#nowhere-at-all'}"));
    put(
        rejected,
        "NO_SUCH_USER",
        RequestSpec.of(outsider, "SEND", "{'to':'@nobody-at-all','text':'x'}"),
        RequestSpec.of(outsider, "SEND", "{'to':'@%s','text':'x'}".formatted(before.gone().name())),
        RequestSpec.of(outsider, "BLOCK", "{'username':'nobody-at-all'}"),
        RequestSpec.of(outsider, "UNBLOCK", "{'username':'nobody-at-all'}"),
        RequestSpec.of(outsider, "TYPING", "{'conversation':'@nobody-at-all'}"));
    put(
        rejected,
        "NO_SUCH_MESSAGE",
        RequestSpec.of(outsider, "EDIT", "{" + here + ",'seq':99,'text':'x'}"),
        RequestSpec.of(outsider, "DELETE", "{" + here + ",'seq':99}"),
        RequestSpec.of(outsider, "REACT", "{" + here + ",'seq':99,'emoji':'+'}"));
    put(
        rejected,
        "NO_SUCH_ROOM",
        RequestSpec.of(outsider, "JOIN_ROOM", "{'room':'%s'}".formatted(before.forGuests())),
        RequestSpec.of(outsider, "LEAVE_ROOM", "{'room':'%s'}".formatted(before.chatRoom())),
        RequestSpec.of(outsider, "SEND", "{'to':'%s','text':'x'}".formatted(before.chatRoom())),
        RequestSpec.of(outsider, "MARK_READ", "{" + chatRoom + ",'seq':1}"),
        RequestSpec.of(outsider, "HISTORY", "{" + chatRoom + "}"),
        RequestSpec.of(outsider, "SEARCH", "{" + chatRoom + ",'query':'word'}"),
        RequestSpec.of(outsider, "TYPING", "{" + chatRoom + "}"));
    put(rejected, "BLOCKED", RequestSpec.of(owner, "SEND", toMember("x")));
    put(
        rejected,
        "FORBIDDEN",
        RequestSpec.of(outsider, "INVITE", "{" + room + "," + username + "}"),
        RequestSpec.of(outsider, "KICK", "{" + room + "," + username + "}"),
        RequestSpec.of(outsider, "SET_ROLE", "{" + room + "," + username + ",'role':'member'}"),
        RequestSpec.of(outsider, "SET_TOPIC", "{" + room + ",'topic':'x'}"),
        RequestSpec.of(outsider, "RENAME_ROOM", "{" + room + ",'name':'#other'}"),
        RequestSpec.of(outsider, "SET_PRIVATE", "{" + room + ",'private':true}"),
        RequestSpec.of(outsider, "EDIT", "{" + here + ",'seq':1,'text':'x'}"),
        RequestSpec.of(outsider, "DELETE", "{" + here + ",'seq':1}"));
    put(
        rejected,
        "BAD_REQUEST",
        RequestSpec.of(outsider, "SET_PREFERENCE", "{'name':'','value':'x'}"),
        RequestSpec.of(outsider, "BLOCK", "{'username':'%s'}".formatted(outsider.name())),
        RequestSpec.of(outsider, "SYNC", "{'cursor':'what'}"));
    return rejected;
  }

  private static String toMember(String text) {
    return "{'to':'@%s','text':'%s'}".formatted(before.member().name(), text);
  }

  private static void put(Map<RequestSpec, String> rejected, String code, RequestSpec... specs) {
    for (RequestSpec spec : specs) {
      boolean isRead =
          Set.of("LOGIN", "HISTORY", "MEMBERS", "SEARCH", "SYNC", "TYPING").contains(spec.type());
      rejected.put(isRead ? spec : spec.withRequestId("rejected " + rejected.size()), code);
    }
  }

  private static List<RequestSpec> rejections() {
    return List.copyOf(expectedRejections().keySet());
  }

  private static Map<String, String> codesExpected() {
    Map<String, String> codes = new LinkedHashMap<>();
    expectedRejections().forEach((spec, code) -> codes.put(spec.name(), code));
    return codes;
  }

  private static Map<String, String> allOk(List<RequestSpec> specs) {
    Map<String, String> codes = new LinkedHashMap<>();
    specs.forEach(spec -> codes.put(spec.name(), "OK"));
    return codes;
  }

  // ---- the expected results

  @Test
  void everyKindOfRequestIsCovered() throws IOException {
    Set<String> covered = new TreeSet<>(TESTED_ELSEWHERE);
    before.writes().forEach(spec -> covered.add(spec.type()));
    reads().forEach(spec -> covered.add(spec.type()));
    try (RawClient client = servers.client(survivors[0])) {
      String help = client.ok("HELP", "{}").path("text").asString();
      String types = help.substring(help.lastIndexOf(':') + 1).strip();
      assertEquals(new TreeSet<>(Arrays.asList(types.split("[ ,.]+"))), covered);
    }
  }

  @Test
  void everyWriteSucceedsBeforeAndDuringFailover() {
    assertEquals(allOk(before.writes()), AsyncRequest.codes(repliesBefore));
    assertEquals(allOk(during.writes()), AsyncRequest.codes(repliesDuring));
  }

  @Test
  void writeSentToTwoServersDuringFailoverIsAppliedOnce() {
    for (RequestSpec spec : during.writesForTwo()) {
      assertEquals(
          outcome(repliesDuring.get(spec.name())),
          outcome(repliesOfOtherSurvivor.get(spec.name())),
          spec.name());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void writeRetriedOnSurvivorReturnsItsFirstOutcome(int which) throws IOException {
    assertSameOutcomes(before, repliesBefore, survivors[which]);
    assertSameOutcomes(during, repliesDuring, survivors[which]);
  }

  private static void assertSameOutcomes(
      RequestFixture fixture, Map<String, JsonNode> replies, int number) throws IOException {
    Map<String, JsonNode> again =
        AsyncRequest.lastReplies(servers, number, fixture.retries(servers, number));
    Map<String, String> first = new TreeMap<>();
    Map<String, String> second = new TreeMap<>();
    again.forEach((name, reply) -> {
      first.put(name, outcome(replies.get(name)));
      second.put(name, outcome(reply));
    });
    assertEquals(fixture.writes().size() - 1, first.size());
    assertEquals(first, second);
    // A duplicate LOGOUT must not sign out an account that has logged in again.
    TestUser back = RequestFixture.signIn(servers, number, fixture.leaver(), TestServers.PASSWORD);
    AsyncRequest.lastReplies(servers, number, fixture.retries(servers, number));
    try (RawClient client = servers.client(number)) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(back.token()));
      client.error("BAD_CREDENTIALS", "LOGIN", TestServers.credentials(fixture.gone().name()));
    }
  }

  private static String outcome(JsonNode reply) {
    JsonNode payload = RawClient.okPayload(reply);
    return "%s %s %s".formatted(payload.path("index"), payload.path("seq"), payload.path("time"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void everyWriteIsAppliedOnceHoweverOftenItIsRetried(int which) throws IOException {
    AsyncRequest.lastReplies(servers, survivors[which], before.retries(servers, survivors[which]));
    AsyncRequest.lastReplies(servers, survivors[which], during.retries(servers, survivors[which]));
    assertReceivedOnce(before.owner(), cursorBefore, before.chatRoom(), survivors[which]);
    assertReceivedOnce(during.owner(), cursorDuring, during.chatRoom(), survivors[which]);
  }

  /// Asserts that the owner receives exactly one event per write, starting at `cursor`.
  private static void assertReceivedOnce(TestUser owner, String cursor, String chatRoom, int number)
      throws IOException {
    String end = TestServers.freshName("the end");
    Map<String, Integer> received = new TreeMap<>();
    try (RawClient client = servers.client(number)) {
      client.ok("LOGIN", "{'token':'%s','cursor':'%s'}".formatted(owner.token(), cursor));
      client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(owner.name(), end));
      JsonNode event = client.push();
      while (!event.path("payload").path("text").asString("").equals(end)) {
        count(event, chatRoom, received);
        event = client.push();
      }
    }
    assertEquals(new TreeMap<>(RequestFixture.EVENTS_OF_OWNER), received);
  }

  /// Counts an event, unless it belongs to the setup for the rejected requests.
  private static void count(JsonNode event, String chatRoom, Map<String, Integer> received) {
    String type = event.path("type").asString();
    JsonNode payload = event.path("payload");
    boolean isOfWrites =
        type.equals("ROOM")
            ? !payload.path("username").asString().equals(outsider.name())
            : payload.path("conversation").asString().equals(chatRoom);
    if (isOfWrites && !type.equals("READ")) {
      String what = type.equals("ROOM") ? "ROOM " + payload.path("change").asString() : type;
      received.merge(what, 1, Integer::sum);
    }
  }

  @Test
  void everyReadIsAnsweredDuringFailover() {
    assertEquals(allOk(reads()), AsyncRequest.codes(readDuring));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void everyReadIsAnsweredByTheRemainingServers(int which) throws IOException {
    assertEquals(
        allOk(reads()),
        AsyncRequest.codes(AsyncRequest.lastReplies(servers, survivors[which], reads())));
  }

  @Test
  void permanentRejectionsKeepTheirCodeDuringFailover() {
    assertEquals(codesExpected(), AsyncRequest.codes(rejectedDuring));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void permanentRejectionsKeepTheirCodeAfterFailover(int which) throws IOException {
    assertEquals(
        codesExpected(),
        AsyncRequest.codes(AsyncRequest.lastReplies(servers, survivors[which], rejections())));
  }
}

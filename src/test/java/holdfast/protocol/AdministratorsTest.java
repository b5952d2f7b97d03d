package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.RequestTypes;
import holdfast.api.SampleRequests;
import holdfast.protocol.TestServers.TestUser;
import holdfast.util.RecordShape;
import holdfast.wire.SampleLines;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests the permissions of administrators.
final class AdministratorsTest {
  /// The operator requests that an administrator may send, ordered so that all succeed. A guest, a
  /// regular member and a former administrator get FORBIDDEN.
  private static final String FOR_ADMINISTRATORS =
      """
      ACCOUNTS | {}
      ACCOUNT_SESSIONS | {'username':'<target>'}
      END_ACCOUNT_SESSION | {'username':'<target>','session':<session>}
      GIVE_ROOM | {'room':'#<target>','username':'<target>'}
      ADD_ACCOUNTS | {'room':'#<target>','usernames':['<target>']}
      SET_DEFAULT_ROOM | {'room':'#<target>','remove':true}
      RENAME_ACCOUNT | {'username':'<target>','name':'<target>'}
      SET_EXTERNAL | {'username':'<target>','remove':true}
      RESET_PASSWORD | {'username':'<target>','password':'kibomu-tasole'}
      PREVIEW_HAND_OVER | {'username':'<target>'}
      DISABLE_ACCOUNT | {'username':'<target>'}
      ENABLE_ACCOUNT | {'username':'<target>'}
      CREATE_ACCOUNT | {'username':'<target>-2','password':'kibomu-tasole','bot':true}
      SET_BOT | {'username':'<target>-2','responsible':'<target>'}
      SET_REGISTRATION | {'registration':'guests'}
      ISSUE_INVITE_CODE | {'invite_code':'kibomu-tasole-refina'}
      ISSUE_EXTERNAL_LINK | {'invite_code':'tasole-kibomu-refina','rooms':['#<target>']}
      ALL_INVITE_CODES | {}
      ANNOUNCE | {'text':'hello'}
      FILE_USAGE | {}
      STORED_FILES | {}
      REMOVE_FILES | {'files':['0123456789abcdef0123456789abcdef']}
      ADMIN_ACTIONS | {}
      ALL_ROOMS | {}
      REMOVE_ROOM | {'room':'#<target>'}
      """;

  /// The requests that only an operator may send. Even an administrator gets FORBIDDEN.
  private static final String FOR_OPERATORS_ONLY =
      """
      ACCEPT_DATABASE
      ACCEPT_LOSS
      ORDER_CERTIFICATE
      IMPORT_STATUS
      IMPORT_LOOKUP
      IMPORT_ACCOUNT
      IMPORT_ROOM
      IMPORT_DIRECT
      IMPORT_FILE
      IMPORT_MESSAGES
      IMPORT_MEMBERS
      IMPORT_TALLY
      END_IMPORT
      ISSUE_CLAIM
      ADD_SERVER
      BACKUP_DATABASE
      BACKUP_FILE
      CHECK
      EXPORT_ACCOUNT
      FOUND_CLUSTER
      MOVE_SERVER
      READ_SLICE
      REMOVE_SERVER
      REPLACE_SERVER
      CREATE_ADMINISTRATOR
      RENAME_ANY_ROOM
      SET_ADMINISTRATOR
      SET_READ_ONLY
      REMOVE_ACCOUNT
      REMOVE_MESSAGES
      RETENTION
      SET_RETENTION
      SET_HOLD
      SET_SSO_REQUIRED
      SET_SSO_EXEMPT
      SURVIVE
      TRANSFER_PRIMARY
      UNREPLAYABLE
      """;

  @TempDir private static Path tempDir;
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 3);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String named(TestUser user, String more) {
    return "{'username':'%s'%s}".formatted(user.name(), more);
  }

  private static TestUser administrator(TestServers cluster) throws Exception {
    TestUser user = cluster.newUser("admin");
    try (RawClient operator = cluster.operator(1)) {
      operator.ok("SET_ADMINISTRATOR", named(user, ""));
    }
    return user;
  }

  @Test
  void everyOperatorRequestRequiresTheListedPermission() throws Exception {
    TestUser target = servers.newUser("target");
    TestUser former = administrator(servers);
    try (RawClient operator = servers.operator(1);
        RawClient guest = servers.client(2);
        RawClient member = servers.as(servers.newUser("member"), 2);
        RawClient demoted = servers.as(former, 2);
        RawClient admin = servers.as(administrator(servers), 3);
        RawClient device = servers.as(target, 1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'guests'}");
      guest.ok("LOGIN", "{'username':'visitor','guest':true}");
      device.ok("CREATE_ROOM", "{'room':'#%s'}".formatted(target.name()));
      // SET_PUSH waits until the login session is logged.
      device.ok("SET_PUSH", "{}");
      String session = device.ok("SESSIONS", "{}").at("/sessions/0/session").asString();
      demoted.ok("ACCOUNTS", "{}");
      operator.ok("SET_ADMINISTRATOR", named(former, ",'remove':true"));

      Set<String> sent = new TreeSet<>(Set.of("ADMIN"));
      for (String row : FOR_ADMINISTRATORS.lines().toList()) {
        String[] cells = row.split(" \\| ", 2);
        String payload = cells[1].replace("<target>", target.name()).replace("<session>", session);
        for (RawClient other : List.of(guest, member, demoted)) {
          other.error("FORBIDDEN", cells[0], payload);
        }
        admin.ok(cells[0], payload);
        sent.add(cells[0]);
      }
      Map<String, String> samples = samplePayloads();
      for (String type : FOR_OPERATORS_ONLY.lines().toList()) {
        for (RawClient other : List.of(guest, member, demoted, admin)) {
          other.error("FORBIDDEN", type, samples.get(type));
        }
        sent.add(type);
      }
      assertEquals(
          new TreeSet<>(RecordShape.byTypeName(ClientRequest.Operator.class).keySet()), sent);
    }
  }

  @Test
  void aChangeThatWaitedDoesNotReachAnotherRoomOfTheSameName() throws Exception {
    TestUser owner = servers.newUser("owner");
    TestUser boss = administrator(servers);
    String room = "{'room':'#%s'}".formatted(owner.name());
    String inRoom = ",'room':'#%s'".formatted(owner.name());
    try (RawClient operator = servers.operator(1);
        RawClient device = servers.as(owner, 1);
        RawClient admin = servers.as(boss, 2)) {
      String before = since(device.ok("CREATE_ROOM", room));
      JsonNode removed = admin.ok("REMOVE_ROOM", room, "'request_id':'first'", before);
      device.ok("CREATE_ROOM", room);
      String after = since(device.ok("SEND", "{'to':'#%s','text':'new'}".formatted(owner.name())));

      String code = "{'invite_code':'refina-kibomu-tasole'%s}".formatted(inRoom);
      operator.error("NO_SUCH_ROOM", "ISSUE_INVITE_CODE", code, "'request_id':'late-code'", before);
      admin.error("NO_SUCH_ROOM", "GIVE_ROOM", named(boss, inRoom), "'request_id':'a'", before);
      admin.error("NO_SUCH_ROOM", "REMOVE_ROOM", room, "'request_id':'b'", before);
      assertEquals(removed, admin.ok("REMOVE_ROOM", room, "'request_id':'first'", before));
      String withRoom = named(owner, ",'rooms':['#%s']".formatted(owner.name()));
      operator.ok("REMOVE_ACCOUNT", withRoom, "'request_id':'late-removal'", before);

      // The new room has survived all of them.
      admin.ok("GIVE_ROOM", named(boss, inRoom), "'request_id':'c'", after);
    }
  }

  private static String since(JsonNode response) {
    return "'since':'%s'".formatted(response.path("index").asString());
  }

  private static Map<String, String> samplePayloads() {
    JsonMapper json = new JsonMapper();
    Map<String, String> payloads = new TreeMap<>();
    for (ClientRequest request : SampleRequests.all()) {
      JsonNode payload = json.readTree(SampleLines.of(request)).path("payload");
      payloads.put(RequestTypes.of(request), payload.isObject() ? payload.toString() : "{}");
    }
    return payloads;
  }

  @Test
  void administratorCannotManageOtherAdministratorsOrPrivateRooms() throws Exception {
    TestUser anna = administrator(servers);
    TestUser other = administrator(servers);
    String room = ",'room':'#%s'".formatted(other.name());
    try (RawClient admin = servers.as(anna, 2);
        RawClient owner = servers.as(other, 1);
        RawClient operator = servers.operator(1)) {
      admin.error("FORBIDDEN", "RESET_PASSWORD", named(other, ",'password':'kibomu-tasole'"));
      admin.error("FORBIDDEN", "DISABLE_ACCOUNT", named(other, ""));
      admin.error("FORBIDDEN", "ENABLE_ACCOUNT", named(other, ""));
      admin.error("FORBIDDEN", "ACCOUNT_SESSIONS", named(other, ""));
      admin.error("FORBIDDEN", "END_ACCOUNT_SESSION", named(other, ",'session':1"));

      owner.ok("CREATE_ROOM", "{'private':true%s}".formatted(room));
      admin.error("NO_SUCH_ROOM", "GIVE_ROOM", named(anna, room));
      String code = "{'invite_code':'into-the-private-room'%s}".formatted(room);
      admin.error("FORBIDDEN", "ISSUE_INVITE_CODE", code);
      operator.ok("ISSUE_INVITE_CODE", code);
      assertFalse(admin.ok("ALL_INVITE_CODES", "{}").toString().contains(other.name()));
      JsonNode action = admin.ok("ADMIN_ACTIONS", "{}").at("/actions/0");
      assertEquals("issue_invite_code", action.path("action").asString());
      assertFalse(action.has("room") || action.has("by"));
    }
  }

  @Test
  void passwordResetSignsOutAndIsAnnouncedAtEveryPasswordLogin() throws Exception {
    TestUser anna = administrator(servers);
    TestUser bob = servers.newUser("bob");
    try (RawClient admin = servers.as(anna, 2);
        RawClient device = servers.as(bob, 3);
        RawClient client = servers.client(2)) {
      device.ok("SET_PROFILE", "{'name':'Robert Müller'}");
      assertEquals(
          bob.name(),
          admin.ok("ACCOUNTS", "{'name':'mull'}").at("/accounts/0/username").asString());
      String reset = named(bob, ",'password':'kibomu-tasole'");
      JsonNode done = admin.ok("RESET_PASSWORD", reset, "'request_id':'reset'");
      assertEquals(done, admin.ok("RESET_PASSWORD", reset, "'request_id':'reset'"));
      assertEquals("NOT_LOGGED_IN", device.event("ERROR").path("code").asString());

      client.ok("SET_PASSWORD", named(bob, ",'old':'kibomu-tasole','new':'correct horse'"));
      for (int signIn = 0; signIn < 2; signIn++) {
        JsonNode login = client.ok("LOGIN", TestServers.credentials(bob.name()));
        assertTrue(login.path("announcements").toString().contains("administrator " + anna.name()));
      }
      JsonNode resets = client.ok("SESSIONS", "{}").path("resets");
      assertEquals(1, resets.size());
      assertEquals(anna.name(), resets.at("/0/by").asString());
      assertEquals(resets.get(0), admin.ok("ADMIN_ACTIONS", "{'limit':1}").at("/actions/0"));
    }
  }

  @Test
  @Tag("slow")
  void aFloodOfChangesIsRateLimitedAndRequestsWithoutEffectAreNotRecorded() throws Exception {
    String nothing = "{'files':['%s']}".formatted("0".repeat(32));
    try (RawClient flooder = servers.as(administrator(servers), 1);
        RawClient other = servers.as(administrator(servers), 1);
        RawClient operator = servers.operator(1)) {
      JsonNode before = other.ok("ADMIN_ACTIONS", "{}");
      // These requests fail before they reach the log, which keeps the test fast. They still count
      // against the rate limit.
      String unknown = "{'username':'nobody'}";
      JsonNode response = flooder.ask("REMOVE_FILES", nothing);
      int sent = 1;
      for (; !response.at("/payload/code").asString("").equals("RATE_LIMITED"); sent++) {
        assertTrue(sent < 1_000, "no rate limit");
        response = flooder.ask("ENABLE_ACCOUNT", unknown);
        operator.error("NO_SUCH_USER", "ENABLE_ACCOUNT", unknown);
      }
      assertTrue(sent > 500);
      operator.ok("REMOVE_FILES", nothing);
      other.ok("REMOVE_FILES", nothing);
      assertEquals(before, flooder.ok("ADMIN_ACTIONS", "{}"));
    }
  }

  @Test
  void administrativeChangeRequiresRecentSignIn(@TempDir Path ownDir) throws Exception {
    AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    InstantSource clock = () -> Instant.now().plus(ahead.get());
    try (TestServers one = TestServers.startWithClocks(ownDir, List.of(clock))) {
      TestUser anna = administrator(one);
      String token = "{'token':'%s'}".formatted(anna.token());
      try (RawClient admin = one.as(anna, 1)) {
        ahead.set(Duration.ofMinutes(11));
        long later = clock.millis();
        String note = "{'to':'@%s','text':'is it later?'}".formatted(anna.name());
        long time = 0;
        while (time < later) {
          time = admin.ok("SEND", note).path("time").asLong();
        }
        assertTrue(admin.ok("LOGIN", token).path("administrator").asBoolean());
        admin.ok("ACCOUNTS", "{}");
        admin.error("SIGN_IN_AGAIN", "ANNOUNCE", "{'text':'hello'}");

        admin.ok("LOGIN", TestServers.credentials(anna.name()));
        admin.ok("ANNOUNCE", "{'text':'hello'}");
        admin.ok("SET_PUSH", "{}");
        assertEquals(1, admin.ok("SESSIONS", "{}").path("sessions").size());

        admin.ok("LOGIN", token);
        admin.error("SIGN_IN_AGAIN", "ANNOUNCE", "{'text':'with the old token'}");
      }
    }
  }
}

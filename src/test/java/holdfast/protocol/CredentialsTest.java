package holdfast.protocol;

import static holdfast.protocol.TestServers.PASSWORD_ONLY;
import static holdfast.protocol.TestServers.credentials;
import static holdfast.protocol.TestServers.freshName;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.PushService.Device;
import holdfast.protocol.TestServers.TestUser;
import holdfast.service.push.PushSender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Checks every cell of the table of credentials in SECURITY.md against a server.
@Tag("slow")
final class CredentialsTest {
  private static final String ONE_TIME_PASSWORD = "kibomu-tasole";

  /// The offset of the server's clock, in milliseconds.
  private static final AtomicLong ahead = new AtomicLong();

  private static final InstantSource clock = () -> Instant.now().plusMillis(ahead.get());

  @TempDir private static Path tempDir;
  private static FakeProvider provider;
  private static PushService pushService;
  private static TestServers servers;

  private final List<RawClient> clients = new ArrayList<>();

  /// A probe for each row of the table. It returns true if the credential still works.
  private final Map<String, Callable<Boolean>> probes = new LinkedHashMap<>();

  private final String room = "#" + freshName("room");
  private final String unclaimed = freshName("imported");
  private RawClient operator;

  /// The user who holds or has issued most credentials: an administrator and an owner of `room`.
  private TestUser holder;

  private RawClient session;

  /// The other owner of `room`.
  private TestUser colleague;

  /// A single sign-on account that is a member of `room`. `ircSession` is logged in with its IRC
  /// password.
  private String ircUser;

  private RawClient ircSession;

  private boolean canSignIn = true;

  @BeforeAll
  static void start() throws Exception {
    provider = new FakeProvider(clock);
    pushService = new PushService();
    Path secret = Files.writeString(tempDir.resolve("oidc.secret"), FakeProvider.SECRET);
    servers =
        TestServers.startWithClockAndPush(
            tempDir,
            clock,
            new PushSender.Settings(url -> "127.0.0.1".equals(url.getHost()), Duration.ZERO),
            "token.lifetime=2d",
            "web.address=127.0.0.1:0",
            "oidc.issuer=" + provider.issuer(),
            "oidc.client=" + FakeProvider.CLIENT,
            "oidc.secret.file=" + secret,
            "oidc.allow=any");
  }

  @AfterAll
  static void stop() {
    servers.close();
    pushService.close();
    provider.close();
  }

  @BeforeEach
  void issueCredentials() throws Exception {
    operator = servers.operator(1);
    clients.add(operator);
    colleague = servers.newUser("colleague");
    holder = servers.newUser("holder");
    session = signIn(holder);
    signIn(colleague).ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(room));
    promote(holder.name());
    issueSessionCredentials();
    issueIrcPassword();
    issueRoomCredentials();
    issueAccountCredentials();
  }

  @AfterEach
  void disconnect() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
  }

  private void issueSessionCredentials() throws Exception {
    RawClient idle = signIn(holder);
    String ticket = session.ok("TICKET", PASSWORD_ONLY).path("ticket").asString();
    probes.put("ticket for another device", () -> accepts("LOGIN", "{'ticket':'%s'}", ticket));
    probes.put("login token", () -> accepts("LOGIN", "{'token':'%s'}", holder.token()));
    probes.put("open connection", () -> RawClient.isOk(idle.ask("PREFERENCES", "{}")));
    String link = FileClient.link(session, FileClient.send(session, room, new byte[] {1}));
    probes.put("file link", () -> FileClient.get(servers, 1, link).statusCode() == 200);
    Device device = subscribe(session);
    probes.put("push subscription", () -> isNotified(device));
  }

  private void issueIrcPassword() throws Exception {
    String flow = "'verifier':'%s','redirect_uri':'https://a/'".formatted("v".repeat(43));
    RawClient browser = connect();
    String url = browser.ok("SSO_URL", "{'state':'s',%s}".formatted(flow)).path("url").asString();
    ircUser = freshName("irc");
    String code =
        provider.authorize(
            url,
            Map.of(
                "sub",
                ircUser,
                "preferred_username",
                ircUser,
                "auth_time",
                clock.instant().getEpochSecond()),
            Map.of(),
            FakeProvider.Signature.VALID);
    JsonNode signedIn = browser.ok("SSO_TOKEN", "{'code':'%s',%s}".formatted(code, flow));
    browser.ok("LOGIN", "{'token':'%s'}".formatted(signedIn.path("token").asString()));
    String login = login(ircUser, browser.ok("APP_PASSWORD", "{}").path("password").asString());
    ircSession = connect();
    ircSession.ok("LOGIN", login);
    promote(ircUser);
    probes.put("generated IRC password", () -> accepts("LOGIN", "%s", login));
  }

  private void issueRoomCredentials() throws Exception {
    String code = secret();
    session.ok("SET_INVITE_CODE", "{'invite_code':'%s','room':'%s'}".formatted(code, room));
    probes.put("invite code for a room", () -> signsUp(code));
    TestUser invitee = servers.newUser("invitee");
    session.ok("INVITE", inRoom(invitee.name(), ""));
    probes.put(
        "invitation to a room",
        () -> RawClient.isOk(signIn(invitee.name()).ask("JOIN_ROOM", inRoom())));
    String hook = secret();
    session.ok("CREATE_WEBHOOK", "{'room':'%s','secret':'%s','name':'ci'}".formatted(room, hook));
    probes.put("webhook secret", () -> accepts("POST_WEBHOOK", "{'secret':'%s','text':'x'}", hook));
  }

  private void issueAccountCredentials() throws Exception {
    String code = secret();
    session.ok("ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(code));
    probes.put("administrator's invite code", () -> signsUp(code));
    String created = freshName("created");
    session.ok("CREATE_ACCOUNT", login(created, ONE_TIME_PASSWORD));
    probes.put(
        "one-time password that an administrator set", () -> claims(created, ONE_TIME_PASSWORD));
    String claim = secret();
    operator.ok(
        "IMPORT_ACCOUNT",
        "{'source':1,'item':%d,'username':'%s'}".formatted(clock.millis(), unclaimed));
    operator.ok("ISSUE_CLAIM", "{'username':'%s','code':'%s'}".formatted(unclaimed, claim));
    probes.put("claim link", () -> claims(unclaimed, claim));
  }

  // ---- the table

  /// Returns the cells of the table, including the header row.
  private static List<List<String>> table() throws IOException {
    return Files.readAllLines(Path.of("SECURITY.md")).stream()
        .dropWhile(line -> !line.startsWith("| credential |"))
        .takeWhile(line -> line.startsWith("|"))
        .filter(line -> line.startsWith("| "))
        .map(line -> Arrays.stream(line.substring(1).split("\\|")).map(String::strip).toList())
        .toList();
  }

  static List<String> events() throws IOException {
    return table().getFirst().stream().skip(1).toList();
  }

  private void assertColumn(String event, boolean isUndone) throws Exception {
    Map<String, Boolean> expected = new LinkedHashMap<>();
    int column = table().getFirst().indexOf(event);
    for (List<String> row : table().stream().skip(1).toList()) {
      String cell = row.get(column);
      expected.put(
          row.getFirst(),
          switch (cell) {
            case "ends" -> false;
            case "pauses" -> isUndone;
            case "stays", "–" -> true;
            default -> throw new AssertionError("unknown cell: " + cell);
          });
    }
    Map<String, Boolean> found = new LinkedHashMap<>();
    for (Map.Entry<String, Callable<Boolean>> probe : probes.entrySet()) {
      found.put(probe.getKey(), probe.getValue().call());
    }
    assertEquals(expected, found);
  }

  @ParameterizedTest
  @MethodSource("events")
  void eachEventRevokesTheDocumentedCredentials(String event) throws Exception {
    cause(event);
    assertColumn(event, false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"demotion", "leaving the room", "disabling"})
  void regainingPermissionRestoresNoRevokedCredential(String event) throws Exception {
    cause(event);
    for (String name : List.of(holder.name(), ircUser, unclaimed)) {
      operator.ok("ENABLE_ACCOUNT", named(name));
    }
    canSignIn = true;
    promote(holder.name());
    assertColumn(event, true);
  }

  @Test
  void fileLinkExpiresWithItsTokenAndPasswordChangeRenewsTheSession() throws Exception {
    TestUser other = servers.newUser("other");
    RawClient renewed = signIn(other);
    advance(Duration.ofDays(1));
    renewed.ok("SET_PASSWORD", "{'old':'%s','new':'%<s'}".formatted(TestServers.PASSWORD));
    assertTrue(probes.get("file link").call());
    advance(Duration.ofHours(25));
    assertFalse(probes.get("file link").call());
    awaitLogout();
    renewed.ok("PREFERENCES", "{}");
  }

  private void cause(String event) throws Exception {
    List<String> accounts = List.of(holder.name(), ircUser);
    switch (event) {
      case "sign-out" -> inBothSessions("LOGOUT", "{'end':true}");
      case "sign-out everywhere" -> inBothSessions("LOGOUT", "{'all':true}");
      case "expiry" -> {
        advance(Duration.ofDays(31));
        awaitLogout();
      }
      case "password reset" -> {
        for (String name : List.of(holder.name(), ircUser, unclaimed)) {
          operator.ok("RESET_PASSWORD", login(name, ONE_TIME_PASSWORD));
        }
        assertTrue(claims(holder.name(), ONE_TIME_PASSWORD));
      }
      case "demotion" -> {
        for (String name : accounts) {
          operator.ok("SET_ADMINISTRATOR", "{'username':'%s','remove':true}".formatted(name));
          signIn(colleague).ok("SET_ROLE", inRoom(name, ",'role':'member'"));
        }
      }
      case "leaving the room" -> inBothSessions("LEAVE_ROOM", inRoom());
      case "disabling" -> {
        for (String name : List.of(holder.name(), ircUser, unclaimed)) {
          operator.ok("DISABLE_ACCOUNT", named(name));
        }
        canSignIn = false;
      }
      case "deletion" -> {
        inBothSessions("DELETE_ACCOUNT", PASSWORD_ONLY);
        canSignIn = false;
      }
      default -> throw new AssertionError("unknown event: " + event);
    }
  }

  private void inBothSessions(String type, String payload) throws IOException {
    session.ok(type, payload);
    ircSession.ok(type, payload);
  }

  private void awaitLogout() {
    await().until(() -> RawClient.isError(session.ask("PREFERENCES", "{}")));
  }

  /// Advances the clock, and waits until a write has the new time.
  private void advance(Duration time) throws IOException {
    String note = "{'to':'@%s','text':'tick'}".formatted(colleague.name());
    long wanted = clock.millis() + time.toMillis();
    ahead.addAndGet(time.toMillis());
    await()
        .until(() ->
            signIn(colleague.name()).ask("SEND", note).at("/payload/time").asLong(0) >= wanted);
  }

  // ---- probes

  /// Returns true if `device` receives a push notification. Deliveries to one account are
  /// sequential, so once a new device has received two messages, every device has received the
  /// first. If the holder cannot sign in, a device of the colleague is used instead.
  private boolean isNotified(Device device) throws Exception {
    RawClient receiver = signIn(canSignIn ? holder.name() : colleague.name());
    Device controlDevice = subscribe(receiver);
    RawClient sender = signIn(servers.newUser("sender"));
    for (int i = 0; i < 2; i++) {
      sender.ask("SEND", "{'to':'@%s','text':'hi'}".formatted(holder.name()));
      if (!canSignIn) {
        sender.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(colleague.name()));
      }
      await().until(controlDevice::hasRequests);
      controlDevice.discardRequests();
    }
    return device.hasRequests();
  }

  private boolean signsUp(String code) throws IOException {
    return accepts(
        "REGISTER",
        "{'username':'%s','password':'%s','invite_code':'%s'}",
        freshName("new"),
        TestServers.PASSWORD,
        code);
  }

  private boolean claims(String name, String oneTime) throws IOException {
    return accepts(
        "SET_PASSWORD",
        "{'username':'%s','old':'%s','new':'%s'}",
        name,
        oneTime,
        TestServers.PASSWORD);
  }

  /// Sends an unauthenticated request, and returns true if it succeeds. Fails the test on an error
  /// that is unrelated to the credential.
  @SuppressWarnings("AnnotateFormatMethod")
  private boolean accepts(String type, String payload, Object... values) throws IOException {
    JsonNode response = connect().ask(type, payload.formatted(values));
    String code = response.at("/payload/code").asString("");
    assertTrue(
        List.of("", "BAD_CREDENTIALS", "FORBIDDEN", "INVITE_CODE_NEEDED").contains(code),
        response::toString);
    return code.isEmpty();
  }

  // ---- helpers

  private void promote(String name) throws IOException {
    operator.ok("SET_ADMINISTRATOR", named(name));
    operator.ok("GIVE_ROOM", inRoom(name, ""));
  }

  private Device subscribe(RawClient client) throws Exception {
    Device device = pushService.new Device(client.ok("PUSH", "{}").path("key").asString());
    client.ok("SET_PUSH", device.subscription());
    return device;
  }

  private RawClient connect() throws IOException {
    clients.add(servers.client(1));
    return clients.getLast();
  }

  private RawClient signIn(TestUser user) throws IOException {
    RawClient client = connect();
    client.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
    return client;
  }

  /// Signs in with the password, which starts a new session.
  private RawClient signIn(String name) throws IOException {
    RawClient client = connect();
    client.ok("LOGIN", credentials(name));
    return client;
  }

  private String inRoom() {
    return "{'room':'%s'}".formatted(room);
  }

  private String inRoom(String name, String more) {
    return "{'room':'%s','username':'%s'%s}".formatted(room, name, more);
  }

  private static String named(String name) {
    return "{'username':'%s'}".formatted(name);
  }

  private static String login(String name, String password) {
    return "{'username':'%s','password':'%s'}".formatted(name, password);
  }

  private static String secret() {
    return UUID.randomUUID().toString().replace("-", "");
  }
}

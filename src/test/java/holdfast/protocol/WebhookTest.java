package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import holdfast.wire.HostileFrames;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests incoming webhooks over HTTP, on three servers.
final class WebhookTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  @TempDir private static Path tempDir;
  private static TestServers servers;

  private final String room = "#" + TestServers.freshName("ops");
  private final String inRoom = "{'room':'%s'}".formatted(room);
  private final String secret = UUID.randomUUID().toString();
  private TestUser owner;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 3, "web.address=127.0.0.1:0");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @BeforeEach
  void createWebhook() throws IOException {
    owner = servers.newUser("owner");
    try (RawClient client = servers.as(owner, 1)) {
      client.ok("CREATE_ROOM", inRoom);
      client.ok(
          "CREATE_WEBHOOK", "{'room':'%s','secret':'%s','name':'ci'}".formatted(room, secret));
    }
  }

  /// Posts once, and returns the whole response.
  private String postOnce(int server, String body, String... headers) throws IOException {
    int port = URI.create(servers.server(server).web().orElseThrow()).getPort();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(RawClient.TIMEOUT_MS);
      String request =
          "POST /hooks/%s HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %d\r\n\r\n%s"
              .formatted(secret, String.join("", headers), body.length(), body);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  /// Posts, and retries on status 503 as Alertmanager does.
  private String post(int server, String body, String... headers) throws Exception {
    String[] response = new String[1];
    await()
        .until(() -> {
          response[0] = postOnce(server, body, headers);
          return !response[0].contains("HTTP/1.1 503 ");
        });
    return response[0];
  }

  private static void assertOk(String response) {
    assertTrue(response.contains("HTTP/1.1 200 ") && response.endsWith("\r\n\r\nok"), response);
  }

  private JsonNode messages(int server) throws IOException {
    try (RawClient client = servers.as(owner, server)) {
      return client
          .ok("HISTORY", "{'conversation':'%s'}".formatted(room), LINEARIZABLE)
          .path("messages");
    }
  }

  private static boolean isOnline(RawClient client, TestUser user) throws IOException {
    JsonNode users = client.ok("USERS", "{'pattern':'%s'}".formatted(user.name())).path("users");
    return users.path(0).path("online").asBoolean(false);
  }

  /// Sends request headers that announce a body, but not the body. Returns the start of the status
  /// line, up to the code.
  private static String statusForHeaders(String secret) throws IOException {
    int port = URI.create(servers.server(1).web().orElseThrow()).getPort();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(RawClient.TIMEOUT_MS);
      String head =
          "POST /hooks/%s HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 200000\r\n\r\n"
              .formatted(secret);
      socket.getOutputStream().write(head.getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
    }
  }

  @Test
  void wrongSecretIsRejectedBeforeTheBodyIsRead() throws Exception {
    assertEquals("HTTP/1.1 400", statusForHeaders("x"));
    await().until(() -> statusForHeaders("w".repeat(32)).equals("HTTP/1.1 404"));
  }

  @Test
  void rateLimitIsCheckedBeforeTheBodyIsRead() throws Exception {
    await().until(() -> statusForHeaders(secret).equals("HTTP/1.1 100"));
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> statusForHeaders(secret).equals("HTTP/1.1 503"));
    assertEquals(0, messages(1).size());
  }

  @Test
  void largeBodyIsPostedShortened() throws Exception {
    String alert = "{\"status\":\"firing\",\"labels\":{\"alertname\":\"DiskFull\"}},";
    assertOk(post(1, "{\"alerts\":[" + alert.repeat(40_000) + "{}]}"));
    String text = messages(1).path(0).path("text").asString();
    assertTrue(text.contains("DiskFull") && text.contains("shortened"), text);
  }

  @Test
  void discordsFormatSuffixIsNotPartOfTheSecret() throws Exception {
    await().until(() -> statusForHeaders(secret + "/slack").equals("HTTP/1.1 100"));
  }

  @Test
  void invalidBodyIsRejected() throws Exception {
    assertTrue(post(1, "{\"text\":").startsWith("HTTP/1.1 400 "));
    assertTrue(post(1, "GIF89a", "Content-Type: image/gif\r\n").startsWith("HTTP/1.1 415 "));
  }

  @Test
  void payloadThatExpandsALongValueForEachListElementIsTruncated() throws Exception {
    String jobs = "{'status':'failed','id':1},".repeat(4_800);
    String pipeline =
        "{'object_kind':'pipeline','project':{'web_url':'%s'},'builds':[%s{}]}"
            .formatted("a".repeat(125_000), jobs);
    assertOk(post(1, pipeline.replace('\'', '"')));
    assertTrue(messages(1).get(0).path("text").asString().endsWith("\nand 4750 more"));
  }

  @Test
  void collidingFieldNamesAffectNoOtherClient() throws Exception {
    assertOk(post(1, "{\"text\":\"a\",\"x\":%s}".formatted(HostileFrames.collidingNames())));
    try (RawClient client = servers.as(owner, 1)) {
      client.ok("PING", "{'x':%s}".formatted(HostileFrames.collidingNames()));
    }
    assertEquals(1, messages(1).size());
  }

  @Test
  void slackMarkupNotifiesTheRoomOnceAMinuteAndPlainTextNever() throws Exception {
    for (String text : List.of("@all of it", "<!channel> down", "<!here> still down")) {
      assertOk(post(2, "{\"text\":\"%s\"}".formatted(text)));
    }
    assertEquals(
        List.of(false, true, false),
        messages(1).valueStream().map(message -> message.path("all").asBoolean(false)).toList());
  }

  @Test
  void burstOfEventsIsAcceptedWithoutRetries() throws Exception {
    await().until(() -> statusForHeaders("w".repeat(32)).equals("HTTP/1.1 404"));
    List<Callable<String>> burst = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      String body = "{\"ref\":\"v%d\",\"ref_type\":\"tag\",\"sender\":{}}".formatted(i);
      burst.add(() -> postOnce(1, body, "X-GitHub-Event: create\r\n"));
    }
    try (ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<String> response : senders.invokeAll(burst)) {
        assertOk(response.get());
      }
    }
    JsonNode newest = messages(1).valueStream().toList().getLast();
    assertEquals(200, newest.path("seq").asInt());
    assertTrue(newest.path("text").asString().matches("tag v\\d+ created"), newest.toString());
  }

  @Test
  void deliveryWithIdempotencyKeyIsPostedOnceAcrossServers() throws Exception {
    for (int server = 1; server <= 3; server++) {
      assertOk(post(server, "{\"text\":\"deployed\"}", "Idempotency-Key: 17\r\n"));
    }
    String next = post(1, "deployed", "Idempotency-Key: 18\r\n", "Expect: 100-continue\r\n");
    assertOk(next);
    JsonNode messages = messages(2);
    assertEquals(List.of("deployed", "deployed"), messages.findValuesAsString("text"));
    assertEquals("ci[bot]", messages.path(0).path("sender").asString());
    assertTrue(messages.path(0).path("notice").asBoolean());
    assertFalse(messages.path(0).has("guest"));
    try (RawClient client = servers.as(owner, 1)) {
      assertEquals(0, client.ok("USERS", "{'pattern':'ci*'}").path("users").size());
    }
  }

  @Test
  void identicalTextIsDeduplicatedOnceAndOnlyIfItsServerIsDown() throws Exception {
    int crashed = servers.backup();
    int survivor = crashed % 3 + 1;
    TestUser observer = servers.newUser("observer");
    try (RawClient client = servers.as(owner, survivor);
        RawClient _ = servers.as(observer, crashed)) {
      // Presence shows whether the two servers are linked.
      await().until(() -> isOnline(client, observer));
      assertOk(post(crashed, "backup done"));
      assertOk(post(crashed, "backup done"));
      assertOk(post(survivor, "backup done"));
      assertEquals(3, messages(survivor).size());

      assertOk(post(crashed, "disk full"));
      servers.server(crashed).close();
      try {
        await().until(() -> !isOnline(client, observer));
        assertOk(post(survivor, "disk full"));
        assertEquals(4, messages(survivor).size());
        assertOk(post(survivor, "disk full"));
        assertEquals(5, messages(survivor).size());
      } finally {
        servers.restart(crashed);
        servers.awaitPrimary();
      }
    }
  }

  @Test
  void accountListsItsWorkingWebhooksButHidesPrivateRoomsFromAdministrators() throws Exception {
    String secretRoom = "#" + TestServers.freshName("board");
    String named = "{'pattern':'%s'}".formatted(owner.name());
    TestUser chief = servers.newUser("chief");
    try (RawClient creator = servers.as(owner, 1);
        RawClient administrator = servers.as(chief, 1);
        RawClient operator = servers.operator(1)) {
      creator.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(secretRoom));
      creator.ok(
          "CREATE_WEBHOOK",
          "{'room':'%s','secret':'%s','name':'ci'}".formatted(secretRoom, UUID.randomUUID()));
      operator.ok("SET_ADMINISTRATOR", "{'username':'%s'}".formatted(chief.name()));
      JsonNode all = operator.ok("ACCOUNTS", named).at("/accounts/0/webhooks");
      assertEquals(List.of(room, secretRoom), all.findValuesAsString("room"));
      JsonNode masked = administrator.ok("ACCOUNTS", named).at("/accounts/0/webhooks");
      assertEquals(List.of("ci[bot]", "ci[bot]"), masked.findValuesAsString("sender"));
      assertEquals(List.of(room), masked.findValuesAsString("room"));
      operator.ok("DISABLE_ACCOUNT", "{'username':'%s'}".formatted(owner.name()));
      operator.ok("ENABLE_ACCOUNT", "{'username':'%s'}".formatted(owner.name()));
      assertFalse(operator.ok("ACCOUNTS", named).at("/accounts/0").has("webhooks"));
    }
  }

  @Test
  void webhookStopsPermanentlyWhenItsCreatorIsDemotedAndAnOwnerCanDeleteIt() throws Exception {
    TestUser next = servers.newUser("next");
    try (RawClient creator = servers.as(owner, 1);
        RawClient other = servers.as(next, 2)) {
      String role = "{'room':'%s','username':'%s','role':'%s'}";
      other.ok("JOIN_ROOM", inRoom);
      creator.ok("SET_ROLE", role.formatted(room, next.name(), "owner"));
      other.ok("SET_ROLE", role.formatted(room, owner.name(), "member"));
      assertTrue(post(3, "x").startsWith("HTTP/1.1 404 "));
      JsonNode listed = other.ok("WEBHOOKS", inRoom).path("webhooks").path(0);
      assertTrue(listed.path("stopped").asBoolean());
      assertFalse(listed.has("used"));

      other.ok("SET_ROLE", role.formatted(room, owner.name(), "owner"));
      assertTrue(post(3, "x").startsWith("HTTP/1.1 404 "));
      assertEquals(listed, other.ok("WEBHOOKS", inRoom).at("/webhooks/0"));
      String end = "{'room':'%s','webhook':'%s'}".formatted(room, listed.path("id").asString());
      other.ok("END_WEBHOOK", end);
      assertEquals(0, other.ok("WEBHOOKS", inRoom).path("webhooks").size());

      other.ok("CREATE_WEBHOOK", "{'room':'%s','secret':'%s','name':'ci'}".formatted(room, secret));
      assertOk(post(3, "x"));
      assertTrue(other.ok("WEBHOOKS", inRoom, LINEARIZABLE).path("webhooks").path(0).has("used"));
      other.ok("END_WEBHOOK", end);
      assertTrue(post(3, "x").startsWith("HTTP/1.1 404 "));
    }
  }
}

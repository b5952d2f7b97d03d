package holdfast.protocol;

import static holdfast.protocol.TestServers.PASSWORD;
import static holdfast.protocol.TestServers.PASSWORD_ONLY;
import static holdfast.protocol.TestServers.credentials;
import static holdfast.protocol.TestServers.freshName;
import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.PushService.Device;
import holdfast.protocol.TestServers.TestUser;
import holdfast.service.push.PushSender;
import holdfast.util.Facts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Checks the section "Required single sign-on" of SECURITY.md against a server.
final class RequiredSsoTest {
  private static final String FLOW =
      "'verifier':'%s','redirect_uri':'https://a/'".formatted("v".repeat(43));

  @TempDir private static Path tempDir;
  private static FakeProvider provider;
  private static PushService pushService;
  private static TestServers servers;
  private static RawClient operator;
  private static int irc;

  /// An account that uses single sign-on.
  private static TestUser linked;

  @BeforeAll
  static void start() throws Exception {
    provider = new FakeProvider(InstantSource.system());
    pushService = new PushService();
    irc = FreePorts.take(1).getFirst();
    servers =
        TestServers.startWithClockAndPush(
            tempDir,
            InstantSource.system(),
            new PushSender.Settings(url -> "127.0.0.1".equals(url.getHost()), Duration.ZERO),
            "web.address=127.0.0.1:0",
            "irc.port=" + irc,
            "oidc.issuer=" + provider.issuer(),
            "oidc.client=" + FakeProvider.CLIENT,
            "oidc.secret.file=" + Files.writeString(tempDir.resolve("s"), FakeProvider.SECRET),
            "oidc.allow=any");
    operator = servers.operator(1);
    operator.ok("SET_REGISTRATION", "{'registration':'guests'}");
    linked = signOn("linked", "");
  }

  @AfterEach
  void lift() throws IOException {
    require(false);
  }

  @AfterAll
  static void stop() throws IOException {
    operator.close();
    servers.close();
    pushService.close();
    provider.close();
  }

  private static void require(boolean required) throws IOException {
    operator.ok("SET_SSO_REQUIRED", "{'required':%s}".formatted(required));
  }

  /// Signs in at the provider as `subject`, and sends SSO_TOKEN with the additional `fields`.
  private static TestUser signOn(String subject, String fields) throws Exception {
    try (RawClient browser = servers.client(1)) {
      String url =
          browser
              .ok("SSO_URL", "{'state':'s','reauthenticate':true,%s}".formatted(FLOW))
              .path("url")
              .asString();
      String code = provider.authorize(url, Map.of("sub", subject, "preferred_username", subject));
      JsonNode ok = browser.ok("SSO_TOKEN", "{'code':'%s',%s%s}".formatted(code, FLOW, fields));
      return new TestUser(ok.path("username").asString(), ok.path("token").asString());
    }
  }

  private static String token(TestUser user) {
    return "{'token':'%s'}".formatted(user.token());
  }

  /// Signs in over IRC, and returns the server's first line.
  private static String ircGreeting(String name, String password) throws IOException {
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("PASS :" + name + ":" + password, "NICK " + name, "USER a 0 * :A");
      return client.next();
    }
  }

  private static Device subscribe(RawClient client) throws Exception {
    Device device = pushService.new Device(client.ok("PUSH", "{}").path("key").asString());
    client.ok("SET_PUSH", device.subscription());
    return device;
  }

  @Test
  void everyCredentialIsSuspendedUntilTheRequirementIsLifted() throws Exception {
    TestUser user = servers.newUser("user");
    try (RawClient open = servers.as(user, 1);
        RawClient client = servers.client(1)) {
      String ticket =
          "{'ticket':'%s'}".formatted(open.ok("TICKET", PASSWORD_ONLY).path("ticket").asString());
      String link = FileClient.link(open, FileClient.send(open, "@" + user.name(), new byte[] {1}));

      require(true);
      open.error("NOT_LOGGED_IN", "PREFERENCES", "{}");
      client.error("FORBIDDEN", "LOGIN", credentials(user.name()));
      client.error("FORBIDDEN", "LOGIN", token(user));
      client.error("FORBIDDEN", "LOGIN", ticket);
      client.error(
          "FORBIDDEN",
          "SET_PASSWORD",
          "{'username':'%s','old':'%s','new':'another one'}".formatted(user.name(), PASSWORD));
      Facts.assertMentions(ircGreeting(user.name(), PASSWORD), "464", "single sign-on");
      Facts.assertMentions(ircGreeting(user.name(), user.token()), "464", "single sign-on");
      assertEquals(404, FileClient.get(servers, 1, link).statusCode());
      JsonNode listed = operator.ok("ACCOUNTS", "{'pattern':'%s'}".formatted(user.name()));
      assertTrue(listed.at("/accounts/0/suspended").asBoolean());

      require(false);
      client.ok("LOGIN", credentials(user.name()));
      client.ok("LOGIN", token(user));
      client.ok("LOGIN", ticket);
      assertEquals(200, FileClient.get(servers, 1, link).statusCode());
    }
  }

  /// Deliveries start in the order of their messages, and those to one account are sequential.
  @Test
  void pushNotificationsAreSuspended() throws Exception {
    TestUser user = servers.newUser("user");
    TestUser control = signOn(freshName("control"), "");
    try (RawClient open = servers.as(user, 1);
        RawClient controlClient = servers.as(control, 1);
        RawClient sender = servers.as(linked, 1)) {
      Device device = subscribe(open);
      Device controlDevice = subscribe(controlClient);
      String send = "{'to':'@%s','text':'hi'}";
      require(true);
      for (int i = 0; i < 2; i++) {
        sender.ok("SEND", send.formatted(user.name()));
        sender.ok("SEND", send.formatted(control.name()));
        await().until(controlDevice::hasRequests);
        controlDevice.discardRequests();
      }
      assertFalse(device.hasRequests());

      require(false);
      sender.ok("SEND", send.formatted(user.name()));
      await().until(device::hasRequests);
    }
  }

  @Test
  void nobodySignsUpWithAPasswordOrAsAGuest() throws Exception {
    String guest = "{'username':'%s','guest':true}";
    try (RawClient early = servers.client(1);
        RawClient client = servers.client(1)) {
      early.ok("LOGIN", guest.formatted("early"));
      require(true);
      early.error("NOT_LOGGED_IN", "ROOMS", "{}");
      client.error("FORBIDDEN", "REGISTER", credentials("late"));
      client.error("FORBIDDEN", "LOGIN", guest.formatted("late"));
      await().until(() -> client.ok("HELLO", "{}").has("sso_required"));
      assertFalse(client.ok("HELLO", "{}").has("guests"));
      client.ok("LOGIN", token(signOn("late", "")));
    }
  }

  @Test
  void webhooksGeneratedPasswordsAndExemptAccountsKeepWorking() throws Exception {
    TestUser owner = servers.newUser("owner");
    TestUser bot = servers.newUser("bot");
    String secret = "s".repeat(32);
    String exempt = "{'username':'%s','remove':%s}";
    try (RawClient ownerClient = servers.as(owner, 1);
        RawClient botClient = servers.as(bot, 1);
        RawClient browser = servers.as(linked, 1);
        RawClient client = servers.client(1)) {
      ownerClient.ok("CREATE_ROOM", "{'room':'#ci'}");
      ownerClient.ok(
          "CREATE_WEBHOOK", "{'room':'#ci','secret':'%s','name':'ci'}".formatted(secret));
      String generated = browser.ok("APP_PASSWORD", "{}").path("password").asString();
      operator.ok("SET_SSO_EXEMPT", exempt.formatted(bot.name(), false));

      require(true);
      client.ok("POST_WEBHOOK", "{'secret':'%s','text':'built'}".formatted(secret));
      Facts.assertMentions(ircGreeting(linked.name(), generated), "001");
      botClient.ok("JOIN_ROOM", "{'room':'#ci'}");
      client.ok("LOGIN", credentials(bot.name()));

      operator.ok("SET_SSO_EXEMPT", exempt.formatted(bot.name(), true));
      botClient.error("NOT_LOGGED_IN", "ROOMS", "{}");
      browser.ok("ROOMS", "{}");
    }
  }

  @Test
  void suspendedAccountLinksItselfAndGetsNoPasswordBackUntilItIsReset() throws Exception {
    TestUser user = servers.newUser("user");
    String link = ",'link':true,'username':'%s','password':'%s'";
    try (RawClient client = servers.client(1)) {
      require(true);
      client.ok("LOGIN", token(signOn("owner", link.formatted(user.name(), PASSWORD))));
      require(false);
      client.error("BAD_CREDENTIALS", "LOGIN", credentials(user.name()));
      client.error("BAD_CREDENTIALS", "LOGIN", token(user));

      require(true);
      String reset = "{'username':'%s','password':'one-time'}".formatted(user.name());
      operator.ok("RESET_PASSWORD", reset);
      client.error("FORBIDDEN", "LOGIN", reset);
      assertEquals(user.name(), signOn("moved", link.formatted(user.name(), "one-time")).name());
    }
  }

  @Test
  void userWhoLinksWithAnAdministratorsOneTimePasswordIsToldOfTheReset() throws Exception {
    TestUser administrator = servers.newUser("administrator");
    TestUser user = servers.newUser("reset");
    operator.ok("SET_ADMINISTRATOR", "{'username':'%s'}".formatted(administrator.name()));
    try (RawClient client = servers.as(administrator, 1)) {
      client.ok("RESET_PASSWORD", "{'username':'%s','password':'one-time'}".formatted(user.name()));
      String link = ",'link':true,'username':'%s','password':'one-time'".formatted(user.name());
      JsonNode ok = client.ok("LOGIN", token(signOn("told", link)));
      assertMentions(ok.path("announcements").toString(), administrator.name());
    }
  }
}

package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import holdfast.protocol.FakeProvider.Fault;
import holdfast.protocol.FakeProvider.Signature;
import holdfast.protocol.TestServers.TestUser;
import holdfast.util.Facts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/// Tests single sign-on over the protocol. Each sign-in starts on server 1, and most finish on
/// another server.
final class SingleSignOnTest {
  private static final String FLOW = "'verifier':'%s','redirect_uri':'https://chat.example.org/'";

  @TempDir static Path tempDir;

  /// The offset of all clocks, in milliseconds.
  private static final AtomicLong ahead = new AtomicLong();

  private static final InstantSource clock = () -> Instant.now().plusMillis(ahead.get());

  /// The log output of all threads, including stack traces.
  private static final Queue<String> logged = new ConcurrentLinkedQueue<>();

  private static final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          logged.add(
              event.getFormattedMessage() + ThrowableProxyUtil.asString(event.getThrowableProxy()));
        }
      };

  private static FakeProvider provider;
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    appender.start();
    rootLogger().addAppender(appender);
    provider = new FakeProvider(clock);
    Files.writeString(secretFile(), FakeProvider.SECRET + "\n");
    servers =
        TestServers.startWithClocks(
            tempDir,
            Collections.nCopies(3, clock),
            "oidc.issuer=" + provider.issuer(),
            "oidc.client=" + FakeProvider.CLIENT,
            "oidc.secret.file=" + secretFile(),
            "oidc.allow=groups=staff, email=*@example.org");
  }

  private static Path secretFile() {
    return tempDir.resolve("oidc.secret");
  }

  private static Logger rootLogger() {
    return (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  }

  @AfterEach
  void noTokenOrCodeWasLogged() {
    provider.fault = Fault.NONE;
    for (String line = logged.poll(); line != null; line = logged.poll()) {
      assertFalse(line.contains(FakeProvider.SECRET), line);
      assertFalse(provider.secrets.stream().anyMatch(line::contains), line);
    }
  }

  @AfterAll
  static void stop() {
    rootLogger().detachAppender(appender);
    servers.close();
    provider.close();
  }

  /// Returns the claims of a new user in the group `staff`.
  private static Map<String, Object> staff(String name) {
    return new HashMap<>(
        Map.of(
            "sub",
            "id-" + UUID.randomUUID(),
            "preferred_username",
            name,
            "groups",
            List.of("staff")));
  }

  /// Authenticates with the provider, and returns the payload fields for SSO_TOKEN.
  private static String visit(
      Map<String, Object> claims, Map<String, Object> userinfo, Signature signature)
      throws Exception {
    String verifier = "verifier-" + UUID.randomUUID();
    provider.secrets.add(verifier);
    String flow = FLOW.formatted(verifier);
    try (RawClient browser = servers.client(1)) {
      String url = browser.ok("SSO_URL", "{'state':'s',%s}".formatted(flow)).path("url").asString();
      assertFalse(url.contains(verifier));
      return "'code':'%s',%s".formatted(provider.authorize(url, claims, userinfo, signature), flow);
    }
  }

  private static String visit(Map<String, Object> claims) throws Exception {
    return visit(claims, Map.of(), Signature.VALID);
  }

  private static TestUser finish(String fields) throws IOException {
    try (RawClient browser = servers.client(2)) {
      JsonNode response = browser.ok("SSO_TOKEN", "{" + fields + "}");
      provider.secrets.add(response.path("token").asString());
      return new TestUser(response.path("username").asString(), response.path("token").asString());
    }
  }

  private static JsonNode assertRejected(String code, String fields) throws IOException {
    try (RawClient browser = servers.client(2)) {
      return browser.error(code, "SSO_TOKEN", "{" + fields + "}");
    }
  }

  private static String token(TestUser user) {
    return "{'token':'%s'}".formatted(user.token());
  }

  private static String password(String name, String password) {
    return "{'username':'%s','password':'%s'}".formatted(name, password);
  }

  /// Advances all clocks, and waits until every server has the new time. It waits for the primary
  /// first, because the primary's heartbeats would reset the backups to the old time.
  private static void advance(Duration time) throws IOException {
    TestUser observer = servers.newUser("observer");
    long wanted = clock.millis() + time.toMillis();
    ahead.addAndGet(time.toMillis());
    for (int number : List.of(servers.primary(), 1, 2, 3)) {
      try (RawClient client = servers.as(observer, number)) {
        await().until(() -> expiryOfNewTicket(client) >= wanted);
      }
    }
  }

  /// Returns the expiry time of a new ticket, which is shortly after the server's current time; see
  /// `LoginTickets`.
  private static long expiryOfNewTicket(RawClient client) throws IOException {
    String ticket = client.ok("TICKET", TestServers.PASSWORD_ONLY).path("ticket").asString();
    byte[] fields = Base64.getUrlDecoder().decode(ticket.substring("t1.".length()));
    return ByteBuffer.wrap(fields).getLong(3 * Long.BYTES);
  }

  @Test
  void theFirstSignInCreatesTheAccountAndLaterOnesFindItUnderAnyName() throws Exception {
    Map<String, Object> claims = staff("Jörg Meier@example.org");
    String fields = visit(claims, Map.of("name", "Jörg Meier"), Signature.VALID);
    TestUser first = finish(fields);
    assertEquals("jorg.meier", first.name());
    assertRejected("BAD_CREDENTIALS", fields);
    claims.put("preferred_username", "renamed");
    assertEquals("jorg.meier", finish(visit(claims)).name());
    try (RawClient client = servers.client(3)) {
      assertEquals("127.0.0.1", client.ok("HELLO", "{}").path("sso").asString());
      assertTrue(client.ok("LOGIN", token(first)).path("sso").asBoolean());
      Facts.assertMentions(
          client.ok("PROFILES", "{'usernames':['jorg.meier']}").toString(), "Jörg Meier");
      client.error("FORBIDDEN", "SET_PASSWORD", "{'old':'x','new':'one that lasts'}");
      String credential = "oidc %s %s".formatted(provider.issuer(), claims.get("sub"));
      client.error("BAD_CREDENTIALS", "LOGIN", password("jorg.meier", credential));
    }
  }

  @Test
  void newUserWhoseNameIsTakenMustChooseAnother() throws Exception {
    Map<String, Object> claims = staff(servers.newUser("anna").name());
    assertRejected("USERNAME_TAKEN", visit(claims));
    for (String name : List.of("holdfast", "NickServ", "all", "山田")) {
      assertRejected("USERNAME_TAKEN", visit(staff(name)));
    }
    assertEquals("anna.b", finish(visit(claims) + ",'username':'anna.b'").name());
    assertRejected("USERNAME_TAKEN", visit(staff("anna.b")));
  }

  static Stream<Arguments> invalidTokens() {
    return Stream.of(
        arguments("audience", Map.of("aud", "another-client"), Signature.VALID),
        arguments(
            "party", Map.of("aud", List.of("chat", "other"), "azp", "other"), Signature.VALID),
        arguments("issuer", Map.of("iss", "https://elsewhere.example.org"), Signature.VALID),
        arguments("nonce", Map.of("nonce", "another sign-in"), Signature.VALID),
        arguments(
            "expired", Map.of("exp", clock.instant().getEpochSecond() - 120), Signature.VALID),
        arguments("subject", Map.of("sub", ""), Signature.VALID),
        arguments("signature", Map.of(), Signature.OTHER_KEY),
        arguments("signature", Map.of(), Signature.NONE),
        arguments("signature", Map.of(), Signature.HMAC));
  }

  @ParameterizedTest
  @MethodSource("invalidTokens")
  void invalidIdTokenIsRejected(String reason, Map<String, Object> wrong, Signature signature)
      throws Exception {
    Map<String, Object> claims = staff("forger");
    claims.putAll(wrong);
    JsonNode error = assertRejected("BAD_CREDENTIALS", visit(claims, Map.of(), signature));
    Facts.assertMentions(error.path("message").asString(), reason);
    try (RawClient client = servers.client(2)) {
      assertFalse(client.ok("EXISTS", "{'username':'forger'}").path("exists").asBoolean());
    }
  }

  @Test
  void aStolenCodeIsUselessWithoutItsVerifier() throws Exception {
    assertRejected("BAD_CREDENTIALS", visit(staff("victim")).replace("verifier-", "guessing-"));
  }

  @Test
  void aRotatedKeyIsFetched() throws Exception {
    Map<String, Object> claims = staff("rotating");
    finish(visit(claims));
    provider.rotateKey();
    assertEquals("rotating", finish(visit(claims)).name());
  }

  @Test
  void onlyAllowedUsersCanSignInEvenWhileRegistrationIsClosed() throws Exception {
    Map<String, Object> claims = staff("visitor");
    claims.put("groups", List.of("staffers"));
    try (RawClient operator = servers.operator(1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'closed'}");
      for (Map<String, Object> userinfo :
          List.<Map<String, Object>>of(
              Map.of(),
              Map.of("email", "v@example.org"),
              Map.of("email", "v@example.org", "email_verified", false),
              Map.of("email", "v@notexample.org", "email_verified", true))) {
        assertRejected("FORBIDDEN", visit(claims, userinfo, Signature.VALID));
      }
      assertRejected("PROVIDER_FAILED", visit(claims, staff("other"), Signature.VALID));
      finish(
          visit(claims, Map.of("email", "V@Example.org", "email_verified", true), Signature.VALID));
      // Having an account does not bypass the allow list.
      assertRejected("FORBIDDEN", visit(claims));
      operator.ok("SET_REGISTRATION", "{'registration':'open'}");
    }
  }

  @Test
  void rejectionLogsTheValuesOfTheClaimsThatTheRulesName() throws Exception {
    Map<String, Object> claims = staff("nested");
    claims.put("groups", List.of("/staff", "two\nlines"));
    claims.put("phone_number", "555-0100");
    assertRejected("FORBIDDEN", visit(claims));
    String line =
        logged.stream()
            .filter(one -> one.contains((String) claims.get("sub")))
            .findAny()
            .orElseThrow();
    Facts.assertMentions(line, "groups=[\"/staff\",\"two\\nlines\"]", "no claim email");
    assertFalse(line.contains("555-0100"), line);
  }

  /// Entra sends no `email_verified`, and no `groups` above 200. Authentik sends false.
  @Test
  void rejectionNamesTheMissingClaims() throws Exception {
    Map<String, Object> claims = staff("entra");
    claims.remove("groups");
    claims.put("email", "entra@example.org");
    String message = assertRejected("FORBIDDEN", visit(claims)).path("message").asString();
    Facts.assertMentions(message, "groups", "email_verified");
    claims.putAll(Map.of("groups", List.of("others"), "email_verified", false));
    message = assertRejected("FORBIDDEN", visit(claims)).path("message").asString();
    assertTrue(message.contains("email_verified") && !message.contains("groups"), message);
    claims.put("email", "entra@elsewhere.org");
    message = assertRejected("FORBIDDEN", visit(claims)).path("message").asString();
    assertFalse(message.contains("claim"), message);
  }

  @Test
  void reauthenticationLeavesTimeForTheProviderToCheckItsAgeAgain() throws Exception {
    try (RawClient browser = servers.client(1)) {
      String request =
          "{'state':'s','reauthenticate':true,%s}".formatted(FLOW.formatted("v".repeat(43)));
      String url = browser.ok("SSO_URL", request).path("url").asString();
      assertTrue(url.endsWith("&max_age=60"), url);
    }
  }

  @Test
  void existingCreatesNoAccount() throws Exception {
    Map<String, Object> claims = staff("hesitant");
    assertRejected("NO_SUCH_USER", visit(claims) + ",'existing':true");
    assertEquals("hesitant", finish(visit(claims)).name());
    assertEquals("hesitant", finish(visit(claims) + ",'existing':true").name());
  }

  @Test
  void claimLinkIsCompletedThroughTheProviderOnce() throws Exception {
    String code = "c".repeat(32);
    String link = ",'link':true,'username':'imported','password':'%s'";
    try (RawClient operator = servers.operator(1)) {
      operator.ok("IMPORT_ACCOUNT", "{'source':1,'item':1,'username':'imported'}");
      String issue = "{'username':'imported','code':'%s'}".formatted(code);
      operator.ok("ISSUE_CLAIM", issue);
      operator.ok("DISABLE_ACCOUNT", "{'username':'imported'}");
      operator.ok("ENABLE_ACCOUNT", "{'username':'imported'}");
      Map<String, Object> claims = staff("someone.else");
      String fields = visit(claims);
      servers.as(servers.newUser("observer"), 2).close();
      // Disabling revoked the link. Neither rejection consumes the provider's code.
      assertRejected("BAD_CREDENTIALS", fields + link.formatted(code));
      assertRejected("BAD_CREDENTIALS", fields + link.formatted("d".repeat(32)));
      operator.ok("ISSUE_CLAIM", issue);
      servers.as(servers.newUser("observer"), 2).close();
      assertEquals("imported", finish(fields + link.formatted(code)).name());
      assertEquals("imported", finish(visit(claims)).name());
      assertRejected("BAD_CREDENTIALS", visit(staff("thief")) + link.formatted(code));
    }
  }

  private static void importWithAddress(
      RawClient operator, String name, String email, boolean external) throws IOException {
    operator.ok(
        "IMPORT_ACCOUNT",
        "{'source':2,'item':%d,'username':'%s','external':%b}"
            .formatted(Integer.toUnsignedLong(name.hashCode()), name, external));
    operator.ok(
        "ISSUE_CLAIM",
        "{'username':'%s','code':'%s','email':'%s'}".formatted(name, "c".repeat(32), email));
  }

  private static Map<String, Object> verified(String email) {
    Map<String, Object> claims = staff("newcomer");
    claims.putAll(Map.of("name", "New Comer", "email", email, "email_verified", true));
    return claims;
  }

  private static void assertClaimsNothing(Map<String, Object> claims) throws Exception {
    assertRejected("NO_SUCH_USER", visit(claims) + ",'existing':true");
  }

  @Test
  void verifiedAddressClaimsItsImportedAccountOnceAndAGuestStaysExternal() throws Exception {
    try (RawClient operator = servers.operator(2)) {
      importWithAddress(operator, "kim", "Kim@partner.org", /* external= */ true);
      Map<String, Object> unverified = verified("kim@partner.org");
      unverified.put("email_verified", false);
      assertClaimsNothing(unverified);
      unverified.remove("email_verified");
      assertClaimsNothing(unverified);
      assertClaimsNothing(verified("\u212Aim@partner.org"));
      // UserInfo has verified another address than the ID token's.
      unverified.remove("name");
      Map<String, Object> other = Map.of("email", "other@partner.org", "email_verified", true);
      assertRejected(
          "NO_SUCH_USER", visit(unverified, other, Signature.VALID) + ",'existing':true");
      Facts.assertMentions(
          assertRejected("USERNAME_TAKEN", visit(staff("kim"))).path("message").asString(), "link");

      // A new link leaves the address valid, which this provider reports only in UserInfo.
      operator.ok("ISSUE_CLAIM", "{'username':'kim','code':'%s'}".formatted("d".repeat(32)));
      Map<String, Object> claims = staff("newcomer");
      claims.put("name", "Kim");
      Map<String, Object> own = Map.of("email", "kim@Partner.org", "email_verified", true);
      assertEquals("kim", finish(visit(claims, own, Signature.VALID) + ",'existing':true").name());
      JsonNode account = operator.ok("ACCOUNTS", "{'pattern':'kim'}").path("accounts").get(0);
      assertEquals("external", account.path("kind").asString());
      assertTrue(account.path("sso").asBoolean());
      assertClaimsNothing(verified("kim@partner.org"));
      assertRejected(
          "BAD_CREDENTIALS",
          visit(staff("late"))
              + ",'link':true,'username':'kim','password':'%s'".formatted("d".repeat(32)));
    }
  }

  @Test
  void addressClaimsNoAccountThatIsSharedDisabledClaimedOrExpired() throws Exception {
    try (RawClient operator = servers.operator(2);
        RawClient browser = servers.client(2)) {
      String renew = "{'username':'%s','code':'" + "d".repeat(32) + "'}";
      importWithAddress(operator, "twin1", "twins@partner.org", false);
      importWithAddress(operator, "twin2", "twins@partner.org", false);
      assertClaimsNothing(verified("twins@partner.org"));

      importWithAddress(operator, "paused", "paused@partner.org", false);
      operator.ok("DISABLE_ACCOUNT", "{'username':'paused'}");
      assertClaimsNothing(verified("paused@partner.org"));
      operator.ok("ENABLE_ACCOUNT", "{'username':'paused'}");
      assertClaimsNothing(verified("paused@partner.org"));
      operator.ok("ISSUE_CLAIM", renew.formatted("paused"));
      assertClaimsNothing(verified("paused@partner.org"));

      importWithAddress(operator, "quick", "quick@partner.org", false);
      browser.ok(
          "SET_PASSWORD",
          "{'username':'quick','old':'%s','new':'one that lasts'}".formatted("c".repeat(32)));
      assertClaimsNothing(verified("quick@partner.org"));

      importWithAddress(operator, "slow", "slow@partner.org", false);
    }
    advance(Duration.ofDays(31));
    assertClaimsNothing(verified("slow@partner.org"));
  }

  @Test
  void aDisabledAccountStaysLockedOut() throws Exception {
    Map<String, Object> claims = staff("leaver");
    finish(visit(claims));
    try (RawClient operator = servers.operator(2)) {
      operator.ok("DISABLE_ACCOUNT", "{'username':'leaver'}");
    }
    assertRejected("FORBIDDEN", visit(claims));
  }

  @Test
  void linkingReplacesThePasswordUntilAnOperatorResetsIt() throws Exception {
    TestUser owner = servers.newUser("owner");
    Map<String, Object> claims = staff(owner.name());
    assertRejected("NOT_LOGGED_IN", visit(claims) + ",'link':true");
    try (RawClient browser = servers.as(owner, 2);
        RawClient second = servers.as(servers.newUser("second"), 2);
        RawClient operator = servers.operator(2)) {
      String link = "{%s,'link':true,'password':'" + TestServers.PASSWORD + "'}";
      // A recent token is not enough, and a rejection does not consume the code.
      String fields = visit(claims);
      browser.error("BAD_REQUEST", "SSO_TOKEN", "{%s,'link':true}".formatted(fields));
      browser.error(
          "BAD_CREDENTIALS",
          "SSO_TOKEN",
          "{%s,'link':true,'password':'a guess'}".formatted(fields));
      JsonNode linked = browser.ok("SSO_TOKEN", link.formatted(fields));
      browser.error("BAD_CREDENTIALS", "LOGIN", token(owner));
      browser.error("BAD_CREDENTIALS", "LOGIN", TestServers.credentials(owner.name()));
      browser.ok("LOGIN", "{'token':'%s'}".formatted(linked.path("token").asString()));
      assertEquals(owner.name(), finish(visit(claims)).name());
      second.error("FORBIDDEN", "SSO_TOKEN", link.formatted(visit(claims)));
      browser.error("FORBIDDEN", "SSO_TOKEN", link.formatted(visit(staff("another"))));

      operator.ok("RESET_PASSWORD", password(owner.name(), "one-time password"));
      assertRejected("USERNAME_TAKEN", visit(claims));
    }
  }

  @Test
  void sensitiveRequestsNeedARecentAuthentication() throws Exception {
    Map<String, Object> claims = staff("careful");
    claims.put("auth_time", clock.instant().getEpochSecond() - 3_600);
    try (RawClient browser = servers.as(finish(visit(claims)), 3)) {
      for (String type : List.of("TICKET", "APP_PASSWORD", "DELETE_ACCOUNT")) {
        browser.error("SIGN_IN_AGAIN", type, "{}");
      }
      claims.put("auth_time", clock.instant().getEpochSecond());
      browser.ok("LOGIN", token(finish(visit(claims))));
      browser.ok("TICKET", "{}");
      browser.ok("DELETE_ACCOUNT", "{}");
    }
    // Until server 2 has applied the deletion, it finds the old account.
    servers.as(servers.newUser("observer"), 2).close();
    assertEquals("reborn", finish(visit(claims) + ",'username':'reborn'").name());
  }

  @Test
  void withoutAuthTimeOnlyAReauthenticationIsRecent() throws Exception {
    Map<String, Object> claims = staff("silent");
    try (RawClient browser = servers.as(finish(visit(claims)), 3)) {
      for (String type : List.of("TICKET", "APP_PASSWORD", "DELETE_ACCOUNT")) {
        browser.error("SIGN_IN_AGAIN", type, "{}");
      }
      String flow = FLOW.formatted("verifier-" + UUID.randomUUID());
      String request = "{'state':'s','reauthenticate':true,%s}".formatted(flow);
      String url = browser.ok("SSO_URL", request).path("url").asString();
      String code = provider.authorize(url, claims, Map.of(), Signature.VALID);
      browser.ok("LOGIN", token(finish("'code':'%s',%s".formatted(code, flow))));
      browser.ok("APP_PASSWORD", "{}");
    }
  }

  @Test
  void administratorMustReauthenticateAndCannotResetSingleSignOnAccounts() throws Exception {
    Map<String, Object> claims = staff("chief");
    claims.put("auth_time", clock.instant().getEpochSecond() - 3_600);
    TestUser chief = finish(visit(claims));
    Map<String, Object> colleague = staff("colleague");
    finish(visit(colleague));
    try (RawClient operator = servers.operator(3);
        RawClient browser = servers.as(chief, 3)) {
      operator.ok("SET_ADMINISTRATOR", "{'username':'chief'}");
      String reset = password(servers.newUser("forgetful").name(), "one-time password");
      browser.error("SIGN_IN_AGAIN", "RESET_PASSWORD", reset);
      claims.put("auth_time", clock.instant().getEpochSecond());
      browser.ok("LOGIN", token(finish(visit(claims))));
      browser.ok("RESET_PASSWORD", reset);
      browser.error("FORBIDDEN", "RESET_PASSWORD", password("colleague", "one-time password"));
      assertEquals("colleague", finish(visit(colleague)).name());
      browser.ok("DISABLE_ACCOUNT", "{'username':'colleague'}");
    }
  }

  @Test
  void appPasswordWorksUnderAFormerName() throws Exception {
    Map<String, Object> claims = staff("maiden.name");
    claims.put("auth_time", clock.instant().getEpochSecond());
    TestUser user = finish(visit(claims));
    try (RawClient browser = servers.as(user, 3);
        RawClient operator = servers.operator(3);
        RawClient app = servers.client(3)) {
      String secret = browser.ok("APP_PASSWORD", "{}").path("password").asString();
      operator.ok("RENAME_ACCOUNT", "{'username':'maiden.name','name':'married.name'}");
      assertEquals(
          "married.name",
          app.ok("LOGIN", password("maiden.name", secret)).path("username").asString());
    }
  }

  @Test
  void appPasswordCanBeRevokedAndExpiresWithTheSignInAfterTwoWeeks() throws Exception {
    Map<String, Object> claims = staff("irc.user");
    claims.put("auth_time", clock.instant().getEpochSecond());
    TestUser user = finish(visit(claims));
    TestUser withPassword = servers.newUser("lasting");
    try (RawClient browser = servers.as(user, 3);
        RawClient lasting = servers.as(withPassword, 3);
        RawClient app = servers.client(3)) {
      String ended = browser.ok("APP_PASSWORD", "{}").path("password").asString();
      app.error("BAD_CREDENTIALS", "LOGIN", password(withPassword.name(), ended));
      app.ok("LOGIN", password("irc.user", ended));
      app.ok("LOGOUT", "{'end':true}");
      app.error("BAD_CREDENTIALS", "LOGIN", password("irc.user", ended));

      String kept = browser.ok("APP_PASSWORD", "{}").path("password").asString();
      provider.secrets.add(kept);
      advance(Duration.ofDays(13));
      app.ok("LOGIN", password("irc.user", kept));
      app.error("SIGN_IN_AGAIN", "TICKET", "{}");
      app.error("SIGN_IN_AGAIN", "APP_PASSWORD", "{}");
      advance(Duration.ofDays(2));
      app.error("BAD_CREDENTIALS", "LOGIN", password("irc.user", kept));
      app.error("BAD_CREDENTIALS", "LOGIN", token(user));
      await().until(() -> browser.ask("SESSIONS", "{}").path("type").asString().equals("ERROR"));
      browser.error("NOT_LOGGED_IN", "SESSIONS", "{}");
      lasting.ok("SESSIONS", "{}");
      app.ok("LOGIN", token(withPassword));
    }
  }

  @Tag("slow")
  @Test
  void whileTheProviderFailsOnlyNewSignInsFailAndStatusWarns() throws Exception {
    Map<String, Object> claims = staff("patient");
    TestUser user = finish(visit(claims));
    try (RawClient client = servers.client(2)) {
      for (Fault fault : List.of(Fault.DISCONNECTS, Fault.HUGE_BODY, Fault.ENDLESS_BODY)) {
        provider.fault = fault;
        assertRejected("PROVIDER_FAILED", visit(claims));
        client.ok("LOGIN", token(user));
      }
      Facts.assertMentions(warning(client), provider.issuer());
      provider.fault = Fault.NONE;
      Files.writeString(secretFile(), "an old secret");
      assertRejected("PROVIDER_FAILED", visit(claims));
      Facts.assertMentions(warning(client), "oidc.secret.file");
      Files.writeString(secretFile(), FakeProvider.SECRET);
      finish(visit(claims));
      assertFalse(warning(client).contains("sign-on"));
    }
  }

  private static String warning(RawClient client) throws IOException {
    return client.ok("STATUS", "{}").path("warning").asString("");
  }

  @Test
  void aServerStartsWithoutItsProvider(@TempDir Path other) throws Exception {
    String issuer = "http://127.0.0.1:" + FreePorts.take(1).getFirst();
    try (TestServers single =
            TestServers.start(
                other, 1, "oidc.issuer=" + issuer, "oidc.client=c", "oidc.allow=any");
        RawClient client = single.as(single.newUser("anna"), 1)) {
      await().until(() -> warning(client).contains(issuer));
      client.error(
          "PROVIDER_FAILED",
          "SSO_URL",
          "{'state':'s',%s}".formatted(FLOW.formatted("v".repeat(43))));
    }
  }

  @Test
  void invalidCodesLockOutNoUserAtTheSameAddress() throws Exception {
    String flow = FLOW.formatted("v".repeat(43));
    int before = provider.requests.get();
    try (RawClient attacker = servers.client(2)) {
      for (int i = 0; i < 100; i++) {
        attacker.ok("SSO_URL", "{'state':'s',%s}".formatted(flow));
        attacker.error("BAD_CREDENTIALS", "SSO_TOKEN", "{'code':'guess',%s}".formatted(flow));
      }
    }
    assertTrue(provider.requests.get() - before < 120, "only a code costs a request");
    finish(visit(staff("bystander")));
  }
}

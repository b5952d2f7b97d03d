package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// An imported team moves to required single sign-on, with a real Keycloak and Chromium. Only
/// `test-scripts/keycloak.sh` runs this class, because it needs a large download.
final class KeycloakScenario {
  private static final String SIGN_IN = "Sign in with 127.0.0.1";
  private static final String CLAIM = "Continue with 127.0.0.1";
  private static final int WEB_PORT_OFFSET = 100;

  private static final Map<String, String> EXPORT =
      Map.of(
          "users.json",
          "[{'id':'U1','name':'anna'},{'id':'U2','name':'ben'},{'id':'U3','name':'carol'},{'id':'U4','name':'deploy'}]",
          "channels.json",
          "[{'id':'C1','name':'kiln','members':['U1','U2','U3','U4']}]",
          "kiln/2024-03-01.json",
          "[{'user':'U1','text':'fired at noon','ts':'1709200000.000100'}]");

  private final int proxyPort = FreePorts.take(1).getFirst();
  private final String webUrl = "http://127.0.0.1:" + proxyPort;

  /// The claim links by username.
  private final Map<String, String> links = new HashMap<>();

  private ServerProcesses servers;
  private Browsers browsers;

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES) // Keycloak alone may take 10 to start.
  void importedTeamMovesToRequiredSingleSignOn() throws Exception {
    try (ServerProcesses cluster = ServerProcesses.create(3);
        Keycloak keycloak =
            new Keycloak(Path.of(System.getProperty("keycloak.home")), cluster.workDirectory());
        FailoverProxy _ =
            new FailoverProxy(
                proxyPort, cluster.clientPorts().stream().map(p -> p + WEB_PORT_OFFSET).toList());
        Browsers chromium = Browsers.start()) {
      servers = cluster;
      browsers = chromium;
      followTheRecipe(keycloak);
      importTheTeam();
      assertEquals(4, Commands.run(servers, "sso", "required").status(), "nobody is linked");

      outsiderIsRejectedAndTheLogSaysWhy();
      ChatPage anna = claimThroughTheProviderAcrossACrash();
      ChatPage ben = claimWithAPassword("ben");
      claimWithAPassword("deploy");
      requireSingleSignOn(ben);
      linkSuspendedAccountAcrossACrash(ben);
      repairASecondAccount();
      administratorSeesHowAccountsSignIn(anna);
      userWhoIsDisabledAtTheProviderCannotSignIn(keycloak);
      servers.passed();
    }
  }

  /// Runs the commands of SSO.md and uses its settings, with only the two URLs replaced.
  private void followTheRecipe(Keycloak keycloak) throws Exception {
    String document = Files.readString(Path.of("docs/SSO.md"));
    String[] blocks =
        document
            .substring(document.indexOf("## Keycloak"))
            .replace("https://login.example.org", keycloak.url())
            .replace("https://chat.example.org", webUrl)
            .split("```\n", -1);
    keycloak.awaitReady();
    keycloak.run(blocks[1]);
    // Another application's scope. Keycloak advertises it, but rejects it for this client.
    keycloak.run(
        "kcadm.sh create client-scopes -r company -s name=groups -s protocol=openid-connect");
    String[] settings =
        Stream.concat(blocks[3].lines(), Stream.of("web.address=127.0.0.1")).toArray(String[]::new);
    for (int number : servers.all()) {
      servers.configure(number, settings);
    }
    servers.startAll();
    servers.awaitPrimary();
  }

  private void importTheTeam() throws Exception {
    try (ZipOutputStream zip =
        new ZipOutputStream(Files.newOutputStream(servers.workDirectory().resolve("team.zip")))) {
      for (Map.Entry<String, String> file : EXPORT.entrySet()) {
        zip.putNextEntry(new ZipEntry(file.getKey()));
        zip.write(file.getValue().replace('\'', '"').getBytes(StandardCharsets.UTF_8));
      }
    }
    Commands.ok(servers, "registration", "invite");
    Commands.ok(servers, "import", "team.zip", "--owner", "anna", "--yes");
    for (String line :
        Files.readAllLines(servers.workDirectory().resolve("team.zip.import/links.tsv"))) {
      String[] cells = line.split("\t", -1);
      assertTrue(cells[1].startsWith(webUrl + "/#/claim/"), line);
      links.put(cells[0], cells[1]);
    }
  }

  private void outsiderIsRejectedAndTheLogSaysWhy() throws Exception {
    ChatPage mallory = open(webUrl);
    mallory.button(SIGN_IN).click();
    authenticate(mallory, "mallory");
    mallory.page().getByText("has no access to this chat").waitFor();
    ServerProcesses.await(
        "the log shows the groups",
        () ->
            (servers.logText(1) + servers.logText(2) + servers.logText(3))
                .contains("groups=[\"/suppliers\"]"));
  }

  private ChatPage claimThroughTheProviderAcrossACrash() throws Exception {
    ChatPage anna = open(links.get("anna"));
    anna.button(CLAIM).click();
    anna.page().locator("#kc-login").waitFor();
    servers.kill(1);
    authenticate(anna, "anna");
    seesTheHistory(anna, "anna");
    restart(1);

    ChatPage thief = open(links.get("anna"));
    thief.button(CLAIM).click();
    authenticate(thief, "carol");
    thief.page().getByText("This link has already been used").waitFor();
    return anna;
  }

  private ChatPage claimWithAPassword(String name) {
    ChatPage chat = open(links.get(name));
    chat.textbox("New password").fill(ChatPage.PASSWORD);
    chat.button("Claim account").click();
    seesTheHistory(chat, name);
    return chat;
  }

  private void requireSingleSignOn(ChatPage ben) throws Exception {
    Commands.ok(servers, "user", "exempt", "deploy");
    Commands.ok(servers, "sso", "required");
    ben.page().getByText("this chat requires single sign-on").waitFor();
    assertThat(ben.button("Create account")).hasCount(0);
    try (RawClient client = RawClient.connect(servers.clientPort(servers.awaitPrimary()))) {
      client.error("FORBIDDEN", "LOGIN", credentials("ben"));
      client.error("FORBIDDEN", "REGISTER", credentials("newcomer"));
      client.ok("LOGIN", credentials("deploy"));
    }
    assertMentions(row("anna"), "single sign-on", "active");
    assertMentions(row("ben"), "password", "suspended");
    assertMentions(row("carol"), "claim link");
    assertMentions(row("deploy"), "password", "exempt", "active");
  }

  private void linkSuspendedAccountAcrossACrash(ChatPage ben) throws Exception {
    ben.button(SIGN_IN).click();
    authenticate(ben, "ben");
    ben.button("Yes, link it").click();
    ben.textbox("Name of your account").fill("ben");
    int primary = servers.awaitPrimary();
    servers.kill(primary);
    ben.page().getByLabel("Current password").fill(ChatPage.PASSWORD);
    ben.button("Link").click();
    seesTheHistory(ben, "ben");
    ben.say("linked");
    ben.seesConfirmed("linked");
    restart(primary);
  }

  /// Follows the advice of SSO.md for a user who did not open her claim link.
  private void repairASecondAccount() throws Exception {
    ChatPage second = open(webUrl);
    second.button(SIGN_IN).click();
    authenticate(second, "carol");
    second.button("No, create one").click();
    second.button("Settings of carol.k").waitFor();

    ChatPage carol = open(links.get("carol"));
    carol.button(CLAIM).click();
    authenticate(carol, "carol");
    carol.page().getByText("already belongs to the account carol.k").waitFor();
    carol.button("Close").click();
    Commands.ok(servers, "user", "reset", "carol.k");
    Commands.ok(servers, "user", "disable", "carol.k");

    carol = open(Commands.ok(servers, "user", "claim", "carol").strip());
    carol.button(CLAIM).waitFor();
    assertThat(carol.textbox("New password")).hasCount(0);
    carol.button(CLAIM).click();
    authenticate(carol, "carol");
    seesTheHistory(carol, "carol");
  }

  private void administratorSeesHowAccountsSignIn(ChatPage anna) throws Exception {
    Commands.ok(servers, "user", "admin", "anna");
    anna.page().navigate(webUrl + "/#/-/admin/people");
    anna.page().reload();
    anna.page().getByText("Sign-in: password, exempt").waitFor();
    assertThat(anna.page().getByText("Sign-in: single sign-on")).hasCount(3);
  }

  private void userWhoIsDisabledAtTheProviderCannotSignIn(Keycloak keycloak) throws Exception {
    keycloak.run(
        "kcadm.sh update users/id-ben -r company -s enabled=false --no-config --realm master --user admin --server "
            + keycloak.url());
    ChatPage ben = open(webUrl);
    ben.textbox("Name").fill("ben");
    ben.textbox("Password").fill(ChatPage.PASSWORD);
    ben.button("Sign in").click();
    ben.page().getByText("The username or the password is wrong").waitFor();
    ben.button(SIGN_IN).click();
    authenticate(ben, "ben");
    ben.page().getByText("Account is disabled").waitFor();
  }

  private ChatPage open(String address) {
    return new ChatPage(browsers.open(browsers.visitor(), address));
  }

  private static void authenticate(ChatPage chat, String name) {
    Page page = chat.page();
    page.locator("#kc-login").waitFor();
    page.locator("#username").fill(name + ".k");
    page.locator("#password").fill(Keycloak.PASSWORD);
    page.locator("#kc-login").click();
  }

  private void seesTheHistory(ChatPage chat, String name) {
    chat.button("Settings of " + name).waitFor();
    chat.page().evaluate("location.hash = '#/kiln'");
    chat.sees("fired at noon");
  }

  private void restart(int number) throws IOException, InterruptedException {
    servers.start(number);
    servers.awaitVoters(List.of(1, 2, 3), servers.all());
  }

  /// Returns the account's line in `user list`.
  private String row(String name) throws IOException, InterruptedException {
    return Commands.ok(servers, "user", "list", name).lines().toList().getLast();
  }

  private static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, ChatPage.PASSWORD);
  }
}

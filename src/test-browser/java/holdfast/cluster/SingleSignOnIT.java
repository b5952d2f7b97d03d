package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests single sign-on with a real browser and provider, killing the connected server at each
/// step. `SingleSignOnTest` covers the tokens that a real provider does not issue.
@Tag("nightly")
@Tag("browser")
final class SingleSignOnIT {
  private static final String SIGN_IN = "Sign in with 127.0.0.1";

  /// The number of the server to which the page is connected, or 0.
  private static final String SERVER =
      """
      async () => {
        const main = document.querySelector('script[type=module]').src;
        const { connection } = (await import(new URL('ui/client.js', main))).client.state;
        return connection.status === 'connected' ? Number(connection.server.id) : 0;
      }\
      """;

  /// Drops the first successful response to SSO_TOKEN, as if the server had crashed before sending
  /// it.
  private static final String DROP_RESPONSE =
      """
      globalThis.WebSocket = class extends WebSocket {
        constructor(...parameters) {
          super(...parameters);
          this.addEventListener('message', event => {
            if (sessionStorage.lost || !/"token":"[^"]+"}/.test(event.data)) return;
            sessionStorage.lost = true;
            console.log('response lost');
            event.stopImmediatePropagation();
          });
        }
      };\
      """;

  @TempDir Path directory;

  private ServerProcesses servers;
  private Browsers browsers;
  private String address;

  @Test
  void usersSignInWhileTheirServerIsKilledAtEachStep() throws Exception {
    NodeProvider.require();
    int port = FreePorts.take(1).getFirst();
    try (Browsers chromium = Browsers.start();
        ServerProcesses cluster =
            ServerProcesses.create(
                3,
                "web.address=127.0.0.1",
                "oidc.issuer=http://127.0.0.1:" + port,
                "oidc.client=chat",
                "oidc.secret.file="
                    + Files.writeString(directory.resolve("s"), NodeProvider.SECRET),
                "oidc.allow=groups=staff")) {
      browsers = chromium;
      servers = cluster;
      start(servers.all());
      address = WebPageIT.address(servers, 1) + "/";
      try (NodeProvider provider = new NodeProvider(port, address, directory.resolve("provider"))) {
        provider.await("listening");
        ChatPage anna = signInAcrossThreeCrashes(provider);
        String password = generatePassword(anna);
        linkAnExistingAccount();
        int survivor = signInAcrossALostResponse();
        try (RawClient console = RawClient.connect(servers.clientPort(survivor))) {
          console.ok("LOGIN", "{'username':'anna','password':'%s'}".formatted(password));
          JsonNode users = console.ok("USERS", "{'pattern':'*'}", "'read':'linearizable'");
          assertEquals(List.of("anna", "ben", "carol"), users.findValuesAsString("username"));
        }
        for (int number : servers.all()) {
          String log = servers.logText(number);
          assertFalse(provider.issued().stream().anyMatch(log::contains), "log " + number);
        }
      }
      servers.passed();
    }
  }

  /// Kills a server before the sign-in, during the visit to the provider, and after the code is
  /// redeemed.
  private ChatPage signInAcrossThreeCrashes(NodeProvider provider) throws Exception {
    ChatPage anna = open(browsers.visitor());
    int first = killServerOf(anna);
    int second = serverOf(anna, first);
    anna.button(SIGN_IN).click();
    anna.page().locator("[name=login]").waitFor();
    servers.kill(second);
    start(List.of(first, second));
    authenticate(anna, "anna");
    provider.await("withheld");
    int third = killServerOf(anna);
    anna.button("No, create one").click();
    anna.button("Settings of anna").waitFor();
    assertFalse(anna.page().url().contains("code="));
    start(List.of(third));
    return anna;
  }

  /// Kills the server after it has created the account. The provider calls ben "ANNA", so he must
  /// choose another name. Returns a server that is still running.
  private int signInAcrossALostResponse() throws Exception {
    BrowserContext visitor = browsers.phone();
    visitor.addInitScript(DROP_RESPONSE);
    ChatPage ben = open(visitor);
    ben.button(SIGN_IN).click();
    authenticate(ben, "ANNA");
    ben.button("No, create one").click();
    ben.textbox("Name of your new account").fill("ben");
    ben.page()
        .waitForConsoleMessage(
            new Page.WaitForConsoleMessageOptions()
                .setPredicate(message -> message.text().equals("response lost")),
            () -> ben.button("Continue").click());
    int killed = killServerOf(ben);
    ben.page().getByText("You are signed in as ben.").waitFor();
    return servers.allBut(killed).getFirst();
  }

  /// Generates an app password. This requires reauthentication, which then applies to all tabs.
  private String generatePassword(ChatPage anna) {
    ChatPage otherTab = open(anna.page().context());
    anna.button("Settings of anna").click();
    anna.button("Generate a password").click();
    anna.button("Sign in again").click();
    authenticate(anna, "anna");
    anna.page().getByText("You can now repeat").waitFor();
    otherTab.button("Settings of anna").click();
    otherTab.button("Generate a password").click();
    return otherTab.page().getByLabel("Generated password").inputValue();
  }

  private void linkAnExistingAccount() {
    BrowserContext visitor = browsers.visitor();
    ChatPage carol = new ChatPage(browsers.open(visitor, address + "#code=stolen&state=stolen"));
    carol.page().getByText("not started in this tab").waitFor();
    carol.button("Close").click();
    carol.createAccount("carol");
    carol.page().reload();
    carol.button("Settings of carol").click();
    carol.button("Link to 127.0.0.1").click();
    authenticate(carol, "c.miller");
    carol.page().getByLabel("Current password").fill("not her password");
    carol.button("Link").click();
    carol.page().getByText("The password is wrong").waitFor();
    carol.page().getByLabel("Current password").fill(ChatPage.PASSWORD);
    carol.button("Link").click();
    carol.page().getByText("carol now uses single sign-on").waitFor();
    carol.say("linked");
    carol.sees("linked");
    carol.button("Settings of carol").click();
    carol.button("Sign out").click();
    carol.button(SIGN_IN).click();
    carol.button("Settings of carol").waitFor();
  }

  private void start(List<Integer> numbers) throws Exception {
    for (int number : numbers) {
      servers.startWith(number, "HOLDFAST_LOG=DEBUG");
    }
    servers.awaitPrimary();
  }

  /// Opens the web client and waits for the service worker, which serves it while its server is
  /// down.
  private ChatPage open(BrowserContext visitor) {
    Page page = browsers.open(visitor, address);
    page.evaluate("navigator.serviceWorker.ready.then(() => true)");
    return new ChatPage(page);
  }

  private static void authenticate(ChatPage chat, String login) {
    // Wait for the autofocus, which could otherwise move the focus while the password is typed.
    chat.page().locator("[name=login]:focus").waitFor();
    chat.page().locator("[name=login]").fill(login);
    chat.page().locator("[name=password]").fill("any");
    chat.button("Sign-in").click();
  }

  /// Waits until the page is connected to a server other than `except`, and returns its number.
  private static int serverOf(ChatPage chat, int except) throws InterruptedException {
    ServerProcesses.await(
        "a connection",
        () -> chat.page().evaluate(SERVER) instanceof Integer id && id != 0 && id != except);
    return (Integer) chat.page().evaluate(SERVER);
  }

  private int killServerOf(ChatPage chat) throws InterruptedException {
    int number = serverOf(chat, 0);
    servers.kill(number);
    return number;
  }
}

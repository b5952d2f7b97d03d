package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

@Tag("browser")
final class WebPageRenameIT {
  @Test
  void draftsAndLinksFollowARenameButNotAReusedName() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient operator = servers.operator(1)) {
      URI address = URI.create(WebPageIT.address(servers, 1));
      ChatPage anna = new ChatPage(browsers.open(browsers.phone(), address.toString()));
      Page page = anna.page();
      anna.createAccount("anna");
      operator.ok("SET_ADMINISTRATOR", "{'username':'anna'}");
      page.navigate(address.resolve("/#/general").toString());
      anna.textbox("Message").fill("first");
      anna.button("Send").tap();
      anna.seesConfirmed("first");
      anna.textbox("Message").fill("a draft");

      page.navigate(address.resolve("/#/general/about").toString());
      anna.textbox("Room name").fill("Ops Team");
      anna.button("Rename").tap();
      assertThat(page.locator(".toast")).containsText("ops-team");
      screenshot(page, "rename-rejected");
      anna.textbox("Room name").tap();
      anna.textbox("Room name").fill("lobby");
      anna.button("Rename").scrollIntoViewIfNeeded();
      anna.button("Rename").tap();
      assertThat(page).hasURL(Pattern.compile("#/lobby/about$"));
      assertEquals(0, page.locator(".toast").count());
      page.navigate(address.resolve("/#/-/admin/people/anna").toString());
      anna.textbox("Account name").fill("anna.berg");
      anna.button("Rename").tap();
      assertThat(page).hasURL(Pattern.compile("people/anna.berg$"));
      page.navigate(address.resolve("/#/general/1").toString());
      assertThat(page).hasURL(Pattern.compile("#/lobby/1$"));
      assertThat(anna.log()).containsText("anna.berg");
      assertThat(anna.textbox("Message")).hasValue("a draft");

      operator.ok("REMOVE_ROOM", "{'room':'#lobby'}");
      page.getByText("There is no room #lobby").waitFor();
      try (RawClient bob = RawClient.connect(servers.clientPort(1))) {
        String login = "{'username':'bob','password':'correct horse'}";
        bob.ok("REGISTER", login);
        bob.ok("LOGIN", login);
        bob.ok("CREATE_GROUP", "{'room':'#lobby','title':'','usernames':['anna']}");
        bob.ok("SEND", "{'to':'#lobby','text':'unrelated'}");
      }
      page.reload();
      page.getByText("to an earlier room").waitFor();
      assertThat(page).hasURL(Pattern.compile("#/lobby$"));

      // The service worker opens a notification's message in this tab, or in a new window.
      Pattern message = Pattern.compile("#/lobby/1\\?in=(?!now)\\w+$");
      page.evaluate(
          "navigator.serviceWorker.dispatchEvent(new MessageEvent('message', { data: { address: '/#/lobby/1' } }))");
      assertThat(page).hasURL(message);
      page.navigate("about:blank");
      page.navigate(address.resolve("/#/lobby/1?in=now").toString());
      assertThat(page).hasURL(message);
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  @Test
  void aRenameLeavesTheFocusAndTheCaretWhereTheUserTypes() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient operator = servers.operator(1)) {
      ChatPage anna =
          new ChatPage(browsers.open(browsers.visitor(), WebPageIT.address(servers, 1)));
      Page page = anna.page();
      anna.createAccount("anna");
      anna.go("general");
      anna.say("first");
      anna.seesConfirmed("first");

      anna.textbox("Message").press("ArrowUp");
      page.keyboard().type(" ad");
      page.keyboard().press("ArrowLeft");
      renameRoom(operator, page, "general", "lobby");
      page.keyboard().type("n");
      operator.ok("RENAME_ACCOUNT", "{'username':'anna','name':'berg'}");
      assertThat(anna.log()).containsText("berg");
      page.keyboard().press("End");
      page.keyboard().type(" last\n");
      anna.sees("first and last edited");
      assertThat(anna.log().locator("[data-seq]")).hasCount(1);

      anna.go("lobby/thread/1");
      String room = "lobby";
      for (String box : List.of("Reply", "Message")) {
        anna.textbox(box).click();
        page.keyboard().type("before");
        renameRoom(operator, page, room, room + "2");
        room += "2";
        assertThat(anna.textbox(box)).isFocused();
        page.keyboard().type(" after");
        assertThat(anna.textbox(box)).hasValue("before after");
      }
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  @Test
  void aPageThatWasOfflineDuringAnErasureDropsTheNameAndTheReactions() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient operator = servers.operator(1);
        RawClient vera = RawClient.connect(servers.clientPort(1))) {
      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(
          """
          const send = WebSocket.prototype.send;
          WebSocket.prototype.send = function (data) {
            window.socket = this;
            if (window.isOffline) this.close();
            else send.call(this, data);
          };
          """);
      ChatPage anna = new ChatPage(browsers.open(visitor, WebPageIT.address(servers, 1)));
      anna.createAccount("anna");
      anna.go("general");
      anna.say("first");
      anna.seesConfirmed("first");
      String login = "{'username':'vera','password':'correct horse'}";
      vera.ok("REGISTER", login);
      vera.ok("LOGIN", login);
      vera.ok("JOIN_ROOM", "{'room':'#general'}");
      vera.ok("REACT", "{'conversation':'#general','seq':1,'emoji':'🦆'}");
      vera.ok("SEND", "{'to':'#general','text':'second'}");
      anna.seesConfirmed("second");
      assertThat(anna.log()).containsText("🦆");

      anna.page().evaluate("window.isOffline = true; socket.close()");
      operator.ok("REMOVE_ACCOUNT", "{'username':'vera'}");
      JsonNode step = operator.ok("REMOVE_MESSAGES", "{'username':'vera'}");
      while (step.has("next")) {
        step =
            operator.ok(
                "REMOVE_MESSAGES", "{'username':'vera','after':%s}".formatted(step.get("next")));
      }
      anna.page().evaluate("window.isOffline = false");
      anna.page()
          .waitForFunction("() => !/vera|🦆/.test(document.querySelector('.app').textContent)");
      anna.sees("first");
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private static void renameRoom(RawClient operator, Page page, String old, String name)
      throws IOException {
    operator.ok("RENAME_ANY_ROOM", "{'room':'#%s','name':'#%s'}".formatted(old, name));
    assertThat(page.locator(".head h1")).hasText("#" + name);
  }

  private static void screenshot(Page page, String name) {
    page.screenshot(
        new Page.ScreenshotOptions().setPath(Path.of("target", "screens", name + ".png")));
  }
}

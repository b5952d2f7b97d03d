package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.FilePayload;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks that the web client keeps nothing of a deleted message, or of a session that has ended.
@Tag("browser")
final class WebPageLeftoversIT {
  private static final String PIXEL =
      "R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7"; // a GIF

  private static final String IMAGES_ARE_LOADED =
      "() => [...document.querySelectorAll('.image, .enlarged')].every(it => it.querySelector('img')?.naturalWidth > 0)";

  private ChatPage ann;
  private Page page;
  private RawClient bob;
  private RawClient phone;

  @Test
  void deletedTextAndEndedSessionsLeaveNothingOnThePage() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient other = RawClient.connect(servers.clientPort(1));
        RawClient own = RawClient.connect(servers.clientPort(1))) {
      bob = other;
      phone = own;
      bob.ok("REGISTER", TestServers.credentials("bob"));
      bob.ok("LOGIN", TestServers.credentials("bob"));
      page = browsers.open(browsers.visitor(), WebPageIT.address(servers, 1));
      ann = new ChatPage(page);
      ann.createAccount("ann");
      ann.enterRoom("#hideout");
      bob.ok("JOIN_ROOM", "{'room':'#hideout'}");
      phone.ok("LOGIN", "{'username':'ann','password':'%s'}".formatted(ChatPage.PASSWORD));

      followsTheMessage(() -> ann.button("Saved messages").click());
      followsTheMessage(() -> ann.go("search/salary"));
      followsTheMessage(() -> ann.go("-/mentions"));
      followsTheMessage(() -> ann.go("hideout/pins"));
      followsTheMessage(() -> choose("salary", "Delete for me"));

      bob.ok("SEND", "{'to':'#hideout','text':'private words'}");
      phone.ok("SAVE", "{'conversation':'#hideout','seq':6}");
      ann.textbox("Message").waitFor();
      page.locator("input[type=file]")
          .first()
          .setInputFiles(new FilePayload("dot.gif", "", Base64.getDecoder().decode(PIXEL)));
      ann.say("a picture");
      ann.seesConfirmed("a picture");
      List<Runnable> overlays =
          List.of(
              () -> ann.button("Saved messages").click(),
              () -> ann.button("Settings of ann").click(),
              () -> ann.button("Go to or search (Ctrl+K)").click(),
              () -> ann.button("Join a room").click(),
              () -> ann.button("Write to somebody").click(),
              () -> ann.log().locator(".name-button").first().click(),
              () -> ann.log().getByTitle("dot.gif").click(),
              () -> ann.button("Emoji").click(),
              () -> choose("private words", "Delete for me"));
      for (Runnable open : overlays) {
        closesWithTheSession(open);
      }
      theNextUserSeesNoAddress();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  /// Opens a view that has its own copy of a message, which is then edited and deleted.
  private void followsTheMessage(Runnable open) throws IOException {
    long seq = bob.ok("SEND", "{'to':'#hideout','text':'@ann salary 111'}").path("seq").asLong();
    String message = "{'conversation':'#hideout','seq':" + seq;
    phone.ok("PIN", "{'room':'#hideout','seq':%d}".formatted(seq));
    phone.ok("SAVE", message + "}");
    open.run();
    Locator card = page.locator(".card");
    assertThat(card).containsText("salary 111");
    bob.ok("EDIT", message + ",'text':'@ann salary 222'}");
    assertThat(card).containsText("salary 222");
    bob.ok("DELETE", message + "}");
    assertThat(page.locator("body")).not().containsText("salary 222");
    assertThat(page.locator("body")).not().containsText("salary 111");
    page.keyboard().press("Escape");
    ann.go("hideout");
  }

  private void closesWithTheSession(Runnable open) throws IOException {
    ann.sees("private words");
    ann.seesConfirmed("a picture");
    open.run();
    page.getByRole(AriaRole.DIALOG).waitFor();
    page.waitForFunction(IMAGES_ARE_LOADED); // Their links end with the session.
    endSessionOfThePage();
    assertThat(page.getByRole(AriaRole.DIALOG)).hasCount(0);
    assertThat(page.locator("body")).not().containsText("private words");
    assertFalse((page.url() + page.title()).contains("hideout"), page.url() + page.title());
    signIn("ann", ChatPage.PASSWORD);
  }

  private void theNextUserSeesNoAddress() throws IOException {
    ann.sees("private words");
    ann.go("search/salary");
    ann.button("Settings of ann").click();
    ann.button("Sign out an unknown program").first().waitFor();
    ann.button("Sign out").click();
    bob.ok("REGISTER", "{'username':'cat','password':'%s'}".formatted(ChatPage.PASSWORD));
    signIn("cat", ChatPage.PASSWORD);
    ann.button("Settings of cat").waitFor();
    page.goBack();
    page.waitForFunction("() => !/hideout|salary/.test(location.hash)");
    assertThat(page.locator("body")).not().containsText("hideout");
  }

  private void endSessionOfThePage() {
    Awaitility.await()
        .until(() -> {
          for (var session : phone.ok("SESSIONS", "{}").path("sessions")) {
            if (session.path("client").asString().startsWith("web page")) {
              phone.ok("END_SESSION", "{'session':%s}".formatted(session.path("session")));
              return true;
            }
          }
          return false; // A new session is listed after a moment.
        });
    ann.textbox("Password").waitFor();
  }

  private void signIn(String name, String password) {
    ann.textbox("Name").fill(name);
    ann.textbox("Password").fill(password);
    ann.button("Sign in").click();
  }

  private void choose(String text, String item) {
    Locator row = ann.log().locator("article", new Locator.LocatorOptions().setHasText(text));
    page.mouse().move(0, 0);
    row.focus(); // Unlike the pointer, the focus keeps the toolbar open if the row moves.
    row.getByLabel("More").click();
    page.getByRole(AriaRole.MENU).getByText(item).click();
  }
}

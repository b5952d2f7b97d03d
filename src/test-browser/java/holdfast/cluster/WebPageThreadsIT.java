package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Threads, badges and notifications on bob's phone, while ann writes through the protocol. The
/// steps share one server and one browser. `unread.test.js` tests the counts in depth.
@Tag("browser")
final class WebPageThreadsIT {
  /// Records the text and the address of each notification.
  private static final String RECORD_NOTIFICATIONS =
      """
      window.notified = [];
      const record = options => void notified.push(`${options.body} ${options.data.address}`);
      window.Notification = Object.assign(function (_, options) { record(options); }, {
        permission: 'default',
        requestPermission: async () => (Notification.permission = 'granted'),
      });
      ServiceWorkerRegistration.prototype.showNotification = async (_, options) => record(options);
      ServiceWorkerContainer.prototype.register = () => Promise.reject(new DOMException('', 'SecurityError'));
      """;

  private static final String TOOLBAR_OVERLAP_PX =
      """
      () => {
        const [a, b] = ['.toolbar', '.replies'].map(name => document.querySelector(name).getBoundingClientRect());
        return Math.max(0, Math.floor(Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top)));
      }\
      """;

  private ChatPage bob;
  private RawClient ann;

  @Test
  void repliesStayInTheirThreadAndBadgesAndNotificationsAgree() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient client = RawClient.connect(servers.clientPort(1))) {
      ann = client;
      ann.ok("REGISTER", TestServers.credentials("carol"));
      ann.ok("REGISTER", TestServers.credentials("ann"));
      ann.ok("LOGIN", TestServers.credentials("ann"));
      BrowserContext phone = browsers.phone();
      phone.addInitScript(RECORD_NOTIFICATIONS);
      bob = new ChatPage(browsers.open(phone, WebPageIT.address(servers, 1)));
      bob.createAccount("bob");
      bob.enterRoom("#town");
      ann.ok("JOIN_ROOM", "{'room':'#town'}");
      send("Message", "who has the key?");
      bob.seesConfirmed("who has the key?");
      link("Back to the list").tap();
      link("#town$").waitFor();

      theRoomShowsOnlyTheRootOfAnUnreadThread();
      readingTheThreadClearsEveryBadge();
      aNotificationShowsItsMessageAndLeadsToItsThread();
      aMentionOfANonMemberOffersAnInvitation();
      // At this point no divider separates the root from the next message.
      theToolbarLeavesTheLinkFree();
      aQuoteFollowsItsMessage();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void theRoomShowsOnlyTheRootOfAnUnreadThread() throws IOException {
    for (int i = 1; i <= 7; i++) {
      ann.ok("SEND", "{'to':'#town','text':'answer %d','reply_to':1}".formatted(i));
    }
    ann.ok("SEND", "{'to':'#town','text':'lunch?'}");
    link("#town, 8 unread, 7 mentioning you").tap();
    link("7 replies 7 unread").waitFor();
    assertThat(bob.log().locator(".text")).hasText(new String[] {"who has the key?", "lunch?"});
    assertThat(bob.page()).hasTitle(Pattern.compile("^\\(7\\) "));
    assertEquals("", WebPageIT.findings(bob.page()), "an unread thread");
    bob.button("Turn on").tap();
    assertThat(bob.button("Turn on")).hasCount(0);
    theToolbarLeavesTheLinkFree();
  }

  private void theToolbarLeavesTheLinkFree() {
    for (String text : List.of("who has the key?", "lunch?")) {
      Locator message =
          bob.log().locator(".message", new Locator.LocatorOptions().setHasText(text)).first();
      message.focus();
      message.locator(".toolbar").waitFor();
      assertEquals(0, bob.page().evaluate(TOOLBAR_OVERLAP_PX), text);
    }
  }

  private void readingTheThreadClearsEveryBadge() {
    link("7 replies").tap();
    bob.page().getByText("answer 7").waitFor();
    bob.page().locator(".thread .new-line + [data-seq='2']").waitFor();
    assertThat(bob.page()).hasTitle(Pattern.compile("^#town"));
    bob.page().getByLabel("Also send to the room").check();
    send("Reply", "found it");
    bob.page().locator(".thread [data-seq='10']").waitFor();
    assertThat(bob.page().getByLabel("Also send to the room")).not().isChecked();
    bob.button("Close").tap();
    assertThat(bob.log().locator(".text"))
        .hasText(new String[] {"who has the key?", "lunch?", "found it"});
    bob.page().waitForFunction("() => !document.querySelector('.sidebar .count')");
    assertThat(bob.page().locator(".thread")).hasCount(0);
    // Closing the thread has left no history entry.
    bob.page().goBack();
    link("#town$").waitFor();
  }

  private void aNotificationShowsItsMessageAndLeadsToItsThread() throws IOException {
    ann.send("SEND", "{'to':'#town','text':'where?','reply_to':10}");
    ann.ok("SEND", "{'to':'#town','text':'a picture of my cat'}");
    bob.page().waitForFunction("() => notified.length > 0");
    assertEquals(List.of("where? /#/town/thread/1/11"), bob.page().evaluate("() => notified"));
    // A push notification, like an old link, names only the message.
    bob.page().evaluate("() => { location.hash = '#/town/11'; }");
    assertThat(bob.page().locator(".thread .message.target .text")).hasText("where?");
    assertThat(bob.page().locator(".thread .toolbar")).hasCount(0);
    bob.page().locator(".thread .message.target .text").tap();
    bob.page().locator(".thread .toolbar").waitFor();
    bob.button("Close").tap();
  }

  private void aMentionOfANonMemberOffersAnInvitation() throws IOException {
    send("Message", "@carol, please come");
    bob.log().getByText("is not in this room").waitFor();
    bob.button("Invite carol").tap();
    bob.log().getByText("Invited.").waitFor();
    ann.ok("LOGIN", TestServers.credentials("carol"));
    assertEquals("#town", ann.ok("CONVERSATIONS", "{}").at("/invited/0").asString());
  }

  private void aQuoteFollowsItsMessage() throws IOException {
    ann.ok("LOGIN", TestServers.credentials("ann"));
    ann.ok("SEND", "{'to':'#town','text':'see above','reply_to':2,'broadcast':true}");
    Locator quote = bob.log().locator(".quote").last();
    assertThat(quote).containsText("answer 1");
    ann.ok("DELETE", "{'conversation':'#town','seq':2,'for':'everyone'}");
    assertThat(quote).containsText("Deleted message");
  }

  private void send(String box, String text) {
    bob.textbox(box).fill(text);
    bob.button("Send").last().click();
  }

  private Locator link(String start) {
    return bob.page()
        .getByRole(
            AriaRole.LINK, new Page.GetByRoleOptions().setName(Pattern.compile("^" + start)));
  }
}

package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Threads, mentions, read marks and Markdown, between alice on a phone and bob at a desk. The
/// steps share one cluster and one browser, because starting them takes most of the time.
@Tag("browser")
final class WebPageTeamIT {
  /// Simulates Chrome on Android with a server whose certificate it does not trust.
  private static final String ANDROID =
      """
      window.Notification = new Proxy(Notification, { construct() { throw new TypeError('Illegal constructor.'); } });
      ServiceWorkerContainer.prototype.register = () => Promise.reject(new DOMException('certificate', 'SecurityError'));
      """;

  private static final String AN_HOUR_PASSES =
      "() => { const now = Date.now; Date.now = () => now() + 3600e3; }";

  private static final String READ_SEQ =
      "async () => (await import(new URL('ui/client.js', document.querySelector('script[type=module]').src))).client.state.conversations.find(one => one.name === '#town').readSeq";

  /// Longer than the page waits before it marks a message as read.
  private static final double READ_DELAY_MS = 1_000;

  private ChatPage alice;
  private ChatPage bob;

  @Test
  void noUserMissesAMessageAddressedToThem() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(3);
        Browsers browsers = Browsers.start()) {
      int primary = servers.awaitPrimary();
      BrowserContext phone = browsers.phone();
      phone.grantPermissions(List.of("notifications"));
      phone.addInitScript(ANDROID);
      alice = new ChatPage(browsers.open(phone, WebPageIT.address(servers, primary)));
      alice.createAccount("alice");
      String other = WebPageIT.address(servers, primary % 3 + 1);
      bob = new ChatPage(browsers.open(browsers.visitor(), other));
      bob.createAccount("bob");
      settingsPromiseNothingThatThePhoneCannotDo();
      alice.enterRoom("#town");
      bob.enterRoom("#town");
      markdownAndEmojiArrive();
      escapeBelongsToTheInputMethod();
      aReplyLeadsToItsThread();
      servers.kill(primary);
      theThreadGoesOnAndCanBeMuted();
      anUnseenMentionStaysUnread();
      aConversationIsMarkedAsUnread();
      anIdlePageReadsNothing();
      searchFindsBySender();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void settingsPromiseNothingThatThePhoneCannotDo() {
    alice.button("Settings of alice").tap();
    alice.page().getByLabel("On this device").tap(); // It switches itself off again.
    alice.page().getByText("This device cannot show notifications.").waitFor();
    alice.button("Close").tap();
  }

  private void markdownAndEmojiArrive() {
    List<String> fetched = new ArrayList<>();
    bob.page().onRequest(request -> fetched.add(request.url()));
    send(
        alice,
        "Message",
        "> *ship* it\n- [the plan](https://example.org/a)\n- <b>x</b>\n:tada: @bob, not @eve or `@bob`");
    Locator text = bob.log().locator(".text");
    assertThat(text.locator("blockquote strong")).hasText("ship");
    assertThat(text.locator("li")).hasText(new String[] {"the plan (example.org)", "<b>x</b>"});
    assertThat(text).containsText("🎉");
    assertThat(text.locator(".mention")).hasText(new String[] {"@bob"});
    assertEquals(List.of(), fetched.stream().filter(url -> url.endsWith("/emoji.json")).toList());

    react("👩🏿‍🚀").press("Enter");
    Locator search = react("vulcan");
    bob.page().getByLabel("Skin tone").selectOption("✋🏽");
    bob.button("vulcan salute").waitFor();
    search.press("ArrowDown");
    bob.page().keyboard().press("Enter");
    assertThat(alice.log().locator(".reaction")).containsText(new String[] {"👩🏿‍🚀", "🖖🏽"});
    alice.button("Emoji").tap();
    alice.button("People & Body").tap();
    assertEquals("", WebPageIT.findings(alice.page()), "the picker");
    alice.button("waving hand").tap();
    assertThat(alice.textbox("Message")).hasValue("👋");
  }

  private Locator react(String query) {
    bob.log().locator(".text").hover();
    bob.button("React").click();
    Locator search = bob.page().getByRole(AriaRole.SEARCHBOX);
    search.fill(query);
    // The list is loaded on demand.
    bob.page().locator(".emoji-grid[aria-label=Results] button").first().waitFor();
    return search;
  }

  private void escapeBelongsToTheInputMethod() {
    bob.say("first");
    alice.sees("first");
    bob.seesConfirmed("first");
    bob.textbox("Message").press("ArrowUp");
    Locator box = bob.textbox("Edited text");
    box.fill("second");
    box.evaluate(
        "box => box.dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape', isComposing: true, bubbles: true }))");
    box.press("Enter");
    assertThat(alice.log()).containsText("second edited");
  }

  private void aReplyLeadsToItsThread() {
    send(alice, "Message", "who has the key?");
    bob.log().getByText("who has the key?").hover();
    link(alice, "Back to the list").tap();
    bob.button("Reply").click();
    assertThat(bob.textbox("Reply")).isFocused();
    send(bob, "Reply", "I have it");
    link(alice, "Mentions and replies, 1 unread").waitFor();
    link(alice, "Mentions and replies, 1 unread").tap();
    link(alice, "New bob replied in #town").tap();
    assertThat(inThread(alice)).hasText(new String[] {"who has the key?", "I have it"});
    assertThat(alice.textbox("Message")).isHidden();
  }

  private void theThreadGoesOnAndCanBeMuted() throws InterruptedException {
    send(alice, "Reply", "thanks");
    link(bob, "2 replies from alice, bob").waitFor();
    assertThat(inThread(bob)).hasText(new String[] {"who has the key?", "I have it", "thanks"});
    alice.button("Mute this thread").tap();
    alice.page().getByText("Muted:").waitFor();
    send(bob, "Reply", "any time");
    assertThat(inThread(alice)).hasCount(4);
    assertEquals("", WebPageIT.findings(bob.page()), "a thread");
    bob.textbox("Reply").press("Escape");
    assertThat(bob.textbox("Message")).isFocused();
    alice.button("Close").tap();
    link(alice, "3 replies from bob, alice").waitFor();
    assertThat(alice.log().getByText("I have it")).hasCount(0);
    awaitRead(alice, 6);
    link(alice, "Back to the list").tap();
    link(alice, "Mentions and replies$").waitFor();
  }

  private void anUnseenMentionStaysUnread() throws InterruptedException {
    bob.say("@channel the shop is down");
    for (int i = 0; i < 4; i++) {
      bob.say("chatter\n".repeat(12));
    }
    bob.say("the end");
    link(alice, "#town, 6 unread, 1 mentioning you").waitFor();
    // A link to the last message, and then a jump to the end, skip the mention.
    alice.page().evaluate("() => { location.hash = '#/town/12'; }");
    assertThat(alice.log().getByText("the end")).isInViewport();
    alice.log().evaluate("it => it.scrollBy(0, -60)");
    alice.button("6 new messages").tap();
    awaitRead(alice, 12);
    link(alice, "Back to the list").tap();
    link(alice, "#town, 1 unread, 1 mentioning you").waitFor();
    link(alice, "Mentions and replies, 1 unread").tap();
    assertThat(alice.page().locator(".result .text"))
        .hasText(new String[] {"@channel the shop is down", "I have it"});
    alice.button("Mark all as read").tap();
    link(alice, "Back to the list").tap();
    link(alice, "Mentions and replies$").waitFor();
  }

  private void aConversationIsMarkedAsUnread() {
    link(alice, "#town").tap();
    alice.log().getByText("the end").tap();
    alice.button("More").tap();
    alice.page().getByText("Mark as unread").tap();
    link(alice, "Back to the list").tap();
    link(alice, "#town, 1 unread").tap();
    alice.log().getByText("New since").waitFor();
    // The mark goes once the message has been on the screen.
    assertThat(alice.page().locator(".sidebar .count")).hasCount(0);
    link(alice, "Back to the list").tap();
    link(alice, "#town$").waitFor();
  }

  private void anIdlePageReadsNothing() {
    alice.page().evaluate("() => { location.hash = '#/@bob'; }");
    send(alice, "Message", "lunch?");
    link(bob, "alice, 1 unread").click();
    alice.log().locator(".read-mark").waitFor();
    bob.page().evaluate(AN_HOUR_PASSES);
    send(alice, "Message", "are you there?");
    bob.sees("are you there?");
    bob.page().waitForTimeout(READ_DELAY_MS);
    Locator read = alice.log().locator(".message:has(.read-mark) .text");
    assertThat(read).hasText("lunch?");
    bob.page().keyboard().press("Shift");
    assertThat(read).hasText("are you there?");
  }

  private void searchFindsBySender() {
    bob.page().evaluate("() => { location.hash = '#/search/'; }");
    bob.page().getByRole(AriaRole.SEARCHBOX).fill("the in:#town from:al");
    bob.button("alice").click();
    assertThat(bob.page().locator(".result .text"))
        .hasText(new Pattern[] {Pattern.compile("the key"), Pattern.compile("the plan")});
  }

  /// Waits until the page has marked #town as read up to `seq`. Leaving earlier would cancel that.
  private static void awaitRead(ChatPage chat, int seq) throws InterruptedException {
    ServerProcesses.await("the read mark", () -> chat.page().evaluate(READ_SEQ).equals(seq));
  }

  private static void send(ChatPage chat, String box, String text) {
    chat.textbox(box).fill(text);
    chat.button("Send").last().click();
  }

  private static Locator inThread(ChatPage chat) {
    return chat.page()
        .getByRole(AriaRole.LOG, new Page.GetByRoleOptions().setName("Thread"))
        .locator(".text");
  }

  private static Locator link(ChatPage chat, String start) {
    return chat.page()
        .getByRole(
            AriaRole.LINK, new Page.GetByRoleOptions().setName(Pattern.compile("^" + start)));
  }
}

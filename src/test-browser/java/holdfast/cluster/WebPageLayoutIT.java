package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.FilePayload;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests that changes of layout neither move the conversation nor hide a control, on a phone that
/// behaves like an iPhone. The tests share one server and one browser.
@Tag("browser")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class WebPageLayoutIT {
  /// Removes CSS `field-sizing`, and adds `keyboard(height, top)`, which leaves only that part of
  /// the page visible. As on iOS, the page keeps its size.
  private static final String LIKE_IOS =
      """
      const supports = CSS.supports;
      CSS.supports = (...query) => query[0] !== 'field-sizing' && supports(...query);
      const sheet = new CSSStyleSheet();
      sheet.replaceSync('textarea { field-sizing: fixed !important; }');
      document.adoptedStyleSheets = [sheet];
      window.keyboard = (height, top = 0) => {
        Object.defineProperty(visualViewport, 'height', { value: height, configurable: true });
        Object.defineProperty(visualViewport, 'offsetTop', { value: top, configurable: true });
        visualViewport.dispatchEvent(new Event('resize'));
      };
      """;

  /// Returns whether all of an element is above the keyboard, and its centre is not covered.
  private static final String IS_UNCOVERED =
      """
      it => {
        const { top, bottom, left, right } = it.getBoundingClientRect();
        return top >= visualViewport.offsetTop - 1 && bottom <= visualViewport.offsetTop + visualViewport.height + 1
          && it.contains(document.elementFromPoint((left + right) / 2, (top + bottom) / 2));
      }\
      """;

  /// Replaces a tall banner by a taller one within one frame, with a layout in between.
  private static final String SWAP_BANNER =
      """
      log => {
        const banner = log.parentElement.insertAdjacentElement('beforebegin', document.createElement('p'));
        banner.style.flex = '0 0 100px';
        requestAnimationFrame(() => setTimeout(() => {
          banner.style.flex = '0';
          void log.scrollTop;
          banner.style.flex = '0 0 110px';
        }));
        return new Promise(done => log.addEventListener('scroll', () => banner.style.flexBasis === '110px' && done()));
      }\
      """;

  private static final String TWO_FRAMES =
      "() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))";

  private static final int MESSAGES = 30;

  private ServerProcesses servers;
  private Browsers browsers;
  private RawClient ann;

  /// A second device of the user whose page is tested.
  private RawClient user;

  private ChatPage chat;
  private Page page;
  private String room;
  private int users;

  @BeforeAll
  void start() throws Exception {
    servers = WebPageIT.cluster(1);
    browsers = Browsers.start();
    ann = RawClient.connect(servers.clientPort(1));
    ann.ok("REGISTER", TestServers.credentials("ann"));
    ann.ok("LOGIN", TestServers.credentials("ann"));
  }

  @AfterEach
  void closeVisitors() throws IOException {
    user.close();
    List<String> problems = browsers.problems();
    browsers.reset();
    assertEquals(List.of(), problems);
  }

  @AfterAll
  void stop() throws IOException {
    ann.close();
    browsers.close();
    servers.passed();
    servers.close();
  }

  @ParameterizedTest(name = "in a thread: {0}")
  @ValueSource(booleans = {false, true})
  void onlyTheUsersScrollingEndsFollowing(boolean inThread) throws Exception {
    Locator view = openFullList(inThread);
    Locator log = view.locator(".log");
    Locator box = view.locator(".composer textarea");
    box.pressSequentially("1\n2\n3\n4\n5\n6\nthe end");
    assertFollows(view, "a growing message box");
    if (inThread) {
      view.getByText("after a growing").first().tap();
      chat.button("Reply").tap();
      view.locator(".replying").waitFor();
      assertFollows(view, "the reply bar");
    }
    view.locator("input[multiple]")
        .setInputFiles(new FilePayload("notes.txt", "text/plain", new byte[] {'a'}));
    view.locator(".tray").waitFor();
    assertFollows(view, "an attachment");
    view.locator(".send").tap();
    view.locator("[data-seq] .file").waitFor();
    assertFollows(view, "sending");
    page.evaluate("keyboard(364)");
    assertFollows(view, "the keyboard");
    box.fill("taller than the list\n".repeat(12));
    view.locator(".send").tap();
    view.locator("[data-seq]").getByText("taller than the list").waitFor();
    assertFollows(view, "a tall message of the user");
    page.evaluate("keyboard(640)");
    page.setViewportSize(640, 360);
    assertFollows(view, "turning the phone");
    page.setViewportSize(360, 640);
    assertFollows(view, "turning it back");
    log.evaluate(SWAP_BANNER);
    assertFollows(view, "a banner");

    box.fill("1\n2\n3\n4\n5\n6\n");
    page.evaluate(TWO_FRAMES);
    Object top = log.evaluate("it => (it.scrollTop -= 60, it.scrollTop)");
    assertThat(view.locator(".to-newest")).isVisible();
    box.pressSequentially("7\n8");
    annWrites(inThread, "not followed");
    view.getByText("not followed").first().waitFor();
    page.evaluate(TWO_FRAMES);
    assertEquals(top, log.evaluate("it => it.scrollTop"));
  }

  @Test
  void theEditBoxStaysAboveTheKeyboardAndFollowingResumes() throws Exception {
    Locator view = openFullList(false);
    chat.textbox("Message").fill("a typo");
    chat.button("Send").tap();
    chat.seesConfirmed("a typo");
    for (int i = 0; i < 8; i++) {
      assertFollows(view, "message " + i);
    }
    chat.log().getByText("a typo").tap();
    chat.button("Edit").tap();
    assertThat(chat.textbox("Edited text")).isFocused();
    page.evaluate("keyboard(364)");
    assertUncovered(chat.textbox("Edited text"));
    chat.button("Cancel").tap();
    assertFollows(view, "an edit");
  }

  @Test
  void overlaysStayAboveTheKeyboard() throws Exception {
    openFullList(false);
    page.evaluate("keyboard(300)");
    chat.textbox("Message").fill("1\n2\n3\n4\n5\n6\n:sm");
    assertUncovered(page.getByRole(AriaRole.LISTBOX));
    assertUncovered(page.getByRole(AriaRole.OPTION).first());
    assertUncovered(chat.textbox("Message"));
    chat.textbox("Message").fill("");
    chat.log().locator(".text").last().tap();
    chat.button("More").tap();
    assertUncovered(page.locator(".popup"));
    page.keyboard().press("Escape");
    chat.button("Emoji").tap();
    assertUncovered(page.locator(".popup"));
    page.keyboard().press("Escape");

    page.locator(".back").tap();
    for (String button :
        List.of(
            "Go to or search (Ctrl+K)",
            "Join a room",
            "Write to somebody",
            "Settings of user" + users)) {
      page.evaluate("keyboard(640)");
      chat.button(button).tap();
      Locator field = page.locator("dialog .input:visible").last();
      field.focus();
      // iOS may also move the visible part down.
      for (int top : List.of(0, 200)) {
        page.evaluate("top => keyboard(364, top)", top);
        assertUncovered(page.locator("dialog"));
        assertUncovered(field);
      }
      page.keyboard().press("Escape");
    }
  }

  /// Opens a new room or a thread in it on a new user's phone, at the end of several screens of
  /// messages. Returns the element that contains the list and its message box.
  private Locator openFullList(boolean inThread) throws Exception {
    room = "#room" + ++users;
    BrowserContext phone = browsers.phone();
    phone.addInitScript(LIKE_IOS);
    chat = new ChatPage(browsers.open(phone, WebPageIT.address(servers, 1)));
    page = chat.page();
    chat.createAccount("user" + users);
    chat.enterRoom(room);
    ann.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
    user = RawClient.connect(servers.clientPort(1));
    user.ok("LOGIN", "{'username':'user%d','password':'%s'}".formatted(users, ChatPage.PASSWORD));
    annWrites(false, "the root");
    if (inThread) {
      awaitAllRead();
      annWrites(true, "a reply");
      page.locator(".replies").tap();
    }
    Locator view = page.locator(inThread ? ".thread" : "main");
    for (int i = 0; i < MESSAGES; i++) {
      annWrites(inThread, "filler");
    }
    assertThat(view.locator(".text").getByText("filler")).hasCount(MESSAGES);
    view.locator(".log").evaluate("it => it.scrollTo(0, it.scrollHeight)");
    assertFollows(view, "scrolling to the end");
    return view;
  }

  /// Checks that a message that arrives after `change` is shown, and waits until it is read.
  private void assertFollows(Locator view, String change) throws Exception {
    page.evaluate(TWO_FRAMES);
    annWrites(page.locator(".thread").count() > 0, "after " + change);
    Locator message = view.locator(".text").getByText("after " + change);
    assertUncovered(message);
    assertTrue(view.locator(".to-newest").isHidden(), change);
    awaitAllRead();
  }

  /// Asks the server, because the sidebar counts a reply only after it has reloaded the mentions.
  private void awaitAllRead() throws Exception {
    ServerProcesses.await(
        "all messages are read",
        () ->
            user.ok("MENTIONS", "{}").path("unread").asInt() == 0
                && user.ok("CONVERSATIONS", "{'timeline':true}").findValues("unread_seqs").stream()
                    .allMatch(JsonNode::isEmpty));
  }

  private void assertUncovered(Locator element) {
    page.evaluate(TWO_FRAMES);
    page.waitForFunction(IS_UNCOVERED, element.elementHandle());
  }

  private void annWrites(boolean inThread, String text) throws IOException {
    ann.ok(
        "SEND", "{'to':'%s','text':'%s'%s}".formatted(room, text, inThread ? ",'reply_to':1" : ""));
  }
}

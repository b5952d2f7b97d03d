package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ScreenshotAnimations;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Checks that unsent text stays on the screen, and arrives once where it was written. The random
/// steps are a sample of those in `unsent.test.js`. Screenshots go to `target/screens`.
@Tag("browser")
final class WebPageUnsentIT {
  private static final int STEPS = 24;

  /// While `sessionStorage.stalled` is set, sockets keep their frames. `resume()` delivers them.
  private static final String NETWORK =
      """
      {
        const held = [];
        const send = WebSocket.prototype.send;
        WebSocket.prototype.send = function (data) {
          if (sessionStorage.stalled) held.push(() => this.readyState === 1 && send.call(this, data));
          else send.call(this, data);
        };
        window.resume = () => {
          delete sessionStorage.stalled;
          held.splice(0).forEach(deliver => deliver());
        };
      }\
      """;

  /// A message box, what it holds, and the messages that it has sent.
  private static final class Box {
    final String address;
    final String label;
    final List<String> sent = new ArrayList<>();
    String draft = "";

    Box(String address, String label) {
      this.address = address;
      this.label = label;
    }
  }

  private final Box room = new Box("town", "Message");
  private final Box thread = new Box("town/thread/1", "Reply");
  private final Box direct = new Box("@bob", "Message");

  private ChatPage ann;
  private Page page;
  private RawClient bob;

  @Test
  void unsentTextIsNeverLost() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient other = RawClient.connect(servers.clientPort(1))) {
      bob = other;
      bob.ok("REGISTER", TestServers.credentials("bob"));
      bob.ok("LOGIN", TestServers.credentials("bob"));
      bob.ok("CREATE_ROOM", "{'room':'#town'}");
      bob.ok("SEND", "{'to':'#town','text':'where is the key?'}");
      var visitor = browsers.visitor();
      visitor.addInitScript(NETWORK);
      page = browsers.open(visitor, WebPageIT.address(servers, 1));
      ann = new ChatPage(page);
      ann.createAccount("ann");
      ann.enterRoom("#town");
      bob.ok("SEND", "{'to':'@ann','text':'lunch?'}");

      aCompletionIsUndone();
      altUpLeavesTheConversation();
      randomSteps(1);
      page.setViewportSize(390, 480);
      randomSteps(2);
      aDraftKeepsItsReplyTarget();
      aSecondEditKeepsTheFirst();
      changesShowThatTheyWait();
      aMessageStaysInSightWhileCatchingUp();
      aMessageFromWithinABacklogIsConfirmed();
      aThreadsDraftOutlivesItsRoom();
      unsavedSettingsOutliveTheirPanel();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void aCompletionIsUndone() {
    ann.sees("where is the key?");
    ann.textbox("Message").pressSequentially("thanks @b");
    page.locator("#choices").waitFor();
    page.keyboard().press("Tab");
    assertThat(ann.textbox("Message")).hasValue("thanks @bob ");
    page.keyboard().press("Control+z");
    assertThat(ann.textbox("Message")).hasValue("thanks @b");
    ann.textbox("Message").clear();
  }

  private void altUpLeavesTheConversation() {
    say(room, "mine");
    ann.seesConfirmed("mine");
    ann.textbox("Message").press("Alt+ArrowUp");
    ann.sees("lunch?");
  }

  private void randomSteps(int seed) {
    Random random = new Random(seed);
    List<Box> boxes = List.of(room, thread, direct);
    Box box = room;
    ann.go(box.address);
    for (int step = 0; step < STEPS; step++) {
      String word = "w%d-%d".formatted(seed, step);
      switch (random.nextInt(8)) {
        case 0, 1 -> {
          box.draft += word;
          ann.textbox(box.label).fill(box.draft);
        }
        case 2, 3 -> say(box, box.draft + word);
        case 4, 5 -> {
          box = boxes.get(random.nextInt(boxes.size()));
          ann.go(box.address);
        }
        case 6 -> page.reload();
        default -> page.evaluate("sessionStorage.stalled ? resume() : sessionStorage.stalled = 1");
      }
      assertThat(ann.textbox(box.label)).hasValue(box.draft);
      assertThat(ann.textbox(box.label)).isInViewport();
    }
    page.evaluate("resume()");
    awaitStored(room, "#town", 0);
    awaitStored(thread, "#town", 1);
    awaitStored(direct, "@ann", 0);
  }

  private void aDraftKeepsItsReplyTarget() throws IOException {
    ann.go("@bob");
    act("lunch?", "Reply");
    ann.textbox("Message").fill("yes");
    page.reload();
    assertThat(page.locator(".replying")).containsText("lunch?");
    ann.textbox("Message").press("Enter");
    ann.seesConfirmed("yes");
    assertEquals(List.of("yes"), stored("@ann", 1));
  }

  private void aSecondEditKeepsTheFirst() {
    say(direct, "at noon");
    ann.seesConfirmed("at noon");
    act("yes", "Edit");
    ann.textbox("Edited text").fill("yes, gladly");
    act("at noon", "Edit");
    ann.textbox("Edited text").fill("at one");
    assertThat(page.getByLabel("Your edit").getByText("yes, gladly")).isInViewport();
    screenshot("edits");
    page.reload();
    for (String text : List.of("at one", "yes, gladly")) {
      assertThat(ann.textbox("Edited text")).hasValue(text);
      ann.textbox("Edited text").press("Enter");
      ann.log().getByText(text + " edited").waitFor();
    }
  }

  private void changesShowThatTheyWait() {
    page.evaluate("sessionStorage.stalled = 1");
    act("yes, gladly", "React with 👍");
    act("at one", "More");
    page.getByText("Delete for everyone").click();
    ann.button("Delete").click();
    assertThat(ann.log().getByText("waiting to be added")).isVisible();
    assertThat(ann.log().getByText("waiting to be deleted")).isVisible();
    page.getByText("waiting for a server").waitFor();
    screenshot("changes");
    page.evaluate("resume()");
    assertThat(ann.log().getByText("waiting to be")).hasCount(0);
  }

  private void aMessageStaysInSightWhileCatchingUp() throws IOException {
    for (int i = 0; i < 20; i++) {
      bob.ok("SEND", "{'to':'#town','text':'news\\n%d'}".formatted(i));
    }
    ann.go(thread.address);
    ann.textbox("Reply").fill("under the pot");
    ann.go(room.address);
    page.reload();
    ann.sees("news 19");
    page.evaluate("sessionStorage.stalled = 1");
    ann.say("one moment");
    assertThat(page.getByLabel("Unsent messages").getByText("one moment")).isVisible();
    assertThat(page.getByLabel("Unsent messages").getByText("one moment")).isInViewport();
    screenshot("behind");
    page.evaluate("resume()");
    ann.seesConfirmed("one moment");
  }

  private void aMessageFromWithinABacklogIsConfirmed() {
    Locator note = page.locator(".sent-note");
    assertThat(note).isInViewport();
    ann.say("almost there");
    assertThat(note).containsText("2");
    assertThat(ann.log().getByText("almost there")).not().isInViewport();
    screenshot("sent");
    note.getByText("Show").click();
    assertThat(ann.log().getByText("one moment")).isInViewport();
    assertThat(note).isHidden();
  }

  private void unsavedSettingsOutliveTheirPanel() {
    page.setViewportSize(1200, 900);
    ann.enterRoom("#garden");
    page.locator(".about-button").click();
    ann.button("Change the topic").click();
    ann.textbox("Topic").pressSequentially("seeds and soil");
    ann.textbox("Title").fill("The garden");
    ann.textbox("Room name").fill("yard");
    assertThat(page.locator(".unsent")).hasCount(0);
    ann.button("Close").click();
    assertThat(page.getByLabel("Your topic").getByText("seeds and soil")).isInViewport();
    screenshot("settings");

    page.reload();
    page.getByLabel("Your topic").getByText("Open").click();
    assertThat(ann.textbox("Topic")).hasValue("seeds and soil");
    assertThat(ann.textbox("Title")).hasValue("The garden");
    assertThat(ann.textbox("Message")).hasValue("");
    ann.button("Rename").click();
    page.waitForURL("**/yard/about");
    ann.button("Save").click();
    assertThat(page.locator(".head")).containsText("seeds and soil");
    assertThat(ann.textbox("Topic")).hasCount(0);
    ann.button("Close").click();
    assertThat(page.locator(".unsent .removed")).hasText(new String[] {"The garden"});
    ann.button("Discard the title").click();
    assertThat(page.locator(".unsent")).hasCount(0);
  }

  private void aThreadsDraftOutlivesItsRoom() throws IOException {
    ann.go("");
    bob.ok("DELETE_ROOM", "{'room':'#town'}");
    page.locator("a.shortcut", new Page.LocatorOptions().setHasText("Not sent")).click();
    assertThat(page.getByLabel("Your draft").getByText("under the pot")).isInViewport();
    screenshot("deleted-room");
  }

  /// Sends a message, which must be on the screen whether or not a server responds.
  private void say(Box box, String text) {
    ann.textbox(box.label).fill(text);
    ann.textbox(box.label).press("Enter");
    box.sent.add(text);
    box.draft = "";
    assertThat(page.locator(box == thread ? ".thread" : ".conversation").getByText(text).last())
        .isInViewport();
  }

  private void act(String text, String button) {
    Locator row = ann.log().locator("article:has(.text:has-text('%s'))".formatted(text));
    row.focus();
    row.getByLabel(button, new Locator.GetByLabelOptions().setExact(true)).click();
  }

  private void awaitStored(Box box, String conversation, int replyTo) {
    Awaitility.await().untilAsserted(() -> assertEquals(box.sent, stored(conversation, replyTo)));
  }

  /// Returns Ann's messages that reply to `replyTo`, or to nothing if that is 0.
  private List<String> stored(String conversation, int replyTo) throws IOException {
    JsonNode history = bob.ok("HISTORY", "{'conversation':'%s'}".formatted(conversation));
    return history
        .path("messages")
        .valueStream()
        .filter(each -> each.path("sender").asString().equals("ann"))
        .filter(each -> each.path("reply_to").asInt(0) == replyTo)
        .map(each -> each.path("text").asString())
        .toList();
  }

  private void screenshot(String name) {
    page.screenshot(
        new Page.ScreenshotOptions()
            .setAnimations(ScreenshotAnimations.DISABLED)
            .setPath(Path.of("target/screens/unsent-" + name + ".png")));
  }
}

package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonParser;
import com.microsoft.playwright.CDPSession;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Mouse;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests leaving rooms, invitations, and where typed text goes, also while responses are late.
@Tag("browser")
final class WebPageRoomsIT {
  /// Holds back the requests of the type `window.heldType` until `release()` is called.
  private static final String DELAY =
      """
      const send = WebSocket.prototype.send;
      window.held = [];
      WebSocket.prototype.send = function (frame) {
        if (JSON.parse(frame).type === window.heldType) held.push(() => send.call(this, frame));
        else send.call(this, frame);
      };
      window.release = () => { window.heldType = null; held.splice(0).forEach(run => run()); };
      """;

  /// Keeps the text of the visible notification in `window.notified`. Polling `getNotifications()`
  /// would make Chromium drop a notification that it has not displayed yet.
  private static final String WATCH_NOTIFICATIONS =
      """
      async () => {
        const worker = Object.getPrototypeOf(await navigator.serviceWorker.ready);
        const show = worker.showNotification;
        worker.showNotification = async function (title, options) {
          await show.call(this, title, options);
          window.notified = options.body;
        };
        const close = Notification.prototype.close;
        Notification.prototype.close = function () { close.call(this); window.notified = ''; };
      }\
      """;

  /// Goes to the list and on to the search, and types there, without waiting for a frame.
  private static final String SEARCH_AT_ONCE =
      """
      async () => {
        for (const hash of ['#/', '#/search/']) {
          location.hash = hash;
          await new Promise(resolve => addEventListener('hashchange', resolve, { once: true }));
        }
        const box = document.querySelector('.search-form input');
        box.value = 'needle';
        box.dispatchEvent(new Event('input'));
      }\
      """;

  private ChatPage ann;
  private RawClient bob;
  private int clientPort;

  @Test
  void noHistoryIsDeletedUnannouncedAndNoTextIsRedirected() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start()) {
      var visitor = browsers.visitor();
      visitor.addInitScript(DELAY);
      visitor.grantPermissions(List.of("notifications"));
      ann = new ChatPage(browsers.open(visitor, WebPageIT.address(servers, 1)));
      ann.createAccount("ann");
      clientPort = servers.clientPort(1);
      try (RawClient other = RawClient.connect(clientPort)) {
        bob = other;
        bob.ok("REGISTER", TestServers.credentials("bob"));
        bob.ok("LOGIN", TestServers.credentials("bob"));
        anInvitationReplacesTheRejection();
        theLastMemberCanReturn();
        anInvitationEndsWithItsRoom();
        lateResponsesKeepTheOpenConversation();
        anUnfinishedEditIsKept();
        typingAndPastingReachTheBox();
        onlyCharactersMoveTheFocus();
        typingContinuesAtTheCaretAfterADialog();
        typingReachesAConversationThatIsLoading();
        typingGoesToThePaneThatWasUsedLast();
        upDoesNotSkipAPendingMessage();
        aSmileyIsNotCompleted();
        invitingToAPrivateRoomAsks();
        aNotificationFollowsItsMessage();
        theListShowsARejectedMessage();
        typingReachesARoomThatIsJoinedByMouse();
        aLinkedMessageTakesTheFocusUnlessTheUserIsTyping();
        aClickBesideTheSettingsClosesThem();
        aPasswordStaysInItsDialog();
        onlyUnsavedTextKeepsADialogOpen();
        theChosenPeopleKeepTheirDialogOpen();
        choosingASuggestionReturnsTheFocus();
        aDoubleClickOnASuggestionOnlyInvites();
        typingAfterAnEditReachesTheSameBox();
        aFailedEditIsOfferedAgain();
        anUntouchedEditKeepsANewerText();
        aStaleEditShowsTheNewerTextFirst();
        anEditThatExceedsAFrameIsOfferedAgain();
        aDiscardedMessageIsDeletedByTheNextPage();
        aNewViewDoesNotUndoWhatCameBeforeItsFirstFrame();
      }
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void anInvitationReplacesTheRejection() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#plans','private':true}");
    ann.go("plans");
    text("There is no room").waitFor();
    bob.ok("INVITE", "{'room':'#plans','username':'ann'}");
    ann.button("Join #plans").click();
    ann.textbox("Message").waitFor();
  }

  private void theLastMemberCanReturn() throws IOException {
    ann.say("what we decided");
    ann.seesConfirmed("what we decided");
    bob.ok("LEAVE_ROOM", "{'room':'#plans'}");
    ann.go("plans/about");
    ann.button("Leave #plans").click();
    text("The messages stay").waitFor();
    ann.button("Leave #plans").click();
    assertThat(link("plans")).hasCount(0);
    ann.page().getByPlaceholder("Write to #general").waitFor();
    ann.enterRoom("#plans");
    ann.sees("what we decided");

    ann.go("plans/about");
    ann.page().getByLabel("Name to invite").fill("bob");
    ann.page().getByLabel("Name to invite").press("Enter");
    ann.button("Withdraw the invitation of bob").click();
    assertThat(ann.button("Withdraw the invitation of bob")).hasCount(0);
    bob.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#plans'}");

    text("The history stays visible").click();
    text("This room is archived").waitFor();
  }

  private void anInvitationEndsWithItsRoom() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#gone'}");
    bob.ok("INVITE", "{'room':'#gone','username':'ann'}");
    link("gone").click();
    ann.button("Join #gone").waitFor();
    bob.ok("LEAVE_ROOM", "{'room':'#gone'}");
    assertThat(link("gone")).hasCount(0);
  }

  private void lateResponsesKeepTheOpenConversation() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#town'}");
    ann.button("Join a room").click();
    ann.textbox("Room").fill("#town");
    hold("JOIN_ROOM", ann.button("Join"));
    ann.button("Close").click();
    writeToBobUntil("after the dialog", () -> link("town").waitFor());

    ann.go("town/about");
    ann.button("Leave #town").click();
    ann.button("Cancel").waitFor();
    hold("LEAVE_ROOM", ann.button("Leave #town"));
    writeToBobUntil("after leaving", () -> assertThat(link("town")).hasCount(0));

    ann.go("town");
    hold("JOIN_ROOM", ann.button("Join #town"));
    writeToBobUntil("after the button", () -> link("town").waitFor());
  }

  private void anUnfinishedEditIsKept() {
    ann.textbox("Message").press("ArrowUp");
    ann.textbox("Edited text").fill("second thoughts");
    link("town").click();
    ann.page().getByPlaceholder("Write to #town").waitFor();
    ann.go("@bob");
    assertThat(ann.textbox("Edited text")).hasValue("second thoughts");
    hold("EDIT", ann.button("Save"));
    link("town").focus();
    release();
    ann.log().locator(".edited").waitFor();
    assertThat(link("town")).isFocused();
  }

  private void typingAndPastingReachTheBox() throws IOException {
    bob.ok("SEND", "{'to':'#town','text':'cake'}");
    link("town").click();
    ann.log().getByText("cake").hover();
    ann.page().getByLabel("React with").first().click();
    type("I like ");
    ann.log().getByText("cake").selectText();
    link("town").focus();
    press("Control+c", "Control+v");
    link("town").click();
    type(", too\n");
    ann.seesConfirmed("I like cake, too");
  }

  private void onlyCharactersMoveTheFocus() {
    link("town").focus();
    press("Space", "Enter", "Control+b", "Alt+b", "Control+Alt+b", "Meta+b", "F2");
    assertThat(link("town")).isFocused();
    CDPSession tools = ann.page().context().newCDPSession(ann.page());
    for (String key :
        List.of("'@','modifiers':3", "'Dead'", "'Process','windowsVirtualKeyCode':229")) {
      link("town").focus();
      String event = "{'type':'rawKeyDown','key':%s}".formatted(key);
      tools.send("Input.dispatchKeyEvent", JsonParser.parseString(event).getAsJsonObject());
      assertThat(ann.textbox("Message")).isFocused();
    }
    ann.log().getByText("I like").hover();
    ann.button("More").click();
    press("x", "Escape");
    text("Mentions and replies").click();
    press("x");
    link("town").click();
    assertThat(ann.textbox("Message")).hasValue("");
  }

  private void typingContinuesAtTheCaretAfterADialog() {
    Locator box = ann.textbox("Message");
    Locator dialog = ann.page().locator("dialog");
    List<Runnable> waysToClose =
        List.of(
            () -> press("Escape"),
            () -> type("town\n"),
            () -> dialog.getByLabel("Close").click(),
            () -> ann.page().mouse().click(1, 1));
    for (Runnable close : waysToClose) {
      box.click();
      type("ad");
      press("ArrowLeft", "Control+k");
      dialog.waitFor();
      close.run();
      assertThat(dialog).hasCount(0);
      type("bc");
      assertThat(box).hasValue("abcd");
      box.clear();
    }
  }

  private void typingReachesAConversationThatIsLoading() {
    ann.page().reload(); // Forgets the loaded conversations.
    ann.sees("cake");
    link("general").waitFor();
    hold("HISTORY");
    press("Control+k");
    type("general\nbefore it");
    release();
    text("including people who join later").waitFor();
    type(" has loaded\n");
    ann.seesConfirmed("before it has loaded");

    // The dialog stays open until it knows that no account is named "tow".
    hold("USERS");
    press("Control+k");
    type("tow\nahead\n");
    release();
    assertThat(ann.page().getByPlaceholder("Write to #town")).hasValue("ahead ");
    type("of time\n");
    ann.seesConfirmed("ahead of time");

    link("town").focus();
    press("Control+k");
    type("town\n");
    assertThat(ann.textbox("Message")).isFocused();
  }

  private void typingGoesToThePaneThatWasUsedLast() throws IOException {
    bob.ok("SEND", "{'to':'@ann','text':'a reply','reply_to':1}");
    hold("HISTORY");
    ann.go("@bob/thread/1");
    ann.textbox("Reply").waitFor();
    type("a");
    release();
    ann.log().getByText("second thoughts").click();
    type("main");
    ann.page().locator(".thread").getByText("a reply").click();
    type("b");
    ann.log().locator(".replies").click();
    type("c");
    assertThat(ann.textbox("Reply")).hasValue("abc");
    assertThat(ann.textbox("Message")).hasValue("main");
  }

  private void upDoesNotSkipAPendingMessage() {
    link("town").click();
    ann.sees("ahead of time");
    hold("SEND");
    type("pending\n");
    press("ArrowUp");
    text("once it has been sent").waitFor();
    assertThat(ann.textbox("Edited text")).hasCount(0);
    release();
    ann.seesConfirmed("pending");
    press("ArrowUp");
    assertThat(ann.textbox("Edited text")).hasValue("pending");
    press("Escape");
  }

  private void aSmileyIsNotCompleted() {
    // Only the complete list has this name.
    ann.textbox("Message").fill(":man-pout");
    ann.page().locator("#choices").waitFor();
    for (String smiley : List.of(":-P", ":-o", ":DD")) {
      ann.say(smiley);
      ann.seesConfirmed(smiley);
    }
  }

  private void invitingToAPrivateRoomAsks() throws IOException {
    ann.go("general/about");
    ann.page().getByLabel("Only people who are invited").check();
    ann.page().getByTitle("Private").waitFor();
    ann.button("Close").click();
    ann.say("do not tell @bob");
    for (String answer : List.of("Cancel", "Invite")) {
      ann.button("Invite bob").click();
      text("read its whole history").and(ann.page().locator("dialog p")).waitFor();
      bob.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#general'}");
      ann.button(answer).click();
    }
    text("Invited.").waitFor();
  }

  private void aNotificationFollowsItsMessage() throws IOException {
    ann.page().evaluate(WATCH_NOTIFICATIONS);
    ann.button("Settings of ann").click();
    ann.page().getByLabel("On this device").click();
    ann.page()
        .waitForFunction(
            "() => Object.keys(localStorage).some(key => key.endsWith('notifications'))");
    press("Escape");
    bob.ok("SEND", "{'to':'@ann','text':'hello'}");
    long seq = bob.ok("SEND", "{'to':'@ann','text':'4711'}").path("seq").asLong();
    awaitNotification("4711");
    bob.ok("EDIT", "{'conversation':'@ann','seq':%s,'text':'0815'}".formatted(seq));
    awaitNotification("0815");
    bob.ok("DELETE", "{'conversation':'@ann','seq':%s}".formatted(seq));
    awaitNotification("");
  }

  private void awaitNotification(String text) {
    ann.page().waitForFunction("text => window.notified === text", text);
  }

  private void theListShowsARejectedMessage() throws IOException {
    bob.ok("BLOCK", "{'username':'ann'}");
    link("@bob").click();
    ann.say("are you coming?");
    ann.page().getByLabel("not sent").and(link("@bob")).waitFor();
    bob.ok("UNBLOCK", "{'username':'ann'}");
    ann.say("now it works");
    ann.seesConfirmed("now it works");
    press("ArrowUp");
    assertThat(ann.textbox("Edited text")).hasValue("now it works");
    press("Escape");
    ann.button("Discard").click();
    assertThat(text("Not sent")).hasCount(0);
  }

  private void typingReachesARoomThatIsJoinedByMouse() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#quay'}");
    ann.button("Join a room").click();
    hold("JOIN_ROOM", ann.page().locator("dialog").getByText("#quay"));
    type("hi all\n");
    release();
    assertThat(ann.page().getByPlaceholder("Write to #quay")).hasValue("hi all ");
  }

  private void aLinkedMessageTakesTheFocusUnlessTheUserIsTyping() throws IOException {
    long seq = bob.ok("SEND", "{'to':'#town','text':'a needle'}").path("seq").asLong();
    Locator linked = ann.log().locator(".message.target");
    ann.go("town/" + seq);
    assertThat(linked).isFocused();
    type("found it\n");
    ann.seesConfirmed("found it");

    link("quay").click();
    ann.page().reload(); // Forgets the loaded conversations.
    link("town").waitFor();
    hold("HISTORY");
    ann.go("town/" + seq);
    ann.page().getByPlaceholder("Write to #town").waitFor();
    type("once");
    release();
    linked.waitFor();
    type(" more\n");
    ann.seesConfirmed("once more");
  }

  private void aClickBesideTheSettingsClosesThem() {
    ann.button("Settings of ann").click();
    ann.button("Change the password").waitFor();
    clickBesideTheDialog();
    assertThat(ann.page().locator("dialog")).hasCount(0);
  }

  private void aPasswordStaysInItsDialog() {
    ann.button("Settings of ann").click();
    ann.button("Show a link").dblclick();
    assertThat(ann.textbox("Your password")).isFocused();
    text("Use on your phone").click();
    clickBesideTheDialog();
    type("top secret");
    assertThat(ann.textbox("Your password")).hasValue("top secret");

    ann.button("Change the password").click();
    type("a");
    clickBesideTheDialog();
    type("b");
    text("At least 8 characters").click();
    clickBesideTheDialog();
    type("c");
    assertThat(ann.textbox("Current password")).hasValue("abc");

    ann.button("Delete the account").click();
    assertThat(ann.page().locator("#delete-password")).isFocused();
    press("Escape");
    assertThat(ann.page().locator("dialog")).hasCount(0);
    assertThat(ann.textbox("Message")).hasValue("");
  }

  private void onlyUnsavedTextKeepsADialogOpen() {
    ann.button("Join a room").click();
    ann.button("Create a room").click();
    ann.textbox("Topic").fill("half a");
    clickBesideTheDialog();
    type(" topic");
    assertThat(ann.textbox("Topic")).hasValue("half a topic");
    ann.textbox("Topic").clear();
    clickBesideTheDialog();
    assertThat(ann.page().locator("dialog")).hasCount(0);
  }

  private void theChosenPeopleKeepTheirDialogOpen() {
    ann.button("Write to somebody").click();
    ann.button("Several people").click();
    assertThat(ann.textbox("Person")).isFocused();
    type("bob\n");
    Locator chosen = ann.page().locator("dialog form + .hint");
    assertThat(chosen).hasText("To bob");
    assertThat(ann.textbox("Person")).hasValue("");
    clickBesideTheDialog();
    assertThat(chosen).hasText("To bob");
    press("Escape");
    assertThat(ann.page().locator("dialog")).hasCount(0);
  }

  private void choosingASuggestionReturnsTheFocus() throws IOException {
    bob.ok("LEAVE_ROOM", "{'room':'#quay'}");
    ann.go("quay/about");
    ann.textbox("Name to invite").fill("bo");
    hold("INVITE", ann.page().getByLabel("Suggestions").locator("button"));
    type("cat");
    release();
    ann.button("Withdraw the invitation of bob").waitFor();
    assertThat(ann.textbox("Name to invite")).hasValue("cat");
    assertThat(ann.textbox("Name to invite")).isFocused();
  }

  private void aDoubleClickOnASuggestionOnlyInvites() throws IOException {
    bob.ok("REGISTER", TestServers.credentials("carl"));
    ann.textbox("Name to invite").fill("car");
    hold("INVITE", ann.page().getByLabel("Suggestions").getByText("carl"));
    // The second click, on a button that has moved under the pointer.
    ann.button("Withdraw the invitation of bob").hover();
    ann.page().mouse().down(new Mouse.DownOptions().setClickCount(2));
    ann.page().mouse().up(new Mouse.UpOptions().setClickCount(2));
    assertThat(ann.textbox("Name to invite")).isFocused();
    release();
    ann.button("Withdraw the invitation of carl").click();
    assertThat(ann.button("Withdraw the invitation of carl")).hasCount(0);
    assertThat(ann.button("Withdraw the invitation of bob")).hasCount(1);
  }

  private void typingAfterAnEditReachesTheSameBox() throws IOException {
    long root = bob.ok("SEND", "{'to':'#town','text':'when?'}").path("seq").asLong();
    ann.go("town/thread/" + root);
    for (String box : List.of("Reply", "Message")) {
      Locator pane = ann.page().locator(box.equals("Reply") ? ".thread" : ".conversation");
      Locator last = pane.locator(".message[data-seq]").last();
      ann.textbox(box).click();
      type("at 5\n");
      assertThat(last).containsText("at 5");
      hold("EDIT");
      press("ArrowUp");
      type(" pm\n");
      press("ArrowUp");
      type(" sharp\nno cake");
      assertThat(ann.textbox(box)).hasValue("no cake");
      assertThat(last).containsText("at 5 pm sharp waiting to be saved");
      release();
      assertThat(last.locator(".text")).hasText("at 5 pm sharp edited");
      assertThat(ann.textbox(box)).isFocused();
      ann.textbox(box).clear();
    }
  }

  private void aFailedEditIsOfferedAgain() throws IOException {
    Locator edit = ann.textbox("Edited text");
    link("@bob").click();
    ann.sees("now it works");
    ann.textbox("Message").clear();
    bob.ok("BLOCK", "{'username':'ann'}");
    hold("EDIT");
    press("ArrowUp");
    type(" again\nnext");
    release();
    assertThat(edit).hasValue("now it works again");
    type(" words");
    assertThat(ann.textbox("Message")).hasValue("next words");

    // It fails again while another message is being edited, and waits for that edit to end.
    hold("EDIT", ann.button("Save"));
    ann.log().getByText("after leaving").hover();
    ann.button("Edit").click();
    release();
    assertThat(text("waiting to be saved")).hasCount(0);
    type("!");
    assertThat(edit).hasValue("after leaving!");
    press("Escape");
    assertThat(edit).hasValue("now it works again");
    assertThat(ann.textbox("Message")).isFocused();

    bob.ok("UNBLOCK", "{'username':'ann'}");
    ann.textbox("Message").clear();
    ann.page().reload();
    assertThat(edit).hasValue("now it works again");
    ann.textbox("Message").press("ArrowUp");
    type("!\n");
    ann.log().getByText("now it works again! edited").waitFor();
    assertThat(edit).hasCount(0);
  }

  private void anUntouchedEditKeepsANewerText() throws IOException {
    Locator last = ann.log().locator(".message[data-seq]").last();
    type("at 7\n");
    ann.seesConfirmed("at 7");
    press("ArrowUp");
    assertThat(ann.textbox("Edited text")).hasValue("at 7");
    try (RawClient phone = RawClient.connect(clientPort)) {
      phone.ok("LOGIN", "{'username':'ann','password':'%s'}".formatted(ChatPage.PASSWORD));
      String seq = last.getAttribute("data-seq");
      phone.ok("EDIT", "{'conversation':'@bob','seq':%s,'text':'at 8'}".formatted(seq));
    }
    bob.ok("SEND", "{'to':'@ann','text':'fine'}");
    ann.sees("fine");
    type("\n");
    assertThat(ann.log().getByText("at 8 edited")).hasCount(1);

    // A box that opened with a pending edit saves that text once the edit has failed.
    bob.ok("BLOCK", "{'username':'ann'}");
    hold("EDIT");
    press("ArrowUp");
    type(":30\n");
    press("ArrowUp");
    release();
    ann.log().getByText("Not saved").waitFor();
    bob.ok("UNBLOCK", "{'username':'ann'}");
    type("\n");
    assertThat(ann.log().getByText("at 8:30 edited")).hasCount(1);
    assertThat(text("waiting to be saved")).hasCount(0);
  }

  private void aStaleEditShowsTheNewerTextFirst() throws IOException {
    press("ArrowUp");
    type(" or 9");
    String seq = ann.log().locator(".message:has(.edit-box)").getAttribute("data-seq");
    try (RawClient phone = RawClient.connect(clientPort)) {
      phone.ok("LOGIN", "{'username':'ann','password':'%s'}".formatted(ChatPage.PASSWORD));
      phone.ok("EDIT", "{'conversation':'@bob','seq':%s,'text':'at 10'}".formatted(seq));
    }
    type("\n");
    assertThat(ann.log().locator(".edit-box")).containsText("at 10");
    assertThat(ann.textbox("Edited text")).hasValue("at 8:30 or 9");
    ann.textbox("Edited text").press("Enter");
    assertThat(ann.log().getByText("at 8:30 or 9 edited")).hasCount(1);
  }

  private void anEditThatExceedsAFrameIsOfferedAgain() {
    Locator edit = ann.textbox("Edited text");
    String huge = "a log line ".repeat(26_000) + "ends";
    press("ArrowUp");
    edit.fill(huge);
    press("Enter");
    ann.log().getByText("too long").waitFor();
    assertThat(edit).hasValue(huge);
    ann.say("still there");
    ann.seesConfirmed("still there");
    edit.press("Escape");
  }

  private void aDiscardedMessageIsDeletedByTheNextPage() throws IOException {
    hold("SEND");
    type("the door code\n");
    Locator pending = ann.log().locator(".sending");
    String requestId = pending.getAttribute("data-key");
    hold("WITHDRAW");
    ann.button("Discard").click();
    text("may still arrive").waitFor();
    String address = ann.page().url();
    ann.page().navigate("about:blank");
    try (RawClient stalled = RawClient.connect(clientPort)) {
      stalled.ok("LOGIN", "{'username':'ann','password':'%s'}".formatted(ChatPage.PASSWORD));
      stalled.ok(
          "SEND", "{'to':'@bob','text':'the door code'}", "'request_id':'%s'".formatted(requestId));
    }
    ann.page().navigate(address);
    assertThat(ann.log().locator(".message").last()).containsText("This message was deleted");
  }

  private void aNewViewDoesNotUndoWhatCameBeforeItsFirstFrame() {
    ann.go("search/");
    text("Search messages").waitFor(); // The view's script has loaded.
    ann.page().evaluate(SEARCH_AT_ONCE);
    assertThat(ann.page().locator(".result")).containsText("a needle");
  }

  private void clickBesideTheDialog() {
    ann.page().mouse().click(1, 1);
  }

  private void type(String text) {
    ann.page().keyboard().type(text);
  }

  private void press(String... keys) {
    List.of(keys).forEach(ann.page().keyboard()::press);
  }

  private void hold(String type) {
    ann.page().evaluate("type => window.heldType = type", type);
  }

  private void hold(String type, Locator button) {
    hold(type);
    button.click();
    ann.page().waitForFunction("() => held.length > 0");
  }

  private void release() {
    ann.page().evaluate("() => release()");
  }

  /// Types a message, lets the held request take effect, and then sends the message.
  private void writeToBobUntil(String message, Runnable awaitEffect) {
    ann.go("@bob");
    Locator box = ann.page().getByPlaceholder("Write to bob");
    box.fill(message);
    release();
    awaitEffect.run();
    assertThat(box).isFocused();
    box.press("Enter");
    ann.seesConfirmed(message);
  }

  private Locator link(String room) {
    return ann.page().locator("a:is(.row, .row-name)[href='#/" + room + "']");
  }

  private Locator text(String part) {
    return ann.page().getByText(part);
  }
}

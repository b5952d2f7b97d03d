package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.FilePayload;
import com.microsoft.playwright.options.ScreenshotAnimations;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Compares what the web client says with what the server has stored. Ann, an administrator, uses a
/// phone. Screenshots go to `target/screens`.
@Tag("browser")
final class WebPageOutcomesIT {
  /// While `window.failing` names a request type, such requests are rejected. While `window.held`
  /// is an array, INVITATION requests wait there. `window.sent` lists the types of all requests.
  private static final String NETWORK =
      """
      {
        window.sent = [];
        const send = WebSocket.prototype.send;
        WebSocket.prototype.send = function (data) {
          const request = JSON.parse(data);
          sent.push(request.type);
          if (request.type === window.failing) send.call(this, JSON.stringify({ ...request, payload: {} }));
          else if (request.type === 'INVITATION' && window.held) held.push(() => send.call(this, data));
          else send.call(this, data);
        };
      }\
      """;

  /// Resolves to the number of attachments that the browser has finished storing.
  private static final String STORED_FILES =
      """
      async () => {
        const result = request => new Promise(resolve => request.onsuccess = () => resolve(request.result));
        const database = await result(indexedDB.open('holdfast'));
        return result(database.transaction('unsent').objectStore('unsent').count());
      }\
      """;

  private ChatPage ann;
  private Page page;
  private RawClient bob;

  @Test
  void theWebClientSaysWhatHappened() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient other = RawClient.connect(servers.clientPort(1))) {
      bob = other;
      for (String name : List.of("bob", "cat", "dan", "eve")) {
        bob.ok("REGISTER", TestServers.credentials(name));
      }
      bob.ok("LOGIN", TestServers.credentials("bob"));
      var phone = browsers.phone();
      phone.addInitScript(NETWORK);
      page = browsers.open(phone, WebPageIT.address(servers, 1));
      ann = new ChatPage(page);
      ann.createAccount("ann");
      Commands.ok(servers, "user", "admin", "ann");
      Commands.ok(servers, "user", "disable", "eve");
      page.reload();
      ann.enterRoom("#town");
      bob.ok("JOIN_ROOM", "{'room':'#town'}");

      anAttachmentSurvivesAReloadAndItsLocationNeedsAQuestion();
      anEmptiedCaptionIsGone();
      aFailedSearchCanBeRepeated();
      aLateInvitationLeavesTheFocusAlone();
      aJoinCausesNoRequest();
      onlyARealInvitationIsReportedAndCounted();
      aRestoredRoomIsStillReadOnly();
      thePanelNamesTheAgeOrTheHold(servers);
      aGroupWithAnInvitationIsNotReused(servers);
      whatAppearsIsInView();
      linksAreCreatedOnceAndOnlyIfTheyWork();
      aFormThatIsSubmittedTwiceActsOnce();
      aRoomIsDeletedByItsName();
      aMessageForADeletedRoomIsShown();
      aDraftOutlivesItsMessageBox();
      anAccountTakesOnlyTheChosenRoomsWithIt();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void anAttachmentSurvivesAReloadAndItsLocationNeedsAQuestion() throws IOException {
    byte[] heic = "\0\0\0\20ftypheic\0\0\0\0GPS".getBytes(ISO_8859_1);
    page.locator("input[type=file]").first().setInputFiles(new FilePayload("notes", "", heic));
    ann.textbox("Message").fill("a caption");
    text("cannot convert notes").waitFor();
    Awaitility.await().pollInSameThread().until(() -> page.evaluate(STORED_FILES).equals(1));
    page.reload();
    text("cannot convert notes").waitFor();
    ann.button("Send").tap();
    screenshot("location");
    ann.button("Cancel").click();
    assertThat(ann.textbox("Message")).hasValue("a caption");
    assertEquals(0, messages("#town").size());
    ann.button("Send").tap();
    ann.button("Send anyway").click();
    ann.seesConfirmed("a caption");
  }

  private void anEmptiedCaptionIsGone() {
    ann.textbox("Message").press("ArrowUp");
    ann.textbox("Edited text").fill("");
    ann.button("Save").click();
    Awaitility.await().until(() -> messages("#town").at("/0/text").asString(), "notes"::equals);
  }

  private void aFailedSearchCanBeRepeated() {
    page.evaluate("window.failing = 'SEARCH'");
    ann.go("search/notes");
    page.locator(".notice.bad").waitFor();
    page.evaluate("window.failing = null");
    page.getByRole(AriaRole.SEARCHBOX).press("Enter");
    assertThat(page.locator(".result")).hasCount(1);
  }

  private void aLateInvitationLeavesTheFocusAlone() throws IOException {
    String code = "abcdefghijkmnpqr";
    bob.ok("CREATE_ROOM", "{'room':'#club'}");
    bob.ok("SET_INVITE_CODE", "{'room':'#club','invite_code':'%s','uses':1}".formatted(code));
    page.evaluate("window.held = []");
    ann.go("join/" + code);
    page.waitForFunction("() => held.length > 0");
    ann.go("town");
    ann.textbox("Message").pressSequentially("see you");
    page.evaluate("held.pop()()");
    ann.button("Join the room").waitFor();
    page.keyboard().type(" at noon");
    screenshot("prompt");
    assertThat(ann.textbox("Message")).hasValue("see you at noon");
    ann.textbox("Message").fill("");
    ann.button("Join the room").click();
    page.getByPlaceholder("Write to #club").waitFor();
  }

  private void aJoinCausesNoRequest() throws IOException {
    ann.go("town");
    page.reload(); // Ends the delayed requests that follow Ann's own join of #club.
    ann.button("About #town, 2 members").waitFor();
    bob.ok("SEND", "{'to':'#town','text':'bye'}");
    ann.sees("bye");
    bob.ok("LEAVE_ROOM", "{'room':'#town'}");
    ann.button("About #town, 1 member").waitFor();
    page.evaluate("sent.length = 0");
    bob.ok("JOIN_ROOM", "{'room':'#town'}");
    ann.button("About #town, 2 members").waitFor();
    assertEquals(false, page.evaluate("sent.some(type => /^(ROOMS|MEMBERS|PINS)$/.test(type))"));
  }

  private void onlyARealInvitationIsReportedAndCounted() throws IOException {
    ann.go("town/about");
    invite("bob", "bob is already a member.");
    invite("eve", "the account is disabled");
    invite("cat", "cat is invited.");
    assertThat(page.getByLabel("Invited").locator("li")).hasCount(1);
    ann.go("");
    bob.ok("CREATE_ROOM", "{'room':'#party'}");
    bob.ok("INVITE", "{'room':'#party','username':'ann'}");
    assertThat(page.locator(".row.invited")).hasCount(1);
    bob.ok("KICK", "{'room':'#party','username':'ann'}");
    assertThat(page.locator(".row.invited")).hasCount(0);
  }

  private void aRestoredRoomIsStillReadOnly() throws IOException {
    ann.go("town/about");
    page.getByLabel("Only moderators can post").check();
    awaitPosting("moderators");
    page.getByLabel("The history stays visible").check();
    awaitPosting("nobody");
    page.reload();
    page.getByLabel("The history stays visible").uncheck();
    awaitPosting("moderators");
    bob.error("FORBIDDEN", "SEND", "{'to':'#town','text':'may I?'}");
  }

  private void thePanelNamesTheAgeOrTheHold(ServerProcesses servers) throws Exception {
    Commands.ok(servers, "retention", "365", "--yes");
    page.reload();
    assertThat(page.getByText("deleted after 365 days")).isVisible();
    Commands.ok(servers, "room", "hold", "#town");
    assertThat(page.getByText("This room is on hold")).isVisible();
    screenshot("hold");
    Commands.ok(servers, "room", "hold", "#town", "--remove");
    Commands.ok(servers, "retention", "off");
  }

  private void aGroupWithAnInvitationIsNotReused(ServerProcesses servers) throws Exception {
    bob.ok("CREATE_GROUP", "{'room':'#ann-bob-cat','title':'Us','usernames':['ann','cat']}");
    bob.ok("INVITE", "{'room':'#ann-bob-cat','username':'dan'}");
    ann.go("ann-bob-cat");
    text("dan (invited), ann, bob, cat").waitFor();
    screenshot("group-readers");
    // The second round finds the group of the first, although its name is out of date.
    for (String cat : List.of("cat", "cyd")) {
      Commands.ok(servers, "user", "rename", "cat", cat);
      ann.go("");
      assertThat(page.getByLabel("People").locator(".group-names").first()).containsText(cat);
      ann.button("Write to somebody").tap();
      ann.button("Several people").tap();
      for (String name : List.of("bob", cat)) {
        page.locator("dialog .choice", new Page.LocatorOptions().setHasText(name)).tap();
      }
      ann.button("Write").tap();
      page.waitForURL(url -> url.endsWith("/ann-bob-cat-2"));
    }
    Commands.ok(servers, "user", "rename", "cyd", "cat");

    bob.ok("LOGIN", TestServers.credentials("dan"));
    bob.ok("JOIN_ROOM", "{'room':'#ann-bob-cat'}");
    bob.ok("LOGIN", TestServers.credentials("bob"));
    ann.go("ann-bob-cat");
    assertThat(page.locator("header.head")).containsText("dan, ann, bob, cat");
  }

  private void whatAppearsIsInView() {
    ann.go("");
    assertThat(page.getByLabel("People").locator(".group-names"))
        .hasText(new String[] {"bob, cat", "Us: bob, cat, dan"});
    screenshot("groups");
    ann.go("-/admin/people");
    ann.textbox("Name of the new account").fill("fay");
    ann.button("Create").tap();
    assertThat(text("It is shown only once.")).isInViewport();
    screenshot("one-time-password");

    page.setViewportSize(1_000, 300);
    ann.go("ann-bob-cat");
    assertThat(page.locator(".sidebar li.current")).isInViewport();
    screenshot("short-sidebar");
    page.setViewportSize(360, 640);
  }

  private void linksAreCreatedOnceAndOnlyIfTheyWork() {
    ann.go("-/admin/invitations");
    ann.button("Create a link").dblclick();
    text("shown only once").waitFor();
    page.getByLabel("Administrators create accounts").click();
    text("Links do not work").waitFor();
    screenshot("links");
    assertThat(ann.button("Create a link")).isDisabled();
    assertEquals(1, page.evaluate("sent.filter(type => type === 'ISSUE_INVITE_CODE').length"));
  }

  private void aFormThatIsSubmittedTwiceActsOnce() {
    String submitTwice =
        """
        field => {
          sent.length = 0;
          field.form.requestSubmit();
          field.form.requestSubmit();
          return [...sent];
        }\
        """;
    ann.go("");
    ann.button("Settings of ann").tap();
    ann.button("Show a link").tap();
    page.locator("#ticket-password").fill(ChatPage.PASSWORD);
    assertEquals(List.of("TICKET"), page.locator("#ticket-password").evaluate(submitTwice));
    text("It signs in one device").waitFor();
    ann.button("Change the password").tap();
    page.locator("#old-password").fill("not her password");
    page.locator("#next-password").fill("another password");
    assertEquals(List.of("SET_PASSWORD"), page.locator("#next-password").evaluate(submitTwice));
    text("The current password is wrong.").waitFor();
    page.keyboard().press("Escape");
  }

  private void aRoomIsDeletedByItsName() throws IOException {
    ann.go("town/about");
    ann.button("Leave #town").click();
    screenshot("leave");
    ann.button("Cancel").click();
    ann.button("Delete the room").click();
    text("2 messages").waitFor();
    ann.textbox("Type #town to confirm").fill("#club");
    assertThat(ann.button("Delete")).isDisabled();
    ann.textbox("Type #town to confirm").fill("town");
    screenshot("delete-room");
    ann.button("Delete").click();
    page.waitForURL(url -> url.endsWith("#/"));
    assertFalse(exists("town"));

    ann.go("-/admin/rooms/party");
    ann.button("Delete the room").click();
    ann.textbox("Type #party to confirm").fill("#party");
    ann.button("Delete").click();
    text("#party is deleted").waitFor();
    assertFalse(exists("party"));
    ann.go("-/admin/activity");
    text("deleted #town with 2 messages").waitFor();
  }

  private void aMessageForADeletedRoomIsShown() throws IOException {
    ann.go("club");
    page.evaluate("window.failing = 'SEND'");
    ann.textbox("Message").fill("my only copy");
    ann.button("Send").tap();
    ann.button("Discard").waitFor();
    page.evaluate("window.failing = null");
    ann.go("");
    bob.ok("DELETE_ROOM", "{'room':'#club'}");
    page.locator("a.shortcut", new Page.LocatorOptions().setHasText("Not sent")).tap();
    assertThat(page.getByLabel("Unsent messages")).containsText("my only copy");
    screenshot("unsent");
    ann.button("Discard").click();
    assertThat(page.getByLabel("Unsent messages")).hasCount(0);
  }

  private void aDraftOutlivesItsMessageBox() throws IOException {
    ann.go("");
    bob.ok("CREATE_ROOM", "{'room':'#plans'}");
    ann.enterRoom("#plans");
    page.getByPlaceholder("Write to #plans").fill("half a thought");
    Locator draft = page.getByLabel("Your draft");
    bob.ok("SET_ROOM", "{'room':'#plans','posting':'nobody'}");
    assertThat(draft).containsText("half a thought");
    screenshot("draft");

    bob.ok("SET_ROOM", "{'room':'#plans','posting':'members'}");
    assertThat(ann.textbox("Message")).hasValue("half a thought");
    ann.textbox("Message").fill("a whole thought");
    bob.ok("DELETE_ROOM", "{'room':'#plans'}");
    assertThat(draft).containsText("a whole thought");
    assertThat(ann.button("Pinned")).hasCount(0);
    ann.button("Discard the draft").click();
    assertThat(draft).hasCount(0);

    bob.ok("CREATE_ROOM", "{'room':'#plans'}");
    ann.go("");
    ann.enterRoom("#plans");
    assertThat(page.getByPlaceholder("Write to #plans")).hasValue("");
  }

  private void anAccountTakesOnlyTheChosenRoomsWithIt() throws IOException {
    for (String room : List.of("#diary", "#recipes")) {
      ann.go("");
      ann.enterRoom(room);
      ann.textbox("Message").fill("mine");
      ann.button("Send").tap();
      ann.seesConfirmed("mine");
    }
    ann.go("");
    ann.button("Settings of ann").tap();
    ann.button("Delete the account").tap();
    page.getByLabel("Delete #diary").waitFor();
    assertThat(ann.button("Delete for good")).isInViewport();
    page.getByLabel("Delete #diary").check();
    ann.textbox("Your password").fill(ChatPage.PASSWORD);
    screenshot("delete-account");
    ann.button("Delete for good").click();
    ann.textbox("Name").waitFor();
    assertFalse(exists("diary"));
    bob.ok("JOIN_ROOM", "{'room':'#recipes'}");
    assertEquals(1, messages("#recipes").size());
  }

  private void invite(String username, String outcome) {
    page.getByLabel("Name to invite").fill(username);
    page.getByLabel("Name to invite").press("Enter");
    text(outcome).waitFor();
  }

  private void awaitPosting(String posting) {
    Awaitility.await()
        .until(
            () -> bob.ok("ROOMS", "{'pattern':'town'}").at("/rooms/0/posting").asString(""),
            posting::equals);
  }

  private boolean exists(String room) throws IOException {
    return !bob.ok("ROOMS", "{'pattern':'%s'}".formatted(room)).path("rooms").isEmpty();
  }

  private JsonNode messages(String room) throws IOException {
    return bob.ok("HISTORY", "{'conversation':'%s'}".formatted(room)).path("messages");
  }

  private Locator text(String part) {
    return page.getByText(part).first();
  }

  private void screenshot(String name) {
    page.screenshot(
        new Page.ScreenshotOptions()
            .setAnimations(ScreenshotAnimations.DISABLED)
            .setPath(Path.of("target/screens/outcomes-" + name + ".png")));
  }
}

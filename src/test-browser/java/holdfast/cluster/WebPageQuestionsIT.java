package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.options.AriaRole;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Asks, abandons and confirms each question that precedes an irreversible action. Also tests
/// drafts and unfinished edits.
@Tag("browser")
final class WebPageQuestionsIT {
  private static final int TAP_RADIUS_PX = 24;

  private ChatPage ann;
  private RawClient bob;

  @Test
  void whatCannotBeUndoneIsNamedAndConfirmed() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient other = RawClient.connect(servers.clientPort(1))) {
      bob = other;
      bob.ok("REGISTER", TestServers.credentials("bob"));
      bob.ok("LOGIN", TestServers.credentials("bob"));
      String address = WebPageIT.address(servers, 1);
      var desktop = browsers.visitor();
      ann = new ChatPage(browsers.open(desktop, address));
      ann.createAccount("ann");
      Commands.ok(servers, "user", "admin", "ann");
      ann.page().reload();
      for (String room : List.of("#one", "#two")) {
        ann.enterRoom(room);
        bob.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
        for (String text : List.of("first of ", "second of ")) {
          ann.say(text + room.substring(1));
          ann.seesConfirmed(text + room.substring(1));
        }
      }
      dialogsAndMenusKeepTheirConversation();
      noSwitchMoves();
      makingARoomPublicAsks();
      aForgottenEditDoesNotHoldTheView();
      changeRegistration("Everybody, and guests", "guests", "whole history");
      theRoomOutlivesItsLastGuest(new ChatPage(browsers.open(browsers.phone(), address)));
      changeRegistration("Invited people", "invite", "guest accounts are deleted");
      changeRegistration("Anybody who can reach", "open", "whole history");
      signingOutLeavesNoDraftOrQuestion(new ChatPage(browsers.open(desktop, address)));
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void dialogsAndMenusKeepTheirConversation() throws IOException {
    for (String item : List.of("Delete for me", "Delete for everyone")) {
      openMenu("first of two");
      choose(item);
      assertThat(dialog(ann)).containsText("ann first of two");
      ann.button("Cancel").click();
    }
    openMenu("first of two");
    ann.page().getByText("Delete for everyone").focus();
    ann.page().keyboard().down("Enter");
    assertThat(ann.button("Delete")).isFocused();
    ann.page().keyboard().down("Enter"); // The key repeats.
    ann.page().keyboard().up("Enter");
    goBack();
    assertThat(dialog(ann)).containsText("#two");
    ann.button("Delete").click();
    Awaitility.await().until(() -> message("#two", 1).path("deleted").asBoolean());

    ann.page().goForward();
    ann.log().getByText("second of two").hover();
    ann.button("React").click();
    goBack();
    ann.page().locator(".emoji-grid button").first().click();
    Awaitility.await().until(() -> !message("#two", 2).path("reactions").isEmpty());

    ann.page().goForward();
    openMenu("second of two");
    goBack();
    choose("Delete for me");
    ann.button("Delete").click();
    ann.page().goForward();
    ann.sees("This message was deleted");
    assertThat(ann.log().getByText("second of two")).hasCount(0);
    assertFalse(message("#two", 2).path("deleted").asBoolean());
    goBack();
    ann.sees("second of one");
  }

  private void noSwitchMoves() {
    ann.go("two/about");
    label("Only people who are invited").waitFor();
    String tops =
        "() => [...document.querySelectorAll('.panel .switch')].map(one => one.offsetTop)";
    Object before = ann.page().evaluate(tops);
    label("Mute").check();
    label("Archived").check();
    ann.page().getByText("This room is archived").waitFor();
    assertEquals(before, ann.page().evaluate(tops));
    label("Archived").uncheck();
    ann.textbox("Message").waitFor();
  }

  private void makingARoomPublicAsks() throws IOException {
    Locator box = label("Only people who are invited");
    box.check();
    ann.page().getByTitle("Private").waitFor();
    box.click();
    assertThat(dialog(ann)).containsText("join #two and read its whole history");
    ann.page().keyboard().press("Space");
    assertThat(box).isChecked();
    aSecondClickOnTheSameSpotConfirmsNothing(box);
    assertTrue(isPrivate());
    box.click();
    ann.button("Make public").click();
    Awaitility.await().until(() -> !isPrivate());
    assertThat(box).not().isChecked();
  }

  /// Moves the switch to where the dialog's button appears, as scrolling does on a phone.
  private void aSecondClickOnTheSameSpotConfirmsNothing(Locator box) {
    box.click();
    ann.button("Make public").hover();
    var spot = ann.button("Make public").boundingBox();
    ann.button("Cancel").click();
    assertThat(box).isChecked();
    // A container with layout containment would position and clip a fixed element.
    box.evaluate("box => box.closest('.panel-inside').style.contain = 'size'");
    box.evaluate(
        "(box, [x, y]) => box.style.cssText = `position: fixed; z-index: 99; left: ${x}px; top: ${y}px`",
        List.of(spot.x, spot.y));
    for (int click = 0; click < 2; click++) {
      ann.page().mouse().click(spot.x + 10, spot.y + 10);
      dialog(ann).hover();
    }
    ann.button("Cancel").click();
    assertThat(box).isChecked();
  }

  private void aForgottenEditDoesNotHoldTheView() throws IOException {
    ann.go("one");
    ann.sees("second of one");
    ann.textbox("Message").press("ArrowUp");
    ann.textbox("Edited text").fill("forgotten");
    ann.go("two");
    ann.sees("This message was deleted");
    for (int i = 0; i < 30; i++) {
      bob.ok("SEND", "{'to':'#one','text':'news\\n%d'}".formatted(i));
    }
    ann.go("one");
    ann.sees("news 29");
    ann.page().locator(".to-newest").click();
    bob.ok("SEND", "{'to':'#one','text':'one more'}");
    assertThat(ann.log().getByText("one more")).isInViewport();
    assertThat(ann.textbox("Edited text")).hasValue("forgotten");
  }

  private void changeRegistration(String option, String value, String warning) throws IOException {
    String before = registration();
    ann.go("-/admin/invitations");
    Locator radio = label(option).and(ann.page().getByRole(AriaRole.RADIO));
    radio.click();
    assertThat(dialog(ann)).containsText(warning);
    ann.button("Cancel").click();
    assertThat(radio).not().isChecked();
    assertEquals(before, registration());
    radio.click();
    ann.button("Change").click();
    Awaitility.await().until(this::registration, value::equals);
  }

  private void theRoomOutlivesItsLastGuest(ChatPage guest) throws IOException {
    guest.textbox("Name").fill("gus");
    guest.button("Look around as a guest, without a password").tap();
    guest.enterRoom("#two");
    bob.ok("LEAVE_ROOM", "{'room':'#two'}");
    ann.go("two/about");
    for (String answer : List.of("Cancel", "Leave #two")) {
      ann.button("Leave #two").click();
      ann.page().getByText("The messages stay").waitFor();
      ann.button(answer).click();
    }
    ann.page().getByPlaceholder("Write to #one").waitFor();

    // Wherever the first tap lands, the button that confirms is out of reach of a second one.
    guest.go("two/about");
    guest.button("Add a webhook").waitFor();
    guest.button("Create a link").waitFor();
    guest.button("Delete the room").waitFor();
    assertThat(guest.page().locator(".panel .name-button")).hasCount(1);
    Locator leave = guest.button("Leave #two");
    for (int offset = 2; offset < leave.boundingBox().height; offset += 4) {
      guest.page().locator(".panel-inside").evaluate("it => it.scrollTop = it.scrollHeight");
      var asks = leave.boundingBox();
      double y = asks.y + offset;
      guest.page().mouse().click(asks.x + asks.width / 2, y);
      guest.page().getByText("The messages stay").waitFor();
      var confirms = leave.boundingBox();
      double distance = Math.max(confirms.y - y, y - confirms.y - confirms.height);
      assertTrue(distance >= TAP_RADIUS_PX, distance + " px from a tap at " + offset);
      guest.button("Cancel").click();
      assertThat(guest.button("Cancel")).hasCount(0);
    }

    guest.go("");
    for (String answer : List.of("Cancel", "Leave")) {
      guest.page().getByLabel("Settings").tap();
      guest.button("Leave").tap();
      assertThat(dialog(guest)).containsText("gus is deleted");
      assertEquals(1, bob.ok("MEMBERS", "{'room':'#two'}").path("members").size());
      guest.button(answer).click();
    }
    Awaitility.await().until(() -> bob.ok("MEMBERS", "{'room':'#two'}").path("members").isEmpty());
  }

  private void signingOutLeavesNoDraftOrQuestion(ChatPage otherTab) {
    ann.go("one");
    ann.say("/msg unsent words");
    dialog(ann).waitFor();
    otherTab.page().getByLabel("Settings").click();
    otherTab.button("Sign out").click();
    ann.textbox("Password").waitFor();
    assertThat(dialog(ann)).hasCount(0);
    String stored = (String) ann.page().evaluate("() => JSON.stringify(localStorage)");
    assertFalse(stored.contains("unsent words"), stored);
  }

  private void openMenu(String text) {
    Locator row = ann.log().locator("article", new Locator.LocatorOptions().setHasText(text));
    ann.page().mouse().move(0, 0);
    row.hover();
    row.getByLabel("More").click();
  }

  private void choose(String item) {
    ann.page().getByRole(AriaRole.MENU).getByText(item).click();
  }

  private void goBack() {
    ann.page().goBack();
    ann.page().getByText("first of one").waitFor();
  }

  private JsonNode message(String room, int seq) throws IOException {
    return bob.ok("HISTORY", "{'conversation':'%s'}".formatted(room)).path("messages").get(seq - 1);
  }

  private boolean isPrivate() throws IOException {
    return bob.ok("ROOMS", "{'pattern':'two'}").at("/rooms/0/private").asBoolean();
  }

  private String registration() throws IOException {
    return bob.ok("HELLO", "{}").path("registration").asString();
  }

  private Locator label(String part) {
    return ann.page().getByLabel(part).and(ann.page().locator("input"));
  }

  private static Locator dialog(ChatPage person) {
    return person.page().locator("dialog");
  }
}

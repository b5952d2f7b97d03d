package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests leaving rooms, invitations, and responses that arrive after the user has moved on.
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

  private ChatPage ann;
  private RawClient bob;

  @Test
  void noHistoryIsDeletedUnannouncedAndNoTextIsRedirected() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start()) {
      var visitor = browsers.visitor();
      visitor.addInitScript(DELAY);
      ann = new ChatPage(browsers.open(visitor, WebPageIT.address(servers, 1)));
      ann.createAccount("ann");
      try (RawClient other = RawClient.connect(servers.clientPort(1))) {
        bob = other;
        bob.ok("REGISTER", TestServers.credentials("bob"));
        bob.ok("LOGIN", TestServers.credentials("bob"));
        anInvitationReplacesTheRejection();
        theLastMemberIsWarned();
        anInvitationToAClosedRoomCanBeDeclined();
        lateResponsesKeepTheOpenConversation();
        anUnfinishedEditIsKept();
      }
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void anInvitationReplacesTheRejection() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#plans','private':true}");
    go("plans");
    text("There is no room").waitFor();
    bob.ok("INVITE", "{'room':'#plans','username':'ann'}");
    ann.button("Join #plans").click();
    ann.textbox("Message").waitFor();
  }

  private void theLastMemberIsWarned() throws IOException {
    go("plans/about");
    ann.button("Leave #plans").click();
    text("a new invitation").waitFor();
    bob.ok("LEAVE_ROOM", "{'room':'#plans'}");
    ann.button("Leave #plans").click();
    assertThat(text("deleted permanently")).not().containsText("archive");

    ann.page().getByLabel("Name to invite").fill("bob");
    ann.page().getByLabel("Name to invite").press("Enter");
    ann.button("Withdraw the invitation of bob").click();
    assertThat(ann.button("Withdraw the invitation of bob")).hasCount(0);
    bob.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#plans'}");

    text("The history is kept").click();
    text("This room is archived").waitFor();
    ann.button("Leave #plans").click();
    text("only an operator").waitFor();

    go("general/about");
    ann.button("Leave #general").click();
    assertThat(text("deleted permanently")).containsText("archive");
  }

  private void anInvitationToAClosedRoomCanBeDeclined() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#gone'}");
    bob.ok("INVITE", "{'room':'#gone','username':'ann'}");
    link("gone").click();
    ann.button("Join #gone").waitFor();
    bob.ok("LEAVE_ROOM", "{'room':'#gone'}");
    ann.button("No, thanks").click();
    assertThat(link("gone")).hasCount(0);
  }

  private void lateResponsesKeepTheOpenConversation() throws IOException {
    bob.ok("CREATE_ROOM", "{'room':'#town'}");
    ann.button("Join a room").click();
    ann.textbox("Room").fill("#town");
    hold("JOIN_ROOM", ann.button("Join"));
    ann.button("Close").click();
    writeToBobUntil("after the dialog", () -> link("town").waitFor());

    go("town/about");
    ann.button("Leave #town").click();
    ann.button("Cancel").waitFor();
    hold("LEAVE_ROOM", ann.button("Leave #town"));
    writeToBobUntil("after leaving", () -> assertThat(link("town")).hasCount(0));

    go("town");
    hold("JOIN_ROOM", ann.button("Join #town"));
    writeToBobUntil("after the button", () -> link("town").waitFor());
  }

  private void anUnfinishedEditIsKept() {
    ann.textbox("Message").press("ArrowUp");
    ann.textbox("Edited text").fill("second thoughts");
    link("town").click();
    ann.page().getByPlaceholder("Write to #town").waitFor();
    go("@bob");
    assertThat(ann.textbox("Edited text")).hasValue("second thoughts");
    hold("EDIT", ann.button("Save"));
    link("town").focus();
    ann.page().evaluate("() => release()");
    ann.log().locator(".edited").waitFor();
    assertThat(link("town")).isFocused();
  }

  private void hold(String type, Locator button) {
    ann.page().evaluate("type => window.heldType = type", type);
    button.click();
    ann.page().waitForFunction("() => held.length > 0");
  }

  /// Types a message, lets the held request take effect, and then sends the message.
  private void writeToBobUntil(String message, Runnable awaitEffect) {
    go("@bob");
    Locator box = ann.page().getByPlaceholder("Write to bob");
    box.fill(message);
    ann.page().evaluate("() => release()");
    awaitEffect.run();
    assertThat(box).isFocused();
    box.press("Enter");
    ann.seesConfirmed(message);
  }

  private void go(String address) {
    ann.page().evaluate("address => location.hash = '#/' + address", address);
  }

  private Locator link(String room) {
    return ann.page().locator("a:is(.row, .row-name)[href='#/" + room + "']");
  }

  private Locator text(String part) {
    return ann.page().getByText(part);
  }
}

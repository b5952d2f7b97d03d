package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Anna runs the team from her phone: passwords, invitations, rooms and announcements. The steps
/// share one server and one browser. Screenshots go to `target/screens`.
@Tag("browser")
final class WebPageAdminIT {
  /// Rejects the first password reset as a server does ten minutes after sign-in, which is too long
  /// for a test to wait.
  private static final String OLD_SIGN_IN =
      """
      const { send } = WebSocket.prototype;
      let isOld = true;
      WebSocket.prototype.send = function (text) {
        const { type, id } = JSON.parse(text);
        if (type !== 'RESET_PASSWORD' || !isOld) return send.call(this, text);
        isOld = false;
        const data = JSON.stringify({ type: 'ERROR', id, payload: { code: 'SIGN_IN_AGAIN', message: '', retry: false } });
        setTimeout(() => this.dispatchEvent(new MessageEvent('message', { data })));
      };
      """;

  private ChatPage anna;
  private ChatPage colleague;

  @Test
  void anAdministratorRunsTheTeamFromAPhone() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start()) {
      BrowserContext phone = browsers.phone();
      phone.addInitScript(OLD_SIGN_IN);
      anna = new ChatPage(browsers.open(phone, WebPageIT.address(servers, 1)));
      anna.createAccount("anna");
      Commands.ok(servers, "user", "admin", "anna");
      anna.page().reload();
      String teamLink = invitationLink();
      colleague = new ChatPage(browsers.open(browsers.phone(), teamLink));
      signUpSuggestsTheAccountName();
      theLinkOpensTheChatForAMember(
          teamLink, new ChatPage(browsers.open(browsers.phone(), teamLink)));
      anna.button("Withdraw").tap();
      assertThat(anna.button("Withdraw")).hasCount(0);
      aRevokedLinkOpensTheChatForAMember(
          teamLink, new ChatPage(browsers.open(browsers.phone(), teamLink)));
      aForgottenPasswordIsReset();
      anAnnouncementAndTheRecordAreShown();
      aRoomHasATitleAndBecomesReadOnly();
      severalPeopleGetAPrivateRoom();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private static Locator link(ChatPage person, String name) {
    return person.page().getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name));
  }

  private static Locator button(ChatPage person, String part) {
    return person.page().getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName(part));
  }

  private static void screenshot(ChatPage person, String name) {
    Path file = Path.of("target", "screens", "admin-" + name + ".png");
    person.page().screenshot(new Page.ScreenshotOptions().setPath(file));
  }

  private String invitationLink() {
    link(anna, "Administration").tap();
    link(anna, "Invitations").tap();
    assertThat(anna.page().getByLabel("Anybody who can reach")).isChecked();
    anna.page().getByLabel("People invited by an administrator").check();
    anna.page().getByLabel("Number of people").selectOption("10");
    anna.button("Create a link").tap();
    anna.page().getByText("10 uses left").waitFor();
    screenshot(anna, "invitations");
    return anna.textbox("Invitation link").inputValue();
  }

  private void signUpSuggestsTheAccountName() {
    colleague.textbox("Full name").fill("Jörg Müller");
    assertThat(colleague.textbox("Username")).hasValue("jorg.muller");
    colleague.textbox("Password").fill(ChatPage.PASSWORD);
    screenshot(colleague, "sign-up");
    colleague.button("Create account").tap();
    assertThat(colleague.button("Settings of jorg.muller")).containsText("Jörg Müller");
  }

  private void theLinkOpensTheChatForAMember(String teamLink, ChatPage secondDevice) {
    secondDevice.createAccount("jorg.muller");
    link(secondDevice, "#general").tap();
    secondDevice.log().getByText("This is the beginning").waitFor();
    assertThat(secondDevice.page().getByRole(AriaRole.DIALOG)).hasCount(0);
    secondDevice.page().close();
    colleague.page().navigate(teamLink);
    colleague.page().waitForURL("**/#/");
    assertThat(link(colleague, "#general")).isVisible();
  }

  private void aRevokedLinkOpensTheChatForAMember(String teamLink, ChatPage device) {
    Locator alert = device.page().getByRole(AriaRole.ALERT);
    alert.getByText("not valid").waitFor();
    device.textbox("Username").fill("jorg.muller");
    device.textbox("Password").fill("a mistyped password");
    device.textbox("Password").press("Enter");
    alert.getByText("password").waitFor();
    device.createAccount("jorg.muller");
    link(device, "#general").waitFor();

    // The member is now signed in, and opens the link as a bookmark.
    device.page().navigate("about:blank");
    device.page().navigate(teamLink);
    alert.getByText("not valid").waitFor();
    assertThat(link(device, "#general")).isVisible();
    assertThat(device.page().getByRole(AriaRole.DIALOG)).hasCount(0);
    device.page().close();
  }

  private void aForgottenPasswordIsReset() {
    link(anna, "People").tap();
    link(anna, "Jörg Müller").waitFor();
    screenshot(anna, "people");
    anna.page().getByLabel("Find a person").fill("müll");
    assertThat(link(anna, "Administrator, ")).hasCount(0);
    link(anna, "Jörg Müller").tap();
    anna.button("Reset the password").tap();
    screenshot(anna, "person");
    anna.button("Reset the password").tap();
    anna.textbox("Your password").fill(ChatPage.PASSWORD);
    anna.button("Confirm").tap();
    String password = anna.textbox("One-time password").inputValue();
    anna.page().getByText("Not signed in anywhere.").waitFor();
    screenshot(anna, "reset");

    assertThat(colleague.page().locator("form .notice")).containsText("has reset the password");
    colleague.textbox("Name").fill("jorg.muller");
    colleague.textbox("Password").fill(password);
    colleague.button("Sign in").tap();
    assertThat(colleague.textbox("New password")).isFocused();
    colleague.textbox("New password").fill("a better password");
    colleague.button("Sign in").tap();
    colleague.page().getByText("Your password was reset by administrator anna").waitFor();
    screenshot(colleague, "notice");
    colleague.button("Settings of jorg.muller").tap();
    colleague.page().getByText("Administrator anna reset your password").waitFor();
    colleague.button("Close").tap();
  }

  private void anAnnouncementAndTheRecordAreShown() {
    link(anna, "People").tap();
    anna.textbox("Name of the new account").fill("cat");
    anna.button("Create").tap();
    anna.textbox("One-time password").waitFor();
    link(anna, "Announcement").tap();
    anna.textbox("Text for everybody").fill("Cake at three");
    link(anna, "Activity").tap();
    assertThat(anna.textbox("Text for everybody")).hasCount(0);
    link(anna, "Announcement").tap();
    assertThat(anna.textbox("Text for everybody")).hasValue("Cake at three");
    anna.button("Announce").tap();
    colleague.page().getByText("Cake at three").waitFor();
    link(anna, "Activity").tap();
    anna.page().getByText("anna reset the password of jorg.muller").waitFor();
    screenshot(anna, "activity");
    anna.page().getByLabel("Announcement").getByLabel("Dismiss").tap();
  }

  private void aRoomHasATitleAndBecomesReadOnly() {
    colleague.button("Join a room").tap();
    colleague.textbox("Room").fill("Büro Berlin");
    colleague.button("Join").tap();
    assertThat(colleague.page().locator(".head-text"))
        .hasText(Pattern.compile("Büro Berlin\\s*#buro-berlin"));
    colleague.textbox("Message").fill("Guten Morgen");
    colleague.button("Send").tap();
    colleague.seesConfirmed("Guten Morgen");
    colleague.log().getByText("Guten Morgen").tap();
    colleague.button("More").tap();
    colleague.page().getByText("Pin to the room").tap();
    colleague.log().getByText("Pinned").waitFor();

    link(anna, "Rooms").tap();
    link(anna, "Büro Berlin").tap();
    anna.button("Manage as an owner").tap();
    screenshot(anna, "room");
    anna.button("Manage as an owner").tap();
    // The role arrives before the title, which would replace the selection that `fill` makes.
    assertThat(anna.textbox("Title")).hasValue("Büro Berlin");
    anna.textbox("Title").fill("東京");
    anna.button("Set title").tap();
    anna.button("More about jorg.muller").tap();
    anna.page().getByText("Make member").tap();
    anna.page().getByLabel("Read-only").tap();
    colleague.page().getByText("Only moderators can post here.").waitFor();
    assertThat(colleague.page().locator(".head h1")).hasText("東京");
    screenshot(colleague, "read-only");
    screenshot(anna, "about");
    anna.page().getByLabel("Archived").last().tap();
    colleague.page().getByText("This room is archived.").waitFor();
    anna.button("Close").tap();

    button(anna, "Jörg Müller").tap();
    link(anna, "Write a message").waitFor();
    screenshot(anna, "who");
    anna.button("Close").tap();
  }

  private void severalPeopleGetAPrivateRoom() {
    for (int time = 0; time < 2; time++) {
      link(anna, "Back to the list").tap();
      anna.button("Write to somebody").tap();
      anna.button("Several people").tap();
      button(anna, "Jörg Müller").tap();
      button(anna, "cat Has not signed in yet").tap();
      screenshot(anna, "group");
      anna.button("Write").tap();
      assertThat(anna.page().locator(".head-text p")).hasText("anna, cat, jorg.muller");
      anna.page().waitForURL(url -> url.endsWith("#/anna-cat-jorg.muller"));
    }
    link(colleague, "Back to the list").tap();
    link(colleague, "anna, cat").tap();
    colleague.textbox("Message").fill("@ca"); // A member who has never written.
    assertThat(colleague.page().getByRole(AriaRole.OPTION)).hasText("@cat");
    button(colleague, "About #anna-cat-jorg.muller").tap();
    assertThat(colleague.page().getByLabel("All messages")).isChecked();
  }
}

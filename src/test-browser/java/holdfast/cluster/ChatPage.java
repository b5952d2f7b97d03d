package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.options.AriaRole;
import java.util.regex.Pattern;

/// A page object for the web client, which finds elements by role and accessible name.
final class ChatPage {
  /// Long enough for a failover on a busy machine.
  private static final double TIMEOUT_MS = 60_000;

  private static final String GO =
      """
      hash => new Promise(resolve => {
        const before = location.hash;
        location.hash = hash;
        if (location.hash === before) resolve();
        else addEventListener('hashchange', () => resolve(), { once: true });
      })\
      """;

  private final Page page;

  ChatPage(Page page) {
    this.page = page;
  }

  Page page() {
    return page;
  }

  Locator button(String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  Locator textbox(String name) {
    return page.getByRole(
        AriaRole.TEXTBOX, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  Locator log() {
    return page.getByRole(AriaRole.LOG, new Page.GetByRoleOptions().setName("Messages"));
  }

  /// Enters an address, such as `town/about`, and waits until the web client has left the old one.
  void go(String address) {
    page.evaluate(GO, "#/" + address);
  }

  void createAccount(String name) {
    // The web client starts with the sign-in form, and "Create account" may open a separate form.
    Locator username =
        page.getByRole(
            AriaRole.TEXTBOX,
            new Page.GetByRoleOptions().setName(Pattern.compile("^(Name|Username)$")));
    username.fill(name);
    textbox("Password").fill(PASSWORD);
    button("Create account").click();
    assertThat(username)
        .hasCount(0, new LocatorAssertions.HasCountOptions().setTimeout(TIMEOUT_MS));
  }

  static final String PASSWORD = "correct horse battery";

  void enterRoom(String room) {
    if (!textbox("Room").isVisible()) {
      button("Join a room").click();
    }
    textbox("Room").fill(room);
    textbox("Room").press("Enter");
    // Wait for the heading, because the message box of the previous room may still be shown.
    page.getByRole(AriaRole.HEADING, new Page.GetByRoleOptions().setName(room).setExact(true))
        .waitFor();
    textbox("Message").waitFor();
  }

  void say(String text) {
    textbox("Message").fill(text);
    textbox("Message").press("Enter");
  }

  /// Waits until the cluster has confirmed the message, which then replaces the pending one.
  void seesConfirmed(String text) {
    log()
        .locator("[data-seq]")
        .getByText(text, new Locator.GetByTextOptions().setExact(true))
        .waitFor();
  }

  /// Waits until the text is in the list of messages, exactly once.
  void sees(String text) {
    assertThat(log().getByText(text, new Locator.GetByTextOptions().setExact(true)))
        .hasCount(1, new LocatorAssertions.HasCountOptions().setTimeout(TIMEOUT_MS));
  }
}

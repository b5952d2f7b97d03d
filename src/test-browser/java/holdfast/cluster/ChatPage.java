package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.options.AriaRole;
import java.util.regex.Pattern;

/// What a person does on the chat page, by roles and accessible names.
final class ChatPage {
  /// A failover on a busy machine must fit in.
  private static final double PATIENCE_MS = 60_000;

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

  void createAccount(String name) {
    // The page opens with signing in; "Create account" may be a form of its own.
    Locator username =
        page.getByRole(
            AriaRole.TEXTBOX,
            new Page.GetByRoleOptions().setName(Pattern.compile("^(Name|Username)$")));
    username.fill(name);
    textbox("Password").fill(PASSWORD);
    button("Create account").click();
    assertThat(username)
        .hasCount(0, new LocatorAssertions.HasCountOptions().setTimeout(PATIENCE_MS));
  }

  static final String PASSWORD = "correct horse battery";

  void enterRoom(String room) {
    if (!textbox("Room").isVisible()) {
      button("Join a room").click();
    }
    textbox("Room").fill(room);
    textbox("Room").press("Enter");
    // Another room may have been open, with a box of its own.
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
        .hasCount(1, new LocatorAssertions.HasCountOptions().setTimeout(PATIENCE_MS));
  }
}

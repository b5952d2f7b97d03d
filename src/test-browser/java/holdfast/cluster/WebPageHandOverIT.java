package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import holdfast.protocol.RawClient;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// An administrator creates a bot, and disables an account with a successor.
@Tag("browser")
final class WebPageHandOverIT {
  @Test
  void aSuccessorGetsTheRoomAndTheBot() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start()) {
      ChatPage anna = new ChatPage(browsers.open(browsers.phone(), WebPageIT.address(servers, 1)));
      Page page = anna.page();
      anna.createAccount("anna");
      try (RawClient bob = RawClient.connect(servers.clientPort(1))) {
        String credentials = "{'username':'bob','password':'%s'}".formatted(ChatPage.PASSWORD);
        bob.ok("REGISTER", credentials);
        bob.ok("LOGIN", credentials);
        bob.ok("CREATE_ROOM", "{'room':'#board','private':true}");
        bob.ok("CREATE_ROOM", "{'room':'#alerts'}");
        bob.ok(
            "CREATE_WEBHOOK",
            "{'room':'#alerts','secret':'%s','name':'ci'}".formatted("a".repeat(32)));
      }
      Commands.ok(servers, "user", "admin", "anna");
      page.reload();
      link(page, "Administration").tap();
      link(page, "People").tap();
      anna.textbox("Name of the new account").fill("robot");
      page.getByLabel("For a bot").check();
      anna.button("Create").tap();
      link(page, "Bot of anna, has not signed in yet").waitFor();
      assertThat(page.getByLabel("For a bot")).not().isChecked();
      link(page, "Bot of anna").tap();
      assertThat(page.locator(".who .kind")).hasText("bot");
      anna.textbox("Name of the responsible person").fill("bob");
      anna.textbox("Name of the responsible person").press("Enter");
      page.getByText("bob is responsible").waitFor();

      link(page, "People").tap();
      link(page, "Member, ").tap();
      page.getByText("ci[bot] in #alerts stops for good").waitFor();
      page.getByText("1 private room").waitFor();
      anna.textbox("Name of the successor").fill("anna");
      anna.button("Disable the account").tap();
      anna.button("Disable the account").tap();
      page.getByText("Choose the successor first").waitFor();
      anna.button("Cancel").tap();
      anna.textbox("Name of the successor").press("Enter");
      page.getByText("ci[bot] in #alerts goes to anna").waitFor();
      anna.button("Disable the account").tap();
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "screens", "hand-over.png")));
      anna.button("Disable the account").tap();
      anna.button("Enable the account").waitFor();
      link(page, "Activity").tap();
      page.getByText("anna handed #alerts over to anna").waitFor();

      page.navigate(WebPageIT.address(servers, 1));
      anna.button("Settings of anna").tap();
      anna.button("Delete the account").tap();
      assertThat(page.getByLabel("Your rooms, webhooks and bots"))
          .containsText("#alerts is left without an owner");
      page.getByText("ci[bot] in #alerts stops for good").waitFor();
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "screens", "own-deletion.png")));
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private static Locator link(Page page, String name) {
    return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name));
  }
}

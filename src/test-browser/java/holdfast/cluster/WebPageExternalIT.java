package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.WaitForSelectorState;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("browser")
final class WebPageExternalIT {
  private static final String NOTE = "External people can read this room";

  private static Locator link(ChatPage person, String name) {
    return person.page().getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name));
  }

  private static void screenshot(ChatPage person, String name) {
    Path file = Path.of("target", "screens", name + ".png");
    person.page().screenshot(new Page.ScreenshotOptions().setPath(file));
  }

  @Test
  void anAdministratorLetsAContractorIntoTwoRooms() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start()) {
      String address = WebPageIT.address(servers, 1);
      ChatPage anna = new ChatPage(browsers.open(browsers.phone(), address));
      anna.createAccount("anna");
      Commands.ok(servers, "user", "admin", "anna");
      anna.go("");
      anna.enterRoom("#site");
      anna.page().navigate(address);
      link(anna, "Administration").tap();
      link(anna, "Invitations").tap();
      anna.page().getByLabel("For external people").check();
      anna.page()
          .getByRole(AriaRole.CHECKBOX, new Page.GetByRoleOptions().setName("#general"))
          .check();
      anna.page()
          .getByRole(AriaRole.CHECKBOX, new Page.GetByRoleOptions().setName("#site"))
          .check();
      anna.button("Create a link").tap();
      anna.page().getByText("External: #general").waitFor();
      screenshot(anna, "admin-external");
      String invitation = anna.textbox("Invitation link").inputValue();
      anna.page().navigate(URI.create(address).resolve("/#/general").toString());
      anna.button("About #general, 1 member").waitFor();

      ChatPage eve = new ChatPage(browsers.open(browsers.phone(), invitation));
      eve.page().getByText("#general and #site").waitFor();
      screenshot(eve, "sign-up-two-rooms");
      eve.createAccount("eve");
      eve.page().getByText(NOTE).waitFor();
      assertEquals(
          true,
          anna.page().getByText(NOTE).evaluate("note => note.scrollWidth <= note.clientWidth"));
      screenshot(anna, "external-header");
      Commands.ok(servers, "user", "external", "eve", "--remove");
      anna.page()
          .getByText(NOTE)
          .waitFor(new Locator.WaitForOptions().setState(WaitForSelectorState.DETACHED));
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }
}

package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import holdfast.protocol.Crowds;
import holdfast.protocol.RawClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("browser")
final class WebPageJoiningIT {
  @Test
  void anAdministratorFillsARoomAndIsAskedBeforeNotifyingIt() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient operator = servers.operator(1)) {
      URI address = URI.create(WebPageIT.address(servers, 1));
      ChatPage anna = new ChatPage(browsers.open(browsers.phone(), address.toString()));
      Page page = anna.page();
      anna.createAccount("anna");
      operator.ok("SET_ADMINISTRATOR", "{'username':'anna'}");
      Crowds.create(operator, 60);
      operator.ok("DISABLE_ACCOUNT", "{'username':'crowd2'}");
      page.navigate(address.resolve("/#/general/about").toString());
      page.reload();
      anna.textbox("Name to add").fill("crowd0");
      anna.button("Add member").tap();
      page.getByText("crowd0 is a member.").waitFor();
      page.getByLabel("Reserve @all").check();

      anna.go("-/admin/rooms");
      assertThat(page.locator(".main .choose .choice")).containsText("Default room");
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "screens", "admin-rooms.png")));
      anna.go("-/admin/rooms/general");
      anna.textbox("Usernames to add").fill("nobody");
      anna.button("Add these").tap();
      assertThat(page.locator(".toast")).containsText("nobody");
      // Two consecutive taps on the button would be a double click, which keeps the toast.
      anna.textbox("Usernames to add").tap();
      anna.textbox("Usernames to add").fill("crowd1, @crowd2");
      anna.button("Add these").tap();
      page.getByText("crowd2 is disabled.").waitFor();
      assertEquals(0, page.locator(".toast").count());
      assertThat(page.getByLabel("Default room")).isChecked();
      assertEquals("", WebPageIT.findings(page), "adding people");
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "screens", "admin-joining.png")));
      page.getByLabel("Default room").uncheck();
      anna.button("Add everyone").tap();
      page.getByRole(AriaRole.DIALOG).getByText("Add everyone").last().tap();
      page.getByText("Added 57 people.").waitFor();
      ServerProcesses.await(
          "no default room", () -> !operator.ok("ALL_ROOMS", "{}").at("/rooms/0").has("default"));

      page.navigate(address.resolve("/#/general").toString());
      anna.button("About #general, 60 members").waitFor();
      anna.textbox("Message").fill("@all lunch?");
      anna.button("Send").tap();
      page.getByText("Notify 59 people?").waitFor();
      anna.button("Cancel").tap();
      assertThat(anna.textbox("Message")).hasValue("@all lunch?");
      anna.textbox("Message").fill("@all dinner?");
      anna.button("Send").tap();
      page.getByRole(AriaRole.DIALOG).getByText("Send").tap();
      anna.seesConfirmed("@all dinner?");
      assertThat(anna.log().getByText("lunch")).hasCount(0);

      page.navigate(address.resolve("/#/general/about").toString());
      assertThat(page.getByLabel("Reserve @all")).isChecked();
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }
}

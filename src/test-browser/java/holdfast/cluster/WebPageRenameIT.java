package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Page;
import holdfast.protocol.RawClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("browser")
final class WebPageRenameIT {
  @Test
  void draftsAndLinksFollowARenameButNotAReusedName() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient operator = servers.operator(1)) {
      URI address = URI.create(WebPageIT.address(servers, 1));
      ChatPage anna = new ChatPage(browsers.open(browsers.phone(), address.toString()));
      Page page = anna.page();
      anna.createAccount("anna");
      operator.ok("SET_ADMINISTRATOR", "{'username':'anna'}");
      page.navigate(address.resolve("/#/general").toString());
      anna.textbox("Message").fill("first");
      anna.button("Send").tap();
      anna.seesConfirmed("first");
      anna.textbox("Message").fill("a draft");

      page.navigate(address.resolve("/#/general/about").toString());
      anna.textbox("Room name").fill("lobby");
      anna.button("Rename").scrollIntoViewIfNeeded();
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "screens", "rename.png")));
      anna.button("Rename").tap();
      assertThat(page).hasURL(Pattern.compile("#/lobby/about$"));
      page.navigate(address.resolve("/#/-/admin/people/anna").toString());
      anna.textbox("Account name").fill("anna.berg");
      anna.button("Rename").tap();
      assertThat(page).hasURL(Pattern.compile("people/anna.berg$"));
      page.navigate(address.resolve("/#/general/1").toString());
      assertThat(page).hasURL(Pattern.compile("#/lobby/1$"));
      assertThat(anna.log()).containsText("anna.berg");
      assertThat(anna.textbox("Message")).hasValue("a draft");

      operator.ok("REMOVE_ROOM", "{'room':'#lobby'}");
      page.getByText("There is no room #lobby").waitFor();
      try (RawClient bob = RawClient.connect(servers.clientPort(1))) {
        String login = "{'username':'bob','password':'correct horse'}";
        bob.ok("REGISTER", login);
        bob.ok("LOGIN", login);
        bob.ok("CREATE_GROUP", "{'room':'#lobby','title':'','usernames':['anna']}");
        bob.ok("SEND", "{'to':'#lobby','text':'unrelated'}");
      }
      page.reload();
      page.getByText("That link is to an earlier room").waitFor();
      assertThat(page).hasURL(Pattern.compile("#/lobby$"));
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }
}

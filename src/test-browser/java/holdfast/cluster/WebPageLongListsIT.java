package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import holdfast.protocol.RawClient;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the lists that the web client loads or renders only in part. The steps share one server
/// and one browser, because starting them takes most of the time.
@Tag("browser")
final class WebPageLongListsIT {
  /// More than one page of USERS.
  private static final int MEMBERS = 250;

  /// Puts 20,000 rooms of other users before those that the server lists.
  private static final String LIST_MANY_ROOMS =
      """
      async () => {
        const main = document.querySelector('script[type=module]').src;
        const { client } = await import(new URL('ui/client.js', main));
        const request = client.request.bind(client);
        let listed = 0;
        const other = () => ({ room: `#a${listed++}`, member: false, members: 2 });
        client.request = async (type, payload, options) =>
          type === 'ROOMS' && !payload.pattern && listed < 20000
            ? { rooms: Array.from({ length: payload.limit }, other), more: true }
            : request(type, payload, options);
      }\
      """;

  @Test
  void longListsStayCompleteAndCurrent() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RawClient ann = RawClient.connect(servers.clientPort(1))) {
      String credentials = "{'username':'ann','password':'%s'}".formatted(ChatPage.PASSWORD);
      ann.ok("REGISTER", credentials);
      ann.ok("LOGIN", credentials);
      importLargeRoom(servers);
      ann.ok("JOIN_ROOM", "{'room':'#large'}");
      String address = WebPageIT.address(servers, 1);
      ChatPage desktop = signIn(browsers, browsers.visitor(), address);
      realNamesAreFoundToTheEnd(desktop);
      aPhoneReordersItsListOnlyOutOfSight(signIn(browsers, browsers.phone(), address).page(), ann);
      solitaryRoomsAreFoundToTheEnd(desktop);
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  /// All real names contain "ann", but only the last has a word that starts with it.
  private static void importLargeRoom(ServerProcesses servers) throws Exception {
    try (RawClient operator = servers.operator(1)) {
      operator.ok("IMPORT_ROOM", "{'source':1,'item':1,'room':'#large','private':false}");
      for (int n = 1; n <= MEMBERS; n++) {
        String name = n < MEMBERS ? "Hanna Berg" : "Annika Berg";
        operator.ok(
            "IMPORT_ACCOUNT",
            "{'source':1,'item':%d,'username':'m%d','name':'%s'}".formatted(n + 1, 100 + n, name));
        operator.ok("IMPORT_MEMBERS", "{'item':1,'usernames':['m%d']}".formatted(100 + n));
      }
      operator.ok("END_IMPORT", "{'item':1}");
    }
  }

  private static void realNamesAreFoundToTheEnd(ChatPage page) {
    Locator choices = page.page().locator("#choices");
    page.textbox("Message").fill("@ann");
    assertThat(choices).containsText("Annika");
    assertThat(choices).not().hasAttribute("data-more", Pattern.compile(".+"));
    page.textbox("Message").fill("@m1");
    assertThat(choices).hasAttribute("data-more", Pattern.compile(".+"));
    assertEquals("", WebPageIT.findings(page.page()), "an incomplete list of suggestions");

    page.page().locator(".about-button").click();
    page.page().getByLabel("Find a member").fill("berg");
    Locator rows = page.page().locator(".panel .people li");
    for (int shown = 20; shown < MEMBERS; shown += 100) {
      assertThat(rows).hasCount(shown);
      page.button("Show more").click();
    }
    assertThat(rows).hasCount(MEMBERS);
  }

  private static void aPhoneReordersItsListOnlyOutOfSight(Page phone, RawClient ann)
      throws Exception {
    Locator rows = phone.locator("nav li .row-name");
    assertThat(rows).hasText(new String[] {"large"});
    ann.ok("CREATE_ROOM", "{'room':'#small'}");
    ann.ok("SEND", "{'to':'#small','text':'newest'}");
    assertThat(phone.locator("nav")).containsText("newest");
    assertThat(rows).hasText(new String[] {"large", "small"});

    rows.first().tap();
    phone.locator(".back").tap();
    assertThat(rows).hasText(new String[] {"small", "large"});
  }

  private static void solitaryRoomsAreFoundToTheEnd(ChatPage page) {
    assertThat(page.page().locator("nav")).containsText("newest");
    page.page().evaluate(LIST_MANY_ROOMS);
    page.button("Settings of ann").click();
    page.button("Delete the account").click();
    assertThat(page.page().locator("input[name=rooms]")).hasAttribute("value", "#small");
  }

  private static ChatPage signIn(Browsers browsers, BrowserContext visitor, String address) {
    ChatPage page = new ChatPage(browsers.open(visitor, address));
    page.page().locator("#name").fill("ann");
    page.textbox("Password").fill(ChatPage.PASSWORD);
    page.button("Sign in").click();
    return page;
  }
}

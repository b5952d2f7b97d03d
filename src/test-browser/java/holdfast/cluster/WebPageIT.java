package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.google.gson.JsonObject;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.CDPSession;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.FilePayload;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests the web client in a real browser while servers crash, hang and restart.
@Tag("browser")
final class WebPageIT {
  private static final String HOSTILE =
      "<img src=x onerror=alert(1)> </script> \u202Egnp.exe 'quotes\" & \uD83D\uDC69\u200D\uD83D\uDD2C";

  /// A script that returns whether the service worker is ready within two minutes.
  private static final String WORKER_IS_READY =
      """
      () => Promise.race([
        navigator.serviceWorker.ready.then(() => true),
        new Promise(end => setTimeout(() => end(false), 120000)),
      ])\
      """;

  private static final String LOCATION = "GPS 52.5163 N 13.3777 E";

  private static Browsers browsers;

  @BeforeAll
  static void startBrowser() {
    browsers = Browsers.start();
  }

  @AfterEach
  void closeVisitors() {
    browsers.reset();
  }

  @AfterAll
  static void endBrowser() {
    if (browsers != null) {
      browsers.close();
    }
  }

  static ServerProcesses cluster(int count) throws Exception {
    ServerProcesses servers = ServerProcesses.create(count, "web.address=127.0.0.1:0");
    servers.startAll();
    servers.awaitPrimary();
    return servers;
  }

  /// Returns a server's web address. A server that has just started reports it a moment later.
  static String address(ServerProcesses servers, int number) {
    return Awaitility.await()
        .until(() -> reportedAddress(servers, number), address -> !address.isEmpty());
  }

  private static String reportedAddress(ServerProcesses servers, int number) {
    for (JsonNode server : servers.hello(number).orElseThrow().path("servers")) {
      if (server.path("server_id").asString().equals(Integer.toString(number))) {
        return server.path("web").asString();
      }
    }
    throw new AssertionError("server " + number + " is not a member");
  }

  private ChatPage enter(BrowserContext visitor, String address, String name) {
    ChatPage chat = new ChatPage(browsers.open(visitor, address));
    chat.createAccount(name);
    return chat;
  }

  private void assertConsoleIsClean() {
    assertEquals(List.of(), browsers.problems());
  }

  @Test
  void twoUsersChatWhileTwoOfFiveServersCrash() throws Exception {
    try (ServerProcesses servers = cluster(5)) {
      int first = servers.awaitPrimary();
      ChatPage alice = enter(browsers.visitor(), address(servers, first), "alice");
      ChatPage bob = enter(browsers.visitor(), address(servers, first % 5 + 1), "bob");
      alice.enterRoom("#town");
      bob.enterRoom("#town");
      alice.say("hello bob");
      bob.sees("hello bob");
      bob.say("hello alice");
      alice.sees("hello alice");
      servers.kill(first);
      alice.say("the first one is dead");
      bob.sees("the first one is dead");
      int second = servers.awaitPrimary(servers.allBut(first));
      servers.kill(second);
      bob.say("and the second one");
      alice.say("we are still here");
      for (ChatPage chat : List.of(alice, bob)) {
        chat.sees("the first one is dead");
        chat.sees("and the second one");
        chat.sees("we are still here");
      }
      assertConsoleIsClean();
      servers.passed();
    }
  }

  /// The photo is 3000 × 1000 pixels and stored sideways, as a phone does.
  @Tag("nightly")
  @Test
  void aPhotoArrivesUprightScaledAndWithoutItsLocationAfterWaitingForAMajority() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      BrowserContext atOne = browsers.visitor();
      // Keep alice connected to server 1, however slow it is.
      for (int number : List.of(2, 3)) {
        atOne.route(address(servers, number) + "/readyz", route -> route.abort());
      }
      ChatPage alice = enter(atOne, address(servers, 1), "alice");
      ChatPage bob = enter(browsers.visitor(), address(servers, 2), "bob");
      alice.enterRoom("#town");
      bob.enterRoom("#town");
      // Replace the directory with a file, so that these two servers can store messages but not
      // files.
      for (int number : List.of(2, 3)) {
        Files.createFile(servers.directory(number).resolve("files"));
      }
      alice
          .page()
          .locator("input[type=file][multiple]")
          .setInputFiles(
              new FilePayload[] {
                new FilePayload("beach.jpg", "image/jpeg", photo()),
                new FilePayload("plan.svg", "image/svg+xml", "<svg/>".getBytes(UTF_8))
              });
      alice.page().getByText("Send originals").waitFor();
      alice.say("from the beach");
      alice.log().getByText("on 1 of 2 required servers").waitFor();
      alice.say("this text does not wait");
      bob.sees("this text does not wait");
      alice.page().reload();
      alice.log().getByText("on 1 of 2 required servers").waitFor();
      Files.delete(servers.directory(3).resolve("files"));
      bob.sees("from the beach");
      Files.delete(servers.directory(2).resolve("files"));
      servers.kill(1);

      bob.page().setViewportSize(360, 640);
      bob.log().getByTitle("beach.webp").click();
      bob.page().waitForFunction("() => document.querySelector('.enlarged img')?.naturalWidth > 0");
      assertEquals(
          "683 x 2048",
          bob.page()
              .locator(".enlarged img")
              .evaluate("i => `${i.naturalWidth} x ${i.naturalHeight}`"));
      bob.button("Close").click();
      assertEquals(
          "plan.svg",
          bob.page().waitForDownload(bob.log().getByText("plan.svg")::click).suggestedFilename());
      try (Stream<Path> stored = Files.walk(servers.directory(1).resolve("files"))) {
        for (Path file : stored.filter(Files::isRegularFile).toList()) {
          assertFalse(Files.readString(file, ISO_8859_1).contains(LOCATION), file::toString);
        }
      }
      assertConsoleIsClean();
      servers.passed();
    }
  }

  /// A JPEG whose EXIF segment has the orientation 6 and ends with `LOCATION`.
  private static byte[] photo() throws IOException {
    BufferedImage image = new BufferedImage(3_000, 1_000, BufferedImage.TYPE_INT_RGB);
    for (int x = 0; x < image.getWidth(); x++) {
      for (int y = 0; y < image.getHeight(); y++) {
        image.setRGB(x, y, ((x / 12) << 16) | ((y / 4) << 8) | 160);
      }
    }
    ByteArrayOutputStream plain = new ByteArrayOutputStream();
    ImageIO.write(image, "jpeg", plain);
    byte[] exif =
        HexFormat.of().parseHex("4578696600004d4d002a00000008000101120003000000010006000000000000");
    return ByteBuffer.allocate(4 + exif.length + LOCATION.length() + plain.size())
        .putInt(0xffd8ffe1)
        .putShort((short) (2 + exif.length + LOCATION.length()))
        .put(exif)
        .put(LOCATION.getBytes(UTF_8))
        .put(plain.toByteArray(), 2, plain.size() - 2)
        .array();
  }

  @Tag("nightly")
  @Test
  void clientFailsOverFromAHungServer() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      int primary = servers.awaitPrimary();
      ChatPage alice = enter(browsers.visitor(), address(servers, primary), "alice");
      ChatPage bob = enter(browsers.visitor(), address(servers, primary % 3 + 1), "bob");
      alice.enterRoom("#town");
      bob.enterRoom("#town");
      servers.signal(primary, "STOP");
      alice.say("said to a server that hangs");
      bob.sees("said to a server that hangs");
      servers.signal(primary, "CONT");
      bob.say("it is back");
      alice.sees("it is back");
      alice.sees("said to a server that hangs");
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Test
  void thePageOpensWithoutItsServer() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      ChatPage alice = enter(browsers.visitor(), address(servers, 1), "alice");
      ChatPage bob = enter(browsers.visitor(), address(servers, 2), "bob");
      alice.enterRoom("#town");
      bob.enterRoom("#town");
      alice.say("before the reload");
      bob.sees("before the reload");
      assertEquals(true, alice.page().evaluate(WORKER_IS_READY), "no service worker");
      alice.page().reload();
      alice.sees("before the reload");
      servers.kill(1);
      alice.page().reload();
      alice.sees("before the reload");
      alice.say("after the reload");
      bob.sees("after the reload");
      servers.passed();
    }
  }

  @Test
  void aMessageWrittenOfflineIsSentLater() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      BrowserContext laptop = browsers.visitor();
      ChatPage alice = enter(laptop, address(servers, 1), "alice");
      ChatPage bob = enter(browsers.visitor(), address(servers, 2), "bob");
      alice.enterRoom("#town");
      bob.enterRoom("#town");
      laptop.setOffline(true);
      alice.say("written in a tunnel");
      bob.say("are you there?");
      laptop.setOffline(false);
      bob.sees("written in a tunnel");
      alice.sees("are you there?");
      alice.sees("written in a tunnel");
      servers.passed();
    }
  }

  @Test
  void untrustedMessagesAreRenderedAsText() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      ChatPage alice = enter(browsers.visitor(), address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.say(HOSTILE);
      alice.sees(HOSTILE);
      alice.say("javascript:alert(1) https://example.org/?a=<b>");
      assertThat(alice.log().getByRole(AriaRole.LINK)).hasCount(1);
      alice.say("https://bank.example:" + "0".repeat(80) + "@evil.example/");
      assertThat(alice.log().locator(".link-host")).hasText("(evil.example)");

      // The label begins above the fold, and its host is below it.
      alice.say(
          "a\n".repeat(11) + "[" + "W".repeat(200) + "](https://evil.example/)" + "\na".repeat(30));
      // The text of a pending message is replaced when it is confirmed.
      Locator link = alice.log().locator(".folded[data-seq] .text a");
      assertEquals(
          false,
          link.evaluate(
              "a => a.dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true }))"));
      assertThat(alice.log().locator(".folded")).hasCount(0);
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Test
  void worksWithKeyboardOnly() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      Page page = browsers.open(browsers.visitor(), address(servers, 1));
      ChatPage alice = new ChatPage(page);
      alice.textbox("Name").focus();
      page.keyboard().type("alice");
      page.keyboard().press("Tab");
      page.keyboard().type(ChatPage.PASSWORD);
      tabTo(page, "Create account");
      page.keyboard().press("Enter");
      alice.textbox("Name").waitFor(gone());
      if (!alice.textbox("Room").isVisible()) {
        tabTo(page, "Join a room");
        page.keyboard().press("Enter");
      } else {
        tabTo(page, "Room");
      }
      page.keyboard().type("#town");
      page.keyboard().press("Enter");
      assertThat(alice.textbox("Message")).isFocused();
      page.keyboard().type("only keys");
      page.keyboard().press("Enter");
      alice.sees("only keys");
      assertThat(alice.textbox("Message")).isFocused();
      servers.passed();
    }
  }

  private static com.microsoft.playwright.Locator.WaitForOptions gone() {
    return new com.microsoft.playwright.Locator.WaitForOptions()
        .setState(com.microsoft.playwright.options.WaitForSelectorState.DETACHED);
  }

  /// Presses Tab until the control of this name has the focus.
  private static void tabTo(Page page, String name) {
    List<String> passed = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      page.keyboard().press("Tab");
      String focused =
          (String)
              page.evaluate(
                  "() => { const e = document.activeElement; return e.getAttribute('aria-label') || (e.labels && e.labels[0] && e.labels[0].textContent.trim()) || e.textContent.trim(); }");
      if (focused.equals(name)) {
        return;
      }
      passed.add(focused);
    }
    throw new AssertionError(name + " is not reached by Tab: " + passed);
  }

  @Test
  void worksOnASmallPhone() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      ChatPage alice = enter(browsers.phone(), address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.textbox("Message").fill("from a phone");
      alice.button("Send").click();
      alice.sees("from a phone");
      assertEquals(
          false,
          alice.page().evaluate("() => document.documentElement.scrollWidth > window.innerWidth"));
      alice.page().goBack();
      assertThat(
              alice
                  .page()
                  .getByRole(
                      AriaRole.LINK,
                      new Page.GetByRoleOptions().setName(Pattern.compile("^#town"))))
          .isVisible();
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void onAPhoneOverlaysSurviveTheKeyboardAndCloseOnBack() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      ChatPage alice = enter(browsers.phone(), address(servers, 1), "alice");
      alice.enterRoom("#town");
      Page page = alice.page();
      Locator find =
          page.getByRole(AriaRole.SEARCHBOX, new Page.GetByRoleOptions().setName("Find an emoji"));
      alice.button("Emoji").tap();
      assertThat(find).not().isFocused();
      find.tap();
      page.setViewportSize(360, 340); // The keyboard takes the rest.
      find.fill("tada");
      alice.button("tada").tap();
      assertThat(alice.textbox("Message")).hasValue("\uD83C\uDF89");
      alice.button("Emoji").tap();
      page.goBack();
      assertThat(find).hasCount(0);
      assertThat(alice.textbox("Message")).isVisible();
      alice.button("Emoji").tap();
      page.touchscreen().tap(180, 200);
      assertThat(find).hasCount(0);
      page.goBack();
      assertThat(alice.textbox("Message")).hasCount(0);
      alice.button("Settings of alice").tap();
      page.goBack();
      assertThat(page.getByRole(AriaRole.DIALOG)).hasCount(0);
      assertThat(alice.button("Settings of alice")).isVisible();
      assertConsoleIsClean();
      servers.passed();
    }
  }

  /// Simulates Chrome's translation, which replaces text nodes with its own elements whenever they
  /// change.
  private static final String TRANSLATOR =
      """
      addEventListener('DOMContentLoaded', () => {
        const translate = () => {
          const texts = [];
          const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
          while (walker.nextNode()) texts.push(walker.currentNode);
          for (const text of texts.filter(each => each.data.trim())) {
            const parent = text.parentElement;
            if (!parent.translate || parent.tagName === 'FONT') continue;
            const font = document.createElement('font');
            font.append(text.data.toUpperCase());
            text.replaceWith(font);
          }
        };
        new MutationObserver(translate).observe(document.body, { childList: true, subtree: true, characterData: true });
      });
      """;

  @Tag("nightly")
  @Test
  void translatedMessagesAreNotDuplicated() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(TRANSLATOR);
      ChatPage alice = enter(visitor, address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.say("hello");
      alice.seesConfirmed("HELLO");
      alice.textbox("Message").press("ArrowUp");
      alice.textbox("Edited text").fill("good morning");
      alice.textbox("Edited text").press("Enter");
      Locator text = alice.log().locator(".text");
      assertThat(text).hasText(Pattern.compile("^\\s*GOOD MORNING\\s*EDITED\\s*$"));
      text.hover();
      alice.button("React with \uD83D\uDC4D").click();
      assertThat(alice.log().locator(".reaction")).hasCount(1);
      assertThat(text).hasText(Pattern.compile("^\\s*GOOD MORNING\\s*EDITED\\s*$"));
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "for (const area of ['localStorage', 'sessionStorage'])"
            + " Object.defineProperty(window, area, { get() { throw new DOMException('blocked'); } });",
        "Storage.prototype.setItem = () => { throw new DOMException('full'); };"
      })
  void withoutStorageThePageWorksUntilItIsClosed(String fault) throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(fault);
      ChatPage alice = enter(visitor, address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.say("hello");
      alice.sees("hello");
      alice.button("Settings of alice").click();
      alice.page().getByRole(AriaRole.RADIO, new Page.GetByRoleOptions().setName("Dark")).check();
      assertThat(alice.page().locator("html[data-theme=dark]")).hasCount(1);
      Page cluster = browsers.open(visitor, address(servers, 1) + "/cluster");
      cluster.getByRole(AriaRole.TABLE).first().waitFor();
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Test
  void aLongAnnouncementScrollsAndLeavesTheConversationInView() throws Exception {
    try (ServerProcesses servers = cluster(1);
        RawClient operator = servers.operator(1)) {
      ChatPage alice = enter(browsers.phone(), address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.textbox("Message").fill("hello");
      alice.button("Send").tap();
      alice.seesConfirmed("hello");
      alice.page().setViewportSize(360, 480);
      operator.ok("ANNOUNCE", "{'text':'%s'}".formatted("We move on Monday. ".repeat(50)));
      Locator text = alice.page().getByText("We move on Monday.");
      text.waitFor();
      assertThat(alice.textbox("Message")).isInViewport();
      assertThat(alice.log().getByText("hello")).isInViewport();
      text.hover();
      alice.page().mouse().wheel(0, 100);
      alice.page().waitForFunction("text => text.scrollTop > 0", text.elementHandle());
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void textIsEditedCopiedAndAutofilledVerbatim() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      String address = address(servers, 1);
      ChatPage alice = enter(browsers.visitor(), address, "alice");
      alice.enterRoom("#town");
      // Saving an unchanged text does not count as an edit.
      alice.say("  indented");
      alice.seesConfirmed("indented");
      alice.textbox("Message").press("ArrowUp");
      alice.textbox("Edited text").press("Enter");
      assertThat(alice.textbox("Message")).isFocused();
      // Copying a truncated link yields the whole URL.
      String link = "https://example.org/" + "long/".repeat(30);
      alice.say(link);
      alice.sees(link);
      assertEquals(
          link,
          alice
              .page()
              .evaluate(
                  "() => { getSelection().selectAllChildren(document.querySelector('.text a'));"
                      + " return getSelection().toString(); }"));
      assertThat(alice.log().getByText("edited")).hasCount(0);
      // Some browsers fill in a form without an event.
      ChatPage other = new ChatPage(browsers.open(browsers.visitor(), address));
      other.textbox("Name").evaluate("field => { field.value = 'alice'; }");
      other
          .textbox("Password")
          .evaluate("field => { field.value = '%s'; }".formatted(ChatPage.PASSWORD));
      other.button("Sign in").click();
      other.button("Settings of alice").waitFor();
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Test
  void unsentMessagesAreShownAfterAReloadWithoutAnyServer() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      ChatPage alice = enter(browsers.visitor(), address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.say("before");
      alice.sees("before");
      assertEquals(true, alice.page().evaluate(WORKER_IS_READY), "no service worker");
      alice.page().reload();
      alice.sees("before");
      servers.kill(1);
      alice.say("written without a server");
      alice.page().reload();
      assertThat(alice.log()).containsText("written without a server waiting to be sent");
      servers.passed();
    }
  }

  /// Rejects what Chromium rejects if cookies are blocked, and records the notifications' titles.
  private static final String BLOCK_COOKIES =
      """
      const deny = () => Promise.reject(new DOMException('denied', 'SecurityError'));
      Object.assign(LockManager.prototype, { request: deny, query: deny });
      Object.assign(ServiceWorkerContainer.prototype, { register: deny, getRegistration: deny });
      window.rings = [];
      window.Notification = Object.assign(function (title) { rings.push(title); }, { permission: 'granted' });
      Notification.requestPermission = async () => 'granted';
      """;

  @Test
  void anOpenPageNotifiesAlthoughCookiesAreBlocked() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(BLOCK_COOKIES);
      ChatPage alice = enter(visitor, address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.enterRoom("#tower");
      alice.button("Settings of alice").click();
      alice.page().getByLabel("On this device").click();
      alice.page().getByText("only while this page is open").waitFor();
      ChatPage bob = enter(browsers.visitor(), address(servers, 1), "bob");
      bob.enterRoom("#town");
      bob.say("@alice lunch?");
      alice.page().waitForFunction("() => rings.includes('bob in #town')");
      servers.passed();
    }
  }

  /// Records the notifications that the browser would show.
  private static final String RECORD_NOTIFICATIONS =
      """
      window.rings = [];
      window.Notification = Object.assign(function () {}, {
        permission: 'default',
        requestPermission: async () => (Notification.permission = 'granted'),
      });
      ServiceWorkerRegistration.prototype.showNotification = async title => void rings.push(title);
      """;

  @Tag("nightly")
  @Test
  void aMentionOfAllNotifiesOnceAndDoesNotReorderTheList() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(RECORD_NOTIFICATIONS);
      ChatPage alice = enter(visitor, address(servers, 1), "alice");
      alice.enterRoom("#town");
      alice.enterRoom("#tower");
      ChatPage bob = enter(browsers.visitor(), address(servers, 1), "bob");
      bob.enterRoom("#town");
      Locator offer = alice.button("Turn on");
      assertThat(offer).hasCount(0);
      bob.say("@all lunch?");
      offer.click();
      assertEquals(true, alice.page().evaluate(WORKER_IS_READY), "no service worker");
      Page second = browsers.open(visitor, address(servers, 1) + "/#/@alice");
      new ChatPage(second).textbox("Message").waitFor();
      Locator rooms =
          alice
              .page()
              .locator(".sidebar-list .row-name", new Page.LocatorOptions().setHasText("tow"));
      assertThat(rooms).hasText(new String[] {"tower", "town"});
      bob.say("@alice too");
      alice
          .page()
          .waitForFunction(
              "() => document.querySelector('li .count')?.textContent.trim() === '@2'");
      assertThat(rooms).hasText(new String[] {"tower", "town"});
      alice.page().waitForTimeout(500); // A duplicate would arrive within this time.
      assertEquals(
          List.of("bob in #town"),
          Stream.of(alice.page(), second)
              .flatMap(tab -> ((List<?>) tab.evaluate("() => rings")).stream())
              .toList());
      assertConsoleIsClean();
      servers.passed();
    }
  }

  /// Exposes the service worker's notifications to the test.
  private static final String NOTIFICATIONS =
      """
      async () => (await (await navigator.serviceWorker.ready).getNotifications())
        .map(({ title, body, silent, data }) => [title, body, silent ? 'silent' : 'sound', data.address].join('|')).sort().join(' + ')\
      """;

  @Test
  void serviceWorkerShowsAPushMessageAndARepeatWithoutASound() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      BrowserContext visitor = browsers.visitor();
      visitor.grantPermissions(List.of("notifications"));
      Page page = visitor.newPage();
      CDPSession tools = visitor.newCDPSession(page);
      JsonObject push = new JsonObject();
      tools.on(
          "ServiceWorker.workerRegistrationUpdated",
          event ->
              event
                  .getAsJsonArray("registrations")
                  .forEach(one ->
                      push.add("registrationId", one.getAsJsonObject().get("registrationId"))));
      tools.send("ServiceWorker.enable");
      AtomicInteger handled = countHandledPushes(tools);
      page.navigate(address(servers, 1));
      assertEquals(true, page.evaluate(WORKER_IS_READY), "no service worker");
      page.waitForCondition(() -> push.has("registrationId"));
      push.addProperty("origin", address(servers, 1));
      String message =
          "{'conversation':'#town','seq':%d,'sender':'bob','time':7%s}".replace('\'', '"');
      for (List<String> step :
          List.of(
              List.of(
                  message.formatted(2, ",\"text\":\"lunch?\""),
                  "bob in #town|lunch?|sound|/#/town/2"),
              List.of(
                  message.formatted(1, ",\"text\":\"older\""),
                  "bob in #town|lunch?|silent|/#/town/2"),
              List.of(message.formatted(3, ""), "bob in #town|New message|sound|/#/town/3"),
              List.of(message.formatted(3, ""), "bob in #town|New message|silent|/#/town/3"))) {
        push.addProperty("data", step.getFirst());
        int before = handled.get();
        tools.send("ServiceWorker.deliverPushMessage", push);
        // Do not poll the notifications: Chromium's getNotifications() deletes a notification that
        // it has stored but not yet displayed.
        page.waitForCondition(() -> handled.get() > before);
        assertEquals(step.getLast(), page.evaluate(NOTIFICATIONS));
      }
      servers.passed();
    }
  }

  /// Returns a counter of the push events that the service worker has finished handling.
  private static AtomicInteger countHandledPushes(CDPSession tools) {
    AtomicInteger handled = new AtomicInteger();
    tools.on(
        "BackgroundService.backgroundServiceEventReceived",
        received -> {
          JsonObject event = received.getAsJsonObject("backgroundServiceEvent");
          if (event.get("eventName").getAsString().equals("Push event completed")) {
            handled.incrementAndGet();
          }
        });
    JsonObject service = new JsonObject();
    service.addProperty("service", "pushMessaging");
    tools.send("BackgroundService.startObserving", service);
    service.addProperty("shouldRecord", true);
    tools.send("BackgroundService.setRecording", service);
    return handled;
  }

  @Tag("nightly")
  @Test
  void aTeamFindsARoomAndItsInvitationsAndLinksLeadThere() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      ChatPage alice = enter(browsers.visitor(), address(servers, 1), "alice");
      alice.say("the first message");
      alice.sees("the first message");
      assertEquals(address(servers, 1) + "/#/general", alice.page().url());
      alice.enterRoom("#garden");
      alice.page().getByRole(AriaRole.BUTTON, named("^About #garden")).click();
      alice.button("Create a link").click();
      String invitation =
          alice.page().getByRole(AriaRole.TEXTBOX, named("^Invitation link")).inputValue();
      ChatPage bob = new ChatPage(browsers.open(browsers.visitor(), invitation));
      bob.page().getByRole(AriaRole.HEADING, named("^alice invites you to #garden$")).waitFor();
      bob.createAccount("bob");
      bob.page().getByRole(AriaRole.HEADING, named("^#garden$")).waitFor();
      bob.page().getByRole(AriaRole.LINK, named("^#general")).click();
      // Carol is signed in at a different server from the one in the link.
      ChatPage carol = enter(browsers.visitor(), address(servers, 2), "carol");
      carol.sees("the first message");
      bob.say("see " + address(servers, 1) + "/#/garden");
      carol.log().getByRole(AriaRole.LINK, new Locator.GetByRoleOptions().setName("http")).click();
      carol.button("Join #garden").click();
      carol.textbox("Message").waitFor();
      assertEquals(address(servers, 2) + "/#/garden", carol.page().url());
      assertConsoleIsClean();
      servers.passed();
    }
  }

  private static Page.GetByRoleOptions named(String pattern) {
    return new Page.GetByRoleOptions().setName(Pattern.compile(pattern));
  }

  @Test
  void linksStartWithWebUrlEvenIfThePageHasAnotherAddress() throws Exception {
    int port = FreePorts.take(1).getFirst();
    try (ServerProcesses servers =
        ServerProcesses.create(
            1,
            "web.address=127.0.0.1:" + port,
            "web.url=http://chat.localhost:" + port,
            "web.servers=http://s{N}.localhost:" + port)) {
      servers.startAll();
      servers.awaitPrimary();
      ChatPage desk = enter(browsers.visitor(), "http://s1.localhost:" + port, "alice");
      desk.button("Settings of alice").click();
      desk.button("Show a link").click();
      desk.page().getByLabel("Your password").fill(ChatPage.PASSWORD);
      desk.button("Show a link").click();
      String link = desk.page().getByRole(AriaRole.TEXTBOX, named("^Link")).inputValue();
      assertTrue(link.startsWith("http://chat.localhost:" + port + "/#/ticket/"), link);
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void aLinkFromTheSettingsSignsInOneOtherDevice() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      ChatPage desk = enter(browsers.visitor(), address(servers, 1), "alice");
      desk.button("Settings of alice").click();
      desk.button("Show a link").click();
      desk.page().getByLabel("Your password").fill(ChatPage.PASSWORD);
      desk.button("Show a link").click();
      String link =
          desk.page()
              .getByRole(
                  AriaRole.TEXTBOX, new Page.GetByRoleOptions().setName(Pattern.compile("^Link")))
              .inputValue();
      ChatPage phone = new ChatPage(browsers.open(browsers.phone(), link));
      // Any website can open such a link for its own account, so the user must confirm.
      useLink(phone);
      phone.button("Settings of alice").waitFor();
      assertEquals(address(servers, 1) + "/#/", phone.page().url());
      ChatPage otherDevice = new ChatPage(browsers.open(browsers.visitor(), link));
      useLink(otherDevice);
      otherDevice.page().getByText("This link has already been used").waitFor();
      assertThat(otherDevice.textbox("Name")).isVisible();
      assertConsoleIsClean();
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void aGuestLooksAroundWhileTheirServerDiesAndKeepsTheName() throws Exception {
    try (ServerProcesses servers = cluster(3)) {
      ChatPage bob = enter(browsers.visitor(), address(servers, 2), "bob");
      bob.enterRoom("#class");
      Commands.ok(servers, "registration", "guests");
      ChatPage anna = new ChatPage(browsers.open(browsers.visitor(), address(servers, 1)));
      anna.textbox("Name").fill("anna");
      anna.button("Look around as a guest, without a password").click();
      anna.enterRoom("#class");
      anna.say("hello");
      bob.sees("hello");
      assertThat(bob.log().getByText("guest", new Locator.GetByTextOptions().setExact(true)))
          .hasCount(1);
      servers.kill(1);
      anna.say("still here");
      bob.sees("still here");
      anna.button("Settings of anna").click();
      anna.textbox("Password").fill(ChatPage.PASSWORD);
      anna.button("Create account").click();
      anna.page().getByText("anna is your account now.").waitFor();
      anna.button("Change the password").waitFor();
      assertConsoleIsClean();
      servers.passed();
    }
  }

  static void useLink(ChatPage chat) {
    chat.page()
        .getByRole(AriaRole.DIALOG, new Page.GetByRoleOptions().setName("Sign in on this device?"))
        .getByRole(
            AriaRole.BUTTON, new Locator.GetByRoleOptions().setName("Sign in").setExact(true))
        .click();
  }

  @Test
  void axeFindsNothing() throws Exception {
    try (ServerProcesses servers = cluster(1)) {
      String address = address(servers, 1);
      Page page = browsers.open(browsers.visitor(), address);
      ChatPage alice = new ChatPage(page);
      alice.textbox("Name").waitFor();
      assertEquals("", findings(page), "signing in");
      alice.createAccount("alice");
      alice.enterRoom("#town");
      alice.say("hello");
      alice.sees("hello");
      assertEquals("", findings(page), "talking");
      Page cluster = browsers.open(browsers.visitor(), address + "/cluster");
      cluster.getByRole(AriaRole.TABLE).first().waitFor();
      assertEquals("", findings(cluster), "the cluster");
      servers.passed();
    }
  }

  static String findings(Page page) {
    StringBuilder text = new StringBuilder();
    new AxeBuilder(page)
        .analyze()
        .getViolations()
        .forEach(rule ->
            text.append(rule.getId())
                .append(": ")
                .append(rule.getNodes().stream().map(node -> node.getHtml()).toList())
                .append('\n'));
    return text.toString();
  }
}

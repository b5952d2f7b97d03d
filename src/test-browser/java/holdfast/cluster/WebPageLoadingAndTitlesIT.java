package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.WaitUntilState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that the web client loads despite failed requests, downloads each file once, follows an
/// upgrade, and shows room titles. All steps share one server.
@Tag("browser")
final class WebPageLoadingAndTitlesIT {
  private static final String IS_UPGRADED =
      "() => getComputedStyle(document.documentElement).getPropertyValue('--upgraded') !== ''";

  @Test
  void theClientAlwaysLoadsAndOneReloadUpgradesIt() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start();
        RecordingProxy proxy = new RecordingProxy()) {
      proxy.forwardTo(WebPageIT.address(servers, 1));
      theFirstScreenSurvivesLostFiles(browsers.visitor(), proxy.address());
      ChatPage bob = laterModulesAreRetried(browsers.visitor(), proxy.address());
      aFileThatNeverArrivesIsReported(browsers.visitor(), proxy.address());
      anOldBrowserIsToldWhatItNeeds(browsers, proxy.address());
      ChatPage alice = eachFileIsDownloadedOnce(browsers, proxy);
      titlesNeverCollide(alice, bob);
      bob.page().close();

      Path next = withChangedStyle(servers.workDirectory().resolve("next.jar"));
      alice.textbox("Message").fill("a draft");
      servers.kill(1);
      servers.useJar(next);
      servers.start(1);
      servers.awaitPrimary();
      proxy.forwardTo(WebPageIT.address(servers, 1));
      alice.button("Reload").click();
      alice.page().waitForFunction(IS_UPGRADED);
      assertThat(alice.textbox("Message")).hasValue("a draft");
      servers.passed();
    }
  }

  private static void theFirstScreenSurvivesLostFiles(BrowserContext visitor, String address) {
    openLosingOnce(visitor, address, "core/timers.js", "chat.css").textbox("Password").waitFor();
    visitor.close();
  }

  private static ChatPage openLosingOnce(BrowserContext visitor, String address, String... files) {
    for (String file : files) {
      visitor.route("**/" + file, Route::abort, new BrowserContext.RouteOptions().setTimes(1));
    }
    Page page = visitor.newPage();
    page.navigate(address, new Page.NavigateOptions().setWaitUntil(WaitUntilState.COMMIT));
    return new ChatPage(page);
  }

  /// Fails one request for a dependency of the chat, which needs a reload, and one for a view,
  /// which needs a new URL.
  private static ChatPage laterModulesAreRetried(BrowserContext visitor, String address) {
    visitor.route("**/ui/settings.js", Route::abort);
    ChatPage bob = openLosingOnce(visitor, address, "ui/composer.js");
    bob.createAccount("bob");
    bob.button("Settings of bob").click();
    bob.page().getByLabel("On this device").waitFor();
    bob.button("Close").click();
    return bob;
  }

  private static void aFileThatNeverArrivesIsReported(BrowserContext visitor, String address) {
    // As if the page had reloaded itself several times just now.
    visitor.addInitScript("window.name = `reloads 4 ${Date.now()}`");
    visitor.route("**/main.js", Route::abort);
    Page page = visitor.newPage();
    page.navigate(address);
    new ChatPage(page).button("Reload").waitFor();
    visitor.close();
  }

  /// One browser lacks a feature. In the other, the first script fails before it does anything, as
  /// it does if its syntax is too new.
  private static void anOldBrowserIsToldWhatItNeeds(Browsers browsers, String address) {
    for (String script :
        List.of("delete Intl.Segmenter", "Object.defineProperty(window, 'pageLoader', {})")) {
      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(script);
      Page page = visitor.newPage();
      for (String path : List.of("/", "/cluster")) {
        page.navigate(address + path);
        assertThat(page.getByText("Safari 16.4")).isVisible();
        assertThat(page.locator("#app")).isHidden();
      }
      visitor.close();
    }
  }

  private static ChatPage eachFileIsDownloadedOnce(Browsers browsers, RecordingProxy proxy) {
    String address = proxy.address().replace("127.0.0.1", "localhost");
    ChatPage alice = new ChatPage(browsers.open(browsers.visitor(), address));
    alice.createAccount("alice");
    alice.enterRoom("#town");
    assertThat(alice.page().getByText("Safari 16.4")).isHidden();
    alice.page().waitForFunction("() => navigator.serviceWorker.controller !== null");
    List<String> assets = proxy.paths("localhost", "/assets/");
    assertTrue(assets.size() > 50, assets::toString);
    assertEquals(assets.stream().distinct().toList(), assets);

    alice.page().reload();
    alice.textbox("Message").waitFor();
    assertEquals(assets, proxy.paths("localhost", "/assets/"));
    assertEquals(List.of(), browsers.problems());
    return alice;
  }

  private static void titlesNeverCollide(ChatPage alice, ChatPage bob) {
    bob.enterRoom("Отдел 2");
    bob.enterRoom("#search");
    alice.enterRoom("Проект 2");
    alice.page().locator(".about-button").click();
    alice.textbox("Name to invite").fill("bob");
    alice.button("Invite").click();
    bob.page().locator(".row.invited", new Page.LocatorOptions().setHasText("Проект 2")).click();
    bob.button("Join Проект 2").click();
    Locator rooms = bob.page().locator("li .row-name");
    assertThat(rooms).hasCount(4);
    bob.page().mouse().move(700, 300);
    assertThat(rooms).hasText(new String[] {"general", "search", "Отдел 2", "Проект 2"});

    bob.textbox("Message").fill("see #отд");
    bob.page().getByRole(AriaRole.OPTION).waitFor();
    bob.textbox("Message").press("Tab");
    bob.textbox("Message").press("Enter");
    bob.log().locator("[data-seq] a.mention").click();
    assertThat(bob.page().locator(".head h1")).hasText("Отдел 2");
  }

  private static Path withChangedStyle(Path copy) throws IOException {
    Files.copy(Path.of(System.getProperty("holdfast.jar")), copy);
    try (FileSystem jar = FileSystems.newFileSystem(copy)) {
      Files.writeString(
          jar.getPath("holdfast/web/style.css"),
          ":root { --upgraded: 1; }",
          StandardOpenOption.APPEND);
    }
    return copy;
  }

  /// Forwards connections to a web port, and records the requests that really reach the network.
  private static final class RecordingProxy implements AutoCloseable {
    private static final Pattern REQUEST = Pattern.compile("GET (\\S+) HTTP/1.1\r\nHost: ([^:]+)");

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<MatchResult> requests = new CopyOnWriteArrayList<>();
    private volatile int targetPort;

    RecordingProxy() throws IOException {
      Thread.startVirtualThread(this::accept);
    }

    String address() {
      return "http://127.0.0.1:" + listener.getLocalPort();
    }

    void forwardTo(String address) {
      targetPort = URI.create(address).getPort();
    }

    /// Returns the requested paths. The host name identifies the visitor.
    List<String> paths(String host, String prefix) {
      return requests.stream()
          .filter(request -> request.group(2).equals(host) && request.group(1).startsWith(prefix))
          .map(request -> request.group(1))
          .toList();
    }

    private void accept() {
      try {
        while (true) {
          Socket browser = listener.accept();
          Thread.startVirtualThread(() -> forward(browser));
        }
      } catch (IOException _) {
        // The proxy is closed.
      }
    }

    private void forward(Socket browser) {
      try (browser;
          Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
        Thread.startVirtualThread(() -> copyResponses(server, browser));
        byte[] buffer = new byte[8_192];
        for (int count; (count = browser.getInputStream().read(buffer)) > 0; ) {
          REQUEST
              .matcher(new String(buffer, 0, count, ISO_8859_1))
              .results()
              .forEach(requests::add);
          server.getOutputStream().write(buffer, 0, count);
        }
      } catch (IOException _) {
        // The server is down, or one side has closed.
      }
    }

    private static void copyResponses(Socket server, Socket browser) {
      try (browser) {
        server.getInputStream().transferTo(browser.getOutputStream());
      } catch (IOException _) {
        // One side has closed.
      }
    }

    @Override
    public void close() throws IOException {
      listener.close();
    }
  }
}

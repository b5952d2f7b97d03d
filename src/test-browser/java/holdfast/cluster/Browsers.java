package holdfast.cluster;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import holdfast.util.Programs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/// Drives the local Chromium with Playwright. Each visitor has separate storage, as if on another
/// machine.
final class Browsers implements AutoCloseable {
  /// Playwright's timeout for each step.
  private static final double STEP_MS = 60_000;

  static final List<String> FLAGS =
      List.of("--disable-background-networking", "--disable-component-update", "--disable-sync");

  private final Playwright playwright;
  private final Browser browser;
  private final List<String> problems = new CopyOnWriteArrayList<>();
  private final List<BrowserContext> visitors = new ArrayList<>();

  private Browsers(Path chromium) {
    PlaywrightAssertions.setDefaultAssertionTimeout(STEP_MS);
    playwright =
        Playwright.create(
            new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
    browser =
        playwright
            .chromium()
            .launch(new BrowserType.LaunchOptions().setExecutablePath(chromium).setArgs(FLAGS));
  }

  /// Starts the Chromium on the PATH.
  static Browsers start() {
    return start(Programs.require("chromium"));
  }

  static Browsers start(Path chromium) {
    return new Browsers(chromium);
  }

  /// Returns a new desktop visitor with empty storage.
  BrowserContext visitor() {
    return visitor(new Browser.NewContextOptions().setViewportSize(1_100, 760));
  }

  /// Returns a new visitor with a small phone.
  BrowserContext phone() {
    return visitor(
        new Browser.NewContextOptions()
            .setViewportSize(360, 640)
            .setHasTouch(true)
            .setIsMobile(true));
  }

  private BrowserContext visitor(Browser.NewContextOptions options) {
    BrowserContext visitor = browser.newContext(options);
    visitor.setDefaultTimeout(STEP_MS);
    visitors.add(visitor);
    return visitor;
  }

  /// Opens a page, and records the warnings and errors in its console.
  Page open(BrowserContext visitor, String address) {
    Page page = visitor.newPage();
    page.onConsoleMessage(message -> {
      if (List.of("error", "warning").contains(message.type())) {
        problems.add(message.text());
      }
    });
    page.onPageError(problems::add);
    page.navigate(address);
    return page;
  }

  /// Returns the console's warnings and errors, except those that the web client cannot prevent:
  /// failed requests to a dead or unready server, and push subscriptions in a private window (every
  /// visitor is one).
  List<String> problems() {
    return problems.stream()
        .filter(text ->
            !text.contains("net::ERR_")
                && !text.contains("WebSocket connection to")
                && !text.contains("Push API in incognito mode")
                && !text.contains("status of 503"))
        .toList();
  }

  /// Closes all visitors and forgets their problems, so that the next test can use this Chromium.
  void reset() {
    visitors.forEach(BrowserContext::close);
    visitors.clear();
    problems.clear();
  }

  @Override
  public void close() {
    reset();
    browser.close();
    playwright.close();
  }
}

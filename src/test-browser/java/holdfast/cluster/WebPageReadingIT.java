package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/// Runs a sample of the sequences of `reading.test.js` in Chromium. They are judged only by what
/// was on the screen and what the server stored.
@Tag("browser")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class WebPageReadingIT {
  /// Records the messages on the screen in every frame, across reloads. While `isCut` is set, the
  /// web client's frames are dropped. While `holdsReplay` is set, a replay ends only with
  /// `endReplay`.
  private static final String OBSERVER =
      """
      window.shown = new Set(JSON.parse(sessionStorage.shown ?? '[]'));
      addEventListener('pagehide', () => { sessionStorage.shown = JSON.stringify([...shown]); });
      const observe = () => {
        const frame = document.querySelector('[role=log]')?.getBoundingClientRect();
        for (const row of document.querySelectorAll('[role=log] [data-seq]')) {
          const { top, bottom } = row.getBoundingClientRect();
          if (bottom > frame.top && top < frame.bottom) shown.add(Number(row.dataset.seq));
        }
        requestAnimationFrame(observe);
      };
      requestAnimationFrame(observe);
      const send = WebSocket.prototype.send;
      WebSocket.prototype.send = function (frame) { if (!window.isCut) send.call(this, frame); };
      const { set } = Object.getOwnPropertyDescriptor(WebSocket.prototype, 'onmessage');
      Object.defineProperty(WebSocket.prototype, 'onmessage', {
        set(receive) {
          set.call(this, receive && (event => {
            if (window.holdsReplay && event.data.includes('"CAUGHT_UP"')) window.endReplay = () => receive(event);
            else receive(event);
          }));
        },
      });
      """;

  /// Scrolls down by a part of the screen, and waits until the web client has drawn that.
  private static final String READ_ON =
      """
      log => new Promise(done => {
        log.scrollTop += log.clientHeight / 3;
        requestAnimationFrame(() => setTimeout(done, 200));
      })\
      """;

  /// Scrolls down by two screens, in steps of half a screen that are each drawn only briefly.
  private static final String SKIM =
      """
      async log => {
        const drawn = () => new Promise(done => requestAnimationFrame(() => setTimeout(done)));
        for (let step = 0; step < 4; step++) {
          await drawn();
          log.scrollTop += log.clientHeight / 2;
        }
      }\
      """;

  /// Returns the highest seq among the rows that end above a share of the list's height.
  private static final String LOWEST_ROW =
      """
      (log, share) => {
        const edge = log.getBoundingClientRect().top + log.clientHeight * share;
        const rows = [...log.querySelectorAll('[data-seq]')].filter(row => row.getBoundingClientRect().bottom <= edge);
        return Math.max(0, ...rows.map(row => Number(row.dataset.seq)));
      }\
      """;

  private static final String TALL = "tall\n".repeat(14);
  private static final int BACKLOG = 220;
  private static final int ROWS_PER_STEP = 5;

  private ServerProcesses servers;
  private Browsers browsers;
  private RawClient bob;

  /// A second device of the user whose page is tested.
  private RawClient user;

  private ChatPage chat;
  private Page page;
  private String room;
  private int written;
  private final List<Integer> bobsSeqs = new ArrayList<>();

  private enum Step {
    MESSAGE,
    TALL_MESSAGE,
    WRITE,
    WRITE_TALL,
    WRITE_DURING_OUTAGE,
    RESIZE,
    RELOAD
  }

  @BeforeAll
  void start() throws Exception {
    servers = WebPageIT.cluster(1);
    browsers = Browsers.start();
    bob = RawClient.connect(servers.clientPort(1));
    bob.ok("REGISTER", TestServers.credentials("bob"));
    bob.ok("LOGIN", TestServers.credentials("bob"));
  }

  @AfterAll
  void stop() throws IOException {
    bob.close();
    browsers.close();
    servers.passed();
    servers.close();
  }

  @ParameterizedTest(name = "seed {0} at {1}×{2}")
  @CsvSource({"1, 390, 480", "2, 1100, 760"})
  void aWatchingUserStaysAtTheEndAndOnlyShownMessagesBecomeRead(int seed, int width, int height)
      throws Exception {
    open(seed, width, height);
    Random random = new Random(seed);
    List<Step> steps = new ArrayList<>(List.of(Step.values()));
    Collections.shuffle(steps, random);
    for (Step step : steps) {
      run(step, false);
      int seq = bobWrites("after " + step);
      assertThat(chat.log().locator("[data-seq='%d']".formatted(seq))).isInViewport();
      ServerProcesses.await("the message after " + step + " is read", () -> position() >= seq);
      assertOnlyShownIsRead(step);
    }
    screenshot("following");

    page.evaluate("() => { window.isCut = true; pageLoader.socket.close(); }");
    int before = position();
    for (int i = 0; i < BACKLOG; i++) {
      bobWrites("missed " + i);
    }
    page.reload();
    ServerProcesses.await("the first screen is read", () -> position() > before);
    Collections.shuffle(steps, random);
    for (Step step : steps) {
      int start = position();
      run(step, true);
      readOn(start);
      ServerProcesses.await("reading on after " + step + " counts", () -> position() > start);
      assertOnlyShownIsRead(step);
    }
    screenshot("reading");
    assertTrue(position() < bobsSeqs.getLast(), "the end of the backlog is unread");
    page.locator(".to-newest").click();
    ServerProcesses.await("the rest is read", () -> position() >= bobsSeqs.getLast());
    assertEquals(List.of(), browsers.problems());
    browsers.reset();
    user.close();
  }

  @Test
  void rowsThatAreScrolledAwayBeforeTheyAreMarkedBecomeRead() throws Exception {
    open(3, 1100, 500);
    page.evaluate("() => { window.isCut = true; pageLoader.socket.close(); }");
    for (int i = 0; i < BACKLOG; i++) {
      bobWrites("missed " + i);
    }
    page.reload();
    ServerProcesses.await("the first screen is read", () -> position() > 1);

    chat.log().evaluate(SKIM);
    awaitReadUpToTheScreen();

    page.evaluate("() => { window.holdsReplay = true; pageLoader.socket.close(); }");
    page.waitForFunction("() => 'endReplay' in window");
    chat.log().evaluate(SKIM);
    page.evaluate("() => { window.holdsReplay = false; endReplay(); }");
    awaitReadUpToTheScreen();
    assertEquals(List.of(), browsers.problems());
    browsers.reset();
    user.close();
  }

  private void awaitReadUpToTheScreen() throws Exception {
    int seq = lowestRowAbove(0.5);
    ServerProcesses.await("message " + seq + " is read", () -> position() >= seq);
    assertOnlyShownIsRead("skimming");
  }

  private void run(Step step, boolean readsOn) throws Exception {
    switch (step) {
      case MESSAGE -> bobWrites("news");
      case TALL_MESSAGE -> bobWrites(TALL.replace("\n", "\\n"));
      case WRITE -> awaitStored(write(""));
      case WRITE_TALL -> awaitStored(write(TALL));
      case WRITE_DURING_OUTAGE -> {
        page.evaluate("() => { window.isCut = true; }");
        String text = write(TALL);
        int seq = bobWrites("while hers waits");
        if (readsOn) {
          chat.log().evaluate(READ_ON);
        } else {
          page.waitForFunction("seq => shown.has(seq)", seq);
        }
        page.evaluate("() => { window.isCut = false; pageLoader.socket.close(); }");
        awaitStored(text);
        assertThat(page.locator(".status.lost")).hasCount(0);
      }
      case RESIZE ->
          page.setViewportSize(page.viewportSize().width, page.viewportSize().height - 100);
      case RELOAD -> {
        page.reload();
        chat.log().locator("[data-seq]").first().waitFor();
      }
    }
  }

  /// Scrolls until `ROWS_PER_STEP` rows after `start` are on the screen.
  private void readOn(int start) throws InterruptedException {
    ServerProcesses.await(
        "further rows are shown",
        () -> {
          if (lowestRowAbove(1) < start + ROWS_PER_STEP) {
            chat.log().evaluate(READ_ON);
          }
          return lowestRowAbove(1) >= start + ROWS_PER_STEP;
        });
  }

  private int lowestRowAbove(double share) {
    return (Integer) chat.log().evaluate(LOWEST_ROW, share);
  }

  private void open(int seed, int width, int height) throws Exception {
    room = "#room" + seed;
    bobsSeqs.clear();
    BrowserContext visitor = browsers.visitor();
    visitor.addInitScript(OBSERVER);
    chat = new ChatPage(browsers.open(visitor, WebPageIT.address(servers, 1)));
    page = chat.page();
    chat.createAccount("user" + seed);
    chat.enterRoom(room);
    page.setViewportSize(width, height);
    bob.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
    user = RawClient.connect(servers.clientPort(1));
    user.ok("LOGIN", "{'username':'user%d','password':'%s'}".formatted(seed, ChatPage.PASSWORD));
    int seq = bobWrites("hello");
    ServerProcesses.await("the first message is read", () -> position() >= seq);
  }

  /// Sends a message from the page, and returns its last line.
  private String write(String lines) {
    String last = "mine " + ++written;
    chat.say(lines + last);
    return last;
  }

  private void awaitStored(String text) throws Exception {
    String newest = "{'conversation':'%s','limit':3}".formatted(room);
    ServerProcesses.await(
        text + " is stored", () -> bob.ok("HISTORY", newest).toString().contains(text));
  }

  private int bobWrites(String text) throws IOException {
    bobsSeqs.add(
        bob.ok("SEND", "{'to':'%s','text':'%s'}".formatted(room, text)).path("seq").asInt());
    return bobsSeqs.getLast();
  }

  /// Returns the read position as another device finds it. The mark is read last, because a message
  /// sets it together with `read_seq`.
  private int position() throws IOException {
    int readSeq = 0;
    for (JsonNode one : user.ok("CONVERSATIONS", "{}").path("conversations")) {
      if (one.path("conversation").asString().equals(room)) {
        readSeq = one.path("read_seq").asInt();
      }
    }
    JsonNode mark = user.ok("PREFERENCES", "{}").path("preferences").path("unread." + room);
    return mark.isMissingNode() ? readSeq : Math.min(readSeq, mark.asInt() - 1);
  }

  private void assertOnlyShownIsRead(Object step) throws IOException {
    int position = position();
    List<?> shown = (List<?>) page.evaluate("() => [...shown]");
    assertEquals(
        List.of(),
        bobsSeqs.stream().filter(seq -> seq <= position && !shown.contains(seq)).toList(),
        "read but not shown after " + step);
  }

  private void screenshot(String name) {
    Path file = Path.of("target/test-logs/reading", name + page.viewportSize().width + ".png");
    page.screenshot(new Page.ScreenshotOptions().setPath(file));
  }
}

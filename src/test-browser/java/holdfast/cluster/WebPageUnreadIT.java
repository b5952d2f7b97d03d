package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests that no message goes unnoticed in the web client. The tests share one server and one
/// browser, and each has accounts and rooms of its own.
@Tag("browser")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class WebPageUnreadIT {
  /// Lets a test cut the web client off by setting `isCut`: its frames are then dropped.
  private static final String CUTTABLE_SOCKETS =
      """
      const send = WebSocket.prototype.send;
      WebSocket.prototype.send = function (frame) { if (!window.isCut) send.call(this, frame); };
      """;

  /// Lets a test hold back the frames that the web client receives, from `hold()` to `release()`.
  private static final String HOLDABLE_SOCKETS =
      """
      let held = null;
      window.hold = () => { held = []; };
      window.heldCount = text => held.filter(([, data]) => data.includes(text)).length;
      window.release = () => {
        const frames = held;
        held = null;
        frames.forEach(([socket, data]) => socket.dispatchEvent(new MessageEvent('message', { data })));
      };
      window.WebSocket = class extends WebSocket {
        constructor(...parameters) {
          super(...parameters);
          this.addEventListener('message', event => {
            if (!held) return;
            event.stopImmediatePropagation();
            held.push([this, event.data]);
          });
        }
      };
      """;

  /// Delivers one frame to the web client every 20 ms, as a slow link does.
  private static final String SLOW_SOCKETS =
      """
      const frames = [];
      setInterval(() => frames.shift()?.(), 20);
      window.WebSocket = class extends WebSocket {
        constructor(...parameters) {
          super(...parameters);
          this.addEventListener('message', event => {
            if (!event.isTrusted) return;
            event.stopImmediatePropagation();
            frames.push(() => this.dispatchEvent(new MessageEvent('message', { data: event.data })));
          });
        }
      };
      """;

  /// Stands for a busy browser. From the login after `busy()`, events are held back, and timers
  /// longer than a frame do not fire. `deliver(count)` passes events on. `finish()` passes on the
  /// rest, and fires the short timers before the web client can render.
  private static final String BUSY_BROWSER =
      """
      let isArmed = false, events = null, timers = null;
      const [realSet, realClear] = [setTimeout, clearTimeout];
      window.setTimeout = (run, ms, ...rest) => {
        if (!timers || !(ms > 16)) return realSet(run, ms, ...rest);
        const id = realSet(() => {});
        if (ms < 300) timers.set(id, run);
        return id;
      };
      window.clearTimeout = id => { timers?.delete(id); realClear(id); };
      window.busy = () => { isArmed = true; };
      window.heldCount = text => events?.filter(([, data]) => data.includes(text)).length;
      window.deliver = count => events.splice(0, count)
        .forEach(([socket, data]) => socket.dispatchEvent(new MessageEvent('message', { data })));
      window.finish = () => {
        deliver(events.length);
        const due = timers;
        isArmed = false;
        events = timers = null;
        due.forEach(run => run());
      };
      window.WebSocket = class extends WebSocket {
        constructor(...parameters) {
          super(...parameters);
          this.addEventListener('message', event => {
            const { type, payload } = JSON.parse(event.data);
            if (isArmed && payload?.token) [events, timers] = [[], new Map()];
            if (!events || !event.isTrusted || type === 'OK') return;
            event.stopImmediatePropagation();
            events.push([this, event.data]);
          });
        }
      };
      """;

  /// Collects the requests of the web client in `sent`.
  private static final String RECORDED_SOCKETS =
      """
      window.sent = [];
      const send = WebSocket.prototype.send;
      WebSocket.prototype.send = function (frame) { sent.push(JSON.parse(frame)); send.call(this, frame); };
      """;

  /// Disconnects the web client until `wake()`, which also advances its clock.
  private static final String SLEEP =
      """
      minutes => {
        const [realFetch, realNow] = [fetch, Date.now];
        window.fetch = () => Promise.reject(new TypeError('asleep'));
        window.wake = () => {
          Date.now = () => realNow() + minutes * 60_000;
          window.fetch = realFetch;
          dispatchEvent(new Event('online'));
        };
        pageLoader.socket.close();
      }
      """;

  private static final String SET_VISIBILITY =
      """
      value => {
        Object.defineProperty(document, 'visibilityState', { value, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'));
      }
      """;

  private final List<RawClient> clients = new ArrayList<>();
  private ServerProcesses servers;
  private Browsers browsers;

  @BeforeAll
  void start() throws Exception {
    servers = WebPageIT.cluster(1);
    browsers = Browsers.start();
  }

  @AfterEach
  void closeClients() throws IOException {
    List<String> problems = browsers.problems();
    browsers.reset();
    for (RawClient client : clients) {
      client.close();
    }
    clients.clear();
    assertEquals(List.of(), problems);
  }

  @AfterAll
  void stop() throws IOException {
    browsers.close();
    servers.passed();
    servers.close();
  }

  @Test
  void anUnreadDirectMessageIsListedAndPointedAtBehindAThousandRooms() throws Exception {
    RawClient amy = user("amy");
    RawClient abe = user("abe");
    send(abe, "@amy", "can you sign today?");
    for (int i = 0; i < 1_000; i++) {
      amy.ok("CREATE_ROOM", "{'room':'#room-%d'}".formatted(i));
    }
    ChatPage page = signIn(browsers.visitor(), servers, "amy");
    assertThat(page.page()).hasTitle(Pattern.compile("^\\(1\\) "));
    assertThat(page.page().locator("nav li")).hasCount(1_001);
    // The list scrolls to the open room.
    page.go("room-0");
    Locator row = page.page().locator("nav li.unread");
    assertThat(row).not().isInViewport();
    page.page().locator(".out-of-view button").getByText("1 for you").click();
    assertThat(row).isInViewport();
    assertThat(page.page().locator(".out-of-view button")).hasCount(0);
  }

  @Test
  void aPhoneShowsADirectMessageOnEveryScreen() throws Exception {
    RawClient bea = user("bea");
    RawClient ben = user("ben");
    for (int i = 0; i < 12; i++) {
      bea.ok("CREATE_ROOM", "{'room':'#phone-%d'}".formatted(i));
    }
    send(bea, "#phone-3", "a root");
    reply(bea, "#phone-3", 1, "a reply");
    ChatPage page = signIn(browsers.phone(), servers, "bea");
    link(page, "#phone-3").waitFor();
    send(ben, "@bea", "call me");
    assertThat(link(page, "ben, 1 unread")).isInViewport();
    link(page, "#phone-3").tap();
    assertThat(link(page, "Back to the list, 1 unread")).hasText("1");
    // The hidden list must not prepare a button that would flash when it returns.
    page.page().evaluate("new Promise(done => setTimeout(() => requestAnimationFrame(done), 100))");
    assertThat(page.page().locator(".out-of-view button")).hasCount(0);
    assertTrue(page.log().locator(".name-button").first().boundingBox().height >= 24);
    link(page, "1 reply").tap();
    send(ben, "@bea", "now");
    assertThat(page.page().locator(".thread .back")).hasText("2");
    assertEquals("", WebPageIT.findings(page.page()), "a thread with a badge");

    // A menu leaves a history entry, which must not reopen the thread.
    page.page().locator(".thread").getByText("a reply").tap();
    page.button("More").tap();
    page.page().getByText("Save for me").tap();
    Locator toast = page.page().locator(".toast");
    toast.waitFor();
    assertEquals(
        true,
        toast.evaluate(
            "it => document.querySelector('.app').getBoundingClientRect().bottom <= it.getBoundingClientRect().top"));
    page.button("Close").tap();
    assertThat(page.page().locator(".thread")).hasCount(0);
    page.page().goBack();
    assertThat(link(page, "ben, 2 unread")).isVisible();
  }

  @Test
  void replyingMarksNothingAsReadThatWasNotShown() throws Exception {
    RawClient cal = user("cal", "#news");
    RawClient cat = user("cat", "#news");
    send(cal, "#news", "who has the key?");
    reply(cal, "#news", 1, "anybody?");
    for (int i = 0; i < 59; i++) {
      send(cal, "#news", "news " + i);
    }
    ChatPage page = signIn(browsers.phone(), servers, "cat");
    link(page, "#news, 60 unread").tap();
    ServerProcesses.await("the first screen is read", () -> unread(cat, "#news") < 60);
    link(page, "1 reply").tap();
    page.textbox("Reply").fill("I have it");
    page.button("Send").last().tap();
    page.page().locator(".thread [data-seq]").getByText("I have it").waitFor();
    page.button("Close").tap();
    assertThat(page.log().getByText("who has the key?")).isInViewport();
    // Reading on must advance through the unread messages, not drop them.
    page.log().getByText("news 17").evaluate("it => it.scrollIntoView({ block: 'end' })");
    ServerProcesses.await("news 14 is read", () -> unread(cat, "#news") < 45);
    assertTrue(unread(cat, "#news") >= 42, "news 17 is under the button");
    page.page().reload();
    assertThat(page.log().getByText("news 18")).isInViewport();
    assertTrue(unread(cat, "#news") > 0);
    page.log().evaluate("it => it.scrollTo(0, it.scrollHeight)");
    ServerProcesses.await(
        "the unread mark is removed",
        () -> cat.ok("PREFERENCES", "{}").path("preferences").isEmpty());
  }

  @Test
  void theViewStopsAtTheFirstMessageThatArrivedUnseen() throws Exception {
    RawClient jan = user("jan", "#away");
    RawClient joe = user("joe", "#away");
    send(jan, "#away", "a root");
    reply(jan, "#away", 1, "a reply");
    BrowserContext phone = browsers.phone();
    phone.addInitScript(HOLDABLE_SOCKETS);
    ChatPage page = signIn(phone, servers, "joe");
    link(page, "#away").tap();
    ServerProcesses.await("the root is read", () -> unread(joe, "#away") == 0);

    link(page, "1 reply").tap();
    page.page().locator(".thread").getByText("a reply").waitFor();
    sendMany(jan, "#away", "covered", 40);
    assertThat(page.page().locator("main [data-seq]")).hasCount(41);
    page.button("Close").tap();
    catchesUpFrom(page, joe, "covered 0");

    page.page().evaluate(SET_VISIBILITY, "hidden");
    sendMany(jan, "#away", "hidden", 40);
    page.seesConfirmed("hidden 39");
    page.page().evaluate(SET_VISIBILITY, "visible");
    catchesUpFrom(page, joe, "hidden 0");

    page.page().evaluate("() => hold()");
    sendMany(jan, "#away", "delayed", 40);
    page.page().waitForCondition(() -> (int) page.page().evaluate("heldCount('delayed 39')") > 0);
    page.page().evaluate("() => release()");
    catchesUpFrom(page, joe, "delayed 0");

    send(jan, "#away", "watched");
    assertThat(page.log().getByText("watched")).isInViewport();
    ServerProcesses.await("the watched message is read", () -> unread(joe, "#away") == 0);
  }

  /// Checks that only the first screen of 40 new messages is read, and then jumps to the end.
  private static void catchesUpFrom(ChatPage page, RawClient reader, String first)
      throws Exception {
    ServerProcesses.await("the first screen is read", () -> unread(reader, "#away") < 40);
    assertThat(page.log().getByText(first)).isInViewport();
    assertTrue(unread(reader, "#away") > 0);
    page.page().locator(".to-newest").getByText("new messages").tap();
    ServerProcesses.await("the rest is read", () -> unread(reader, "#away") == 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 480})
  void wakingUpShowsTheFirstNewMessageHoweverLongTheSleep(int minutes) throws Exception {
    String room = "#night" + minutes;
    RawClient writer = user("owl" + minutes, room);
    RawClient reader = user("lark" + minutes, room);
    sendMany(writer, room, "yesterday", 30);
    reader.ok("MARK_READ", "{'conversation':'%s','seq':30}".formatted(room));
    ChatPage page = signIn(browsers.visitor(), servers, "lark" + minutes);
    page.seesConfirmed("yesterday 29");
    page.page().evaluate(SLEEP, minutes);
    page.page().locator(".sidebar .status.lost").waitFor();
    sendMany(writer, room, "night", 120);
    page.page().evaluate("() => wake()");
    page.textbox("Message").click();
    Locator.GetByTextOptions exactly = new Locator.GetByTextOptions().setExact(true);
    assertThat(page.log().getByText("night 0", exactly)).isInViewport();
    assertThat(page.log().getByText("New since")).isInViewport();
    assertThat(page.page().locator(".to-newest")).containsText("new messages");
    assertTrue(unread(reader, room) > 60);
  }

  @Test
  void aThreadKeepsItsPlaceAfterALongSleep() throws Exception {
    RawClient pam = user("pam", "#plan");
    user("pat", "#plan");
    send(pam, "#plan", "the plan");
    for (int i = 0; i < 40; i++) {
      reply(pam, "#plan", 1, "old " + i);
    }
    ChatPage page = signIn(browsers.phone(), servers, "pat");
    link(page, "#plan").waitFor();
    page.page().evaluate("() => { location.hash = '#/plan/thread/1/2'; }");
    Locator thread = page.page().locator(".thread");
    assertThat(thread.locator("[data-seq]")).hasCount(41);
    thread.locator(".to-newest").tap();
    assertThat(thread.getByText("old 39")).isInViewport();
    page.page().evaluate(SLEEP, 60);
    thread.locator(".status.lost").waitFor();
    for (int i = 0; i < 40; i++) {
      reply(pam, "#plan", 1, "new " + i);
    }
    page.page().evaluate("() => wake()");
    assertThat(thread.locator("[data-seq='42']")).isInViewport();
    assertThat(thread.getByText("New since")).isInViewport();
  }

  @Test
  void theTitleTheListAndTheKeyboardAgreeOnWhatIsForTheUser() throws Exception {
    RawClient ray = user("ray", "#r-muted", "#r-plain", "#r-invited");
    RawClient ria = user("ria", "#r-muted", "#r-plain");
    for (int i = 0; i < 20; i++) {
      ria.ok("CREATE_ROOM", "{'room':'#r-%d'}".formatted(i));
    }
    ria.ok("SET_PREFERENCE", "{'name':'mute.#r-muted','value':'on'}");
    ray.ok("CREATE_GROUP", "{'room':'#r-group','title':'Us','usernames':['ria']}");
    for (String room : List.of("#r-group", "#r-plain", "#r-muted")) {
      send(ray, room, "news");
    }
    ray.ok("INVITE", "{'room':'#r-invited','username':'ria'}");
    ChatPage page = signIn(browsers.phone(), servers, "ria");
    assertThat(page.page()).hasTitle("(2) Holdfast");
    assertThat(page.page().getByLabel("For you").locator(".row-name"))
        .hasText(new String[] {"Us: ray", "r-invited"});
    assertEquals("", WebPageIT.findings(page.page()), "an invitation");
    page.button("Write to somebody").scrollIntoViewIfNeeded();
    assertThat(page.page().locator(".out-of-view.above"))
        .hasText(Pattern.compile("3 unread above\\s*2 for you"));
    page.page().keyboard().press("Alt+ArrowUp");
    assertThat(page.page()).hasTitle(Pattern.compile("#r-plain"));
    link(page, "Back to the list, 2 unread").waitFor();
    page.page().keyboard().press("Alt+ArrowUp");
    link(page, "Back to the list, 1 unread").waitFor();
    page.page().locator("main").getByText("No, thanks").tap();
    assertThat(page.page()).hasTitle("(1) Holdfast");
  }

  @Test
  void decliningAnInvitationInAWideWindowOpensAnotherConversation() throws Exception {
    RawClient dirk = user("dirk", "#d-declined");
    user("dora", "#d-home");
    dirk.ok("INVITE", "{'room':'#d-declined','username':'dora'}");
    ChatPage page = signIn(browsers.visitor(), servers, "dora");
    assertThat(page.page()).hasTitle("(1) #d-home – Holdfast");
    link(page, "d-declined").click();
    page.page().locator("main").getByText("No, thanks").click();
    assertThat(page.page()).hasTitle("#d-home – Holdfast");
  }

  @Test
  void enterJoinsTheBestMatchAndALinkAsksOnlyThoseOutsideItsRoom() throws Exception {
    RawClient uma = user("uma", "#codes", "#design");
    RawClient uri = user("uri");
    for (String room : List.of("codes", "design")) {
      uma.ok(
          "SET_INVITE_CODE",
          "{'room':'#%s','invite_code':'0123456789abcdef%s'}".formatted(room, room));
    }
    ChatPage page = signIn(browsers.phone(), servers, "uri");
    page.button("Join a room").tap();
    page.textbox("Room").fill("des");
    page.textbox("Room").press("Enter");
    assertThat(page.page()).hasTitle(Pattern.compile("^#design"));
    assertTrue(uri.ok("ROOMS", "{'pattern':'#des'}").path("rooms").isEmpty());
    page.page().evaluate("() => { location.hash = '#/join/0123456789abcdefcodes'; }");
    page.button("Join the room").tap();
    assertThat(page.page()).hasTitle(Pattern.compile("^#codes"));
    page.page().evaluate("() => { location.hash = '#/join/0123456789abcdefdesign'; }");
    assertThat(page.page()).hasTitle(Pattern.compile("^#design"));
  }

  @Test
  void missedMessagesThatArriveSlowlyDoNotScrollPast() throws Exception {
    RawClient val = user("val", "#slow");
    RawClient vic = user("vic", "#slow");
    send(val, "#slow", "before");
    BrowserContext phone = browsers.phone();
    phone.addInitScript(SLOW_SOCKETS);
    ChatPage page = signIn(phone, servers, "vic");
    link(page, "#slow").tap();
    ServerProcesses.await("the room is read", () -> unread(vic, "#slow") == 0);
    page.page().evaluate(SLEEP, 0);
    page.page().locator("main .status.lost").waitFor();
    sendMany(val, "#slow", "missed", 80);
    page.page().evaluate("() => wake()");
    page.seesConfirmed("missed 79");
    ServerProcesses.await("the first screen is read", () -> unread(vic, "#slow") < 80);
    assertThat(page.log().getByText("missed 0")).isInViewport();
    assertThat(page.log().getByText("New since")).isInViewport();
  }

  @ParameterizedTest
  @ValueSource(strings = {"room", "direct", "thread"})
  void theFirstMissedMessagesStayOnScreenIfTheReplayEndsBeforeItIsRendered(String kind)
      throws Exception {
    RawClient writer = user("w" + kind, "#" + kind);
    user("r" + kind, "#" + kind);
    String to = kind.equals("direct") ? "@rdirect" : "#" + kind;
    send(writer, to, "before");
    BrowserContext visitor = browsers.visitor();
    visitor.addInitScript(BUSY_BROWSER);
    ChatPage chat = signIn(visitor, servers, "r" + kind);
    Page page = chat.page();
    link(chat, "#" + kind).waitFor();
    boolean isThread = kind.equals("thread");
    String address = isThread ? "#/thread/thread/1" : kind.equals("room") ? "#/room" : "#/@wdirect";
    page.evaluate("address => { location.hash = address; }", address);
    Locator log = page.locator(isThread ? ".thread .log" : "main .log");
    log.getByText("before").waitFor();
    page.evaluate(SLEEP, 0);
    page.locator(".sidebar .status.lost").waitFor();
    for (int i = 0; i < 60; i++) {
      if (isThread) {
        reply(writer, to, 1, "missed " + i);
      } else {
        send(writer, to, "missed " + i);
      }
    }

    page.evaluate("() => { busy(); wake(); }");
    page.waitForFunction("() => heldCount('missed ') === 60");
    page.evaluate("() => deliver(8)");
    log.getByText("missed 4").waitFor();
    page.evaluate("() => finish()");

    log.getByText("missed 59").waitFor();
    assertTrue(
        (Boolean)
            log.evaluate("it => it.querySelector('[data-seq=\"2\"]').offsetTop >= it.scrollTop"),
        "the first missed message is on the screen");
  }

  @Test
  void newMessagesDoNotCountAsMissedAfterAReconnectInALivelyTeam() throws Exception {
    RawClient wes = user("wes", "#lively", "#calm");
    RawClient wyn = user("wyn", "#lively", "#calm");
    send(wes, "#calm", "before");
    ChatPage page = signIn(browsers.visitor(), servers, "wyn");
    link(page, "#calm").click();
    page.seesConfirmed("before");
    ServerProcesses.await("the room is read", () -> unread(wyn, "#calm") == 0);
    page.page().evaluate(SLEEP, 0);
    page.page().locator(".status.lost").first().waitFor();
    page.page().evaluate("() => wake()");
    assertThat(page.page().locator(".status.lost")).hasCount(0);
    // There is no pause that would end the replay.
    for (int i = 0; i < 10; i++) {
      send(wes, "#lively", "news " + i);
      page.page()
          .waitForFunction(
              "text => document.querySelector('nav').textContent.includes(text)", "news " + i);
      page.page().waitForTimeout(100);
    }
    send(wes, "#calm", "live");
    page.seesConfirmed("live");
    assertThat(page.log().locator(".new-line + .message").getByText("live")).hasCount(0);
  }

  @Test
  void favouritesComeFirstAndACollapsedSectionShowsWhatIsUnreadOrOpen() throws Exception {
    RawClient sam = user("sam", "#s1", "#s2", "#s3", "#s4", "#s5");
    RawClient sue = user("sue", "#s1", "#s2", "#s3", "#s4", "#s5");
    send(sam, "@sue", "hello");
    sue.ok("SET_PREFERENCE", "{'name':'mute.#s5','value':'on'}");
    ChatPage page = signIn(browsers.visitor(), servers, "sue");
    Locator rows = page.page().locator("nav li .row-name");
    link(page, "sam").click();
    page.button("Favourite").click();
    assertThat(rows).containsText(new String[] {"sam", "s1", "s2", "s3", "s4", "s5"});
    assertThat(rows.first()).hasText("sam");
    assertThat(page.page()).hasTitle(Pattern.compile("^sam")); // The message has been read.
    page.page().keyboard().press("Alt+ArrowDown");
    assertThat(page.page()).hasTitle(Pattern.compile("^#s1"));

    page.button("Rooms").click();
    send(sam, "#s5", "muted");
    send(sam, "#s3", "news");
    assertThat(rows).hasText(new String[] {"sam", "s1", "s3"});
    assertEquals("", WebPageIT.findings(page.page()), "a collapsed section");
    page.page().reload();
    assertThat(rows).hasText(new String[] {"sam", "s1", "s3"});
    assertThat(signIn(browsers.phone(), servers, "sue").page().locator("nav li .row-name").first())
        .hasText("sam");
  }

  @Test
  void aGroupCountsInTheTitleUntilItsMemberOptsOut() throws Exception {
    RawClient tia = user("tia");
    RawClient tom = user("tom", "#toms");
    ChatPage page = signIn(browsers.visitor(), servers, "tom");
    assertThat(page.page()).hasTitle(Pattern.compile("^#toms"));
    tia.ok("CREATE_GROUP", "{'room':'#pair','title':'Pair','usernames':['tom']}");
    send(tia, "#pair", "lunch?");
    assertThat(page.page()).hasTitle(Pattern.compile("^\\(1\\) "));
    link(page, "#pair").click();
    page.page().locator(".about-button").click();
    page.page().getByLabel("All messages").uncheck();
    ServerProcesses.await(
        "the choice is stored", () -> tom.ok("PREFERENCES", "{}").toString().contains("mentions"));
    link(page, "#toms").click();
    send(tia, "#pair", "anybody?");
    link(page, "#pair, Pair: tia, 1 unread").waitFor();
    assertThat(page.page()).hasTitle(Pattern.compile("^#toms"));
  }

  @Test
  void openingAMentionNearTheEndLeavesTheMessagesAboveUnread() throws Exception {
    RawClient kay = user("kay", "#long");
    RawClient kim = user("kim", "#long");
    sendMany(kay, "#long", "news", 68);
    send(kay, "#long", "@kim look");
    send(kay, "#long", "the last one");
    ChatPage page = signIn(browsers.phone(), servers, "kim");
    link(page, "Mentions and replies, 1 unread").tap();
    page.page().locator(".mentions .card").tap();
    assertThat(page.log().getByText("the last one")).isInViewport();
    // The mention is marked as seen in the same step that moves the read position.
    assertThat(page.page()).hasTitle(Pattern.compile("^[^(]"));
    page.page().evaluate("() => { location.hash = '#/'; }");
    link(page, "#long, 70 unread").waitFor();
    assertEquals(70, unread(kim, "#long"));
  }

  @Test
  void writingWhileCatchingUpKeepsThePlaceAndTheUnreadMessages() throws Exception {
    RawClient lea = user("lea", "#busy");
    RawClient lou = user("lou", "#busy");
    sendMany(lea, "#busy", "news", 60);
    ChatPage page = signIn(browsers.phone(), servers, "lou");
    link(page, "#busy, 60 unread").tap();
    ServerProcesses.await("the first screen is read", () -> unread(lou, "#busy") < 60);
    page.textbox("Message").fill("good morning");
    page.button("Send").tap();
    page.seesConfirmed("good morning");
    assertThat(page.log().getByText("news 0")).isInViewport();
    assertThat(page.page().locator(".to-newest")).containsText("new messages");
    ServerProcesses.await("the rest stays unread", () -> unread(lou, "#busy") > 20);
  }

  @Test
  void repliesInAGroupReachItsThirdMemberAsOneCard() throws Exception {
    RawClient dee = user("dee");
    RawClient don = user("don");
    RawClient dot = user("dot");
    dee.ok("CREATE_GROUP", "{'room':'#trio','title':'Trio','usernames':['don','dot']}");
    send(dee, "#trio", "dinner at seven?");
    dot.ok("MARK_READ", "{'conversation':'#trio','seq':1}");
    ChatPage page = signIn(browsers.visitor(), servers, "dot");
    page.seesConfirmed("dinner at seven?");
    link(page, "Mentions and replies").click();
    reply(don, "#trio", 1, "no, at six");
    reply(dee, "#trio", 1, "six it is");
    link(page, "#trio, Trio: dee, don, 2 unread").waitFor();
    Locator cards = page.page().locator(".mentions .card");
    assertThat(cards).containsText(new String[] {"2 new"});
    assertThat(cards).hasCount(1);
    cards.click();
    page.page().locator(".thread").getByText("six it is").waitFor();
    assertThat(page.textbox("Reply")).isFocused();
    assertThat(page.page()).hasTitle(Pattern.compile("^Trio"));
  }

  @Test
  void aBusyThreadDoesNotDisplaceAnOlderMention() throws Exception {
    RawClient ned = user("ned", "#quiet", "#loud");
    RawClient nia = user("nia", "#quiet", "#loud");
    send(ned, "#quiet", "@nia can you sign?");
    send(nia, "#loud", "any ideas?");
    for (int i = 0; i < 210; i++) {
      reply(ned, "#loud", 1, "idea " + i);
    }
    ChatPage page = signIn(browsers.phone(), servers, "nia");
    assertThat(link(page, "#quiet, 1 unread, 1 mention")).isVisible();
  }

  @Test
  void aNameTypedInFullIsNeverCompletedToAnother() throws Exception {
    RawClient eve = user("eve", "#devops");
    user("dan", "#dev");
    send(user("daniela", "#devops"), "#devops", "good morning");
    send(user("allison", "#devops"), "#devops", "hello");
    send(eve, "@daniela", "hello");
    ChatPage page = signIn(browsers.visitor(), servers, "eve");
    link(page, "#devops").click();
    page.seesConfirmed("good morning");
    Locator box = page.textbox("Message");
    // The web client has seen neither dan nor #dev.
    for (String typed : List.of("@dan", "@all", "#dev")) {
      box.fill("ask " + typed);
      page.page().getByRole(AriaRole.OPTION).first().waitFor();
      box.press("Enter");
      assertThat(box).hasValue("ask " + typed + " ");
    }
    box.fill("ask @dani");
    page.page().getByRole(AriaRole.OPTION).first().waitFor();
    box.press("Enter");
    assertThat(box).hasValue("ask @daniela ");
    page.page().keyboard().press("Control+k");
    page.page().getByRole(AriaRole.COMBOBOX).fill("dan");
    page.page().keyboard().press("Enter");
    assertThat(page.page()).hasURL(Pattern.compile("#/@dan$"));
  }

  @Test
  void aReaderLeavesAServerThatIsCutOff() throws Exception {
    try (ServerProcesses three = ServerProcesses.createWithProxies(3, "web.address=127.0.0.1:0")) {
      three.startAll();
      three.awaitPrimary();
      user(three, 1, "fay", "#team").close();
      ChatPage page = signIn(browsers.visitor(), three, "fay");
      page.textbox("Message").waitFor();
      Locator status = page.page().locator(".sidebar .status");
      assertThat(status).hasText("Connected to server 1");
      three.isolate(1);
      assertThat(status).hasText(Pattern.compile("Connected to server [23]"));
      three.awaitPrimary(List.of(2, 3));
      send(user(three, 2, "fox", "#team"), "#team", "are you there?");
      page.seesConfirmed("are you there?");
      three.passed();
    }
  }

  @Test
  void recentConversationsOpenWithoutAServerAndFollowTheirChanges() throws Exception {
    RawClient gus = user("gus", "#first", "#second", "#third");
    user("gil", "#first", "#second", "#third");
    send(gus, "#first", "a typo");
    send(gus, "#first", "a mistake");
    send(gus, "#second", "a secret");
    send(gus, "#third", "elsewhere");
    BrowserContext visitor = browsers.visitor();
    visitor.addInitScript(CUTTABLE_SOCKETS);
    ChatPage page = signIn(visitor, servers, "gil");
    page.seesConfirmed("elsewhere");
    link(page, "#first").click();
    page.seesConfirmed("a mistake");
    link(page, "#second").click();
    page.seesConfirmed("a secret");
    link(page, "#third").click();
    gus.ok("EDIT", "{'conversation':'#first','seq':1,'text':'corrected'}");
    gus.ok("DELETE", "{'conversation':'#first','seq':2,'for':'everyone'}");
    send(gus, "#first", "newer");
    gus.ok("KICK", "{'room':'#second','username':'gil'}");
    assertThat(link(page, "#second")).hasCount(0);

    page.page().evaluate("() => { window.isCut = true; }");
    link(page, "#first").click();
    assertThat(page.log().locator(".text"))
        .hasText(new String[] {"corrected edited", "This message was deleted", "newer"});
    page.page().evaluate("() => { location.hash = '#/second'; }");
    assertThat(page.log()).hasText("Loading messages…");
    String stored =
        (String) page.page().evaluate("() => JSON.stringify([localStorage, sessionStorage])");
    assertFalse(stored.contains("corrected"), stored);
  }

  @Test
  void backReturnsToTheSameSearchResult() throws Exception {
    RawClient hal = user("hal", "#notes");
    for (int i = 0; i < 40; i++) {
      send(
          hal,
          "#notes",
          "filler ".repeat(100) + "the *needle* number " + i + " filler".repeat(100));
    }
    ServerProcesses.await(
        "the messages are indexed",
        () -> !hal.ok("SEARCH", "{'query':'needle 39'}").path("messages").isEmpty());
    ChatPage page = signIn(browsers.phone(), servers, "hal");
    link(page, "#notes").waitFor();
    page.page().evaluate("() => { location.hash = '#/search/needle'; }");
    Locator result =
        page.page().locator(".result", new Page.LocatorOptions().setHasText("number 25"));
    assertThat(result.locator("strong mark")).hasText("needle");
    assertTrue(result.locator(".text").textContent().length() < 200);
    result.tap();
    page.log().locator(".target").waitFor();
    page.page().goBack();
    assertThat(result).isInViewport();
    result.tap();
    link(page, "Back to the search").tap();
    assertThat(result).isInViewport();
  }

  @Test
  void backReturnsToTheSamePlaceInARoom() throws Exception {
    RawClient max = user("max", "#diary");
    RawClient mia = user("mia", "#diary");
    sendMany(max, "#diary", "day", 300);
    ChatPage page = signIn(browsers.phone(), servers, "max");
    link(page, "#diary").waitFor();
    page.page().evaluate("() => { location.hash = '#/diary/100'; }");
    Locator reading = page.log().locator("[data-seq='130']");
    reading.waitFor();
    // Waits for the scroll event, as every user's next action does.
    reading.evaluate(
        """
        it => new Promise(done => {
          it.closest('.log').addEventListener('scroll', () => requestAnimationFrame(done));
          it.scrollIntoView({ block: 'center' });
        })
        """);
    String top = "document.querySelector('[data-seq=\"130\"]')?.getBoundingClientRect().top";
    String isBack = "() => Math.abs(%s - %s) < 2".formatted(top, page.page().evaluate(top));

    page.page().evaluate("() => { location.hash = '#/@mia'; }");
    page.log().getByText("You and mia").waitFor();
    send(mia, "#diary", "a new message");
    page.page().goBack();
    page.page().waitForFunction(isBack);

    // The result replaces the loaded messages of the room.
    page.page().evaluate("() => { location.hash = '#/search/299'; }");
    page.page().locator(".result").tap();
    assertThat(page.log().getByText("day 299")).isInViewport();
    assertThat(reading).hasCount(0);
    page.page().goBack();
    page.page().locator(".result").waitFor();
    page.page().goBack();
    page.page().waitForFunction(isBack);
  }

  @Test
  void aReloadSendsItsFirstReadsWithoutWaitingForTheLogin() throws Exception {
    RawClient oda = user("oda", "#fast");
    send(oda, "#fast", "all read");
    BrowserContext visitor = browsers.visitor();
    ChatPage page = signIn(visitor, servers, "oda");
    page.seesConfirmed("all read");
    visitor.addInitScript(HOLDABLE_SOCKETS + RECORDED_SOCKETS + "hold();");
    page.page().reload();
    // No response has arrived, not even that to HELLO.
    page.page()
        .waitForFunction(
            "() => ['LOGIN', 'CONVERSATIONS', 'HISTORY'].every(type => sent.some(it => it.type === type))");
    page.page().evaluate("() => release()");
    page.seesConfirmed("all read");
  }

  @Test
  void aModeratorKeepsSeeingWhoIsInvited() throws Exception {
    RawClient ida = user("ida", "#club");
    RawClient ike = user("ike", "#club");
    user("ivo");
    ida.ok("INVITE", "{'room':'#club','username':'ivo'}");
    ChatPage page = signIn(browsers.visitor(), servers, "ida");
    page.page().locator(".about-button").click();
    assertThat(page.page().getByRole(AriaRole.LIST, new Page.GetByRoleOptions().setName("Invited")))
        .containsText("ivo");
    assertFalse(ike.ok("MEMBERS", "{'room':'#club'}").has("invited"));
  }

  private RawClient user(String name, String... rooms) throws IOException {
    return user(servers, 1, name, rooms);
  }

  /// Registers a user who joins the rooms, and creates those that do not exist.
  private RawClient user(ServerProcesses cluster, int server, String name, String... rooms)
      throws IOException {
    RawClient client = RawClient.connect(cluster.clientPort(server));
    clients.add(client);
    client.ok("REGISTER", credentials(name));
    client.ok("LOGIN", credentials(name));
    for (String room : rooms) {
      String payload = "{'room':'%s'}".formatted(room);
      client.ok(
          client.ok("ROOMS", "{'pattern':'%s'}".formatted(room)).path("rooms").isEmpty()
              ? "CREATE_ROOM"
              : "JOIN_ROOM",
          payload);
    }
    return client;
  }

  private static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, ChatPage.PASSWORD);
  }

  private ChatPage signIn(BrowserContext visitor, ServerProcesses cluster, String name) {
    ChatPage page = new ChatPage(browsers.open(visitor, WebPageIT.address(cluster, 1)));
    page.page()
        .getByRole(
            AriaRole.TEXTBOX,
            new Page.GetByRoleOptions().setName(Pattern.compile("^(Name|Username)$")))
        .fill(name);
    page.textbox("Password").fill(ChatPage.PASSWORD);
    page.button("Sign in").click();
    return page;
  }

  private static void send(RawClient sender, String to, String text) throws IOException {
    sender.ok("SEND", "{'to':'%s','text':'%s'}".formatted(to, text));
  }

  private static void sendMany(RawClient sender, String to, String prefix, int count)
      throws IOException {
    for (int i = 0; i < count; i++) {
      send(sender, to, prefix + " " + i);
    }
  }

  private static void reply(RawClient sender, String to, int parent, String text)
      throws IOException {
    sender.ok("SEND", "{'to':'%s','text':'%s','reply_to':%d}".formatted(to, text, parent));
  }

  /// Returns the number of unread messages in a timeline, as the server lists them.
  private static int unread(RawClient client, String name) throws IOException {
    for (JsonNode one : client.ok("CONVERSATIONS", "{'timeline':true}").path("conversations")) {
      if (one.path("conversation").asString().equals(name)) {
        return one.path("unread_seqs").size();
      }
    }
    throw new AssertionError(name + " is not listed");
  }

  private static Locator link(ChatPage page, String start) {
    return page.page()
        .getByRole(
            AriaRole.LINK, new Page.GetByRoleOptions().setName(Pattern.compile("^" + start)));
  }
}

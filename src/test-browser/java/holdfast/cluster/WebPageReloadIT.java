package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.TimeoutError;
import holdfast.api.ServerEvent;
import holdfast.chat.ChatEvent;
import holdfast.protocol.AgedCluster;
import holdfast.protocol.Crowds;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.util.RecordShape;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/// Compares Ann's open tab with a freshly loaded one after every kind of event. Fails for a kind
/// that the open tab has not received, so a new event needs a step here.
@Tag("browser")
final class WebPageReloadIT {
  /// Records the kinds of event, and defines `isIdle()` and `shown()`. The latter lists the texts,
  /// labels, links, images and switches, except those that tell of this visit rather than of the
  /// state: announcements for screen readers, the offer of notifications, the toolbar under the
  /// pointer, the unread divider, who was not notified, and why a room was closed.
  private static final String OBSERVER =
      """
      {
        const QUIET_MS = 500;
        const waiting = new Set();
        let activeAt = performance.now();
        window.kinds = new Set();
        const send = WebSocket.prototype.send;
        WebSocket.prototype.send = function (data) {
          if (window.socket !== this) {
            window.socket = this;
            waiting.clear();
            this.addEventListener('message', ({ data }) => {
              const { id, type, payload } = JSON.parse(data);
              if (id === undefined) kinds.add(type).add(`${type} ${payload.change}`);
              if (id === undefined || waiting.delete(id)) activeAt = performance.now();
            });
          }
          const { id, type } = JSON.parse(data);
          if (id !== undefined && type !== 'PING') waiting.add(id);
          send.call(this, data);
        };
        window.isIdle = () =>
          !!document.querySelector('.sidebar li') && waiting.size === 0 && performance.now() - activeAt > QUIET_MS;
        const lines = node =>
          node.nodeType === Node.TEXT_NODE ? [node.data.trim()]
          : !node.matches || node.matches('[aria-live].visually-hidden, .offer, .toolbar-track, .new-line, .unreached, .empty h2, .sidebar-status') || !node.checkVisibility() ? []
          : [node.ariaLabel, node.getAttribute('href')?.replace(/^[^#].*/, ''), node.ariaPressed, node.matches('img') && 'image',
            node.checked && 'checked', ...[...node.childNodes].flatMap(lines)];
        window.shown = () => [document.title, ...lines(document.querySelector('.app'))].filter(Boolean).join(' | ');
      }\
      """;

  private static final double CATCH_UP_MS = 20_000;
  private static final String TOWN = "'room':'#town'";
  private static final String IN_TOWN = "'conversation':'#town'";

  private final List<RawClient> clients = new ArrayList<>();
  private final List<Executable> comparisons = new ArrayList<>();
  private TestServers servers;
  private int primary;
  private Page open;
  private Page fresh;
  private RawClient operator;
  private RawClient ann; // Her other device.
  private RawClient bob;
  private RawClient cat;

  @Test
  void anOpenPageShowsWhatAReloadWould(@TempDir Path directory) throws Exception {
    try (AgedCluster cluster = new AgedCluster(directory);
        Browsers browsers = Browsers.start()) {
      servers = cluster.servers();
      primary = servers.primary();
      bob = user("bob");
      bob.ok("CREATE_ROOM", "{%s}".formatted(TOWN));
      bob.ok("SEND", "{'to':'#town','text':'long ago'}");
      cluster.reachThePresent(bob, "bob");
      operator = servers.operator(primary);
      clients.add(operator);
      ann = user("ann");
      cat = user("cat");
      ann.ok("JOIN_ROOM", "{%s}".formatted(TOWN));

      BrowserContext visitor = browsers.visitor();
      visitor.addInitScript(OBSERVER);
      open = browsers.open(visitor, servers.server(primary).web().orElseThrow().toString());
      ChatPage form = new ChatPage(open);
      form.textbox("Name").fill("ann");
      form.textbox("Password").fill(TestServers.PASSWORD);
      form.button("Sign in").click();
      form.textbox("Message").waitFor();
      fresh = browsers.open(visitor, "about:blank");

      assertAll(
          this::messages,
          this::rooms,
          this::accounts,
          this::connection,
          () -> assertAll(comparisons));

      Set<String> missing = new TreeSet<>(RecordShape.byTypeName(ServerEvent.class).keySet());
      for (ChatEvent.RoomChange change : ChatEvent.RoomChange.values()) {
        missing.add("ROOM " + change.name().toLowerCase(Locale.ROOT));
      }
      ((List<?>) open.evaluate("[...kinds]")).forEach(kind -> missing.remove(kind.toString()));
      assertEquals(Set.of(), missing, "kinds of event without a step");
      assertEquals(List.of(), browsers.problems());
    } finally {
      for (RawClient client : clients) {
        client.close();
      }
    }
  }

  private void messages() throws IOException {
    visit("town/pins");
    bob.ok("TYPING", "{%s}".formatted(IN_TOWN));
    open.getByText("bob is typing").waitFor();
    bob.ok("SEND", "{'to':'#town','text':'second'}");
    bob.ok("SEND", "{'to':'#town','text':'third, see #town and #12'}");
    bob.ok("SEND", "{'to':'#town','text':'a reply for @ann','reply_to':2}");
    bob.ok("SEND", "{'to':'#town','text':'another reply','reply_to':2}");
    String file = AgedCluster.sendFile(bob, "#town");
    bob.ok("PIN", "{%s,'seq':2}".formatted(TOWN));
    bob.ok("PIN", "{%s,'seq':3}".formatted(TOWN));
    compare("messages and pins");
    assertThat(open.locator(".message a.mention")).hasText("#town");

    bob.ok("EDIT", "{%s,'seq':2,'text':'edited'}".formatted(IN_TOWN));
    bob.ok("REACT", "{%s,'seq':2,'emoji':'👍'}".formatted(IN_TOWN));
    bob.ok("UNPIN", "{%s,'seq':3}".formatted(TOWN));
    bob.ok("SET_ROOM", "{%s,'title':'Our town'}".formatted(TOWN));
    ann.ok("MARK_SEEN", "{%s,'seqs':[4]}".formatted(IN_TOWN));
    ann.ok("SET_PREFERENCE", "{'name':'favourite.#town','value':'on'}");
    operator.ok("REMOVE_FILES", "{'files':['%s']}".formatted(file));
    operator.ok("ANNOUNCE", "{'text':'maintenance tonight'}");
    compare("changes");

    bob.ok("DELETE", "{%s,'seq':5}".formatted(IN_TOWN));
    ann.ok("DELETE", "{%s,'seqs':[6],'for':'me'}".formatted(IN_TOWN));
    operator.ok("SET_RETENTION", "{'days':7}");
    assertThat(open.getByText("long ago")).hasCount(0);
    compare("deletions");
    assertThat(open.locator(".replies b")).hasText("1 reply");
    assertEquals(1, bob.ok("ROOMS", "{'pattern':'town'}").at("/rooms/0/deleted_messages").asInt());
  }

  private void rooms() throws IOException {
    visit("town/about");
    cat.ok("JOIN_ROOM", "{%s}".formatted(TOWN));
    bob.ok("SET_TOPIC", "{%s,'topic':'local news'}".formatted(TOWN));
    bob.ok("SET_PRIVATE", "{%s,'private':true}".formatted(TOWN));
    bob.ok("SET_ROOM", "{%s,'posting':'moderators'}".formatted(TOWN));
    bob.ok("CREATE_ROOM", "{'room':'#club','private':true}");
    bob.ok("INVITE", "{'room':'#club','username':'ann'}");
    ann.ok("CREATE_ROOM", "{'room':'#mine'}");
    ann.ok(
        "CREATE_GROUP",
        "{'room':'#ann-bob-cat','title':'ann, bob, cat','usernames':['bob','cat']}");
    operator.ok("SET_HOLD", "{%s}".formatted(TOWN));
    compare("settings and new rooms");
    assertThat(open.getByText("This room is on hold")).isVisible();
    operator.ok("SET_HOLD", "{%s,'remove':true}".formatted(TOWN));

    bob.ok("SET_ROLE", "{%s,'username':'ann','role':'moderator'}".formatted(TOWN));
    bob.ok("SET_PRIVATE", "{%s,'private':false}".formatted(TOWN));
    bob.ok("SET_ROOM", "{%s,'posting':'members'}".formatted(TOWN));
    bob.ok("KICK", "{'room':'#club','username':'ann'}");
    cat.ok("LEAVE_ROOM", "{'room':'#ann-bob-cat'}");
    ann.ok("DELETE_ROOM", "{'room':'#mine'}");
    compare("roles and departures");
    assertThat(open.getByLabel("People").locator(".group-names")).hasText("bob");

    Crowds.addTo(operator, "#town", 21); // Too many for an event about each.
    bob.ok("SET_ROOM", "{%s,'reserve_all':true}".formatted(TOWN));
    bob.ok("SET_ROOM", "{%s,'reserve_all':false}".formatted(TOWN));
    bob.ok("RENAME_ROOM", "{%s,'name':'#city'}".formatted(TOWN));
    operator.ok("RENAME_ACCOUNT", "{'username':'bob','name':'zeb'}");
    open.waitForURL(url -> url.endsWith("#/city/about"));
    compare("added members and new names");
    bob.ok("RENAME_ROOM", "{'room':'#city','name':'#town'}");
    operator.ok("RENAME_ACCOUNT", "{'username':'zeb','name':'bob'}");
    open.waitForURL(url -> url.endsWith("#/town/about"));

    bob.ok("INVITE", "{'room':'#club','username':'ann'}");
    ann.ok("JOIN_ROOM", "{'room':'#club'}");
    visit("club");
    bob.ok("KICK", "{'room':'#club','username':'ann'}");
    open.getByText("removed you").waitFor();
    open.getByText("you need an invitation").waitFor();
    assertThat(open.locator(".empty .primary")).hasCount(0);
  }

  private void accounts() throws IOException {
    operator.ok("SET_REGISTRATION", "{'registration':'guests'}");
    RawClient leaving = guest("gil");
    RawClient staying = guest("gus");
    visit("town");
    for (RawClient guest : List.of(leaving, staying)) {
      guest.ok("JOIN_ROOM", "{%s}".formatted(TOWN));
      guest.ok("SEND", "{'to':'#town','text':'just looking'}");
    }
    cat.ok("SEND", "{'to':'#town','text':'hello all'}");
    cat.ok("SEND", "{'to':'@ann','text':'hello Ann'}");
    cat.ok("SET_PROFILE", "{'name':'Catherine','face':'%s'}".formatted(avatar()));
    bob.ok("SET_PROFILE", "{'name':'Robert'}");
    compare("guests and profiles");

    operator.ok("REMOVE_ACCOUNT", "{'username':'gil'}");
    staying.ok("REGISTER", TestServers.credentials("gus"));
    operator.ok("DISABLE_ACCOUNT", "{'username':'bob'}");
    operator.ok("SET_ADMINISTRATOR", "{'username':'ann'}");
    compare("changed accounts");

    visit("@cat/about");
    ann.ok("SEND", "{'to':'@cat','text':'hello Cat'}");
    cat.ok("MARK_READ", "{'conversation':'@ann','seq':2}");
    cat.close();
    open.getByText("Last seen").first().waitFor();
    compare("read and offline");

    operator.ok("REMOVE_ACCOUNT", "{'username':'cat'}");
    compare("a deleted account");
    assertThat(open.getByText("Catherine")).hasCount(0);
    assertThat(open.getByText("Last seen")).hasCount(0);
    assertThat(new ChatPage(open).textbox("Message")).hasCount(0);
  }

  private void connection() throws IOException {
    visit("town");
    open.evaluate("socket.close()");
    ann.ok("REACT", "{%s,'seq':3,'emoji':'🎉'}".formatted(IN_TOWN));
    open.waitForFunction("() => kinds.has('CAUGHT_UP')");
    operator.ok("TRANSFER_PRIMARY", "{'server_id':'%s'}".formatted(servers.backup()));
    open.waitForFunction("() => kinds.has('CLUSTER')");
    compare("a replay and a new primary");
  }

  private void visit(String address) {
    new ChatPage(open).go(address);
    open.waitForFunction("() => isIdle()");
  }

  /// Loads the address afresh, and waits for the open tab to show the same. Records a difference
  /// instead of throwing, so that one run reports them all.
  private void compare(String step) {
    open.waitForFunction("() => isIdle()");
    fresh.navigate(open.url());
    fresh.waitForFunction("() => isIdle()");
    Object expected = fresh.evaluate("shown()");
    fresh.navigate("about:blank");
    try {
      open.waitForFunction(
          "expected => shown() === expected",
          expected,
          new Page.WaitForFunctionOptions().setTimeout(CATCH_UP_MS));
    } catch (TimeoutError e) {
      Object actual = open.evaluate("shown()");
      comparisons.add(() -> assertEquals(expected, actual, step));
    }
  }

  private RawClient user(String name) throws IOException {
    RawClient client = servers.client(primary);
    clients.add(client);
    client.ok("REGISTER", TestServers.credentials(name));
    client.ok("LOGIN", TestServers.credentials(name));
    return client;
  }

  private RawClient guest(String name) throws IOException {
    RawClient client = servers.client(primary);
    clients.add(client);
    client.ok("LOGIN", "{'username':'%s','guest':true}".formatted(name));
    return client;
  }

  private static String avatar() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(32, 32, BufferedImage.TYPE_INT_RGB), "jpeg", out);
    return Base64.getEncoder().encodeToString(out.toByteArray());
  }
}

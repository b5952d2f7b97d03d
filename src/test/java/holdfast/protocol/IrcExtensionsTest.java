package holdfast.protocol;

import static holdfast.protocol.IrcSocket.tag;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.EventCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/// Tests the IRCv3 extensions, such as labels, history, read markers and reactions.
class IrcExtensionsTest {
  private static final String ALL =
      "message-tags batch labeled-response echo-message draft/chathistory draft/read-marker"
          + " draft/message-redaction draft/multiline";

  private static TestServers servers;
  private static int irc;

  @BeforeAll
  static void start(@TempDir Path tempDir) throws Exception {
    irc = FreePorts.take(1).getFirst();
    servers = TestServers.start(tempDir, 1, "irc.port=" + irc);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String source(String name) {
    return ":%1$s!%1$s@holdfast ".formatted(name);
  }

  @Test
  void clientsThatShareAMessageOfManyLinesGetTheirOwnTagsAndAlert() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    String bob = servers.newUser("bob").name();
    String room = "#" + bob;
    String from = source(alice.name()) + "PRIVMSG " + room + " :";
    try (RawClient writer = servers.as(alice, 1);
        IrcSocket plain = IrcSocket.signIn(irc, bob, "")) {
      plain.send("JOIN " + room);
      plain.all();
      writer.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      plain.until(" JOIN ");
      try (IrcSocket tagged = IrcSocket.signIn(irc, bob, "account-tag")) {
        tagged.all();
        writer.ok("SEND", "{'to':'%s','text':'@all\\nb\\nc\\nd\\ne'}".formatted(room));
        for (String text : List.of("@all", "b", "c", "d", "e")) {
          plain.expect(from + text);
          tagged.expect("@account=" + alice.name() + " " + from + text);
        }
        plain.expect(from + "(@" + bob + ")");
        tagged.expect(from + "(@" + bob + ")");
      }
    }
  }

  @Test
  void responsesCarryTheLabelOfTheirCommand() throws Exception {
    String alice = servers.newUser("alice").name();
    String room = "#" + alice;
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "batch labeled-response echo-message")) {
      client.send("@label=a JOIN " + room, "@label=b PRIVMSG nobody-at-all :x");
      String batch = client.next();
      assertTrue(batch.startsWith("@label=a :holdfast BATCH +"), batch);
      String tag = batch.substring(batch.indexOf('+') + 1, batch.indexOf(" labeled"));
      client.expect(
          "@batch=" + tag + " " + source(alice) + "JOIN " + room,
          "@batch=%s :holdfast 353 %s = %s :@%s".formatted(tag, alice, room, alice),
          "@batch=%s :holdfast 366 %s %s :End of /NAMES list".formatted(tag, alice, room),
          ":holdfast BATCH -" + tag,
          "@label=b :holdfast 401 " + alice + " nobody-at-all :No such nick");
      client.send("@label=c PONG x", "@label=d PRIVMSG " + room + " :hi", "@label=e PING 1");
      client.expect(
          "@label=c :holdfast ACK",
          "@label=d " + source(alice) + "PRIVMSG " + room + " :hi",
          "@label=e :holdfast PONG holdfast :1");
      client.send("@label=f TOPIC " + room + " :new", "@label=g PRIVMSG " + alice + " :me");
      client.expect(
          "@label=f " + source(alice) + "TOPIC " + room + " :new",
          "@label=g " + source(alice) + "PRIVMSG " + alice + " :me",
          source(alice) + "PRIVMSG " + alice + " :me");
    }
  }

  @Test
  void setnameSetsTheRealNameThatWhoisShows() throws Exception {
    String alice = servers.newUser("alice").name();
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "setname")) {
      client.send("SETNAME :Bob @bob", "SETNAME :Alice Liddell");
      client.until("FAIL SETNAME INVALID_REALNAME");
      client.until(" SETNAME :Alice Liddell");
      client.send("WHOIS " + alice);
      client.until(" holdfast * :Alice Liddell");
    }
  }

  @Test
  void whoAndWhoisMarkABot() throws Exception {
    String bot = servers.newUser("robot").name();
    try (RawClient operator = servers.operator(1)) {
      operator.ok("SET_BOT", "{'username':'%s'}".formatted(bot), "'ack':'all'");
    }
    try (IrcSocket client = IrcSocket.signIn(irc, servers.newUser("alice").name(), "setname")) {
      client.send("WHO " + bot, "WHOIS " + bot);
      client.until(" " + bot + " GB ");
      client.until(" 335 ");
    }
  }

  @Test
  void renamesArriveAsNickAndAsPartWithJoin() throws Exception {
    String alice = servers.newUser("alice").name();
    String alicia = TestServers.freshName("alicia");
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "setname");
        RawClient operator = servers.operator(1)) {
      client.send("JOIN #" + alice);
      client.until(" 366 " + alice + " #" + alice);
      operator.ok("RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(alice, alicia));
      assertTrue(client.until(" NICK " + alicia).getLast().contains(":" + alice + "!"));
      operator.ok("RENAME_ANY_ROOM", "{'room':'#%s','name':'#%s'}".formatted(alice, alicia));
      client.until(" PART #" + alice + " ");
      client.until(" 366 " + alicia + " #" + alicia);
      client.send("JOIN #" + alice);
      client.until(" 470 " + alicia + " #" + alice + " #" + alicia);
    }
  }

  @Test
  void awayStatusReadMarkersAndMessageIdsSurviveARename() throws Exception {
    String alice = servers.newUser("alice").name();
    String alicia = TestServers.freshName("alicia");
    String robert = TestServers.freshName("robert");
    TestServers.TestUser bob = servers.newUser("bob");
    try (RawClient json = servers.as(bob, 1);
        IrcSocket client = IrcSocket.signIn(irc, alice, ALL);
        RawClient operator = servers.operator(1)) {
      json.ok("SEND", "{'to':'@%s','text':'one'}".formatted(alice));
      String id = tag(client.until(":one").getLast(), "msgid");
      client.send(
          "AWAY :at lunch", "MARKREAD " + bob.name() + " timestamp=2100-01-01T00:00:00.000Z");
      client.all();
      operator.ok("RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(alice, alicia));
      operator.ok("RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(bob.name(), robert));
      client.until(" NICK " + robert);

      client.send("WHOIS " + alicia, "MARKREAD " + robert);
      String lines = client.all().toString();
      assertTrue(lines.contains(" :at lunch"), lines);
      assertTrue(lines.contains("MARKREAD " + robert + " timestamp="), lines);
      client.send("@+reply=%s PRIVMSG %s :yes".formatted(id, robert));
      assertEquals(id, tag(client.until(":yes").getLast(), "+draft/reply"));
      JsonNode history = json.ok("HISTORY", "{'conversation':'@%s'}".formatted(alicia));
      assertEquals(1, history.at("/messages/1/reply_to").asInt(), history::toString);
    }
  }

  @Test
  void eventsReferToAMessageByItsIdFromBeforeTheRoomWasRenamed() throws Exception {
    String alice = servers.newUser("alice").name();
    String room = "#" + TestServers.freshName("renamed");
    String first = "{'conversation':'" + room + "','seq':1%s}";
    try (RawClient bob = servers.as(servers.newUser("bob"), 1);
        IrcSocket client = IrcSocket.signIn(irc, alice, ALL)) {
      bob.ok("CREATE_ROOM", "{'room':'#%s'}".formatted(alice));
      client.send("JOIN #" + alice);
      client.until(" 366 ");
      bob.ok("SEND", "{'to':'#%s','text':'one'}".formatted(alice));
      String id = tag(client.until(":one").getLast(), "msgid");
      bob.ok("RENAME_ROOM", "{'room':'#%s','name':'%s'}".formatted(alice, room));
      client.until(" 366 ");

      client.send("CHATHISTORY LATEST " + room + " * 9");
      assertEquals(id, tag(client.until(":one").getLast(), "msgid"));
      bob.ok("REACT", first.formatted(",'emoji':'👍'"));
      assertEquals(id, tag(client.until(" TAGMSG ").getLast(), "+draft/reply"));
      bob.ok("EDIT", first.formatted(",'text':'two'"));
      assertEquals(id, tag(client.until("(edited)").getLast(), "+draft/reply"));
      bob.ok("DELETE", first.formatted(""));
      assertTrue(client.until(" REDACT ").getLast().endsWith(id));
    }
  }

  @Test
  void monitorFollowsARename() throws Exception {
    String alice = servers.newUser("alice").name();
    TestServers.TestUser bob = servers.newUser("bob");
    String robert = TestServers.freshName("robert");
    String online = " 730 " + alice + " :" + robert + "!";
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "setname");
        RawClient operator = servers.operator(1)) {
      try (RawClient _ = servers.as(bob, 1)) {
        client.send("MONITOR + " + bob.name());
        client.until(" 730 ");
        operator.ok(
            "RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(bob.name(), robert));
        client.until(online);
        client.until(" 731 " + alice + " :" + bob.name());

        client.send("MONITOR C", "MONITOR + " + bob.name());
        client.until(online);
      }
      client.until(" 731 " + alice + " :" + robert);
    }
  }

  @Test
  void whoAndWhoisMarkAnExternalAccount() throws Exception {
    String external = servers.newUser("eve").name();
    try (RawClient operator = servers.operator(1)) {
      operator.ok("SET_EXTERNAL", "{'username':'%s'}".formatted(external), "'ack':'all'");
    }
    try (IrcSocket client = IrcSocket.signIn(irc, servers.newUser("alice").name(), "setname")) {
      client.send("WHOIS " + external);
      client.until(" " + external + " :is external");
      client.send("WHO " + external, "WHO " + external + " %nr");
      client.until(":0 (external) " + external);
      client.until(" " + external + " :(external) " + external);
    }
  }

  @Test
  void historyIsFoundByIdAndByTime() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    List<String> ids = new ArrayList<>();
    List<String> times = new ArrayList<>();
    try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), ALL + " server-time")) {
      for (int i = 1; i <= 5; i++) {
        client.send("PRIVMSG " + bob.name() + " :" + i);
        String line = client.until(" PRIVMSG ").getLast();
        ids.add(tag(line, "msgid"));
        times.add(tag(line, "time"));
        // Timestamps have millisecond resolution, and the next message needs a later one.
        Instant later = Instant.parse(times.getLast()).plusMillis(5);
        await().until(() -> Instant.now().isAfter(later));
      }
      assertEquals("45", history(client, "LATEST %s * 2".formatted(bob.name())));
      assertEquals(
          "123", history(client, "BEFORE %s msgid=%s 9".formatted(bob.name(), ids.get(3))));
      assertEquals("34", history(client, "AFTER %s msgid=%s 2".formatted(bob.name(), ids.get(1))));
      assertEquals(
          "234", history(client, "AROUND %s msgid=%s 3".formatted(bob.name(), ids.get(2))));
      String between = "BETWEEN %s msgid=%s msgid=%s 2";
      assertEquals("23", history(client, between.formatted(bob.name(), ids.get(0), ids.get(4))));
      assertEquals("34", history(client, between.formatted(bob.name(), ids.get(4), ids.get(0))));
      assertTrue(
          history(client, "AFTER %s timestamp=%s 9".formatted(bob.name(), times.get(0)))
              .endsWith("5"));
      assertEquals(
          "", history(client, "BEFORE %s timestamp=%s 9".formatted(bob.name(), times.get(0))));
      client.send(
          "CHATHISTORY TARGETS timestamp=2020-01-01T00:00:00Z timestamp=2099-01-01T00:00:00Z 9");
      assertTrue(
          client.until("BATCH -").stream()
              .anyMatch(line -> line.contains("CHATHISTORY TARGETS " + bob.name() + " 2")));
      client.send("CHATHISTORY LATEST #nowhere-at-all * 5", "CHATHISTORY FOO x * 5");
      assertTrue(client.next().startsWith(":holdfast FAIL CHATHISTORY INVALID_TARGET LATEST #now"));
      assertTrue(client.next().startsWith(":holdfast FAIL CHATHISTORY INVALID_PARAMS FOO :"));
    }
  }

  /// Sends a CHATHISTORY command, and returns the concatenated texts of the response. Each text is
  /// one character.
  private static String history(IrcSocket client, String command) throws IOException {
    client.send("CHATHISTORY " + command);
    StringBuilder texts = new StringBuilder();
    for (String line : client.until("BATCH -")) {
      if (line.contains(" PRIVMSG ")) {
        texts.append(line.substring(line.lastIndexOf(':') + 1));
      }
    }
    return texts.toString();
  }

  @Test
  void readMarkersOnlyAdvanceAndAreSentToOtherDevices() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    try (RawClient json = servers.as(bob, 1);
        IrcSocket client = IrcSocket.signIn(irc, alice.name(), ALL + " server-time");
        IrcSocket phone = IrcSocket.signIn(irc, alice.name(), ALL)) {
      json.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(alice.name()));
      String time = tag(client.until(" PRIVMSG ").getLast(), "time");
      phone.until(" PRIVMSG ");
      String marker = ":holdfast MARKREAD " + bob.name() + " ";
      client.send("MARKREAD " + bob.name(), "MARKREAD " + bob.name() + " timestamp=" + time);
      client.expect(marker + "*", marker + "timestamp=" + time);
      phone.expect(marker + "timestamp=" + time);
      client.send("MARKREAD " + bob.name() + " timestamp=2020-01-01T00:00:00.000Z", "MARKREAD");
      client.expect(
          marker + "timestamp=" + time,
          ":holdfast FAIL MARKREAD NEED_MORE_PARAMS :Missing parameters");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "batch, 50, PING x, ''",
    "batch, 51, PING x, 1",
    "batch draft/chathistory, 5, PING x, 1",
    "batch draft/chathistory, 5, CHATHISTORY LATEST NAME * 4, 1",
    "batch draft/chathistory, 5, CHATHISTORY LATEST NAME * 5, ''",
    "batch draft/chathistory, 5, CHATHISTORY AFTER NAME timestamp=2020-01-01T00:00:00.000Z 2, 3",
    "draft/chathistory draft/read-marker, 5, MARKREAD NAME timestamp=2999-01-01T00:00:00.000Z, ''"
  })
  void writingKeepsUnreadWhatTheClientHasNotReceived(
      String capabilities, int unread, String command, String mark) throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    try (RawClient sender = servers.as(bob, 1);
        RawClient web = servers.as(alice, 1)) {
      for (int i = 0; i < unread; i++) {
        var sent = sender.ok("SEND", "{'to':'@%s','text':'news'}".formatted(alice.name()));
        if (command.startsWith("CHATHISTORY")) {
          // A page never ends between two messages with the same timestamp.
          Instant later = Instant.ofEpochMilli(sent.required("time").asLong()).plusMillis(5);
          await().until(() -> Instant.now().isAfter(later));
        }
      }
      try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), capabilities + " echo-message")) {
        client.send(command.replace("NAME", bob.name()), "PRIVMSG " + bob.name() + " :agreed");
        client.until("agreed");
      }
      assertEquals(
          mark,
          web.ok("PREFERENCES", "{}")
              .path("preferences")
              .path("unread.@" + bob.name())
              .asString(""));
    }
  }

  /// A cursor from before a restore, and a token that version 1.1 took for a cursor.
  static List<String> unusableCursors() {
    return List.of(EventCursor.text("0badc0de", 1, 0), "alive");
  }

  @ParameterizedTest
  @MethodSource("unusableCursors")
  void deviceWithAnUnusableCursorGetsUnreadAndNewMessages(String cursor) throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient sender = servers.as(servers.newUser("bob"), 1);
        RawClient web = servers.as(alice, 1)) {
      web.ok("SET_PREFERENCE", "{'name':'irc.irc','value':'%s'}".formatted(cursor));
      for (int i = 1; i <= 51; i++) {
        sender.ok("SEND", "{'to':'@%s','text':'news %d.'}".formatted(alice.name(), i));
      }
      try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "batch")) {
        client.until("50 of 51 unread");
        client.until("news 2.");
        client.until("news 51.");
        sender.ok("SEND", "{'to':'@%s','text':'news 52.'}".formatted(alice.name()));
        client.until("news 52.");
      }
    }
  }

  @Test
  void deviceIsToldIfItsCursorCannotBeStored() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient web = servers.as(alice, 1)) {
      for (int i = 0; i < 100; i++) {
        web.ok("SET_PREFERENCE", "{'name':'p%d','value':''}".formatted(i));
      }
    }
    try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "batch")) {
      client.send("PONG " + client.cursorPing());
      client.until("100 preferences");
    }
  }

  @Test
  void pongWithAnotherTokenIsNotStoredAsTheCursor() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient web = servers.as(alice, 1);
        IrcSocket client = IrcSocket.signIn(irc, alice.name(), "batch")) {
      String ping = client.cursorPing();
      client.send("PONG alive");
      client.all();
      // A preference is stored at once, unless one was stored in the last two seconds.
      await()
          .during(Duration.ofMillis(300))
          .until(() -> web.ok("PREFERENCES", "{}").path("preferences").isEmpty());
      client.send("PONG " + ping);
      await()
          .until(
              () -> web.ok("PREFERENCES", "{}").path("preferences").path("irc.irc").asString(""),
              ping::equals);
    }
  }

  @Test
  void editsReactionsRepliesAndDeletionsAreShown() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    try (RawClient json = servers.as(bob, 1);
        IrcSocket client = IrcSocket.signIn(irc, alice.name(), ALL)) {
      String to = "@" + alice.name();
      json.ok("SEND", "{'to':'%s','text':'one'}".formatted(to));
      String first = tag(client.next(), "msgid");
      json.ok("SEND", "{'to':'%s','text':'two','reply_to':1}".formatted(to));
      assertEquals(first, tag(client.next(), "+draft/reply"));
      json.ok("EDIT", "{'conversation':'%s','seq':1,'text':'better'}".formatted(to));
      client.expect(
          "@+draft/reply=%s %sNOTICE %s :(edited) better"
              .formatted(first, source(bob.name()), alice.name()));
      json.ok("REACT", "{'conversation':'%s','seq':1,'emoji':'+'}".formatted(to));
      String reaction = client.next();
      assertEquals(first, tag(reaction, "+draft/reply"));
      assertEquals("+", tag(reaction, "+draft/react"));
      client.send("@+draft/reply=%s;+draft/react=👍 TAGMSG %s".formatted(first, bob.name()));
      client.send("@+reply=%s PRIVMSG %s :yes".formatted(first, bob.name()));
      client.until(":yes");
      json.ok("DELETE", "{'conversation':'%s','seq':1}".formatted(to));
      client.expect(source(bob.name()) + "REDACT " + alice.name() + " " + first);
      JsonNode response = json.ok("HISTORY", "{'conversation':'%s'}".formatted(to));
      assertEquals(1, response.at("/messages/2/reply_to").asInt(), response::toString);
      client.send("REDACT %s %s".formatted(bob.name(), first), "REDACT " + bob.name() + " x");
      assertTrue(client.next().startsWith(":holdfast FAIL REDACT REDACT_FORBIDDEN "));
      assertTrue(client.next().startsWith(":holdfast FAIL REDACT UNKNOWN_MSGID "));
    }
  }

  @Test
  void plainClientsSeeReplyTargetsAndDeletionsAsText() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    String room = "#" + alice.name();
    try (RawClient json = servers.as(bob, 1);
        IrcSocket client = IrcSocket.signIn(irc, alice.name(), "echo-message")) {
      client.send("JOIN " + room);
      client.until(" 366 ");
      json.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      client.until(" JOIN ");
      client.send("PRIVMSG " + room + " :lunch?");
      client.until(":lunch?");
      json.ok("SEND", "{'to':'%s','text':'yes','reply_to':1}".formatted(room));
      json.ok(
          "SEND", "{'to':'%s','text':'@%s, at noon','reply_to':1}".formatted(room, alice.name()));
      json.ok("DELETE", "{'conversation':'%s','seq':2,'reason':'too soon'}".formatted(room));
      String from = source(bob.name());
      client.expect(
          from + "PRIVMSG " + room + " :" + alice.name() + ": yes",
          from + "PRIVMSG " + room + " :@" + alice.name() + ", at noon",
          from + "NOTICE " + room + " :(deleted) my message from 0 min ago: too soon");
    }
  }

  @Test
  void multilineBatchIsOneMessage() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    try (RawClient json = servers.as(bob, 1);
        IrcSocket client = IrcSocket.signIn(irc, alice.name(), ALL)) {
      String to = bob.name();
      client.send(
          "@label=1 BATCH +m draft/multiline " + to,
          "@batch=m PRIVMSG " + to + " :first line",
          "@batch=m PRIVMSG " + to + " :a long second",
          "@batch=m;draft/multiline-concat PRIVMSG " + to + " : line",
          "BATCH -m");
      assertEquals("first line\na long second line", json.event("MESSAGE").path("text").asString());
      String batch = client.next();
      assertTrue(batch.startsWith("@label=1;"), batch);
      String tag = tag(batch, "msgid");
      client.expect(
          "@batch=%s %sPRIVMSG %s :first line".formatted(tag, source(alice.name()), to),
          "@batch=%s %sPRIVMSG %s :a long second line".formatted(tag, source(alice.name()), to),
          source(alice.name()) + "BATCH -" + tag);
    }
  }

  @Test
  void registerCommandCreatesAnAccount() throws Exception {
    String name = TestServers.freshName("dora");
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("CAP LS 302", "NICK " + name, "USER d 0 * :D", "REGISTER * * short");
      client.next();
      assertTrue(client.next().startsWith(":holdfast FAIL REGISTER WEAK_PASSWORD " + name));
      client.send("REGISTER * * secret-of-dora", "CAP END");
      client.expect(
          ":holdfast REGISTER SUCCESS " + name + " :Your account has been created",
          ":holdfast 900 %1$s %1$s!%1$s@holdfast %1$s :You are now logged in as %1$s"
              .formatted(name));
      assertTrue(client.next().startsWith(":holdfast 001 " + name));
    }
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("REGISTER " + name + " * secret-of-dora");
      assertTrue(client.next().startsWith(":holdfast FAIL REGISTER ACCOUNT_EXISTS " + name));
    }
  }

  @Tag("slow")
  @Test
  void roomMembersAndWatchersSeePresenceChanges() throws Exception {
    String alice = servers.newUser("alice").name();
    String bob = servers.newUser("bob").name();
    String carol = servers.newUser("carol").name();
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "away-notify");
        IrcSocket other = IrcSocket.signIn(irc, bob, "")) {
      client.send("JOIN #" + alice, "MONITOR + " + bob + "," + carol);
      client.until(" 366 ");
      // Presence is asynchronous: bob's online notification may also arrive before the response.
      client.until(":holdfast 730 %s :%s".formatted(alice, source(bob).substring(1).strip()));
      client.until(":holdfast 731 %s :%s".formatted(alice, carol));
      other.send("JOIN #" + alice);
      client.until(" JOIN ");
      client.send("MONITOR - " + bob);
      client.all();
      other.send("QUIT");
      client.until(source(bob) + "AWAY :not connected");
      try (IrcSocket _ = IrcSocket.signIn(irc, bob, "")) {
        client.until(source(bob) + "AWAY");
      }
      try (IrcSocket _ = IrcSocket.signIn(irc, carol, "")) {
        client.until(" 730 " + alice + " :" + carol);
      }
      client.until(" 731 " + alice + " :" + carol);
    }
  }

  @Test
  void replyMentionsItsRecipientSoThatTheClientHighlightsIt() throws Exception {
    String asker = servers.newUser("asker").name();
    TestServers.TestUser helper = servers.newUser("helper");
    String room = "#" + TestServers.freshName("help");
    try (IrcSocket client = IrcSocket.signIn(irc, asker, ALL);
        RawClient json = servers.as(helper, 1)) {
      client.send("JOIN " + room, "PRIVMSG " + room + " :who has the key?");
      client.until("who has the key?");
      json.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      json.ok("SEND", "{'to':'%s','text':'I have it','reply_to':1}".formatted(room));
      assertTrue(client.until("I have it").getLast().endsWith(":I have it (@" + asker + ")"));
      json.ok("SEND", "{'to':'%s','text':'@%s come','reply_to':1}".formatted(room, asker));
      assertTrue(client.until(" come").getLast().endsWith(" come"));
      // A long text is encoded once for all receivers.
      String text = "word ".repeat(200) + "end";
      json.ok("SEND", "{'to':'%s','text':'%s','reply_to':1}".formatted(room, text));
      assertTrue(client.until(" end").getLast().endsWith(" end"));
      assertTrue(client.until("PRIVMSG").getLast().endsWith("(@" + asker + ")"));
    }
  }

  @Test
  void editInARoomThatReusesANameIsNotAttributedToASenderInTheOldRoom() throws Exception {
    String alice = servers.newUser("alice").name();
    TestServers.TestUser mallory = servers.newUser("mallory");
    String room = "#" + alice;
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "echo-message");
        RawClient other = servers.as(mallory, 1)) {
      client.send("JOIN " + room, "PRIVMSG " + room + " :old");
      client.all();
      try (RawClient operator = servers.operator(1)) {
        operator.ok("REMOVE_ROOM", "{'room':'%s'}".formatted(room));
      }
      client.all();
      other.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      other.ok("SEND", "{'to':'%s','text':'new'}".formatted(room));
      client.send("JOIN " + room);
      client.all();
      other.ok("EDIT", "{'conversation':'%s','seq':1,'text':'forged'}".formatted(room));
      assertEquals(
          source(mallory.name()) + "NOTICE " + room + " :(edited) forged",
          client.until("(edited)").getLast());
    }
  }
}

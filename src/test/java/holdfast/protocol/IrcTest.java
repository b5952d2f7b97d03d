package holdfast.protocol;

import static java.util.Collections.nCopies;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Facts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the IRC protocol over raw sockets, with other users on the JSON protocol.
class IrcTest {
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

  @Test
  void statusReportsTheIrcPort() throws Exception {
    try (RawClient client = servers.client(1)) {
      int reported =
          await()
              .until(
                  () -> client.ok("STATUS", "{}").at("/servers/0/irc_port").asInt(0),
                  port -> port != 0);
      assertEquals(irc, reported);
    }
  }

  @Test
  void lastMemberPartsWithoutAQuestionAndCanStillRedact() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    String room = "#" + alice.name();
    try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "echo-message message-tags");
        RawClient other = servers.as(alice, 1)) {
      client.send("JOIN " + room, "PRIVMSG " + room + " :minutes", "PRIVMSG " + room + " :slip");
      String msgid = client.until("slip").getLast().replaceAll(".*msgid=([^; ]+).*", "$1");
      client.send("PART " + room);
      client.until(" PART " + room);
      client.send("REDACT " + room + " " + msgid, "JOIN " + room);
      client.until(" JOIN " + room);
      var page = other.ok("HISTORY", "{'conversation':'%s'}".formatted(room));
      assertEquals("minutes", page.at("/messages/0/text").asString());
      assertTrue(page.at("/messages/1/deleted").asBoolean(false));

      other.ok("DELETE_ROOM", "{'room':'%s'}".formatted(room));
      Facts.assertMentions(client.until(" PART " + room).getLast(), "deleted");
    }
  }

  @Test
  void longListsOfUsersAreCompleteOrSayWhatIsLeftOut() throws Exception {
    String alice = servers.newUser("alice").name();
    List<String> crowd = IntStream.range(100, 350).mapToObj(n -> "crowd" + n).toList();
    try (RawClient operator = servers.operator(1)) {
      for (int i = 0; i < crowd.size(); i++) {
        operator.ok(
            "IMPORT_ACCOUNT",
            "{'source':1,'item':%d,'username':'%s'}".formatted(i + 1, crowd.get(i)));
      }
    }
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "")) {
      client.send("WHO crowd* %n");
      assertEquals(
          crowd,
          client.until(" 315 ").stream()
              .filter(line -> line.contains(" 354 "))
              .map(line -> line.replaceAll(".*[ :]", ""))
              .toList());
      client.send("ISON " + String.join(" ", crowd.subList(0, 40)) + " " + alice);
      assertEquals(alice, client.until(" 303 ").getLast().replaceAll(".*[ :]", ""));
      client.send("PRIVMSG " + String.join(",", crowd.subList(0, 5)) + " :hello");
      Facts.assertMentions(client.until(" 407 ").getLast(), crowd.get(4));
    }
  }

  @Test
  void everyTargetOfALineIsServedOrNamed() throws Exception {
    String alice = servers.newUser("alice").name();
    List<String> rooms = IntStream.range(0, 6).mapToObj(n -> "#" + alice + "-" + n).toList();
    String all = String.join(",", rooms);
    TestServers.TestUser bob = servers.newUser("bob");
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "");
        RawClient other = servers.as(bob, 1)) {
      client.send("JOIN " + all);
      client.until(" 366 " + alice + " " + rooms.getLast());
      for (String room : rooms) {
        other.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      }

      client.send("NOTICE " + all + " :closing", "NAMES " + all);
      Facts.assertMentions(client.until("NAMES").getLast(), "NOTICE", rooms.getFirst());
      for (String room : rooms) {
        var page = other.ok("HISTORY", "{'conversation':'%s'}".formatted(room));
        assertEquals("closing", page.at("/messages/0/text").asString());
      }

      client.send("MODE " + rooms.getFirst() + " +ntnt-i");
      Facts.assertMentions(client.until("Not applied").getLast(), "-i");

      client.send("KICK " + all + " " + String.join(",", nCopies(rooms.size(), bob.name())));
      for (String room : rooms) {
        client.until(" KICK " + room + " " + bob.name());
      }
    }
  }

  @Test
  void signInSaysThatNotAllInvitationsAreReported() throws Exception {
    String alice = servers.newUser("alice").name();
    try (RawClient bob = servers.as(servers.newUser("bob"), 1)) {
      for (int i = 0; i <= 50; i++) {
        bob.ok("CREATE_ROOM", "{'room':'#%s-%d'}".formatted(alice, i));
        bob.ok("INVITE", "{'room':'#%s-%d','username':'%s'}".formatted(alice, i, alice));
      }
    }
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "")) {
      Facts.assertMentions(client.until("invitations").getLast(), "NOTICE", "50");
    }
  }

  // ---- sign-in

  @Test
  void wholeHandshakeMayArriveInOnePacket() throws Exception {
    String alice = servers.newUser("alice").name();
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send(
          "CAP LS 302",
          "CAP REQ multi-prefix",
          "CAP REQ what-is-this",
          "CAP REQ sasl",
          "NICK " + alice,
          "USER " + alice + " 0 * :Alice",
          "AUTHENTICATE PLAIN",
          IrcSocket.plain(alice + "@laptop", TestServers.PASSWORD),
          "METADATA * SUB pinned",
          "CAP END",
          "JOIN #" + alice);
      assertTrue(client.next().contains(" CAP * LS :"));
      client.expect(
          ":holdfast CAP * ACK :multi-prefix",
          ":holdfast CAP * NAK :what-is-this",
          ":holdfast CAP * ACK :sasl",
          "AUTHENTICATE +",
          ":holdfast 900 %1$s %1$s!%1$s@holdfast %1$s :You are now logged in as %1$s"
              .formatted(alice),
          ":holdfast 903 " + alice + " :SASL authentication successful",
          ":holdfast 451 " + alice + " :You have not registered");
      assertTrue(client.next().startsWith(":holdfast 001 " + alice));
      client.until(" 376 ");
      client.expect(":" + alice + "!" + alice + "@holdfast JOIN #" + alice);
    }
  }

  @Test
  void saslMayPrecedeNickAndUser() throws Exception {
    String alice = servers.newUser("alice").name();
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("CAP LS 302", "JOIN :");
      client.until("LS");
      client.expect(":holdfast 451 * :You have not registered");
      client.send("AUTHENTICATE PLAIN", IrcSocket.plain(alice, "wrong password"));
      client.expect(
          "AUTHENTICATE +",
          ":holdfast 904 * :SASL authentication failed: The name or the password is wrong.");
      client.send("AUTHENTICATE PLAIN", IrcSocket.plain(alice, TestServers.PASSWORD));
      client.expect(
          "AUTHENTICATE +",
          ":holdfast 900 * * %1$s :You are now logged in as %1$s".formatted(alice));
      client.send("CAP END", "NICK somebody", "USER a 0 * :A");
      assertTrue(client.until(" 376 ").get(1).startsWith(":holdfast 001 " + alice + " "));
    }
  }

  @Test
  void passCommandAcceptsTheAccountPassword() throws Exception {
    String alice = servers.newUser("alice").name();
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("PASS " + alice + ":" + TestServers.PASSWORD.replace(" ", "?"));
      client.send("PASS :" + alice + ":" + TestServers.PASSWORD, "NICK al", "USER a 0 * :A");
      assertTrue(client.next().startsWith(":holdfast 001 " + alice + " "));
    }
    try (IrcSocket irssi = new IrcSocket(irc)) {
      irssi.send("PASS " + alice + ":" + TestServers.PASSWORD, "NICK al", "USER a 0 * :A");
      assertTrue(irssi.next().startsWith(":holdfast 001 " + alice + " "));
    }
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("NICK " + alice, "USER a 0 * :A");
      assertTrue(client.next().startsWith(":holdfast 464 " + alice + " :Sign in with SASL"));
      client.expect("ERROR :Closing link: authentication is required");
      client.assertClosed();
    }
  }

  @Test
  void linesThatAreTooLongAreSkipped() throws Exception {
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("PING " + "x".repeat(600), "PING 1");
      client.expect(":holdfast 417 * :Input line was too long", ":holdfast PONG holdfast :1");
    }
  }

  @Test
  void httpRequestClosesTheConnection() throws Exception {
    try (IrcSocket client = new IrcSocket(irc)) {
      client.send("POST / HTTP/1.1");
      client.expect("ERROR :Closing link: this port speaks IRC");
      client.assertClosed();
    }
  }

  @Test
  void invalidInputIsRejected() throws Exception {
    String alice = servers.newUser("alice").name();
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "")) {
      client.send("JOIN #" + alice);
      client.until(" 366 ");
      client.send(
          "TOPIC #" + alice + " :a\u0007b", "LIST *a*b*c*d*e*", "PRIVMSG " + alice + " :\u0007");
      assertTrue(
          client.next().startsWith(":holdfast 400 " + alice + " * :The topic contains a control"));
      assertTrue(client.until(" 400 ").getLast().contains(" * :The pattern must be"));
      assertTrue(client.next().startsWith(":holdfast 404 " + alice + " " + alice + " :Not sent. "));
      assertEquals(List.of(), client.all());
    }
  }

  // ---- rooms and messages

  @Test
  void roomsAreJoinedAutomaticallyAtSignIn() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    String room = "#" + alice.name();
    try (RawClient json = servers.as(bob, 1);
        RawClient other = servers.as(alice, 1)) {
      json.ok("CREATE_ROOM", "{'room':'%s','topic':'Release on Friday'}".formatted(room));
      other.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
    }
    try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "extended-join")) {
      client.expect(
          ":%1$s!%1$s@holdfast JOIN %2$s %1$s X".formatted(alice.name(), room),
          ":holdfast 332 %s %s :Release on Friday".formatted(alice.name(), room),
          ":holdfast 353 %1$s = %2$s :%1$s @%3$s".formatted(alice.name(), room, bob.name()),
          ":holdfast 366 %s %s :End of /NAMES list".formatted(alice.name(), room));
      client.send("JOIN " + room);
      assertEquals(List.of(), client.all());
    }
  }

  @Test
  void ircAndJsonUsersExchangeMessages() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    String room = "#" + alice.name();
    try (IrcSocket plain = IrcSocket.signIn(irc, alice.name(), "");
        IrcSocket echo = IrcSocket.signIn(irc, alice.name() + "@phone", "echo-message");
        RawClient json = servers.as(bob, 1)) {
      plain.send("JOIN " + room);
      plain.until(" 366 ");
      echo.until(" 366 ");
      json.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      json.ok("SEND", "{'to':'%s','text':'hi'}".formatted(room));
      String alices = ":%1$s!%1$s@holdfast ".formatted(alice.name());
      String bobs = ":%1$s!%1$s@holdfast ".formatted(bob.name());
      plain.expect(bobs + "JOIN " + room, bobs + "PRIVMSG " + room + " :hi");
      echo.expect(bobs + "JOIN " + room, bobs + "PRIVMSG " + room + " :hi");
      json.ok("SEND", "{'to':'%s','text':'@all lunch'}".formatted(room));
      plain.expect(bobs + "PRIVMSG " + room + " :@all lunch (@" + alice.name() + ")");
      echo.until("@all lunch");
      plain.send("PRIVMSG " + room + " :\u0002hello\u000f \u000304,01bob");
      echo.expect(alices + "PRIVMSG " + room + " :hello bob");
      echo.send("PRIVMSG " + bob.name() + " :\u0001ACTION waves\u0001");
      echo.expect(alices + "PRIVMSG " + bob.name() + " :\u0001ACTION waves\u0001");
      plain.expect(alices + "PRIVMSG " + bob.name() + " :\u0001ACTION waves\u0001");
      assertEquals(List.of(), plain.all());
      json.event("ROOM");
      json.event("MESSAGE");
      json.event("MESSAGE");
      assertEquals("hello bob", json.event("MESSAGE").path("text").asString());
      assertEquals("/me waves", json.event("MESSAGE").path("text").asString());
      json.ok("SEND", "{'to':'@%s','text':'one\\n\\ntwo'}".formatted(alice.name()));
      plain.expect(
          bobs + "PRIVMSG " + alice.name() + " :one", bobs + "PRIVMSG " + alice.name() + " :two");
    }
  }

  @Test
  void errorsAreNumerics() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    String room = "#" + bob.name();
    try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "");
        RawClient json = servers.as(bob, 1)) {
      json.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(room));
      json.ok("BLOCK", "{'username':'%s'}".formatted(alice.name()));
      client.send("PRIVMSG nobody-at-all :x", "PRIVMSG " + room + " :x", "PRIVMSG", "PRIVMSG #a");
      client.send("JOIN " + room, "PART #nowhere-at-all", "NONSENSE", "TOPIC " + room + " :x");
      client.send("PRIVMSG " + bob.name() + " :x", "NOTICE nobody-at-all :x", "NICK " + bob.name());
      String me = ":holdfast %s " + alice.name() + " ";
      client.expect(
          me.formatted(401) + "nobody-at-all :No such nick",
          me.formatted(403) + room + " :No such channel",
          me.formatted(411) + ":No recipient given",
          me.formatted(412) + ":No text to send",
          me.formatted(473) + room + " :Cannot join channel (+i): ask to be invited",
          me.formatted(403) + "#nowhere-at-all :No such channel",
          me.formatted(421) + "NONSENSE :Unknown command",
          me.formatted(403) + room + " :No such channel");
      assertTrue(client.next().startsWith(me.formatted(404) + bob.name() + " :Not sent. "));
      client.expect(me.formatted(433) + bob.name() + " :Nickname is already in use");
    }
  }

  @Test
  void ownersChangeTopicAndRoles() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    String room = "#" + alice.name();
    String alices = ":%1$s!%1$s@holdfast ".formatted(alice.name());
    try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "");
        IrcSocket other = IrcSocket.signIn(irc, bob.name(), "")) {
      client.send("JOIN " + room);
      client.until(" 366 ");
      other.send("JOIN " + room);
      other.until(" 366 ");
      client.next();
      client.send("TOPIC " + room + " :new", "MODE " + room + " +h " + bob.name());
      client.send("KICK " + room + " " + bob.name(), "MODE " + room + " +b " + bob.name());
      List<String> seen =
          List.of(
              alices + "TOPIC " + room + " :new",
              alices + "MODE " + room + " -o+h " + bob.name() + " " + bob.name(),
              alices + "KICK " + room + " " + bob.name() + " :" + alice.name());
      assertEquals(seen, client.all());
      assertEquals(seen, other.all());
      other.send("JOIN " + room);
      other.expect(
          ":holdfast 474 %s %s :Cannot join channel (+b): you are banned"
              .formatted(bob.name(), room));
      client.send("MODE " + room + " b");
      assertTrue(client.next().contains(" 367 " + alice.name() + " " + room + " " + bob.name()));
    }
  }

  @Test
  void membersSeeModeChangesKickReasonsNoticesAndAwayStatus() throws Exception {
    String alice = servers.newUser("alice").name();
    String bob = servers.newUser("bob").name();
    String room = "#" + alice;
    String alices = ":%1$s!%1$s@holdfast ".formatted(alice);
    String bobs = ":%1$s!%1$s@holdfast ".formatted(bob);
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "away-notify");
        IrcSocket other = IrcSocket.signIn(irc, bob, "")) {
      client.send("JOIN " + room);
      client.until(" 366 ");
      other.send("JOIN " + room);
      other.until(" 366 ");
      client.until("JOIN");
      other.send("NOTICE " + room + " :full");
      client.until(bobs + "NOTICE " + room + " :full");
      other.send("AWAY :at lunch", "MODE " + room + " +i");
      other.until(" 482 ");
      client.until(bobs + "AWAY :at lunch");
      other.send("AWAY :read this, too");
      client.until(bobs + "AWAY away");
      other.until(" 306 ");
      other.send("AWAY :at lunch");
      other.until(" 306 ");
      client.send("MODE " + room + " +i", "WHOIS " + bob, "KICK " + room + " " + bob + " :go home");
      client.until(alices + "MODE " + room + " +i");
      client.until(":holdfast 311 %s %s x holdfast * X".formatted(alice, bob));
      client.until(":holdfast 301 %s %s :at lunch".formatted(alice, bob));
      // The server ignores a JOIN of a room until it has told that client about the KICK.
      for (IrcSocket member : List.of(client, other)) {
        member.until(alices + "KICK " + room + " " + bob + " :go home");
      }
      other.send("JOIN " + room);
      other.until(" 473 ");
    }
  }

  @Test
  void awayFloodIsCoalescedAndItsLastStateArrives() throws Exception {
    String alice = servers.newUser("alice").name();
    String bob = servers.newUser("bob").name();
    int changes = 1_000;
    try (IrcSocket client = IrcSocket.signIn(irc, alice, "away-notify");
        IrcSocket other = IrcSocket.signIn(irc, bob, "")) {
      for (IrcSocket member : List.of(client, other)) {
        member.send("JOIN #" + alice);
        member.until(" 366 ");
      }
      other.send(IntStream.range(0, changes).mapToObj(i -> "AWAY :" + i).toArray(String[]::new));
      other.send("AWAY");
      other.until(" 305 ");
      client.until(" AWAY 0");
      int notifications = 1;
      while (!client.until(" AWAY").getLast().endsWith(" AWAY")) {
        notifications++;
      }
      assertTrue(notifications < changes / 10, notifications + " notifications");
    }
  }

  // ---- no lost or duplicate messages

  /// Clients request the ban list of each room that they join, and would display an error in the
  /// room's window.
  @Test
  void banListIsEmptyWithoutPermission() throws Exception {
    String alice = servers.newUser("alice").name();
    String bob = servers.newUser("bob").name();
    try (IrcSocket owner = IrcSocket.signIn(irc, alice, "");
        IrcSocket member = IrcSocket.signIn(irc, bob, "")) {
      owner.send("JOIN #bans-" + alice);
      owner.until(" 366 ");
      member.send("JOIN #bans-" + alice);
      member.until(" 366 ");
      member.send("MODE #bans-" + alice + " b");
      member.expect(":holdfast 368 %s #bans-%s :End of channel ban list".formatted(bob, alice));
    }
  }

  @Test
  void missedEventsArriveOnce() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser bob = servers.newUser("bob");
    try (RawClient json = servers.as(bob, 1)) {
      send(json, alice.name(), "first");
      try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "")) {
        assertEquals(List.of("first"), texts(client.all()));
        send(json, alice.name(), "second");
        client.until(":second");
        client.confirm();
        awaitCursor(alice);
      }
      send(json, alice.name(), "third");
      try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "")) {
        List<String> missed = texts(client.until(":third"));
        assertEquals("third", missed.getLast());
        assertFalse(missed.contains("first"), missed::toString);
      }
      // The message was sent, but the client did not confirm it, so it is sent again.
      try (IrcSocket client = IrcSocket.signIn(irc, alice.name(), "")) {
        assertEquals("third", texts(client.until(":third")).getLast());
      }
    }
  }

  private static void send(RawClient from, String to, String text) throws IOException {
    from.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(to, text));
  }

  /// Returns the texts of all PRIVMSG lines.
  private static List<String> texts(List<String> lines) {
    List<String> texts = new ArrayList<>();
    for (String line : lines) {
      if (line.contains(" PRIVMSG ")) {
        texts.add(line.substring(line.indexOf(" :") + 2));
      }
    }
    return texts;
  }

  /// Waits until the cursor of the user's IRC device is stored.
  private static void awaitCursor(TestServers.TestUser user) throws Exception {
    try (RawClient json = servers.as(user, 1)) {
      await()
          .until(() ->
              json.ok("PREFERENCES", "{}", "'read':'linearizable'")
                  .path("preferences")
                  .has("irc.irc"));
    }
  }

  @Test
  void aListOfRoomsWithLongTopicsIsSentInFull() throws Exception {
    TestServers.TestUser owner = servers.newUser("owner");
    String room = "{'room':'#long-%d','topic':'" + "\uD83D\uDE00".repeat(512) + "'}";
    try (RawClient client = servers.as(owner, 1)) {
      for (int i = 0; i < 400; i++) {
        client.ok("CREATE_ROOM", room.formatted(i));
      }
    }
    try (IrcSocket socket = IrcSocket.signIn(irc, servers.newUser("lister").name(), "")) {
      socket.send("LIST #long-*");
      assertEquals(
          400, socket.until(" 323 ").stream().filter(line -> line.contains(" 322 ")).count());
    }
  }
}

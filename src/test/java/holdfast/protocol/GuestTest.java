package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests guests on the JSON protocol and on IRC.
final class GuestTest {
  @TempDir private static Path tempDir;
  private static TestServers servers;
  private static int irc;

  @BeforeAll
  static void start() throws Exception {
    irc = FreePorts.take(1).getFirst();
    servers = TestServers.start(tempDir, 1, "irc.port=" + irc);
    allow("guests");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static void allow(String registration) throws Exception {
    try (RawClient operator = servers.operator(1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'%s'}".formatted(registration));
    }
  }

  private static String guest(String name) {
    return "{'username':'%s','guest':true}".formatted(name);
  }

  private static boolean isTaken(RawClient client, String name) throws IOException {
    return client.ok("EXISTS", "{'username':'%s'}".formatted(name)).path("exists").asBoolean();
  }

  /// Returns the next event in which `field` has this value.
  private static JsonNode awaited(RawClient client, String field, String value) throws IOException {
    JsonNode event = client.push().path("payload");
    while (!event.path(field).asString("").equals(value)) {
      event = client.push().path("payload");
    }
    return event;
  }

  private static void awaitFree(RawClient client, String name) {
    // Poll slowly, because name lookups are rate-limited.
    await().pollInterval(Duration.ofSeconds(1)).until(() -> !isTaken(client, name));
  }

  @Test
  void guestCanChatAndIsDeletedAfterLeaving() throws Exception {
    TestUser bob = servers.newUser("bob");
    String anna = TestServers.freshName("anna");
    String room = "#" + bob.name();
    try (RawClient teacher = servers.as(bob, 1);
        RawClient visitor = servers.client(1);
        RawClient other = servers.client(1)) {
      assertTrue(visitor.ok("HELLO", "{}").path("guests").asBoolean());
      teacher.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      JsonNode in = visitor.ok("LOGIN", guest(anna));
      assertTrue(in.path("guest").asBoolean());
      assertEquals(anna, in.path("username").asString());
      visitor.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      visitor.ok("SEND", "{'to':'%s','text':'hello'}".formatted(room));
      JsonNode hello = awaited(teacher, "text", "hello");
      assertEquals(anna, hello.path("sender").asString());
      assertTrue(hello.path("guest").asBoolean());
      JsonNode user = teacher.ok("USERS", "{'pattern':'%s'}".formatted(anna)).path("users").path(0);
      assertTrue(user.path("guest").asBoolean());
      other.error("USERNAME_TAKEN", "LOGIN", guest(anna));
      other.error("BAD_CREDENTIALS", "LOGIN", TestServers.credentials(anna));
      visitor.error("FORBIDDEN", "TICKET", "{'password':'x'}");
      visitor.error("FORBIDDEN", "DELETE_ACCOUNT", "{'password':'x'}");

      visitor.ok("LOGOUT", "{'end':true}");
      JsonNode left = awaited(teacher, "change", "left");
      assertEquals(anna, left.path("username").asString());
      assertTrue(left.path("gone").asBoolean());
      visitor.error(
          "BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(in.path("token").asString()));
      other.ok("LOGIN", guest(anna));
      other.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      JsonNode old =
          other.ok("HISTORY", "{'conversation':'%s'}".formatted(room)).path("messages").path(0);
      assertTrue(old.path("sender").asString().startsWith(anna + "~"), old::toString);
      assertTrue(old.path("sender_deleted").asBoolean());
      other.error(
          "FORBIDDEN", "EDIT", "{'conversation':'%s','seq':1,'text':'mine'}".formatted(room));
    }
  }

  @Test
  void nameOfDisconnectedGuestCanBeReused() throws Exception {
    TestUser bob = servers.newUser("bob");
    String anna = TestServers.freshName("anna");
    try (RawClient teacher = servers.as(bob, 1)) {
      String token;
      try (RawClient first = servers.client(1)) {
        token = first.ok("LOGIN", guest(anna)).path("token").asString();
        first.ok("SEND", "{'to':'@%s','text':'from the first'}".formatted(bob.name()));
      }
      try (RawClient again = servers.client(1)) {
        again.ok("LOGIN", "{'token':'%s'}".formatted(token));
        again.error("USERNAME_TAKEN", "REGISTER", TestServers.credentials(bob.name()));
      }
      try (RawClient second = servers.client(1)) {
        second.ok("LOGIN", guest(anna));
        second.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(token));
        assertEquals(0, second.ok("CONVERSATIONS", "{}").path("conversations").size());
        second.ok("SEND", "{'to':'@%s','text':'from the second'}".formatted(bob.name()));
        JsonNode all = teacher.ok("CONVERSATIONS", "{}").path("conversations");
        assertEquals("@" + anna, all.path(0).path("conversation").asString());
        assertEquals(1, all.path(0).path("last_seq").asInt());
        String former = all.path(1).path("conversation").asString();
        assertTrue(former.startsWith("@" + anna + "~"), former);
        JsonNode kept =
            teacher.ok("HISTORY", "{'conversation':'%s'}".formatted(former)).path("messages");
        assertEquals("from the first", kept.path(0).path("text").asString());
        teacher.error("NO_SUCH_USER", "SEND", "{'to':'%s','text':'?'}".formatted(former));
      }
    }
  }

  @Test
  void guestCanRegisterAnAccount() throws Exception {
    String anna = TestServers.freshName("anna");
    String room = "#" + anna;
    try (RawClient visitor = servers.client(1);
        RawClient later = servers.client(1)) {
      visitor.ok("LOGIN", guest(anna));
      visitor.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      visitor.error("FORBIDDEN", "SET_PASSWORD", "{'old':'x','new':'correct horse'}");
      String request = "'request_id':'sign-up'";
      visitor.ok("REGISTER", TestServers.credentials(anna), request);
      later.ok("REGISTER", TestServers.credentials(anna), request);
      visitor.ok("SEND", "{'to':'%s','text':'still here'}".formatted(room));
      visitor.ok("LOGOUT", "{'end':true}");
      JsonNode in = later.ok("LOGIN", TestServers.credentials(anna));
      assertFalse(in.has("guest"));
      assertEquals(
          room,
          later
              .ok("CONVERSATIONS", "{}")
              .path("conversations")
              .path(0)
              .path("conversation")
              .asString());
    }
  }

  @Test
  void anIrcClientWithoutAPasswordIsAGuest() throws Exception {
    TestUser bob = servers.newUser("bob");
    String anna = TestServers.freshName("anna");
    String room = "#" + anna;
    try (IrcSocket watcher = IrcSocket.signIn(irc, bob.name(), "extended-join account-tag");
        RawClient free = servers.client(1)) {
      watcher.send("JOIN " + room);
      watcher.until(" 366 ");
      try (IrcSocket client = new IrcSocket(irc)) {
        client.send("NICK " + bob.name(), "USER a 0 * :Anna");
        assertTrue(client.next().startsWith(":holdfast 433 * " + bob.name()));
        client.send("NICK " + anna);
        assertTrue(client.next().startsWith(":holdfast 001 " + anna));
        client.until(" 376 ");
        client.send("JOIN " + room, "PRIVMSG " + room + " :hello");
        client.until(" 366 ");
        String source = ":%1$s!%1$s@holdfast ".formatted(anna);
        watcher.expect(source + "JOIN " + room + " * Anna", source + "PRIVMSG " + room + " :hello");
        watcher.send("WHO " + room + " %na", "WHOIS " + anna);
        assertTrue(
            watcher.until(" 315 ").contains(":holdfast 354 %s %s 0".formatted(bob.name(), anna)));
        assertFalse(watcher.until(" 318 ").toString().contains(" 330 "));
        client.send("QUIT :bye");
        client.until("ERROR");
        watcher.expect(source + "QUIT :has left");
      }
      awaitFree(free, anna);
    }
  }

  @Test
  void disconnectedIrcGuestReconnectsWithTheSameName() throws Exception {
    String anna = TestServers.freshName("anna");
    for (int visit = 0; visit < 3; visit++) {
      try (IrcSocket client = new IrcSocket(irc)) {
        client.send("NICK " + anna, "USER a 0 * :Anna");
        assertTrue(client.next().startsWith(":holdfast 001 " + anna));
        client.until(" 376 ");
      }
    }
  }

  @Test
  void ircGuestGetsTheClosestValidNameToItsNick() throws Exception {
    String anna = TestServers.freshName("anna");
    try (IrcSocket first = new IrcSocket(irc);
        IrcSocket second = new IrcSocket(irc)) {
      first.send("NICK " + anna + "|away", "USER a 0 * :Anna");
      assertTrue(first.next().startsWith(":holdfast 001 " + anna + "_away "));
      second.send("NICK [" + anna + "|Away]", "USER a 0 * :Anna");
      assertTrue(second.next().startsWith(":holdfast 001 " + anna + "_away2 "));
    }
  }

  @Test
  void anIrcGuestRegisters() throws Exception {
    String anna = TestServers.freshName("anna");
    try (IrcSocket client = new IrcSocket(irc);
        RawClient later = servers.client(1)) {
      client.send("NICK " + anna, "USER a 0 * :Anna");
      client.until(" 376 ");
      client.send("REGISTER * * :" + TestServers.PASSWORD.replace(' ', '-'));
      client.expect(
          ":holdfast REGISTER SUCCESS " + anna + " :Your account has been created",
          ":holdfast 900 %1$s %1$s!%1$s@holdfast %1$s :You are now logged in as %1$s"
              .formatted(anna));
      later.ok(
          "LOGIN",
          TestServers.credentials(anna)
              .replace(TestServers.PASSWORD, TestServers.PASSWORD.replace(' ', '-')));
    }
  }
}

package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.EventCursor;
import holdfast.protocol.TestServers.TestUser;
import holdfast.util.Facts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests what an IRC client is told of the time when it was disconnected.
final class IrcReplayTest {
  private static TestServers servers;
  private static int port;

  private final String room = "#" + TestServers.freshName("replay");
  private final String other = room + "-2";
  private String bob;
  private RawClient ann;
  private RawClient web;

  @BeforeAll
  static void start(@TempDir Path tempDir) throws Exception {
    port = FreePorts.take(1).getFirst();
    servers = TestServers.start(tempDir, 1, "irc.port=" + port);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @BeforeEach
  void enter() throws Exception {
    TestUser user = servers.newUser("bob");
    bob = user.name();
    web = servers.as(user, 1);
    ann = servers.as(servers.newUser("ann"), 1);
    ann.ok("CREATE_ROOM", in(room, ""));
    web.ok("JOIN_ROOM", in(room, ""));
  }

  @AfterEach
  void leave() throws IOException {
    ann.close();
    web.close();
  }

  private static String in(String room, String more) {
    return "{'room':'%s'%s}".formatted(room, more);
  }

  private void invite(String to) throws IOException {
    ann.ok("INVITE", in(to, ",'username':'%s'".formatted(bob)));
  }

  private void say(String text) throws IOException {
    ann.ok("SEND", "{'to':'%s','text':'%s'}".formatted(room, text));
  }

  private String at(int seq, String more) {
    return "{'conversation':'%s','seq':%d%s}".formatted(room, seq, more);
  }

  private static List<String> with(String text, List<String> lines) {
    return lines.stream().filter(line -> line.contains(text)).toList();
  }

  /// Confirms the next PING, waits until its cursor is stored, and returns the cursor.
  private String confirm(IrcSocket irc) throws IOException {
    String cursor = irc.cursorPing();
    irc.send("PONG " + cursor);
    await().until(() -> web.ok("PREFERENCES", "{}").toString().contains(cursor));
    return cursor;
  }

  private void connectOnce(String capabilities) throws IOException {
    try (IrcSocket irc = IrcSocket.signIn(port, bob, capabilities)) {
      confirm(irc);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "draft/chathistory"})
  void changesToMessagesThatTheDeviceHasAreReported(String capabilities) throws Exception {
    say("at 3");
    say("wrong room");
    connectOnce(capabilities);
    say("typo");
    say("oops");
    ann.ok("EDIT", at(3, ",'text':'corrected'"));
    ann.ok("DELETE", at(4, ""));
    ann.ok("EDIT", at(1, ",'text':'at 5'"));
    ann.ok("DELETE", at(2, ",'reason':'sorry'"));
    try (IrcSocket irc = IrcSocket.signIn(port, bob, capabilities)) {
      List<String> lines = irc.until("sorry");
      assertEquals(1, with("(edited) at 5", lines).size(), lines::toString);
      assertEquals(2, with("NOTICE " + room, lines).size(), lines::toString);
      assertEquals(capabilities.isEmpty() ? 1 : 0, with("corrected", lines).size());
    }
  }

  @Test
  void aReportedEditAdvancesTheCursor() throws Exception {
    say("at 3");
    connectOnce("");
    String index = ann.ok("EDIT", at(1, ",'text':'at 5'")).path("index").asString();
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      irc.until("at 5");
      assertTrue(EventCursor.isCausedBy(confirm(irc), index));
    }
  }

  @Test
  void onlyOpenInvitationsAreReportedAndOnlyOnce() throws Exception {
    ann.ok("CREATE_ROOM", in(other, ",'private':true"));
    ann.ok("CREATE_ROOM", in(room + "-3", ",'private':true"));
    connectOnce("");
    invite(other);
    invite(room + "-3");
    web.ok("LEAVE_ROOM", in(room + "-3", ""));
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      irc.until(" INVITE " + bob + " " + other);
      confirm(irc);
    }
    say("the end");
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "");
        IrcSocket newDevice = IrcSocket.signIn(port, bob + "@new", "")) {
      assertEquals(List.of(), with("INVITE", irc.until("the end")));
      assertEquals(
          List.of(":holdfast INVITE %s %s".formatted(bob, other)),
          with("INVITE", newDevice.until("the end")));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "draft/chathistory"})
  void theFirstJoinNeitherEntersNorRecreatesARoomThatWasLeftElsewhere(String capabilities)
      throws Exception {
    web.ok("CREATE_ROOM", in(other, ""));
    connectOnce(capabilities);
    ann.ok("KICK", in(room, ",'username':'%s'".formatted(bob)));
    web.ok("LEAVE_ROOM", in(other, ""));
    try (IrcSocket irc = IrcSocket.signIn(port, bob, capabilities)) {
      irc.send("JOIN " + room + "," + other);
      List<String> lines = irc.all();
      assertEquals(List.of(), with(" JOIN ", lines));
      assertFalse(with(" PART " + other, lines).isEmpty(), lines::toString);
      assertEquals(2, with("/join " + room, lines).size(), lines::toString);
      web.error("NOT_A_MEMBER", "HISTORY", "{'conversation':'%s'}".formatted(room));
      web.error("NO_SUCH_ROOM", "HISTORY", "{'conversation':'%s'}".formatted(other));
      irc.send("JOIN " + room);
      irc.until(" JOIN " + room);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAutojoinListEntersARoomThatWasLeftElsewhereAtNoLaterStart(boolean isConnected)
      throws Exception {
    connectOnce("");
    if (!isConnected) {
      web.ok("LEAVE_ROOM", in(room, ""));
    }
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      if (isConnected) {
        irc.all();
        web.ok("LEAVE_ROOM", in(room, ""));
      }
      irc.until(" PART " + room);
      confirm(irc);
    }
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      irc.send("JOIN " + room);
      assertEquals(List.of(), with(" JOIN ", irc.all()));
      irc.send("JOIN " + room);
      irc.until(" JOIN " + room);
      irc.send("PART " + room);
      irc.until(" PART " + room);
      confirm(irc);
    }
    // The client's own PART needs no second JOIN.
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      irc.send("JOIN " + room);
      irc.until(" JOIN " + room);
    }
  }

  @Test
  void aRoomThatWasDeletedMeanwhileIsReportedAsDeleted() throws Exception {
    connectOnce("");
    ann.ok("DELETE_ROOM", in(room, ""));
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      String part = irc.until(" PART " + room).getLast();
      assertFalse(part.contains("removed"), part);
      Facts.assertMentions(part, "deleted");
    }
  }

  @Test
  void aRoomThatWasLeftAndEnteredAgainIsKept() throws Exception {
    connectOnce("");
    web.ok("LEAVE_ROOM", in(room, ""));
    web.ok("JOIN_ROOM", in(room, ""));
    say("the end");
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      assertEquals(List.of(), with("PART", irc.until("the end")));
    }
  }

  @Tag("slow")
  @Test
  void moreEditsThanAClientCanHaveTasksDoNotDisconnectIt() throws Exception {
    int count = 4_500;
    writeAll(count, _ -> ann.send("SEND", "{'to':'%s','text':'x'}".formatted(room)));
    connectOnce("");
    writeAll(count, seq -> ann.send("EDIT", at(seq, ",'text':'new %d.'".formatted(seq))));
    try (IrcSocket irc = IrcSocket.signIn(port, bob, "")) {
      List<String> lines = irc.until("new " + count + ".");
      irc.cursorPing();
      assertTrue(with("(edited)", lines).size() >= 1_000);
    }
  }

  private interface Write {
    String send(int seq) throws IOException;
  }

  private void writeAll(int count, Write write) throws IOException {
    List<String> ids = new ArrayList<>();
    for (int seq = 1; seq <= count; seq++) {
      ids.add(write.send(seq));
      if (seq % 100 == 0) {
        for (String id : ids) {
          RawClient.okPayload(ann.reply(id));
        }
        ids.clear();
      }
    }
  }
}

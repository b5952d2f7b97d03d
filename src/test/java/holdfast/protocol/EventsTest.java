package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests event delivery across servers: recipients, order and absence of duplicates. Also tests
/// resuming with a LOGIN cursor and with SYNC.
final class EventsTest {
  private static final int BURST = 200;

  /// More events than `RecentEvents` keeps in memory.
  private static final int MORE_THAN_MEMORY_HOLDS = 4_400;

  private static final List<String> NEW_TEXTS = List.of("new 1", "new 2", "new 3");

  private static TestServers servers;
  private static TestUser alice;
  private static TestUser bob;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
    alice = servers.newUser("alice");
    bob = servers.newUser("bob");
  }

  private static String to(TestUser user, String text) {
    return "{'to':'@%s','text':'%s'}".formatted(user.name(), text);
  }

  private static String say(String room, String text) {
    return "{'to':'%s','text':'%s'}".formatted(room, text);
  }

  private static String withCursor(TestUser user, String cursor) {
    return "{'token':'%s','cursor':'%s'}".formatted(user.token(), cursor);
  }

  private static String freshRoom(RawClient client) throws IOException {
    String room = "#" + TestServers.freshName("events");
    client.ok("CREATE_ROOM", "{'room':'" + room + "'}");
    client.event("ROOM");
    return room;
  }

  @Test
  void everyConnectionOfBothUsersGetsEveryMessageOnceAndInOrder() throws IOException {
    List<RawClient> clients = new ArrayList<>();
    try {
      for (int number = 1; number <= 3; number++) {
        clients.add(servers.as(alice, number));
        clients.add(servers.as(bob, number));
        clients.add(servers.as(bob, number));
      }
      Map<RawClient, List<String>> pending = new HashMap<>();
      for (int i = 0; i < 50; i++) {
        for (int at : List.of(0, 1, 3, 7)) {
          RawClient client = clients.get(at);
          TestUser other = at % 3 == 0 ? bob : alice;
          pending
              .computeIfAbsent(client, c -> new ArrayList<>())
              .add(client.send("SEND", to(other, "c" + at + " n" + i)));
        }
      }
      List<List<String>> received = new ArrayList<>();
      for (int at = 0; at < clients.size(); at++) {
        String other = "@" + (at % 3 == 0 ? bob : alice).name();
        List<String> texts = new ArrayList<>();
        int last = 0;
        for (int i = 0; i < BURST; i++) {
          JsonNode event = clients.get(at).event("MESSAGE");
          assertEquals(other, event.path("conversation").asString());
          int seq = event.path("seq").asInt();
          assertTrue(last == 0 || seq == last + 1, "seq " + seq + " after " + last);
          last = seq;
          texts.add(event.path("text").asString());
        }
        received.add(texts);
      }
      assertEquals(1, new HashSet<>(received).size());
      for (Map.Entry<RawClient, List<String>> each : pending.entrySet()) {
        for (String id : each.getValue()) {
          RawClient.okPayload(each.getKey().reply(id));
        }
      }
      // There are no duplicates: the next event is the next message.
      clients.get(4).ok("SEND", to(alice, "the end"));
      for (RawClient client : clients) {
        assertEquals("the end", client.event("MESSAGE").path("text").asString());
      }
    } finally {
      for (RawClient client : clients) {
        client.close();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void theSenderGetsTheOkBeforeTheEvent(ServerRole role) throws IOException {
    try (RawClient client = servers.as(alice, role)) {
      String room = freshRoom(client);
      for (int i = 0; i < BURST; i++) {
        String ack = i % 3 == 0 ? "'ack':'all'" : "'ack':'majority'";
        client.send("SEND", say(room, "n" + i), ack);
      }
      Set<Long> answered = new HashSet<>();
      int events = 0;
      while (events < BURST) {
        JsonNode frame = client.next();
        long seq = frame.path("payload").path("seq").asLong();
        switch (frame.path("type").asString()) {
          case "OK" -> assertTrue(answered.add(seq));
          case "MESSAGE" -> {
            events++;
            assertEquals(events, seq);
            assertTrue(answered.contains(seq), "the event before the OK: " + frame);
          }
          default -> assertFalse(frame.has("id"), frame::toString);
        }
      }
      assertEquals(BURST, answered.size());
    }
  }

  @Test
  void eventsStartAfterTheLoginResponse() throws Exception {
    TestUser busy = servers.newUser("busy");
    TestUser loader = servers.newUser("loader");
    try (RawClient writer = servers.as(loader, 1)) {
      Thread load =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  while (!Thread.interrupted()) {
                    writer.ok("SEND", to(busy, "load"));
                    writer.event("MESSAGE");
                  }
                } catch (IOException e) {
                  // The test has ended.
                }
              });
      for (int i = 0; i < 30; i++) {
        try (RawClient client = servers.client(i % 3 + 1)) {
          client.ok("PING", "{}");
          String login = client.send("LOGIN", "{'token':'%s'}".formatted(busy.token()));
          JsonNode first = client.next();
          assertEquals(login, first.path("id").asString(), first::toString);
          int before = client.event("MESSAGE").path("seq").asInt();
          assertEquals(before + 1, client.event("MESSAGE").path("seq").asInt());
        }
      }
      load.interrupt();
      load.join();
    }
  }

  @Test
  void onlyMembersGetTheEventsOfARoom() throws IOException {
    try (RawClient a = servers.as(alice, 1);
        RawClient b = servers.as(bob, 2)) {
      String room = freshRoom(a);
      a.ok("SEND", say(room, "before bob"));
      b.ok("JOIN_ROOM", "{'room':'" + room + "'}");
      a.ok("SEND", say(room, "with bob"));
      b.ok("LEAVE_ROOM", "{'room':'" + room + "'}");
      a.ok("SEND", say(room, "after bob"));
      a.ok("SEND", to(bob, "sentinel"));
      assertEquals("joined", b.event("ROOM").path("change").asString());
      assertEquals("with bob", b.event("MESSAGE").path("text").asString());
      assertEquals("left", b.event("ROOM").path("change").asString());
      assertEquals("sentinel", b.event("MESSAGE").path("text").asString());
    }
  }

  // ---- resuming

  /// Reads messages up to the one with this text, and returns their texts.
  private static List<String> until(RawClient client, String text) throws IOException {
    List<String> texts = new ArrayList<>();
    do {
      texts.add(client.event("MESSAGE").path("text").asString());
    } while (!texts.getLast().equals(text));
    return texts;
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void resumingDeliversMissedAndNewEventsExactlyOnce(ServerRole role) throws IOException {
    try (RawClient writer = servers.as(alice, 1)) {
      String cursor;
      try (RawClient before = servers.as(bob, 2)) {
        writer.ok("SEND", to(bob, "heard"));
        cursor = before.event("MESSAGE").path("cursor").asString();
      }
      List<String> expected = new ArrayList<>();
      List<String> ids = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        expected.add("missed " + i);
        ids.add(writer.send("SEND", to(bob, "missed " + i)));
      }
      for (String id : ids) {
        RawClient.okPayload(writer.reply(id));
      }
      ids.clear();
      try (RawClient after = servers.client(role)) {
        String login = after.send("LOGIN", withCursor(bob, cursor));
        for (int i = 0; i < 300; i++) {
          expected.add("new " + i);
          ids.add(writer.send("SEND", to(bob, "new " + i)));
        }
        JsonNode first = after.next();
        assertEquals(login, first.path("id").asString());
        assertEquals("false", RawClient.okPayload(first).path("reset").toString());
        assertEquals(expected, until(after, "new 299"));
      }
      for (String id : ids) {
        RawClient.okPayload(writer.reply(id));
      }
    }
  }

  @Test
  void resumingWorksFromCursorOlderThanTheEventsInMemory() throws IOException {
    TestUser quiet = servers.newUser("quiet");
    TestUser recipient = servers.newUser("spoken");
    try (RawClient writer = servers.as(alice, 1)) {
      String quietCursor = cursorNow(quiet);
      String recipientCursor = cursorNow(recipient);
      writer.ok("SEND", to(recipient, "missed"));
      for (int burst = 0; burst < MORE_THAN_MEMORY_HOLDS / BURST; burst++) {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < BURST; i++) {
          ids.add(writer.send("SEND", to(bob, "of others")));
        }
        for (String id : ids) {
          RawClient.okPayload(writer.reply(id));
        }
      }
      for (int number = 1; number <= 3; number++) {
        try (RawClient first = servers.client(number);
            RawClient second = servers.client(number)) {
          String index = writer.ok("SEND", to(bob, "the last")).path("index").asString();
          String caughtUp = "'min_index':'" + index + "'";
          first.ok("LOGIN", withCursor(quiet, quietCursor), caughtUp);
          second.ok("LOGIN", withCursor(recipient, recipientCursor), caughtUp);
          String text = "new " + number;
          writer.ok("SEND", to(quiet, text));
          writer.ok("SEND", to(recipient, text));
          assertEquals(NEW_TEXTS.subList(0, number), until(first, text));
          List<String> expected = new ArrayList<>(List.of("missed"));
          expected.addAll(NEW_TEXTS.subList(0, number));
          assertEquals(expected, until(second, text));
        }
      }
    }
  }

  private static String cursorNow(TestUser user) throws IOException {
    try (RawClient client = servers.client(1)) {
      return client.ok("LOGIN", "{'token':'%s'}".formatted(user.token())).path("cursor").asString();
    }
  }

  @Test
  void everyCursorCanBeResumedOnAnyServer() throws IOException {
    try (RawClient writer = servers.as(alice, 1);
        RawClient reader = servers.as(bob, 2)) {
      String room = freshRoom(writer);
      reader.ok("JOIN_ROOM", "{'room':'" + room + "'}");
      for (int i = 0; i < 10; i++) {
        writer.ok("SEND", say(room, "n" + i));
      }
      reader.ok("MARK_READ", "{'conversation':'" + room + "','seq':7}");
      reader.ok("SEND", say(room, "n10"));
      List<JsonNode> stream = new ArrayList<>();
      for (int i = 0; i < 13; i++) {
        stream.add(reader.push());
      }
      assertEquals("n10", stream.getLast().path("payload").path("text").asString());
      for (int i = 0; i < stream.size() - 1; i++) {
        try (RawClient again = servers.client(i % 3 + 1)) {
          again.ok(
              "LOGIN", withCursor(bob, stream.get(i).path("payload").path("cursor").asString()));
          for (JsonNode expected : stream.subList(i + 1, stream.size())) {
            assertEquals(expected, again.push());
          }
        }
      }
    }
  }

  @Test
  void loginCursorMarksTheStartOfItsEvents() throws IOException {
    try (RawClient writer = servers.as(alice, 1);
        RawClient first = servers.client(2)) {
      String cursor =
          first.ok("LOGIN", "{'token':'%s'}".formatted(bob.token())).path("cursor").asString();
      writer.ok("SEND", to(bob, "a"));
      writer.ok("SEND", to(bob, "b"));
      first.event("MESSAGE");
      first.event("MESSAGE");
      try (RawClient second = servers.client(3)) {
        String later = second.ok("LOGIN", withCursor(bob, cursor)).path("cursor").asString();
        assertEquals("a", second.event("MESSAGE").path("text").asString());
        assertEquals("b", second.event("MESSAGE").path("text").asString());
        // A connection may also log in again with an older cursor.
        second.ok("LOGIN", withCursor(bob, cursor));
        assertEquals("a", second.event("MESSAGE").path("text").asString());
        assertEquals("b", second.event("MESSAGE").path("text").asString());
        assertFalse(later.isEmpty());
      }
    }
  }

  @Test
  void duplicateWriteCausesNoEventWhenResuming() throws IOException {
    try (RawClient writer = servers.as(alice, 1);
        RawClient reader = servers.client(2)) {
      String cursor =
          reader.ok("LOGIN", "{'token':'%s'}".formatted(bob.token())).path("cursor").asString();
      String id = "'request_id':'" + TestServers.freshName("resume") + "'";
      writer.ok("SEND", to(bob, "once"), id);
      writer.ok("SEND", to(bob, "once"), id);
      writer.ok("SEND", to(bob, "then"));
      assertEquals(List.of("once", "then"), until(reader, "then"));
      try (RawClient again = servers.client(3)) {
        again.ok("LOGIN", withCursor(bob, cursor));
        assertEquals(List.of("once", "then"), until(again, "then"));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void syncReturnsMissedEventsInPages(ServerRole role) throws IOException {
    TestUser carol = servers.newUser("carol");
    try (RawClient writer = servers.as(alice, 1);
        RawClient early = servers.client(2)) {
      String cursor =
          early.ok("LOGIN", "{'token':'%s'}".formatted(carol.token())).path("cursor").asString();
      String index = "";
      for (int i = 0; i < 25; i++) {
        index = writer.ok("SEND", to(carol, "n" + i)).path("index").asString();
      }
      List<String> texts = new ArrayList<>();
      try (RawClient client = servers.client(role)) {
        client.ok(
            "LOGIN", "{'token':'%s'}".formatted(carol.token()), "'min_index':'" + index + "'");
        writer.ok("SEND", to(carol, "live"));
        assertEquals("live", client.event("MESSAGE").path("text").asString());
        boolean more = true;
        int pages = 0;
        while (more) {
          JsonNode end = client.ok("SYNC", "{'cursor':'%s','limit':10}".formatted(cursor));
          int frames = 0;
          while (frames < 10 && texts.size() < 25) {
            texts.add(client.event("MESSAGE").path("text").asString());
            frames++;
          }
          assertEquals("false", end.path("reset").toString());
          cursor = end.path("cursor").asString();
          more = end.path("more").asBoolean();
          pages++;
        }
        assertEquals(3, pages);
        for (int i = 0; i < 25; i++) {
          assertEquals("n" + i, texts.get(i));
        }
        // SYNC stops where the pushed events start, so no event is delivered twice.
        writer.ok("SEND", to(carol, "end"));
        assertEquals("end", client.event("MESSAGE").path("text").asString());
      }
    }
  }
}

package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests that only current members can read the messages and events of a room. It covers private
/// and public rooms, every way to resume, and every request that reads a room.
final class RoomAccessTest {
  private static final String ALL =
      "final,second,reaction,kicked,kicked,left,1=final,after,topic later"
          + ",invited,joined,2=second,last";

  /// A kind of user, with the events of a room that this user receives when resuming from a cursor
  /// taken before `writeHistory`.
  enum Reader {
    MEMBER(ALL),
    KICKED("kicked"),
    BANNED("kicked"),
    LEFT("left"),
    LATE("invited,joined,2=second,last"),
    OUTSIDER("");

    private final String events;

    Reader(String events) {
      this.events = events;
    }

    boolean joinsEarly() {
      return this != LATE && this != OUTSIDER;
    }

    boolean isMember() {
      return this == MEMBER || this == LATE;
    }
  }

  private enum ResumeMode {
    LOGIN_FROM_MEMORY,
    LOGIN_FROM_DATABASE,
    SYNC
  }

  @TempDir private static Path tempDir;
  private static TestServers servers;
  private static String secret;
  private static String open;
  private static final Map<Reader, TestUser> users = new EnumMap<>(Reader.class);
  private static final Map<Reader, String> cursors = new EnumMap<>(Reader.class);

  /// The events that each reader got when it resumed, by room.
  private static final Map<ResumeMode, Map<Reader, Map<String, String>>> resumed =
      new EnumMap<>(ResumeMode.class);

  @BeforeAll
  static void prepare() throws Exception {
    servers = TestServers.start(tempDir, 1);
    secret = "#" + TestServers.freshName("secret");
    open = "#" + TestServers.freshName("open");
    for (Reader reader : Reader.values()) {
      users.put(reader, servers.newUser(reader.name().toLowerCase(Locale.ROOT)));
    }
    try (RawClient owner = servers.as(servers.newUser("owner"), 1)) {
      owner.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(secret));
      owner.ok("CREATE_ROOM", "{'room':'%s'}".formatted(open));
      for (Reader reader : Reader.values()) {
        if (reader.joinsEarly()) {
          join(owner, secret, reader);
          join(owner, open, reader);
        }
      }
      for (Reader reader : Reader.values()) {
        try (RawClient client = servers.as(users.get(reader), 1)) {
          cursors.put(reader, login(client, reader, ""));
        }
      }
      writeHistory(owner, secret);
      writeHistory(owner, open);
    }
    resume(ResumeMode.LOGIN_FROM_MEMORY);
    // A server that has just started has no events in memory.
    servers.closeAll();
    servers.restart(1);
    servers.awaitPrimary();
    resume(ResumeMode.LOGIN_FROM_DATABASE);
    resume(ResumeMode.SYNC);
  }

  private static void resume(ResumeMode mode) throws IOException {
    resumed.put(mode, new EnumMap<>(Reader.class));
    for (Reader reader : Reader.values()) {
      try (RawClient client = servers.client(1)) {
        String cursor = cursors.get(reader);
        if (mode == ResumeMode.SYNC) {
          login(client, reader, "");
          client.ok("SYNC", "{'cursor':'%s','limit':1000}".formatted(cursor));
        } else {
          login(client, reader, cursor);
        }
        resumed.get(mode).put(reader, events(client, reader));
      }
    }
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static void writeHistory(RawClient owner, String room) throws IOException {
    String where = "'conversation':'" + room + "'";
    owner.ok("SEND", "{'to':'%s','text':'first'}".formatted(room));
    owner.ok("SEND", "{'to':'%s','text':'draft'}".formatted(room));
    owner.ok("SET_TOPIC", "{'room':'%s','topic':'then'}".formatted(room));
    owner.ok("REACT", "{" + where + ",'seq':1,'emoji':'+'}");
    owner.ok("KICK", about(room, Reader.KICKED));
    owner.ok("BAN", about(room, Reader.BANNED));
    try (RawClient client = servers.as(users.get(Reader.LEFT), 1)) {
      client.ok("LEAVE_ROOM", "{'room':'%s'}".formatted(room));
    }
    owner.ok("EDIT", "{" + where + ",'seq':1,'text':'final'}");
    owner.ok("SEND", "{'to':'%s','text':'after'}".formatted(room));
    owner.ok("SET_TOPIC", "{'room':'%s','topic':'later'}".formatted(room));
    join(owner, room, Reader.LATE);
    owner.ok("EDIT", "{" + where + ",'seq':2,'text':'second'}");
    owner.ok("SEND", "{'to':'%s','text':'last'}".formatted(room));
  }

  private static void join(RawClient owner, String room, Reader reader) throws IOException {
    owner.ok("INVITE", about(room, reader));
    try (RawClient client = servers.as(users.get(reader), 1)) {
      client.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
    }
  }

  private static String about(String room, Reader reader) {
    return "{'room':'%s','username':'%s'}".formatted(room, users.get(reader).name());
  }

  /// Logs in, and passes `cursor` unless it is empty. Returns the cursor of the reply.
  private static String login(RawClient client, Reader reader, String cursor) throws IOException {
    String from = cursor.isEmpty() ? "" : ",'cursor':'" + cursor + "'";
    String payload = "{'token':'%s'%s}".formatted(users.get(reader).token(), from);
    return client.ok("LOGIN", payload).path("cursor").asString();
  }

  /// Returns the events that the client receives, by room. A message to itself marks the end.
  private static Map<String, String> events(RawClient client, Reader reader) throws IOException {
    String end = TestServers.freshName("end");
    client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(users.get(reader).name(), end));
    Map<String, List<String>> events = new HashMap<>();
    JsonNode frame = client.push();
    while (!frame.path("payload").path("text").asString("").equals(end)) {
      JsonNode event = frame.path("payload");
      String room = event.path("room").asString(event.path("conversation").asString(""));
      events.computeIfAbsent(room, _ -> new ArrayList<>()).add(text(frame));
      frame = client.push();
    }
    return Map.of(
        secret, String.join(",", events.getOrDefault(secret, List.of())),
        open, String.join(",", events.getOrDefault(open, List.of())));
  }

  private static String text(JsonNode frame) {
    JsonNode event = frame.path("payload");
    return switch (frame.path("type").asString()) {
      case "MESSAGE" -> event.path("text").asString();
      case "MESSAGE_EDITED" -> event.path("seq").asInt() + "=" + event.path("text").asString();
      case "ROOM" ->
          (event.path("change").asString() + " " + event.path("topic").asString("")).strip();
      default -> frame.path("type").asString().toLowerCase(Locale.ROOT);
    };
  }

  @ParameterizedTest
  @EnumSource(Reader.class)
  void resumingDeliversTheEventsOfCurrentRoomsSinceJoining(Reader reader) {
    Map<String, String> expected = Map.of(secret, reader.events, open, reader.events);
    for (ResumeMode mode : ResumeMode.values()) {
      assertEquals(expected, resumed.get(mode).get(reader), mode::toString);
    }
  }

  @ParameterizedTest
  @EnumSource(Reader.class)
  void onlyMembersReadARoom(Reader reader) throws IOException {
    try (RawClient client = servers.as(users.get(reader), 1)) {
      for (String room : List.of(secret, open)) {
        String others = room.equals(open) ? "NOT_A_MEMBER" : "NO_SUCH_ROOM";
        String members = reader.isMember() ? "OK" : others;
        String mayJoin = room.equals(open) && reader != Reader.BANNED ? "OK" : members;
        String where = "{'conversation':'" + room + "'";
        String inRoom = "{'room':'" + room + "'";
        assertEquals(members, outcome(client, "HISTORY", where + "}"));
        assertEquals(members, outcome(client, "SEARCH", where + ",'query':'final'}"));
        assertEquals(members, outcome(client, "TYPING", where + "}"));
        assertEquals(members, outcome(client, "MARK_READ", where + ",'seq':4}"));
        assertEquals(members, outcome(client, "REACT", where + ",'seq':1,'emoji':'-'}"));
        assertEquals(members, outcome(client, "DELETE", where + ",'seq':3,'for':'me'}"));
        String reply = "{'to':'" + room + "','text':'x','reply_to':9}";
        String missing = room.equals(open) ? "NO_SUCH_MESSAGE" : members;
        assertEquals(
            reader.isMember() ? "NO_SUCH_MESSAGE" : missing, outcome(client, "SEND", reply));
        assertEquals(mayJoin, outcome(client, "MEMBERS", inRoom + "}"));
        assertEquals(
            reader.isMember() ? "FORBIDDEN" : members, outcome(client, "BANS", inRoom + "}"));
        JsonNode conversations = client.ok("CONVERSATIONS", "{}").path("conversations");
        assertEquals(
            reader.isMember(), conversations.toString().contains("\"" + room + "\""), room);
      }
      int found = client.search("{'query':'final'}").path("messages").size();
      assertEquals(reader.isMember() ? 2 : 0, found);
      JsonNode rooms = client.ok("ROOMS", "{}").path("rooms");
      assertEquals(reader.isMember(), rooms.toString().contains(secret), "names and topics");
    }
  }

  /// Sends a request, and returns `OK` or the error code.
  private static String outcome(RawClient client, String type, String payload) throws IOException {
    return client.ask(type, payload).path("payload").path("code").asString("OK");
  }
}

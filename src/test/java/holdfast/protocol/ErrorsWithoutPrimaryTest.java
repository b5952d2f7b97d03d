package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.AsyncRequest.Ask;
import holdfast.protocol.TestServers.Door;
import holdfast.protocol.TestServers.Person;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Crashes two of four servers, and tests the responses of the other two: the former primary and a
/// backup. It covers three phases: one server down, quorum lost, and no primary.
///
/// The test is slow because each request waits for the default timeout. A shorter timeout would
/// also apply to the writes that must succeed, and a busy machine would exceed it.
@Tag("slow")
@Order(1)
final class ErrorsWithoutPrimaryTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  @TempDir private static Path folder;
  private static TestServers servers;
  private static Person alice;
  private static RequestFixture world;
  private static String cursor;
  private static String index;

  /// The remaining servers, by their former role.
  private static final Map<Door, Integer> left = new EnumMap<>(Door.class);

  /// The number of servers that acknowledged alice's `ack: all` write after the first crash.
  private static final Map<Door, Integer> ackedAfterOne = new EnumMap<>(Door.class);

  /// The responses that alice received after the second crash.
  private static final Map<Door, AfterTwo> afterTwo = new EnumMap<>(Door.class);

  /// The responses on one connection when the quorum is lost.
  ///
  /// @param requestId the request id of the first write that failed
  /// @param first the response to that write
  /// @param behind the response to the write that was pipelined behind it
  /// @param later the response to a write that was sent after the first failure
  private record AfterTwo(String requestId, JsonNode first, JsonNode behind, JsonNode later) {}

  /// Sends messages until the responses show that a server has crashed.
  private interface Talk<T> {
    T until(RawClient client, Door door, Runnable begun) throws IOException;
  }

  @BeforeAll
  static void loseTheMajority() throws Exception {
    servers = TestServers.start(folder, 4, "election.timeout=2s-5s");
    alice = servers.person("alice");
    world = RequestFixture.make(servers);
    int primary = servers.primary();
    left.put(Door.PRIMARY, primary);
    left.put(Door.BACKUP, primary % 4 + 1);
    Map<Door, RawClient> clients = new EnumMap<>(Door.class);
    try (RawClient watcher = servers.as(world.member(), primary)) {
      for (Door door : Door.values()) {
        clients.put(door, servers.as(alice, left.get(door)));
      }
      try (RawClient client = servers.client(primary)) {
        JsonNode login = client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
        cursor = login.path("cursor").asString();
        index = client.ok("SEND", say("remembered"), rid("remembered")).path("index").asString();
      }
      ackedAfterOne.putAll(
          whileDying(
              (primary + 1) % 4 + 1, clients, ErrorsWithoutPrimaryTest::untilAServerIsMissing));
      afterTwo.putAll(
          whileDying(
              (primary + 2) % 4 + 1, clients, ErrorsWithoutPrimaryTest::untilAMajorityIsMissing));
      awaitNoPrimary(watcher);
    } finally {
      for (RawClient client : clients.values()) {
        client.close();
      }
    }
  }

  /// Crashes server `number` while all connections are sending, so that some writes are in flight
  /// at that moment.
  private static <T> Map<Door, T> whileDying(int number, Map<Door, RawClient> clients, Talk<T> talk)
      throws Exception {
    Map<Door, T> told = new EnumMap<>(Door.class);
    CountDownLatch begun = new CountDownLatch(clients.size());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<Door, Future<T>> talks = new EnumMap<>(Door.class);
      clients.forEach((door, client) ->
          talks.put(door, threads.submit(() -> talk.until(client, door, begun::countDown))));
      begun.await();
      servers.server(number).close();
      for (Door door : talks.keySet()) {
        told.put(door, talks.get(door).get());
      }
    }
    return told;
  }

  private static int untilAServerIsMissing(RawClient client, Door door, Runnable begun)
      throws IOException {
    for (int i = 0; ; i++) {
      String name = "all %s %d".formatted(door, i);
      int acked = client.ok("SEND", say(name), rid(name), "'ack':'all'").path("acked").asInt();
      client.forgetEvents();
      begun.run();
      if (acked < 4) {
        return acked;
      }
    }
  }

  /// Keeps two writes in flight, so that one is always pipelined behind the other.
  private static AfterTwo untilAMajorityIsMissing(RawClient client, Door door, Runnable begun)
      throws IOException {
    String name = "lost " + door;
    String first = client.send("SEND", say("x"), rid(name));
    for (int i = 0; ; i++) {
      String next = "lost %s %d".formatted(door, i);
      String behind = client.send("SEND", say("x"), rid(next));
      JsonNode reply = client.reply(first);
      if (!reply.path("type").asString().equals("OK")) {
        JsonNode later = client.ask("SEND", say("x"), rid("after " + door));
        return new AfterTwo(name, reply, client.reply(behind), later);
      }
      name = next;
      first = behind;
      client.forgetEvents();
      begun.run();
    }
  }

  /// Waits until the former primary reports that there is no primary. It is the first server to
  /// notice.
  private static void awaitNoPrimary(RawClient watcher) throws IOException {
    JsonNode frame = watcher.next();
    while (!frame.path("type").asString().equals("CLUSTER")
        || frame.path("payload").path("primary").isString()) {
      frame = watcher.next();
    }
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /// Returns the payload of a message from alice to herself.
  private static String say(String text) {
    return "{'to':'@%s','text':'%s'}".formatted(alice.name(), text);
  }

  private static String rid(String id) {
    return "'request_id':'" + id + "'";
  }

  /// Returns an index that no server has reached.
  private static String ahead(String index) {
    return index + "00";
  }

  /// Returns a cursor that no server has reached.
  private static String cursorAhead(String cursor) {
    int part = cursor.lastIndexOf('.');
    return cursor.substring(0, part) + "00" + cursor.substring(part);
  }

  @ParameterizedTest
  @EnumSource(Door.class)
  void writeWithAckAllDoesNotWaitForCrashedServer(Door door) {
    assertEquals(3, ackedAfterOne.get(door));
  }

  @ParameterizedTest
  @EnumSource(Door.class)
  void writeWithoutQuorumTimesOutAndLaterWritesAreRejected(Door door) {
    AfterTwo told = afterTwo.get(door);
    RawClient.errorPayload("TIMEOUT", told.first());
    RawClient.errorPayload("TIMEOUT", told.behind());
    RawClient.errorPayload("BUSY", told.later());
  }

  @ParameterizedTest
  @EnumSource(Door.class)
  void retryOfTimedOutWriteIsRejectedButMayStillBeApplied(Door door) throws IOException {
    try (RawClient client = servers.client(left.get(door))) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      String again = rid(afterTwo.get(door).requestId());
      JsonNode refused = client.error("NO_PRIMARY", "SEND", say("x"), again);
      String sentence = refused.path("message").asString();
      assertTrue(sentence.contains("An earlier attempt"), sentence);
      assertTrue(sentence.contains("may still be committed"), sentence);
    }
  }

  @ParameterizedTest
  @EnumSource(Door.class)
  void writesAfterFailedWriteGetBusyUntilItIsRetriedOrClientLogsInAgain(Door door) throws IOException {
    try (RawClient client = servers.client(left.get(door))) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      client.error("NO_PRIMARY", "SEND", say("x"), rid("1" + door));
      client.error("BUSY", "SEND", say("x"), rid("2" + door));
      client.error("BUSY", "SET_PREFERENCE", "{'name':'a','value':'x'}", rid("3" + door));
      // Order matters only for writes with a request_id.
      String unnamed = client.send("SEND", say("x"));
      String again = client.send("SEND", say("x"), rid("1" + door));
      RawClient.errorPayload("NO_PRIMARY", client.reply(unnamed));
      RawClient.errorPayload("NO_PRIMARY", client.reply(again));
      client.error("BUSY", "SEND", say("x"), rid("2" + door));
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      client.error("NO_PRIMARY", "SEND", say("x"), rid("2" + door));
    }
  }

  @ParameterizedTest
  @EnumSource(Door.class)
  void everyKindOfWriteIsRejectedWithNoPrimary(Door door) throws IOException {
    Map<String, String> expected = new LinkedHashMap<>();
    world.writes().forEach(ask -> expected.put(ask.name(), "NO_PRIMARY"));
    assertEquals(
        expected,
        AsyncRequest.codes(AsyncRequest.firstReplies(servers, left.get(door), world.writes())));
  }

  @Test
  void writesThatNeedTheLoginSessionInTheLogAreRejectedWithNoPrimary() throws IOException {
    try (RawClient client = servers.client(left.get(Door.BACKUP))) {
      client.ok("LOGIN", TestServers.credentials(alice.name()));
      client.error("NO_PRIMARY", "SET_PUSH", "{}");
      client.error("NO_PRIMARY", "LOGOUT", "{'end':true}");
    }
  }

  /// Returns the expected code for each kind of read, and for requests that are rejected
  /// permanently or temporarily.
  private static Map<Ask, String> answers() {
    Map<Ask, String> answers = new LinkedHashMap<>();
    String talk = "{'conversation':'" + world.talk() + "'}";
    String room = "{'room':'" + world.talk() + "'}";
    for (Ask read :
        List.of(
            Ask.of(world.owner(), "USERS", "{}"),
            Ask.of(world.owner(), "PREFERENCES", "{}"),
            Ask.of(world.owner(), "SESSIONS", "{}"),
            Ask.of(world.owner(), "CONVERSATIONS", "{}"),
            Ask.of(world.owner(), "HISTORY", talk),
            Ask.of(world.owner(), "SEARCH", "{'query':'word'}"),
            Ask.of(world.owner(), "ROOMS", "{}"),
            Ask.of(world.owner(), "MEMBERS", room),
            Ask.of(world.owner(), "SYNC", "{'cursor':'%s'}".formatted(cursor)))) {
      answers.put(read, "OK");
      answers.put(read.with(LINEARIZABLE), "NO_PRIMARY");
      answers.put(read.with("'min_index':'" + index + "'"), "OK");
      answers.put(read.with("'min_index':'" + ahead(index) + "'"), "BEHIND");
    }
    answers.put(Ask.of(world.owner(), "TYPING", talk), "OK");
    for (String type : List.of("HELLO", "PING", "HELP", "STATUS", "ELECTIONS")) {
      answers.put(Ask.ofNobody(type, "{}", ""), "OK");
    }
    String token = "'token':'" + alice.token() + "'";
    answers.put(Ask.ofNobody("LOGIN", TestServers.credentials(alice.name()), ""), "OK");
    answers.put(Ask.ofNobody("LOGIN", "{" + token + ",'cursor':'" + cursor + "'}", ""), "OK");
    answers.put(
        Ask.ofNobody("LOGIN", "{" + token + ",'cursor':'" + cursorAhead(cursor) + "'}", ""),
        "BEHIND");
    answers.put(
        Ask.ofNobody("LOGIN", "{" + token + "}", "'min_index':'" + ahead(index) + "'"), "BEHIND");
    answers.put(Ask.ofNobody("EXISTS", "{'username':'%s'}".formatted(alice.name()), ""), "OK");
    answers.putAll(notKnownHere());
    answers.putAll(refusedAllTheSame());
    return answers;
  }

  /// Returns requests that this server cannot decide, because another server may have newer state.
  private static Map<Ask, String> notKnownHere() {
    Map<Ask, String> behind = new LinkedHashMap<>();
    for (Ask ask :
        List.of(
            Ask.ofNobody("EXISTS", "{'username':'nobody-at-all'}", ""),
            Ask.ofNobody("LOGIN", TestServers.credentials("nobody-at-all"), ""),
            Ask.ofNobody("LOGIN", "{'username':'%s','password':'x'}".formatted(alice.name()), ""),
            Ask.ofNobody("LOGIN", "{'token':'h1.what'}", ""),
            Ask.of(alice, "HISTORY", "{'conversation':'#nowhere-at-all'}"),
            Ask.of(alice, "HISTORY", "{'conversation':'%s'}".formatted(world.talk())),
            Ask.of(alice, "SEARCH", "{'query':'x','conversation':'%s'}".formatted(world.talk())),
            Ask.of(alice, "MEMBERS", "{'room':'#nowhere-at-all'}"),
            Ask.of(alice, "TYPING", "{'conversation':'@nobody-at-all'}"),
            Ask.of(alice, "SEND", "{'to':'@nobody-at-all','text':'x'}"),
            Ask.of(alice, "JOIN_ROOM", "{'room':'#nowhere-at-all'}"),
            Ask.of(alice, "BLOCK", "{'username':'nobody-at-all'}"),
            Ask.of(alice, "SET_PASSWORD", "{'old':'wrong','new':'something else'}"),
            Ask.of(alice, "DELETE_ACCOUNT", "{'password':'wrong'}"))) {
      behind.put(ask, "BEHIND");
    }
    return behind;
  }

  /// Returns requests that need no primary, because the response follows from the request itself or
  /// can never change.
  private static Map<Ask, String> refusedAllTheSame() {
    Map<Ask, String> refused = new LinkedHashMap<>();
    refused.put(Ask.of(alice, "SEND", "{'to':'@nobody-at-all'}"), "BAD_REQUEST");
    refused.put(Ask.of(alice, "NOTHING", "{}"), "UNKNOWN_TYPE");
    refused.put(Ask.ofNobody("SEND", say("x"), ""), "NOT_LOGGED_IN");
    refused.put(Ask.ofNobody("HISTORY", "{}", ""), "NOT_LOGGED_IN");
    refused.put(Ask.ofNobody("CHECK", "{}", ""), "FORBIDDEN");
    refused.put(
        Ask.ofNobody("REGISTER", TestServers.credentials(alice.name()), ""), "USERNAME_TAKEN");
    // This server also has the outcome of the original request.
    refused.put(Ask.of(alice, "SEND", say("remembered"), rid("remembered")), "OK");
    refused.put(Ask.of(alice, "SEND", say("other"), rid("remembered")), "BAD_REQUEST");
    return refused;
  }

  @ParameterizedTest
  @EnumSource(Door.class)
  void requestsThatNeedNoPrimaryAreAnsweredAndOthersGetRetryableErrors(Door door) throws IOException {
    Map<Ask, String> answers = answers();
    Map<String, String> expected = new LinkedHashMap<>();
    answers.forEach((ask, code) -> expected.put(ask.name(), code));
    assertEquals(
        expected,
        AsyncRequest.codes(
            AsyncRequest.firstReplies(servers, left.get(door), List.copyOf(answers.keySet()))));
  }
}

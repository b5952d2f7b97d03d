package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.AsyncRequest.RequestSpec;
import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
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

  @TempDir private static Path tempDir;
  private static TestServers servers;
  private static TestUser alice;
  private static RequestFixture fixture;
  private static String cursor;
  private static String index;

  /// The remaining servers, by their former role.
  private static final Map<ServerRole, Integer> survivors = new EnumMap<>(ServerRole.class);

  /// The number of servers that acknowledged alice's `ack: all` write after the first crash.
  private static final Map<ServerRole, Integer> ackedAfterFirstCrash =
      new EnumMap<>(ServerRole.class);

  /// The responses that alice received after the second crash.
  private static final Map<ServerRole, QuorumLoss> quorumLoss = new EnumMap<>(ServerRole.class);

  /// The responses on one connection when the quorum is lost.
  ///
  /// @param requestId the request id of the first write that failed
  /// @param first the response to that write
  /// @param behind the response to the write that was pipelined behind it
  /// @param later the response to a write that was sent after the first failure
  private record QuorumLoss(String requestId, JsonNode first, JsonNode behind, JsonNode later) {}

  /// Sends messages until the responses show that a server has crashed.
  private interface Workload<T> {
    T until(RawClient client, ServerRole role, Runnable started) throws IOException;
  }

  @BeforeAll
  static void loseTheMajority() throws Exception {
    servers = TestServers.start(tempDir, 4, "election.timeout=2s-5s");
    alice = servers.newUser("alice");
    fixture = RequestFixture.make(servers);
    int primary = servers.primary();
    survivors.put(ServerRole.PRIMARY, primary);
    survivors.put(ServerRole.BACKUP, primary % 4 + 1);
    Map<ServerRole, RawClient> clients = new EnumMap<>(ServerRole.class);
    try (RawClient watcher = servers.as(fixture.member(), primary)) {
      for (ServerRole role : ServerRole.values()) {
        clients.put(role, servers.as(alice, survivors.get(role)));
      }
      try (RawClient client = servers.client(primary)) {
        JsonNode login = client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
        cursor = login.path("cursor").asString();
        index = client.ok("SEND", say("remembered"), rid("remembered")).path("index").asString();
      }
      ackedAfterFirstCrash.putAll(
          duringCrashOf(
              (primary + 1) % 4 + 1, clients, ErrorsWithoutPrimaryTest::untilAServerIsMissing));
      quorumLoss.putAll(
          duringCrashOf(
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
  private static <T> Map<ServerRole, T> duringCrashOf(
      int number, Map<ServerRole, RawClient> clients, Workload<T> workload) throws Exception {
    Map<ServerRole, T> results = new EnumMap<>(ServerRole.class);
    CountDownLatch started = new CountDownLatch(clients.size());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<ServerRole, Future<T>> futures = new EnumMap<>(ServerRole.class);
      clients.forEach((role, client) ->
          futures.put(
              role, threads.submit(() -> workload.until(client, role, started::countDown))));
      started.await();
      servers.server(number).close();
      for (ServerRole role : futures.keySet()) {
        results.put(role, futures.get(role).get());
      }
    }
    return results;
  }

  private static int untilAServerIsMissing(RawClient client, ServerRole role, Runnable started)
      throws IOException {
    for (int i = 0; ; i++) {
      String name = "all %s %d".formatted(role, i);
      int acked = client.ok("SEND", say(name), rid(name), "'ack':'all'").path("acked").asInt();
      client.discardEvents();
      started.run();
      if (acked < 4) {
        return acked;
      }
    }
  }

  /// Keeps two writes in flight, so that one is always pipelined behind the other.
  private static QuorumLoss untilAMajorityIsMissing(
      RawClient client, ServerRole role, Runnable started) throws IOException {
    String name = "lost " + role;
    String first = client.send("SEND", say("x"), rid(name));
    for (int i = 0; ; i++) {
      String next = "lost %s %d".formatted(role, i);
      String behind = client.send("SEND", say("x"), rid(next));
      JsonNode reply = client.reply(first);
      if (!reply.path("type").asString().equals("OK")) {
        JsonNode later = client.ask("SEND", say("x"), rid("after " + role));
        return new QuorumLoss(name, reply, client.reply(behind), later);
      }
      name = next;
      first = behind;
      client.discardEvents();
      started.run();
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
  @EnumSource(ServerRole.class)
  void writeWithAckAllDoesNotWaitForCrashedServer(ServerRole role) {
    assertEquals(3, ackedAfterFirstCrash.get(role));
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void writeWithoutQuorumTimesOutAndLaterWritesAreRejected(ServerRole role) {
    QuorumLoss results = quorumLoss.get(role);
    RawClient.errorPayload("TIMEOUT", results.first());
    RawClient.errorPayload("TIMEOUT", results.behind());
    RawClient.errorPayload("BUSY", results.later());
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void retryOfTimedOutWriteIsRejectedButMayStillBeApplied(ServerRole role) throws IOException {
    try (RawClient client = servers.client(survivors.get(role))) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      String again = rid(quorumLoss.get(role).requestId());
      JsonNode rejected = client.error("NO_PRIMARY", "SEND", say("x"), again);
      String message = rejected.path("message").asString();
      assertTrue(message.contains("An earlier attempt"), message);
      assertTrue(message.contains("may still be committed"), message);
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void writesAfterFailedWriteGetBusyUntilItIsRetriedOrClientLogsInAgain(ServerRole role)
      throws IOException {
    try (RawClient client = servers.client(survivors.get(role))) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      client.error("NO_PRIMARY", "SEND", say("x"), rid("1" + role));
      client.error("BUSY", "SEND", say("x"), rid("2" + role));
      client.error("BUSY", "SET_PREFERENCE", "{'name':'a','value':'x'}", rid("3" + role));
      // Order matters only for writes with a request_id.
      String unnamed = client.send("SEND", say("x"));
      String again = client.send("SEND", say("x"), rid("1" + role));
      RawClient.errorPayload("NO_PRIMARY", client.reply(unnamed));
      RawClient.errorPayload("NO_PRIMARY", client.reply(again));
      client.error("BUSY", "SEND", say("x"), rid("2" + role));
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      client.error("NO_PRIMARY", "SEND", say("x"), rid("2" + role));
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void everyKindOfWriteIsRejectedWithNoPrimary(ServerRole role) throws IOException {
    Map<String, String> expected = new LinkedHashMap<>();
    fixture.writes().forEach(spec -> expected.put(spec.name(), "NO_PRIMARY"));
    assertEquals(
        expected,
        AsyncRequest.codes(
            AsyncRequest.firstReplies(servers, survivors.get(role), fixture.writes())));
  }

  @Test
  void writesThatNeedTheLoginSessionInTheLogAreRejectedWithNoPrimary() throws IOException {
    try (RawClient client = servers.client(survivors.get(ServerRole.BACKUP))) {
      client.ok("LOGIN", TestServers.credentials(alice.name()));
      client.error("NO_PRIMARY", "SET_PUSH", "{}");
      client.error("NO_PRIMARY", "LOGOUT", "{'end':true}");
    }
  }

  /// Returns the expected code for each kind of read, and for requests that are rejected
  /// permanently or temporarily.
  private static Map<RequestSpec, String> expectedCodes() {
    Map<RequestSpec, String> codes = new LinkedHashMap<>();
    String talk = "{'conversation':'" + fixture.chatRoom() + "'}";
    String room = "{'room':'" + fixture.chatRoom() + "'}";
    for (RequestSpec read :
        List.of(
            RequestSpec.of(fixture.owner(), "USERS", "{}"),
            RequestSpec.of(fixture.owner(), "PREFERENCES", "{}"),
            RequestSpec.of(fixture.owner(), "SESSIONS", "{}"),
            RequestSpec.of(fixture.owner(), "CONVERSATIONS", "{}"),
            RequestSpec.of(fixture.owner(), "HISTORY", talk),
            RequestSpec.of(fixture.owner(), "SEARCH", "{'query':'word'}"),
            RequestSpec.of(fixture.owner(), "ROOMS", "{}"),
            RequestSpec.of(fixture.owner(), "MEMBERS", room),
            RequestSpec.of(fixture.owner(), "SYNC", "{'cursor':'%s'}".formatted(cursor)))) {
      codes.put(read, "OK");
      codes.put(read.with(LINEARIZABLE), "NO_PRIMARY");
      codes.put(read.with("'min_index':'" + index + "'"), "OK");
      codes.put(read.with("'min_index':'" + ahead(index) + "'"), "BEHIND");
    }
    codes.put(RequestSpec.of(fixture.owner(), "TYPING", talk), "OK");
    for (String type : List.of("HELLO", "PING", "HELP", "STATUS", "ELECTIONS")) {
      codes.put(RequestSpec.unauthenticated(type, "{}", ""), "OK");
    }
    String token = "'token':'" + alice.token() + "'";
    codes.put(
        RequestSpec.unauthenticated("LOGIN", TestServers.credentials(alice.name()), ""), "OK");
    codes.put(
        RequestSpec.unauthenticated("LOGIN", "{" + token + ",'cursor':'" + cursor + "'}", ""),
        "OK");
    codes.put(
        RequestSpec.unauthenticated(
            "LOGIN", "{" + token + ",'cursor':'" + cursorAhead(cursor) + "'}", ""),
        "BEHIND");
    codes.put(
        RequestSpec.unauthenticated(
            "LOGIN", "{" + token + "}", "'min_index':'" + ahead(index) + "'"),
        "BEHIND");
    codes.put(
        RequestSpec.unauthenticated("EXISTS", "{'username':'%s'}".formatted(alice.name()), ""),
        "OK");
    codes.putAll(undecidableLocally());
    codes.putAll(decidableLocally());
    return codes;
  }

  /// Returns requests that this server cannot decide, because another server may have newer state.
  private static Map<RequestSpec, String> undecidableLocally() {
    Map<RequestSpec, String> behind = new LinkedHashMap<>();
    for (RequestSpec spec :
        List.of(
            RequestSpec.unauthenticated("EXISTS", "{'username':'nobody-at-all'}", ""),
            RequestSpec.unauthenticated("LOGIN", TestServers.credentials("nobody-at-all"), ""),
            RequestSpec.unauthenticated(
                "LOGIN", "{'username':'%s','password':'x'}".formatted(alice.name()), ""),
            RequestSpec.unauthenticated("LOGIN", "{'token':'h1.what'}", ""),
            RequestSpec.of(alice, "HISTORY", "{'conversation':'#nowhere-at-all'}"),
            RequestSpec.of(alice, "HISTORY", "{'conversation':'%s'}".formatted(fixture.chatRoom())),
            RequestSpec.of(
                alice, "SEARCH", "{'query':'x','conversation':'%s'}".formatted(fixture.chatRoom())),
            RequestSpec.of(alice, "MEMBERS", "{'room':'#nowhere-at-all'}"),
            RequestSpec.of(alice, "TYPING", "{'conversation':'@nobody-at-all'}"),
            RequestSpec.of(alice, "SEND", "{'to':'@nobody-at-all','text':'x'}"),
            RequestSpec.of(alice, "JOIN_ROOM", "{'room':'#nowhere-at-all'}"),
            RequestSpec.of(alice, "BLOCK", "{'username':'nobody-at-all'}"),
            RequestSpec.of(alice, "SET_PASSWORD", "{'old':'wrong','new':'something else'}"),
            RequestSpec.of(alice, "DELETE_ACCOUNT", "{'password':'wrong'}"))) {
      behind.put(spec, "BEHIND");
    }
    return behind;
  }

  /// Returns requests that need no primary, because the response follows from the request itself or
  /// can never change.
  private static Map<RequestSpec, String> decidableLocally() {
    Map<RequestSpec, String> rejected = new LinkedHashMap<>();
    rejected.put(RequestSpec.of(alice, "SEND", "{'to':'@nobody-at-all'}"), "BAD_REQUEST");
    rejected.put(RequestSpec.of(alice, "NOTHING", "{}"), "UNKNOWN_TYPE");
    rejected.put(RequestSpec.unauthenticated("SEND", say("x"), ""), "NOT_LOGGED_IN");
    rejected.put(RequestSpec.unauthenticated("HISTORY", "{}", ""), "NOT_LOGGED_IN");
    rejected.put(RequestSpec.unauthenticated("CHECK", "{}", ""), "FORBIDDEN");
    rejected.put(
        RequestSpec.unauthenticated("REGISTER", TestServers.credentials(alice.name()), ""),
        "USERNAME_TAKEN");
    // This server also has the outcome of the original request.
    rejected.put(RequestSpec.of(alice, "SEND", say("remembered"), rid("remembered")), "OK");
    rejected.put(RequestSpec.of(alice, "SEND", say("other"), rid("remembered")), "BAD_REQUEST");
    return rejected;
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void requestsThatNeedNoPrimaryAreAnsweredAndOthersGetRetryableErrors(ServerRole role)
      throws IOException {
    Map<RequestSpec, String> codes = expectedCodes();
    Map<String, String> expected = new LinkedHashMap<>();
    codes.forEach((spec, code) -> expected.put(spec.name(), code));
    assertEquals(
        expected,
        AsyncRequest.codes(
            AsyncRequest.firstReplies(servers, survivors.get(role), List.copyOf(codes.keySet()))));
  }
}

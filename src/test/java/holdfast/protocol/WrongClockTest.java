package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.members.ChangeResult;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests servers whose wall clock is wrong or jumps.
final class WrongClockTest {
  private static final InstantSource CORRECT = InstantSource.system();

  /// The tolerance for a message's timestamp. It is generous because the machine may be busy.
  private static final long TOLERANCE_MS = 5_000;

  @TempDir private Path tempDir;

  @ParameterizedTest
  @ValueSource(strings = {"PT48H", "PT-8760H"})
  void wrongClockOnThePrimaryNeitherDuplicatesWritesNorShiftsTheClusterTime(Duration ahead)
      throws Exception {
    InstantSource wrong = () -> CORRECT.instant().plus(ahead);
    try (TestServers servers =
        TestServers.startWithClocks(tempDir, List.of(CORRECT, CORRECT, wrong))) {
      awaitCorrectTime(servers);
      TestUser alice = servers.newUser("alice");
      JsonNode first = send(servers, alice, 1, "first");
      MemberChange transfer = new MemberChange.Transfer(new ServerId(3));
      assertInstanceOf(ChangeResult.Done.class, servers.server(1).change(transfer).get());
      assertCorrectTime(send(servers, alice, 3, "second"));
      assertEquals(first, send(servers, alice, 3, "first"), "a retry");

      // Only two clocks remain, and they disagree. The server with the wrong clock stays primary.
      servers.server(1).close();
      long before = assertCorrectTime(send(servers, alice, 3, "third"));
      assertTrue(
          assertCorrectTime(send(servers, alice, 3, "fourth")) > before, "time stands still");
      assertEquals(first, send(servers, alice, 3, "first"), "a retry");
      assertEquals(3, servers.primary());
    }
  }

  @Test
  void requestsAreRememberedWhenTheTimeJumpsAfterAPause() throws Exception {
    AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    InstantSource clock = () -> CORRECT.instant().plus(ahead.get());
    try (TestServers servers = TestServers.startWithClocks(tempDir, List.of(clock))) {
      TestUser alice = servers.newUser("alice");
      JsonNode first = send(servers, alice, 1, "first");
      for (int weekend = 1; weekend <= 2; weekend++) {
        ahead.set(Duration.ofDays(7L * weekend));
        long before = clock.millis();
        long time = first.path("time").asLong();
        for (int i = 0; time < before; i++) {
          time = send(servers, alice, 1, weekend + "-" + i).path("time").asLong();
        }
        assertEquals(first, send(servers, alice, 1, "first"), "a retry");
      }
    }
  }

  /// The only server's clock is wrong, so the cluster time differs from this machine's clock by a
  /// minute.
  @ParameterizedTest
  @ValueSource(strings = {"PT1M", "PT-1M"})
  void ircComparesMessageTimesWithTheClusterTime(Duration ahead) throws Exception {
    int port = FreePorts.take(1).getFirst();
    InstantSource clock = InstantSource.offset(CORRECT, ahead);
    try (TestServers servers =
            TestServers.startWithClocks(tempDir, List.of(clock), "irc.port=" + port);
        RawClient bob = servers.as(servers.register("bob"), 1);
        IrcSocket alice =
            IrcSocket.signIn(
                port, servers.register("alice").name(), "server-time draft/read-marker")) {
      Instant before = clock.instant().minusSeconds(1);
      bob.ok("SEND", "{'to':'@alice','text':'hi'}");
      String sent = IrcSocket.tag(alice.until(" PRIVMSG ").getLast(), "time");

      alice.send("MARKREAD bob timestamp=" + sent);
      assertEquals(sent, IrcSocket.tag(alice.until(" MARKREAD ").getLast(), "timestamp"));
      alice.send("MARKREAD bob timestamp=2999-01-01T00:00:00.000Z");
      List<String> markers = alice.all();
      assertBetween(before, IrcSocket.tag(markers.getLast(), "timestamp"), clock);

      alice.send("TIME");
      assertBetween(before, alice.until(" 391 ").getLast().replaceFirst(".* ", ""), clock);

      bob.ok("DELETE", "{'conversation':'@alice','seq':1}");
      String notice = alice.until("(deleted)").getLast();
      long minutes = Duration.between(before, clock.instant()).toMinutes();
      assertTrue(
          LongStream.rangeClosed(0, minutes).anyMatch(age -> notice.contains(" " + age + " min")),
          notice);
    }
  }

  private static void assertBetween(Instant earliest, String time, InstantSource clock) {
    Instant actual = Instant.parse(time);
    assertTrue(actual.isAfter(earliest) && actual.isBefore(clock.instant().plusSeconds(1)), time);
  }

  /// Waits until the cluster time is correct. A new cluster whose first primary knows only two
  /// clocks starts with the earlier one, and jumps forward when it learns the third. Tokens that
  /// were issued before that jump expire.
  private static void awaitCorrectTime(TestServers servers) throws IOException {
    String name = TestServers.freshName("probe");
    try (RawClient client = servers.client(1)) {
      client.ok("REGISTER", TestServers.credentials(name));
      await()
          .until(() -> {
            client.ask("LOGIN", TestServers.credentials(name));
            JsonNode sent = client.ask("SEND", "{'to':'@%s','text':'probe'}".formatted(name));
            return Math.abs(CORRECT.millis() - sent.path("payload").path("time").asLong(0))
                < TOLERANCE_MS;
          });
    }
  }

  private static JsonNode send(TestServers servers, TestUser from, int server, String text)
      throws IOException {
    try (RawClient client = servers.as(from, server)) {
      return client.ok(
          "SEND",
          "{'to':'@%s','text':'%s'}".formatted(from.name(), text),
          "'request_id':'%s'".formatted(text));
    }
  }

  /// Asserts that the message's timestamp is close to the real time, and returns it.
  private static long assertCorrectTime(JsonNode sent) {
    long time = sent.path("time").asLong();
    assertTrue(Math.abs(CORRECT.millis() - time) < TOLERANCE_MS, () -> "the time is " + time);
    return time;
  }
}

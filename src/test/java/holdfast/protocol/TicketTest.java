package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests one-time tickets, which sign in another device.
final class TicketTest {
  private static final long IDLE_MS = 600_000;

  @TempDir static Path tempDir;

  /// The offset of the servers' clocks, in milliseconds.
  private static final AtomicLong ahead = new AtomicLong();

  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    InstantSource clock = () -> Instant.now().plusMillis(ahead.get());
    servers = TestServers.startWithClocks(tempDir, Collections.nCopies(3, clock));
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String ticket(RawClient client) throws IOException {
    return "{'ticket':'%s'}"
        .formatted(client.ok("TICKET", TestServers.PASSWORD_ONLY).path("ticket").asString());
  }

  @Test
  void ticketStartsExactlyOneSessionOnAnyServer() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient desktop = servers.as(alice, 1);
        RawClient phone = servers.client(2);
        RawClient thief = servers.client(3)) {
      String ticket = ticket(desktop);
      phone.ok("HELLO", "{'client':'phone/1'}");
      JsonNode in = phone.ok("LOGIN", ticket);
      assertEquals(alice.name(), in.path("username").asString());
      thief.error("BAD_CREDENTIALS", "LOGIN", ticket);
      desktop.error("BAD_CREDENTIALS", "LOGIN", ticket);
      assertTrue(phone.ok("SESSIONS", "{}").toString().contains("phone/1"));
      String token = "{'token':'%s'}".formatted(in.path("token").asString());
      thief.ok("LOGIN", token);
      desktop.ok("END_SESSION", "{'session':%d}".formatted(currentSession(phone)));
      assertTrue(thief.push().toString().contains("this session was ended"));
      thief.error("BAD_CREDENTIALS", "LOGIN", token);
      desktop.ok("PREFERENCES", "{}");
    }
  }

  @Test
  void stolenDeviceCannotCreateALastingSession() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient laptop = servers.as(alice, 1);
        RawClient thief = servers.client(2);
        RawClient phone = servers.client(3)) {
      phone.ok("LOGIN", TestServers.credentials(alice.name()));
      laptop.error("BAD_REQUEST", "TICKET", "{}");
      laptop.error("BAD_CREDENTIALS", "TICKET", "{'password':'a guess'}");
      long session = currentSession(laptop);
      JsonNode in = thief.ok("LOGIN", ticket(laptop));
      phone.ok("END_SESSION", "{'session':%d}".formatted(session));
      assertTrue(thief.push().toString().contains("this session was ended"));
      thief.error(
          "BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(in.path("token").asString()));
      phone.ok("PREFERENCES", "{}");
    }
  }

  private static long currentSession(RawClient client) {
    Callable<Optional<JsonNode>> current =
        () ->
            client
                .ok("SESSIONS", "{}")
                .path("sessions")
                .valueStream()
                .filter(session -> session.path("current").asBoolean())
                .findAny();
    return await().until(current, Optional::isPresent).orElseThrow().path("session").asLong();
  }

  @Test
  void ticketLoginCanBeRetriedAfterALostResponse() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient desktop = servers.as(alice, 1);
        RawClient phone = servers.client(2);
        RawClient again = servers.client(3)) {
      String ticket = ticket(desktop);
      JsonNode first = phone.ok("LOGIN", ticket, "'request_id':'scanned'");
      JsonNode second = again.ok("LOGIN", ticket, "'request_id':'scanned'");
      assertEquals(first.path("token"), second.path("token"));
      again.error("BAD_CREDENTIALS", "LOGIN", ticket, "'request_id':'other'");
    }
  }

  /// The cluster time advances without writes, so a new ticket is always valid for a full minute.
  @Test
  void ticketIsValidForAMinuteOnAnIdleCluster() throws Exception {
    try (RawClient desktop = servers.as(servers.newUser("alice"), 1)) {
      await().until(() -> !desktop.ok("SESSIONS", "{}").path("sessions").isEmpty());
      // Now the login is in the log, and nothing more is written.
      long first = expiry(desktop);
      ahead.addAndGet(IDLE_MS);
      await().until(() -> expiry(desktop) >= first + IDLE_MS);
    }
  }

  private static long expiry(RawClient client) throws IOException {
    String ticket = client.ok("TICKET", TestServers.PASSWORD_ONLY).path("ticket").asString();
    byte[] fields = Base64.getUrlDecoder().decode(ticket.substring("t1.".length()));
    return ByteBuffer.wrap(fields).getLong(3 * Long.BYTES);
  }

  @Test
  void ticketOfADeletedAccountIsRejected() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient desktop = servers.as(alice, 1);
        RawClient phone = servers.client(2)) {
      String ticket = ticket(desktop);
      desktop.ok("DELETE_ACCOUNT", "{'password':'%s'}".formatted(TestServers.PASSWORD));
      phone.error("BAD_CREDENTIALS", "LOGIN", ticket);
    }
  }

  @Test
  void revokingAllTokensRevokesTickets() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient desktop = servers.as(alice, 1);
        RawClient phone = servers.client(2)) {
      String ticket = ticket(desktop);
      desktop.ok("LOGOUT", "{'all':true}");
      phone.error("BAD_CREDENTIALS", "LOGIN", ticket);
    }
  }

  @Test
  void forgedTicketsLockNobodyOut() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient desktop = servers.as(alice, 1);
        RawClient phone = servers.client(2)) {
      String ticket = ticket(desktop);
      String forged = ticket.substring(0, ticket.length() - 6) + "AAAA'}";
      for (int attempt = 0; attempt < 30; attempt++) {
        phone.error("BAD_CREDENTIALS", "LOGIN", forged);
      }
      RawClient.okPayload(phone.ask("LOGIN", ticket));
      RawClient.okPayload(phone.ask("LOGIN", TestServers.credentials(alice.name())));
    }
  }

  @Test
  void usedTicketsCountAsWrongPasswords() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient desktop = servers.as(alice, 1);
        RawClient thief = servers.client(2)) {
      String ticket = ticket(desktop);
      desktop.ok("LOGIN", ticket);
      for (int attempt = 0; attempt < 5; attempt++) {
        thief.error("BAD_CREDENTIALS", "LOGIN", ticket);
      }
      thief.error("RATE_LIMITED", "LOGIN", ticket);
      thief.error("RATE_LIMITED", "LOGIN", TestServers.credentials(alice.name()));
    }
  }

  @Test
  void manyTicketsHideNoSessionFromItsRevocation() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient stolen = servers.client(1);
        RawClient first = servers.client(2);
        RawClient owner = servers.client(3)) {
      stolen.ok("LOGIN", TestServers.credentials(alice.name()));
      long root = currentSession(stolen);
      String ticket = ticket(stolen);
      List<String> tokens = new ArrayList<>();
      tokens.add(first.ok("LOGIN", ticket).path("token").asString());
      for (int i = 0; i < 70; i++) {
        try (RawClient other = servers.client(1)) {
          tokens.add(other.ok("LOGIN", ticket(stolen)).path("token").asString());
        }
      }
      await().until(() -> RawClient.isError(first.ask("SESSIONS", "{}")));
      first.error("BAD_CREDENTIALS", "LOGIN", ticket);

      owner.ok("LOGIN", TestServers.credentials(alice.name()));
      owner.ok("SET_PROFILE", "{'name':'A'}"); // Server 3 has now applied all of the above.
      owner.ok("END_SESSION", "{'session':%d}".formatted(root));
      for (String token : tokens) {
        owner.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(token));
      }
    }
  }
}

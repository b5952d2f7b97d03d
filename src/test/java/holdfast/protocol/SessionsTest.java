package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests listing and ending the login sessions of an account.
final class SessionsTest {
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
  }

  /// Signs in with the password. Returns the token.
  private static String signIn(RawClient client, TestServers.TestUser user, String program)
      throws IOException {
    client.ok("HELLO", "{'client':'%s'}".formatted(program));
    return client.ok("LOGIN", TestServers.credentials(user.name())).path("token").asString();
  }

  /// Waits for the session of `program`, which reaches the log shortly after the login, and returns
  /// it.
  private static JsonNode session(
      RawClient client, String request, String payload, String program) {
    Callable<Optional<JsonNode>> session =
        () ->
            client
                .ok(request, payload)
                .path("sessions")
                .valueStream()
                .filter(each -> each.path("client").asString().equals(program))
                .findFirst();
    return await().until(session, Optional::isPresent).orElseThrow();
  }

  @Test
  void endingOneSessionLeavesTheOthersSignedIn() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient laptop = servers.client(1);
        RawClient phone = servers.client(2)) {
      String laptopToken = signIn(laptop, alice, "laptop/1");
      String phoneToken = signIn(phone, alice, "phone/1");
      assertTrue(session(laptop, "SESSIONS", "{}", "laptop/1").path("current").asBoolean());
      JsonNode lost = session(laptop, "SESSIONS", "{}", "phone/1");
      assertFalse(lost.has("current"));
      String end = "{'session':%d}".formatted(lost.path("session").asLong());
      laptop.ok("END_SESSION", end);
      laptop.ok("END_SESSION", end);
      assertTrue(phone.push().toString().contains("this session was ended"));
      phone.error("NOT_LOGGED_IN", "SESSIONS", "{}");
      for (int server = 1; server <= 3; server++) {
        try (RawClient client = servers.client(server)) {
          client.ok("LOGIN", "{'token':'%s'}".formatted(laptopToken));
          client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(phoneToken));
        }
      }
      phone.ok("LOGIN", TestServers.credentials(alice.name()));
    }
  }

  @Test
  void scriptThatKeepsSigningInEndsItsOwnOldestSessionAndNotThePhones() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient phone = servers.client(2);
        RawClient first = servers.client(3);
        RawClient script = servers.client(1)) {
      signIn(phone, alice, "phone/1");
      String oldest = signIn(first, alice, "script/1");
      session(phone, "SESSIONS", "{}", "script/1");
      for (int run = 0; run < 130; run++) {
        signIn(script, alice, "script/1");
      }
      assertTrue(first.push().toString().contains("this session was ended"));
      first.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(oldest));
      assertTrue(session(phone, "SESSIONS", "{}", "phone/1").path("current").asBoolean());
    }
  }

  /// The OK of `ack` primary has no `index`, and a failover could undo the revocation.
  @Test
  void endingASessionWaitsForAMajorityEvenWithAckPrimary() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient laptop = servers.client(1);
        RawClient phone = servers.client(2)) {
      signIn(laptop, alice, "laptop/8");
      signIn(phone, alice, "phone/8");
      long lost = session(laptop, "SESSIONS", "{}", "phone/8").path("session").asLong();
      String primary = "'ack':'primary'";
      assertTrue(laptop.ok("END_SESSION", "{'session':%d}".formatted(lost), primary).has("index"));
      assertTrue(laptop.ok("LOGOUT", "{'end':true}", primary).has("index"));
    }
  }

  @Test
  void readsThatAClientDelaysDoNotOutliveItsSession() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    String conversation = "{'conversation':'@%s'}".formatted(alice.name());
    String send = "{'to':'@" + alice.name() + "','text':'%s'}";
    try (RawClient laptop = servers.client(1);
        RawClient thief = RawClient.connect(servers.port(1), 4 << 10)) {
      signIn(laptop, alice, "laptop/7");
      for (int i = 0; i < 50; i++) {
        laptop.ok("SEND", send.formatted("x".repeat(4_000)));
      }
      signIn(thief, alice, "thief/7");
      long stolen = session(laptop, "SESSIONS", "{}", "thief/7").path("session").asLong();
      // The responses exceed the socket's buffers, so the later reads wait for the thief.
      List<String> ids = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        ids.add(thief.send("HISTORY", conversation));
      }
      laptop.ok("END_SESSION", "{'session':%d}".formatted(stolen));
      laptop.ok("SEND", send.formatted("after the revocation"));
      for (String id : ids) {
        assertFalse(thief.reply(id).toString().contains("after the revocation"));
      }
    }
  }

  @Test
  void writesPipelinedAroundAPasswordChangeSucceed() throws Exception {
    for (int server = 1; server <= 3; server++) {
      TestServers.TestUser alice = servers.newUser("alice");
      String note = "{'to':'@%s','text':'note'}".formatted(alice.name());
      String change = "{'old':'%s','new':'a new password'}".formatted(TestServers.PASSWORD);
      try (RawClient script = servers.as(alice, server)) {
        for (String id :
            List.of(
                script.send("SEND", note),
                script.send("SET_PASSWORD", change),
                script.send("SEND", note))) {
          RawClient.okPayload(script.reply(id));
        }
      }
    }
  }

  @Test
  void readsThatPrecedeALogoutSucceed() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient script = servers.as(alice, 1)) {
      List<String> ids = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        ids.add(script.send("CONVERSATIONS", "{}", "'read':'linearizable'"));
      }
      ids.add(script.send("LOGOUT", "{}"));
      for (String id : ids) {
        RawClient.okPayload(script.reply(id));
      }
    }
  }

  @Test
  void anotherAccountsSessionCannotBeEnded() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    TestServers.TestUser eve = servers.newUser("eve");
    try (RawClient client = servers.client(1);
        RawClient attacker = servers.as(eve, 1)) {
      signIn(client, alice, "laptop/2");
      long id = session(client, "SESSIONS", "{}", "laptop/2").path("session").asLong();
      attacker.error("BAD_REQUEST", "END_SESSION", "{'session':%d}".formatted(id));
      client.ok("PREFERENCES", "{}");
    }
  }

  @Test
  void passwordChangeEndsAllOtherSessions() throws Exception {
    TestServers.TestUser alice = servers.newUser("alice");
    try (RawClient here = servers.client(1);
        RawClient there = servers.client(2)) {
      signIn(here, alice, "here/3");
      signIn(there, alice, "there/3");
      session(here, "SESSIONS", "{}", "there/3");
      String change = "{'old':'%s','new':'battery staple'}".formatted(TestServers.PASSWORD);
      String token = here.ok("SET_PASSWORD", change).path("token").asString();
      JsonNode left = session(here, "SESSIONS", "{}", "here/3");
      assertTrue(left.path("current").asBoolean());
      assertEquals(1, here.ok("SESSIONS", "{}").path("sessions").size());
      try (RawClient again = servers.client(3)) {
        again.ok("LOGIN", "{'token':'%s'}".formatted(token));
        assertEquals(
            left.path("session"), session(again, "SESSIONS", "{}", "here/3").path("session"));
      }
    }
  }

  @Test
  void operatorCanListAndEndSessions() throws Exception {
    TestServers.TestUser bob = servers.newUser("bob");
    String name = "'username':'%s'".formatted(bob.name());
    try (RawClient client = servers.client(1);
        RawClient operator = servers.operator(2)) {
      signIn(client, bob, "laptop/4");
      JsonNode found = session(operator, "ACCOUNT_SESSIONS", "{" + name + "}", "laptop/4");
      operator.ok(
          "END_ACCOUNT_SESSION",
          "{%s,'session':%d}".formatted(name, found.path("session").asLong()));
      assertTrue(client.push().toString().contains("this session was ended"));
    }
  }
}

package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests the rate limit on password guesses, and the validity of tokens over time and after a
/// change of the secret.
final class PasswordGuessingTest {
  private static final String SECRET = "cluster.secret=0123456789abcdef";

  @TempDir Path tempDir;

  private static String login(String name, String password) {
    return "{'username':'%s','password':'%s'}".formatted(name, password);
  }

  private static int count(List<JsonNode> replies, String code) {
    return (int) replies.stream().filter(reply -> reply.toString().contains(code)).count();
  }

  @Test
  void concurrentGuessesAreCountedBeforeTheyAreVerified() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      List<RawClient> attackers = new ArrayList<>();
      List<JsonNode> replies = new ArrayList<>();
      try {
        for (int i = 0; i < 20; i++) {
          attackers.add(servers.client(1));
        }
        List<String> ids = new ArrayList<>();
        for (RawClient attacker : attackers) {
          ids.add(attacker.send("LOGIN", login(alice.name(), "wrong horse")));
        }
        for (int i = 0; i < ids.size(); i++) {
          replies.add(attackers.get(i).reply(ids.get(i)));
        }
      } finally {
        for (RawClient attacker : attackers) {
          attacker.close();
        }
      }
      assertEquals(5, count(replies, "BAD_CREDENTIALS"), replies::toString);
      assertEquals(15, count(replies, "RATE_LIMITED"), replies::toString);
    }
  }

  @Test
  void unknownUsernameIsRateLimitedLikeAnExistingOne() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1);
        RawClient client = servers.client(1)) {
      client.error("USERNAME_TAKEN", "REGISTER", TestServers.credentials("holdfast"));
      for (int i = 0; i < 5; i++) {
        client.error("BAD_CREDENTIALS", "LOGIN", login("nobody-at-all", "wrong horse"));
      }
      client.error("RATE_LIMITED", "LOGIN", login("nobody-at-all", "wrong horse"));
      client.error(
          "RATE_LIMITED",
          "SET_PASSWORD",
          "{'username':'nobody-at-all','old':'wrong horse','new':'correct horse'}");
    }
  }

  @Test
  void duplicateRegisterCountsAsPasswordGuess() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1);
        RawClient client = servers.client(1)) {
      String register =
          "{'type':'REGISTER','id':'%d','request_id':'r-1','payload':{'username':'alice','password':'%s'}}";
      client.frame(register.formatted(0, TestServers.PASSWORD));
      RawClient.okPayload(client.reply("0"));
      List<JsonNode> replies = new ArrayList<>();
      for (int i = 1; i <= 8; i++) {
        client.frame(register.formatted(i, "wrong horse " + i));
        replies.add(client.reply(Integer.toString(i)));
      }
      assertEquals(5, count(replies, "USERNAME_TAKEN"), replies::toString);
      assertEquals(3, count(replies, "RATE_LIMITED"), replies::toString);
    }
  }

  @Test
  void changingTheSecretInvalidatesAllTokens() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    String token;
    TestServers.TestUser alice;
    try (TestServers servers = TestServers.startAt(tempDir, ports, SECRET)) {
      alice = servers.newUser("alice");
      token = "{'token':'%s'}".formatted(alice.token());
      expectOk(servers, token);
    }
    try (TestServers servers = TestServers.startAt(tempDir, ports, SECRET)) {
      expectOk(servers, token);
    }
    try (TestServers servers = TestServers.startAt(tempDir, ports, SECRET + "0");
        RawClient client = servers.client(1)) {
      client.error("BAD_CREDENTIALS", "LOGIN", token);
      JsonNode in = client.ok("LOGIN", login(alice.name(), TestServers.PASSWORD));
      assertTrue(in.path("token").asString().startsWith("h1."));
    }
  }

  /// Connects from a distinct source address. All of 127.0.0.0/8 is loopback.
  private static RawClient from(int address, TestServers servers) throws IOException {
    return RawClient.connectFrom("127.0.0." + address, servers.port(1));
  }

  @Test
  void attackersCannotLockOutAKnownAddressAfterARestart() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    TestServers.TestUser alice;
    try (TestServers servers = TestServers.startAt(tempDir, ports)) {
      alice = servers.newUser("alice");
      try (RawClient home = from(2, servers)) {
        home.ok("LOGIN", login(alice.name(), TestServers.PASSWORD));
      }
      Path known = servers.config().directory(new ServerId(1)).resolve("known-addresses");
      await().until(() -> Files.exists(known));
    }
    try (TestServers servers = TestServers.startAt(tempDir, ports)) {
      for (int address = 3; address < 8; address++) {
        try (RawClient attacker = from(address, servers)) {
          for (int i = 0; i < 5; i++) {
            attacker.ask("LOGIN", login(alice.name(), "wrong horse"));
          }
        }
      }
      try (RawClient unknownAddress = from(8, servers);
          RawClient home = from(2, servers)) {
        unknownAddress.error("RATE_LIMITED", "LOGIN", login(alice.name(), TestServers.PASSWORD));
        home.ok("LOGIN", login(alice.name(), TestServers.PASSWORD));
      }
    }
  }

  @Test
  void usingATokenDoesNotExtendItsLifetime() throws Exception {
    AtomicLong ahead = new AtomicLong();
    InstantSource clock = () -> Instant.now().plusMillis(ahead.get());
    try (TestServers servers = TestServers.startWithClocks(tempDir, List.of(clock))) {
      TestServers.TestUser alice = servers.newUser("alice");
      String token = alice.token();
      try (RawClient writer = servers.as(alice, 1)) {
        for (int days : new int[] {60, 120, 179}) {
          advanceClock(writer, alice.name(), ahead, clock, days);
          try (RawClient client = servers.client(1)) {
            token = client.ok("LOGIN", "{'token':'%s'}".formatted(token)).path("token").asString();
          }
        }
        advanceClock(writer, alice.name(), ahead, clock, 181);
        try (RawClient client = servers.client(1)) {
          String login = "{'token':'%s'}".formatted(token);
          // The server refreshes its view of the cluster time only periodically.
          JsonNode reply = await().until(() -> client.ask("LOGIN", login), RawClient::isError);
          RawClient.errorPayload("BAD_CREDENTIALS", reply);
        }
      }
    }
  }

  /// Advances the clock, and writes until the cluster time has caught up.
  private static void advanceClock(
      RawClient writer, String name, AtomicLong ahead, InstantSource clock, int days)
      throws IOException {
    ahead.set(Duration.ofDays(days).toMillis());
    long now = clock.millis();
    String send = "{'to':'@%s','text':'x'}".formatted(name);
    await().until(() -> writer.ok("SEND", send).path("time").asLong() >= now);
  }

  private static void expectOk(TestServers servers, String login) throws IOException {
    try (RawClient client = servers.client(1)) {
      client.ok("LOGIN", login);
    }
  }
}

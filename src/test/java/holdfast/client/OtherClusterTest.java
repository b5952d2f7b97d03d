package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.util.Backoff;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A restored backup runs at an address that the client knows.
final class OtherClusterTest extends ClientFixture {
  /// The client waits for its own cluster for longer than any test runs.
  private static final ClientTimeouts LONG_GRACE =
      new ClientTimeouts(
          LONG_TIMEOUTS.pingAfter(),
          LONG_TIMEOUTS.pingTimeout(),
          LONG_TIMEOUTS.helloTimeout(),
          LONG_TIMEOUTS.idlePing(),
          LONG_TIMEOUTS.responseTimeout(),
          LONG_TIMEOUTS.connectTimeout(),
          LONG_TIMEOUTS.stagger(),
          LONG_TIMEOUTS.grace(),
          new Backoff(Duration.ofMillis(10), Duration.ofMinutes(1)),
          LONG_TIMEOUTS.stableAfter(),
          LONG_TIMEOUTS.searchNotice(),
          LONG_TIMEOUTS.requestTimeout());

  @TempDir Path state;
  private final FakeCluster restored = new FakeCluster("f".repeat(32));
  private final FakeServer spare = restored.server("9");

  @BeforeEach
  void signInOnce() {
    restored.account("alice", "correct horse");
    try (ChatClient client = ChatClient.open(settings(LONG_TIMEOUTS, first))) {
      get(client.login("alice", "correct horse"));
    }
  }

  @AfterEach
  void stopRestored() {
    restored.close();
  }

  private ClientSettings settings(ClientTimeouts timeouts, FakeServer... servers) {
    List<HostPort> addresses = Stream.of(servers).map(FakeServer::address).toList();
    return new ClientSettings(addresses, "test", timeouts).savingServersIn(state);
  }

  /// Makes the servers of the client's cluster respond only after the restored one has.
  private void respondAfterSpare() {
    CompletableFuture<Void> responded = new CompletableFuture<>();
    spare.script((peer, request) -> {
      peer.respond(request);
      responded.complete(null);
      return true;
    });
    for (FakeServer server : List.of(first, second)) {
      server.script((peer, request) -> {
        var _ = responded.thenRun(() -> peer.respond(request));
        return true;
      });
    }
  }

  @Test
  void clusterOfTheLastSignInIsPreferredAtTheStartAndInAFailover() {
    respondAfterSpare();
    try (ChatClient client = ChatClient.open(settings(LONG_GRACE, spare, first), recorded)) {
      get(client.login("alice", "correct horse"));
      get(client.send("#plans", "one"));
      respondAfterSpare();
      List.of(first, second).forEach(FakeServer::dropAll);
      get(client.send("#plans", "two"));
    }
    assertEquals(List.of("one", "two"), cluster.texts());
    assertEquals(List.of(), spare.all(ClientRequest.Login.class));
  }

  @Test
  void clientWaitsForAnElectionInItsCluster() {
    List.of(first, second).forEach(FakeServer::knowsNoPrimary);
    respondAfterSpare();
    try (ChatClient client = ChatClient.open(settings(LONG_GRACE, spare, first), recorded)) {
      second.next(ClientRequest.Hello.class);
      second.hasPrimary(true);
      get(client.login("alice", "correct horse"));
    }
    assertEquals(List.of(), spare.all(ClientRequest.Login.class));
  }

  @Test
  void otherClusterIsUsedOnlyOnRequestAndIsThenPreferred() {
    first.knowsNoPrimary();
    second.kill();
    respondAfterSpare();
    try (ChatClient client = ChatClient.open(settings(LONG_TIMEOUTS, spare, first), recorded)) {
      assertEquals(
          new Notice.OtherCluster(spare.member(), false), recorded.next(Notice.OtherCluster.class));
      get(client.login("alice", "correct horse"));
      assertEquals(List.of(), spare.all(ClientRequest.Login.class));
      assertTrue(client.switchCluster());
      get(client.send("#plans", "one"));
    }
    assertEquals(List.of("one"), restored.texts());
    first.hasPrimary(true);
    try (ChatClient client = ChatClient.open(settings(LONG_GRACE, spare, first))) {
      get(client.login("alice", "correct horse"));
      assertEquals(spare.member(), client.server().orElseThrow());
    }
  }

  @Test
  void messageWaitsForItsOwnCluster() {
    try (ChatClient client = ChatClient.open(settings(LONG_TIMEOUTS, spare, first), recorded)) {
      get(client.login("alice", "correct horse"));
      List.of(first, second).forEach(server -> server.hasPrimary(false));
      var sent = client.send("#plans", "one");
      recorded.next(Notice.OtherCluster.class);
      List.of(first, second).forEach(server -> server.hasPrimary(true));
      get(sent);
      Awaitility.await().until(() -> client.availability() == Availability.AVAILABLE);
      assertFalse(client.switchCluster());
    }
    assertEquals(List.of("one"), cluster.texts());
    assertEquals(List.of(), spare.all(ClientRequest.Login.class));
  }

  @Test
  void copyAtMostAddressesReplacesTheClusterOnlyOnceThatHasStopped() {
    FakeServer secondSpare = restored.server("8");
    List.of(spare, secondSpare).forEach(FakeServer::mute);
    try (ChatClient client =
        ChatClient.open(settings(LONG_TIMEOUTS, spare, secondSpare, first), recorded)) {
      get(client.login("alice", "correct horse"));
      List.of(spare, secondSpare).forEach(server -> server.hasPrimary(true));
      List.of(first, second).forEach(server -> server.hasPrimary(false));
      var _ = client.send("#plans", "one");
      assertFalse(recorded.next(Notice.OtherCluster.class).hasReplaced());
      // The client dials again only after it has handled the previous response.
      for (FakeServer server : List.of(spare, secondSpare)) {
        server.all(ClientRequest.Hello.class);
        for (int i = 0; i < 3; i++) {
          server.next(ClientRequest.Hello.class);
        }
      }
      assertEquals(1, recorded.count(Notice.OtherCluster.class));
      List.of(first, second).forEach(FakeServer::kill);
      assertTrue(recorded.next(Notice.OtherCluster.class).hasReplaced());
    }
  }

  @Test
  void signInAtTheCopysOwnAddressDoesNotChangeThePreference() {
    for (ClientSettings some :
        List.of(settings(LONG_TIMEOUTS, first, second), settings(LONG_TIMEOUTS, spare))) {
      try (ChatClient client = ChatClient.open(some)) {
        get(client.login("alice", "correct horse"));
      }
    }
    try (ChatClient client = ChatClient.open(settings(LONG_GRACE, spare, first, second))) {
      get(client.login("alice", "correct horse"));
      get(client.send("#plans", "one"));
    }
    assertEquals(List.of("one"), cluster.texts());
  }
}

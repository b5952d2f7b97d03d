package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.api.TestPayloads;
import holdfast.transport.tls.KnownClusters;
import holdfast.transport.tls.ServerTrust;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailoverTest extends ClientFixture {
  private static final FakeServer.Script SWALLOW_WRITES =
      (_, request) -> request instanceof ClientRequest.Send;

  private static List<String> ids(FakeServer server, int count) {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(server.next(ClientRequest.Send.class).header().requestId().orElseThrow());
    }
    return ids;
  }

  private static List<CompletableFuture<OkPayload.Sent>> sendAll(
      ChatClient client, String... texts) {
    List<CompletableFuture<OkPayload.Sent>> replies = new ArrayList<>();
    for (String text : texts) {
      replies.add(client.send("#team", text));
    }
    return replies;
  }

  @Test
  void writesInFlightAreRetriedInOrderWithSameIds() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script(SWALLOW_WRITES);
    List<CompletableFuture<OkPayload.Sent>> replies = sendAll(client, "a", "b", "c");
    List<String> before = ids(first, 3);
    first.kill();
    recorded.next(Notice.Lost.class);
    replies.addAll(sendAll(client, "d"));
    replies.forEach(ClientFixture::get);
    assertEquals(before, ids(second, 3));
    assertEquals(List.of("a", "b", "c", "d"), cluster.texts());
    Notice.FailedOver over = recorded.next(Notice.FailedOver.class);
    assertEquals("1", over.from().serverId());
    assertEquals("2", over.to().serverId());
    assertEquals(3, over.retried());
    assertEquals(0, over.unknown());
  }

  @Test
  void rejectionOfPlainTextIsReported() {
    first.script((peer, request) -> {
      peer.fail(request, ErrorCode.TLS_REQUIRED);
      return true;
    });
    ClientSettings settings =
        new ClientSettings(List.of(first.address()), "test", LONG_TIMEOUTS)
            .trusting(ServerTrust.unencrypted());
    try (ChatClient client = ChatClient.open(settings, recorded)) {
      assertFalse(client.login("alice", "correct horse").isDone());
      assertEquals("as the test says", recorded.next(Notice.Untrusted.class).why());
    }
  }

  @Test
  void writeWithLostResponseTakesEffectOnce() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send send) {
        cluster.take(send, peer.account());
        first.kill();
        return true;
      }
      return false;
    });
    OkPayload.Sent sent = get(client.send("#team", "once"));
    assertEquals(1, sent.seq());
    get(client.send("#team", "twice"));
    assertEquals(List.of("once", "twice"), cluster.texts());
    assertEquals(List.of("once", "twice"), recorded.texts(2));
    assertFalse(recorded.hasMoreEvents());
  }

  /// Later writes must still succeed. A server rejects them until the failed write is retried, so
  /// the client has to switch servers.
  @Test
  void cancelledWriteIsNotRetried() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script(SWALLOW_WRITES);
    RequestHeader header = RequestHeader.of("console-1", Optional.of("i2.3fa9c012.5"));
    CompletableFuture<OkPayload.Sent> one =
        client.ask(
            new ClientRequest.Send(header, "#team", "one", Optional.empty()), OkPayload.Sent.class);
    assertEquals(
        "i2.3fa9c012.5", first.next(ClientRequest.Send.class).header().since().orElseThrow());
    // Otherwise a new connection to the first server could win the search.
    first.stopAccepting();
    one.cancel(false);
    get(client.send("#team", "two"));
    assertEquals("two", second.next(ClientRequest.Send.class).text());
  }

  @Test
  void cancelledWriteDoesNotCountAsUnknown() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script(SWALLOW_WRITES);
    second.script(SWALLOW_WRITES);
    CompletableFuture<OkPayload.Sent> reply = client.send("#team", "a slip");
    first.next(ClientRequest.Send.class);
    first.kill();
    second.next(ClientRequest.Send.class);
    reply.cancel(false);
    assertEquals(0, recorded.next(Notice.FailedOver.class).unknown());
  }

  @Test
  void laterClientTriesTheServersThatAnEarlierOneLearned(@TempDir Path state) {
    ClientSettings settings =
        new ClientSettings(List.of(first.address()), "test", LONG_TIMEOUTS).savingServersIn(state);
    for (String expected : List.of("1", "2")) {
      try (var _ = ChatClient.open(settings, recorded)) {
        assertEquals(expected, recorded.next(Notice.Connected.class).server().serverId());
      }
      first.kill();
    }
  }

  @Test
  void savedRemoteServerIsTriedOnlyWithAPinnedKey(@TempDir Path state) throws Exception {
    Path saved = Files.writeString(state.resolve("saved"), "192.0.2.2:8091");
    Path pins = state.resolve("pins");
    ServerTrust trust = ServerTrust.pinned(new KnownClusters(pins), List.of("192.0.2.1:8091"));
    KnownServers known = new KnownServers(List.of(), LONG_TIMEOUTS, new Random(1), 0);
    known.restore(saved, trust, 0);
    assertEquals(0, known.due(Long.MAX_VALUE).size());
    Files.writeString(pins, "192.0.2.1:8091 SHA256:key");
    known.restore(saved, trust, 0);
    assertEquals(1, known.due(Long.MAX_VALUE).size());
  }

  @Test
  void eventsResumeAfterFailover() {
    alice(LONG_TIMEOUTS);
    cluster.add("#team", "bob", "one", Optional.empty());
    assertEquals(List.of("one"), recorded.texts(1));
    first.kill();
    cluster.add("#team", "bob", "two", Optional.empty());
    recorded.next(Notice.FailedOver.class);
    cluster.add("#team", "bob", "three", Optional.empty());
    assertEquals(List.of("two", "three"), recorded.texts(2));
    ClientRequest.Login login = second.next(ClientRequest.Login.class);
    assertTrue(login.token().isPresent());
    assertTrue(login.cursor().isPresent());
  }

  @Test
  void silentServerIsReplaced() {
    ChatClient client = alice(SHORT_TIMEOUTS);
    first.mute();
    OkPayload.Sent sent = get(client.send("#team", "hello?"));
    assertEquals(1, sent.seq());
    first.next(ClientRequest.Ping.class);
    assertEquals("2", recorded.next(Notice.FailedOver.class).to().serverId());
    assertTrue(first.peers().isEmpty(), "the silent connection is still open");
  }

  @Test
  void silentServerIsDetectedOnIdleConnection() {
    ClientTimeouts idleTimeouts =
        new ClientTimeouts(
            SHORT_TIMEOUTS.pingAfter(),
            SHORT_TIMEOUTS.pingTimeout(),
            SHORT_TIMEOUTS.helloTimeout(),
            Duration.ofMillis(100),
            SHORT_TIMEOUTS.responseTimeout(),
            SHORT_TIMEOUTS.connectTimeout(),
            SHORT_TIMEOUTS.stagger(),
            SHORT_TIMEOUTS.grace(),
            SHORT_TIMEOUTS.backoff(),
            SHORT_TIMEOUTS.stableAfter(),
            SHORT_TIMEOUTS.searchNotice(),
            SHORT_TIMEOUTS.requestTimeout());
    alice(idleTimeouts);
    first.next(ClientRequest.Ping.class);
    first.mute();
    assertEquals("2", recorded.next(Notice.FailedOver.class).to().serverId());
  }

  @Test
  void serverWithoutHelloDoesNotDelaySearch() {
    first.mute();
    ChatClient client =
        ChatClient.open(
            new ClientSettings(List.of(first.address(), second.address()), "test", SHORT_TIMEOUTS),
            recorded);
    try (client) {
      assertEquals("2", recorded.next(Notice.Connected.class).server().serverId());
    }
  }

  /// The server has a latency of 350 ms each way. The client must connect, and must not consider it
  /// dead on every message. A second PING is sent before the response to the first one arrives.
  @Tag("slow")
  @Test
  void distantServerIsKept() {
    Executor distance = CompletableFuture.delayedExecutor(700, TimeUnit.MILLISECONDS);
    first.script((peer, request) -> {
      distance.execute(() -> peer.respond(request));
      return true;
    });
    ChatClient client = alice(ClientTimeouts.STANDARD);
    for (int i = 0; i < 4; i++) {
      get(client.send("#team", "from afar"));
    }
    assertEquals(0, recorded.count(Notice.Lost.class));
    assertEquals(0, recorded.count(Notice.FailedOver.class));
  }

  @Test
  void slowServerThatRespondsToPingIsKept() {
    ChatClient client = alice(SHORT_TIMEOUTS);
    AtomicInteger pings = new AtomicInteger();
    List<ClientRequest> waiting = new ArrayList<>();
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send) {
        waiting.add(request);
        return true;
      }
      if (request instanceof ClientRequest.Ping && pings.incrementAndGet() == 3) {
        waiting.forEach(peer::respond);
      }
      return false;
    });
    get(client.send("#team", "patience"));
    assertEquals(0, recorded.count(Notice.Lost.class));
  }

  @Test
  void silentServerThatRecoversFirstIsKept() {
    second.kill();
    ChatClient client = alice(SHORT_TIMEOUTS);
    List<Runnable> delayed = new ArrayList<>();
    AtomicInteger connections = new AtomicInteger();
    first.script((peer, request) -> {
      delayed.add(() -> peer.respond(request));
      if (request instanceof ClientRequest.Hello && connections.incrementAndGet() == 1) {
        first.script((_, _) -> false);
        delayed.forEach(Runnable::run);
      }
      return true;
    });
    get(client.send("#team", "still there"));
    assertEquals(List.of("still there"), cluster.texts());
    assertEquals("1", recorded.next(Notice.FailedOver.class).to().serverId());
  }

  @Test
  void slowLoginDoesNotDelaySearch() {
    FakeServer third = cluster.server("3");
    ChatClient client = alice(SHORT_TIMEOUTS);
    // The server that gets the first LOGIN ignores it, but responds to PING.
    AtomicInteger asked = new AtomicInteger();
    FakeServer.Script lagging =
        (_, request) -> request instanceof ClientRequest.Login && asked.getAndIncrement() == 0;
    second.script(lagging);
    third.script(lagging);
    first.kill();
    get(client.send("#team", "hello"));
    assertEquals(2, asked.get());
  }

  @Test
  void clientLeavesServerWithoutPrimary() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send) {
        peer.fail(request, ErrorCode.NO_PRIMARY);
        return true;
      }
      return false;
    });
    CompletableFuture<OkPayload.Sent> reply = client.send("#team", "anyone?");
    List<String> id = ids(first, 1);
    get(reply);
    assertEquals(id, ids(second, 1));
  }

  @Test
  void shutdownOfServerFailsNoRequest() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send) {
        peer.fail(request, ErrorCode.SHUTTING_DOWN);
        peer.pushError(ErrorCode.SHUTTING_DOWN);
        return true;
      }
      return false;
    });
    sendAll(client, "a", "b", "c").forEach(ClientFixture::get);
    assertEquals(List.of("a", "b", "c"), cluster.texts());
    assertEquals("2", recorded.next(Notice.FailedOver.class).to().serverId());
  }

  @Test
  void serverShuttingDownIsLeftAfterRequestsInFlight() {
    ChatClient client = alice(LONG_TIMEOUTS);
    BlockingQueue<Runnable> open = new LinkedBlockingQueue<>();
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send && open.isEmpty()) {
        open.add(() -> peer.respond(request));
        first.stopAccepting();
        peer.pushError(ErrorCode.SHUTTING_DOWN);
        return true;
      }
      return false;
    });
    CompletableFuture<OkPayload.Sent> early = client.send("#team", "early");
    second.next(ClientRequest.Hello.class);
    CompletableFuture<OkPayload.Sent> late = client.send("#team", "late");
    assertFalse(early.isDone(), "completed without a response");
    open.element().run();
    get(early);
    get(late);
    Notice.FailedOver over = recorded.next(Notice.FailedOver.class);
    assertEquals("2", over.to().serverId());
    assertEquals(0, over.retried());
    assertEquals(
        2,
        first.all(ClientRequest.Send.class).size() + second.all(ClientRequest.Send.class).size());
  }

  @Test
  void serverShuttingDownIsUsedWithoutAlternative() {
    second.kill();
    ChatClient client = alice(LONG_TIMEOUTS);
    first.peers().getFirst().pushError(ErrorCode.SHUTTING_DOWN);
    recorded.next(Notice.Lost.class);
    assertEquals(1, get(client.send("#team", "still here")).seq());
    assertEquals(2, get(client.send("#team", "and again")).seq());
  }

  @Test
  void serverThatKnowsPrimaryIsPreferred() {
    first.knowsNoPrimary();
    ChatClient client =
        ChatClient.open(
            new ClientSettings(
                List.of(first.address(), second.address()),
                "test",
                new ClientTimeouts(
                    LONG_TIMEOUTS.pingAfter(),
                    LONG_TIMEOUTS.pingTimeout(),
                    LONG_TIMEOUTS.helloTimeout(),
                    LONG_TIMEOUTS.idlePing(),
                    LONG_TIMEOUTS.responseTimeout(),
                    LONG_TIMEOUTS.connectTimeout(),
                    LONG_TIMEOUTS.stagger(),
                    Duration.ofSeconds(20),
                    LONG_TIMEOUTS.backoff(),
                    LONG_TIMEOUTS.stableAfter(),
                    LONG_TIMEOUTS.searchNotice(),
                    LONG_TIMEOUTS.requestTimeout())),
            recorded);
    try (client) {
      assertEquals("2", recorded.next(Notice.Connected.class).server().serverId());
    }
  }

  @Test
  void serverOfAnotherClusterIsIgnored() {
    alice(LONG_TIMEOUTS);
    second.script((peer, request) -> {
      if (request instanceof ClientRequest.Hello) {
        peer.ok(
            request,
            TestPayloads.hello(
                1,
                "others",
                "2",
                "PRIMARY",
                1,
                Optional.of("2"),
                List.of(),
                false,
                Optional.empty()));
        return true;
      }
      return false;
    });
    first.dropAll();
    second.next(ClientRequest.Hello.class);
    assertEquals("1", recorded.next(Notice.FailedOver.class).to().serverId());
  }

  @Test
  void serverWithoutPrimaryIsUsedWithoutAlternative() {
    first.knowsNoPrimary();
    second.kill();
    alice(LONG_TIMEOUTS);
    assertEquals(1, first.peers().size());
  }

  @Test
  void readerLeavesServerThatHasLostItsPrimary() {
    alice(LONG_TIMEOUTS);
    losePrimary(first);
    assertEquals("2", recorded.next(Notice.FailedOver.class).to().serverId());
  }

  @Test
  void readerStaysAndKeepsReadingIfNoServerHasAPrimary() {
    ChatClient client = alice(LONG_TIMEOUTS);
    second.knowsNoPrimary();
    losePrimary(first);
    // The second HELLO shows that the client has declined this server once.
    second.next(ClientRequest.Hello.class);
    second.next(ClientRequest.Hello.class);
    get(client.history("#team", 10));
    first.next(ClientRequest.History.class);
    assertEquals(0, recorded.count(Notice.Lost.class));
  }

  private void losePrimary(FakeServer server) {
    server.knowsNoPrimary();
    ServerEvent event =
        new ServerEvent.Cluster(
            Optional.empty(), 3, List.of(first.member(), second.member()), false);
    server.peers().forEach(peer -> peer.push(event));
  }

  @Test
  void readAfterFailoverRequiresIndexOfLastWrite() {
    ChatClient client = alice(LONG_TIMEOUTS);
    String index = get(client.send("#team", "mine")).index();
    get(client.history("#team", 10));
    assertEquals(Optional.empty(), first.next(ClientRequest.History.class).header().minIndex());
    first.kill();
    recorded.next(Notice.FailedOver.class);
    get(client.history("#team", 10));
    assertEquals(Optional.of(index), second.next(ClientRequest.History.class).header().minIndex());
    get(client.send("#team", "here"));
    get(client.history("#team", 10));
    assertEquals(Optional.empty(), second.next(ClientRequest.History.class).header().minIndex());
  }

  @Test
  void requestExpiresWithUnknownOutcome() {
    ChatClient client =
        alice(timing(Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ofMillis(300)));
    first.script(SWALLOW_WRITES);
    second.script(SWALLOW_WRITES);
    ChatException why = failure(client.send("#team", "lost"));
    assertInstanceOf(ChatException.Timeout.class, why);
    assertTrue(why.outcomeUnknown());
  }

  @Test
  void closeFailsPendingRequests() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script(SWALLOW_WRITES);
    CompletableFuture<OkPayload.Sent> reply = client.send("#team", "late");
    first.next(ClientRequest.Send.class);
    client.close();
    assertInstanceOf(ChatException.Timeout.class, failure(reply));
    assertFalse(failure(client.send("#team", "too late")).outcomeUnknown());
  }

  @Test
  void interruptedThreadCanClose() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script(SWALLOW_WRITES);
    CompletableFuture<OkPayload.Sent> reply = client.send("#team", "late");
    first.next(ClientRequest.Send.class);
    Thread.currentThread().interrupt();
    client.close();
    assertTrue(Thread.interrupted());
    assertTrue(failure(reply).getMessage().contains("the client is closed"));
  }

  @Test
  void addressesAreLearnedFromClusterEvents() {
    ChatClient client = alice(LONG_TIMEOUTS);
    FakeServer third = cluster.server("3");
    first
        .peers()
        .getFirst()
        .push(new ServerEvent.Cluster(Optional.of("3"), 4, List.of(third.member()), false));
    get(client.history("#team", 1));
    second.kill();
    first.kill();
    get(client.send("#team", "found"));
    assertEquals("3", recorded.next(Notice.FailedOver.class).to().serverId());
  }
}

package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SessionTest extends ClientFixture {
  @Test
  void failoverLogsInWithToken() {
    alice(LONG_TIMEOUTS);
    first.kill();
    ClientRequest.Login login = second.next(ClientRequest.Login.class);
    assertEquals(Optional.of("h1.alice"), login.token());
    assertEquals(Optional.empty(), login.password());
    recorded.next(Notice.FailedOver.class);
    assertEquals("alice", second.peers().getFirst().account());
  }

  @Test
  void rejectedTokenFallsBackToPassword() {
    alice(LONG_TIMEOUTS);
    cluster.revokeTokens();
    first.kill();
    ClientRequest.Login byPassword =
        second.next(ClientRequest.Login.class, login -> login.password().isPresent());
    assertTrue(byPassword.cursor().isPresent(), "the login must resume the events");
    recorded.next(Notice.FailedOver.class);
    assertEquals(0, recorded.count(Notice.LoggedOut.class));
  }

  @Test
  void unacknowledgedPasswordChangeThatTookEffectIsUsed() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPassword set) {
        cluster.account("alice", set.password());
        cluster.revokeTokens();
        first.kill();
        return true;
      }
      return false;
    });
    second.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPassword set) {
        peer.ok(set, new OkPayload.PasswordSet("h1.alice", "i2.3fa9c012.1", OptionalInt.empty()));
        return true;
      }
      return false;
    });
    OkPayload.PasswordSet set =
        get(
            client.ask(
                new ClientRequest.SetPassword(
                    RequestHeader.PLAIN, Optional.empty(), "correct horse", "battery staple"),
                OkPayload.PasswordSet.class));
    assertEquals("h1.alice", set.token());
    ClientRequest.Login login =
        second.next(ClientRequest.Login.class, byName -> byName.password().isPresent());
    assertEquals(Optional.of("battery staple"), login.password());
    assertEquals(0, recorded.count(Notice.LoggedOut.class));
  }

  @Test
  void unacknowledgedPasswordChangeWithoutEffectKeepsOldPassword() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPassword) {
        cluster.revokeTokens();
        first.kill();
        return true;
      }
      return false;
    });
    second.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPassword set) {
        peer.fail(set, ErrorCode.BAD_CREDENTIALS);
        return true;
      }
      return false;
    });
    assertInstanceOf(
        ChatException.Rejected.class,
        failure(
            client.ask(
                new ClientRequest.SetPassword(
                    RequestHeader.PLAIN, Optional.empty(), "correct horse", "battery staple"),
                OkPayload.PasswordSet.class)));
    assertEquals(0, recorded.count(Notice.LoggedOut.class));
  }

  @Test
  void passwordChangeThatRevokesItsOwnLoginDoesNotSignOut() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPassword set) {
        cluster.account("alice", set.password());
        cluster.revokeTokens();
        first.stopAccepting();
        peer.pushError(ErrorCode.NOT_LOGGED_IN);
      }
      return true;
    });
    get(
        client.ask(
            new ClientRequest.SetPassword(
                RequestHeader.PLAIN, Optional.empty(), "correct horse", "battery staple"),
            OkPayload.Written.class));
    assertTrue(client.token().isPresent());
  }

  @Test
  void deletingAccountLogsOut() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.DeleteAccount delete) {
        peer.ok(delete, new OkPayload.Written("i2.3fa9c012.1", OptionalInt.empty()));
        return true;
      }
      return false;
    });
    get(
        client.ask(
            new ClientRequest.DeleteAccount(RequestHeader.PLAIN, "correct horse"),
            OkPayload.Written.class));
    first.kill();
    recorded.next(Notice.FailedOver.class);
    assertEquals("", second.peers().getFirst().account());
  }

  @Test
  void loginRejectedAfterFailoverIsReported() {
    ChatClient client = alice(LONG_TIMEOUTS);
    cluster.revokeTokens();
    cluster.account("alice", "another password");
    first.kill();
    recorded.next(Notice.LoggedOut.class);
    assertTrue(recorded.next(Notice.FailedOver.class).wasReset());
    get(client.login("alice", "another password"));
    get(client.send("#team", "back"));
    assertEquals(List.of("back"), cluster.texts());
  }

  @Test
  void revokedLoginIsReportedOnce() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      peer.fail(request, ErrorCode.NOT_LOGGED_IN);
      return true;
    });
    first.peers().getFirst().pushError(ErrorCode.NOT_LOGGED_IN);
    ChatException why = failure(client.send("#team", "hello"));
    assertEquals(
        ErrorCode.NOT_LOGGED_IN, assertInstanceOf(ChatException.Rejected.class, why).code());
    assertFalse(why.outcomeUnknown());
    recorded.next(Notice.LoggedOut.class);
    assertEquals(1, recorded.count(Notice.LoggedOut.class));
  }

  @Test
  void failoverAfterLogoutDoesNotLogIn() {
    ChatClient client = alice(LONG_TIMEOUTS);
    get(
        client.ask(
            new ClientRequest.Logout(RequestHeader.PLAIN, false, false), OkPayload.Empty.class));
    first.kill();
    recorded.next(Notice.FailedOver.class);
    assertEquals(List.of(), second.all(ClientRequest.Login.class));
  }

  @Test
  void wrongPasswordFailsWithBadCredentials() {
    ChatClient client = client(LONG_TIMEOUTS);
    ChatException why = failure(client.login("alice", "guess"));
    assertEquals(
        ErrorCode.BAD_CREDENTIALS, assertInstanceOf(ChatException.Rejected.class, why).code());
  }

  @Test
  void requestsAfterLoginWaitForItsResponse() {
    ChatClient client = client(LONG_TIMEOUTS);
    List<ClientRequest> early = new ArrayList<>();
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send && peer.account().isEmpty()) {
        early.add(request);
      }
      return false;
    });
    CompletableFuture<OkPayload.LoggedIn> login = client.login("alice", "correct horse");
    get(client.send("#team", "first words"));
    get(login);
    assertEquals(List.of(), early);
  }

  @Test
  void tooOldCursorIsReportedAsReset() {
    alice(LONG_TIMEOUTS);
    cluster.add("#team", "bob", "seen", Optional.empty());
    recorded.texts(1);
    cluster.expireCursors();
    cluster.atomically(() -> {
      first.kill();
      cluster.add("#team", "bob", "missed", Optional.empty());
    });
    recorded.next(Notice.Reset.class);
    assertTrue(recorded.next(Notice.FailedOver.class).wasReset());
    cluster.add("#team", "bob", "after", Optional.empty());
    assertEquals(List.of("after"), recorded.texts(1));
  }

  @Test
  void duplicateEventIsDeliveredOnce() {
    alice(LONG_TIMEOUTS);
    ServerEvent.Message one = cluster.add("#team", "bob", "one", Optional.empty());
    first.peers().getFirst().push(one);
    cluster.add("#team", "bob", "two", Optional.empty());
    assertEquals(List.of("one", "two"), recorded.texts(2));
    assertFalse(recorded.hasMoreEvents());
  }

  @Test
  void slowConsumerReconnectsAndResumes() {
    alice(LONG_TIMEOUTS);
    cluster.add("#team", "bob", "one", Optional.empty());
    recorded.texts(1);
    first.peers().getFirst().pushError(ErrorCode.SLOW_CONSUMER);
    first.dropAll();
    cluster.add("#team", "bob", "two", Optional.empty());
    recorded.next(Notice.SlowConsumer.class);
    assertEquals(List.of("two"), recorded.texts(1));
  }

  /// The first write of each connection times out. As the protocol requires, later writes fail
  /// until it is retried.
  @Test
  void failedWriteRetriesAllWritesInOrder() {
    ChatClient client = alice(LONG_TIMEOUTS);
    List<String> order = new ArrayList<>();
    first.script(new OrderKeeper(order));
    List<CompletableFuture<OkPayload.Sent>> replies = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      replies.add(client.send("#team", "m" + i));
    }
    replies.forEach(ClientFixture::get);
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      expected.add("m" + i);
    }
    assertEquals(expected, cluster.texts());
    assertEquals(0, recorded.count(Notice.Lost.class));
    assertEquals(expected.getFirst(), order.getFirst());
  }

  /// A server that fails every third new write with TIMEOUT and enforces the protocol's order.
  private static final class OrderKeeper implements FakeServer.Script {
    private final List<String> failedTexts;
    private Optional<String> awaited = Optional.empty();
    private final List<String> failedOnce = new ArrayList<>();
    private int writes;

    OrderKeeper(List<String> failedTexts) {
      this.failedTexts = failedTexts;
    }

    @Override
    public boolean on(FakeServer.Peer peer, ClientRequest request) {
      if (!(request instanceof ClientRequest.Send send)) {
        return false;
      }
      String id = send.header().requestId().orElseThrow();
      if (awaited.isPresent() && !awaited.get().equals(id)) {
        peer.fail(request, ErrorCode.BUSY);
        return true;
      }
      awaited = Optional.empty();
      if (writes++ % 3 == 0 && !failedOnce.contains(id)) {
        failedOnce.add(id);
        failedTexts.add(send.text());
        awaited = Optional.of(id);
        peer.fail(request, ErrorCode.TIMEOUT);
        return true;
      }
      return false;
    }
  }

  @Test
  void everyAttemptOfAWriteCarriesTheSinceOfTheFirst() {
    ChatClient client = alice(LONG_TIMEOUTS);
    String known = IndexToken.text(FakeCluster.ID, 0);
    List<Optional<String>> since = new CopyOnWriteArrayList<>();
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send send) {
        since.add(send.header().since());
        peer.fail(request, since.size() % 3 == 1 ? ErrorCode.TIMEOUT : ErrorCode.FORGOTTEN);
        return true;
      }
      return false;
    });
    assertTrue(failure(client.send("#team", "hello?")).outcomeUnknown());
    assertFalse(failure(client.send("#team", "once")).outcomeUnknown(), "it was sent once only");
    assertEquals(Collections.nCopies(3, Optional.of(known)), since);
  }

  @Test
  void serverThatKeepsRejectingIsReplaced() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send) {
        peer.fail(request, ErrorCode.BUSY);
        return true;
      }
      return false;
    });
    get(client.send("#team", "elsewhere"));
    assertEquals("2", recorded.next(Notice.FailedOver.class).to().serverId());
  }

  @Test
  void rateLimitedRequestIsRetriedAfterTheDelay() {
    ChatClient client = alice(LONG_TIMEOUTS);
    AtomicInteger rejections = new AtomicInteger();
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.History && rejections.getAndIncrement() == 0) {
        peer.fail(request, ErrorCode.RATE_LIMITED, OptionalLong.of(30));
        return true;
      }
      return false;
    });
    get(client.history("#team", 5));
    assertEquals(2, rejections.get());
  }

  @Test
  void rateLimitBeyondTimeoutFailsImmediately() {
    ChatClient client = alice(LONG_TIMEOUTS);
    first.script((peer, request) -> {
      peer.fail(request, ErrorCode.RATE_LIMITED, OptionalLong.of(3_600_000));
      return true;
    });
    ChatException why = failure(client.history("#team", 5));
    assertEquals(
        ErrorCode.RATE_LIMITED, assertInstanceOf(ChatException.Rejected.class, why).code());
  }

  @Test
  void invalidRequestIsRejectedByClient() {
    ChatClient client = alice(LONG_TIMEOUTS);
    ChatException why = failure(client.send("#team", "x".repeat(300_000)));
    assertEquals(ErrorCode.BAD_REQUEST, assertInstanceOf(ChatException.Rejected.class, why).code());
    assertEquals("`text` must have 1 to 8192 characters; it has 300000", why.getMessage());
    get(client.send("#team", "short"));
  }

  @Test
  void callerBlocksAtLimitOfPendingWrites() {
    ChatClient client = alice(LONG_TIMEOUTS);
    List<Runnable> responses = new ArrayList<>();
    first.script((peer, request) -> {
      if (request instanceof ClientRequest.Send) {
        responses.add(() -> peer.respond(request));
        if (responses.size() == 1_000) {
          first.script((_, _) -> false);
          responses.forEach(Runnable::run);
        }
        return true;
      }
      return false;
    });
    List<CompletableFuture<OkPayload.Sent>> replies = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) {
      replies.add(client.send("#team", "m" + i));
      long open = replies.stream().filter(reply -> !reply.isDone()).count();
      assertTrue(open <= ChatClient.WRITES_MAX, open + " in flight");
      if (replies.size() > 2 * ChatClient.WRITES_MAX) {
        replies.removeIf(CompletableFuture::isDone);
      }
    }
    replies.forEach(ClientFixture::get);
    assertEquals(3_000, cluster.texts().size());
    assertEquals("m2999", cluster.texts().getLast());
  }

  @Test
  void failoverResumesAfterLastCursor() {
    alice(LONG_TIMEOUTS);
    cluster.add("#team", "bob", "one", Optional.empty());
    cluster.add("#team", "bob", "two", Optional.empty());
    recorded.texts(2);
    first.kill();
    assertEquals(
        Optional.of(EventCursor.text(FakeCluster.ID, 2, 0)),
        second.next(ClientRequest.Login.class).cursor());
  }
}

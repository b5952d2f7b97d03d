package holdfast.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.session.limits.RateLimits;
import holdfast.transport.budget.ConnectionBudget;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ClientConnectionTest {
  private static final ServerEvent TYPING = new ServerEvent.Typing("@ann", "ann");

  /// A second protocol besides JSON.
  private static final class Plain implements ClientProtocol, SharedEvent.Format {
    private int encoded;
    private boolean isBroken;

    @Override
    public byte[] event(SharedEvent event) {
      return event.encode(this);
    }

    @Override
    public byte[] encode(ServerEvent event) {
      if (isBroken) {
        throw new IllegalStateException("a bug, on purpose");
      }
      encoded++;
      return "event\n".getBytes(UTF_8);
    }

    @Override
    public byte[] notice(Response.Rejected notice) {
      return (notice.code() + "\n").getBytes(UTF_8);
    }
  }

  private final Plain plain = new Plain();
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private final ClientChannel channel = mock(ClientChannel.class);
  private final ClientConnections connections = new ClientConnections(new FlushQueue());

  private final ConnectionBudget budget = new ConnectionBudget(1 << 20, 1 << 20);
  private final ConnectionBudget.Reservation reservation = budget.open("");

  @BeforeEach
  void openChannel() {
    when(channel.memory()).thenReturn(reservation);
    when(channel.lifeCycle()).thenReturn(reservation.lifeCycle());
    when(channel.isClosed()).thenAnswer(_ -> !reservation.lifeCycle().isOpen());
    when(channel.quota()).thenReturn(reservation.quota());
    when(channel.send(any()))
        .thenAnswer(call -> sent.add(new String(call.<byte[]>getArgument(0), UTF_8)));
    when(channel.sendEvent(any())).thenCallRealMethod();
  }

  private ClientConnection connection(ClientProtocol protocol) {
    RateLimits limits = new RateLimits();
    return connections.open(channel, protocol, limits.allowance("here"), _ -> {});
  }

  @Test
  void eventsAreEncodedOncePerFormat() {
    SharedEvent event = new SharedEvent(TYPING);
    connection(plain).push(event);
    connection(JsonEvents.INSTANCE).push(event);
    connection(plain).push(event);
    assertEquals("event\n", sent.getFirst());
    assertTrue(sent.get(1).startsWith("{"), sent.get(1));
    assertEquals("event\n", sent.get(2));
    assertEquals(1, plain.encoded);
  }

  @Test
  void eventsFollowTheResponseToTheWriteThatCausedThem() {
    ClientConnection connection = connection(plain);
    LocalClient client = new LocalClient(connection, _ -> {});
    RequestKey key = new RequestKey(1, Optional.empty(), "a", Digest.of(new byte[0]));
    WriteReply reply = client.track(key, new NoReply(), _ -> {});
    reply.appliedButNotAcked();
    client.push(new SharedEvent(TYPING));

    assertEquals(List.of(), sent);
    connection.pushError(ErrorCode.SHUTTING_DOWN, "connect to another server");
    reply.applied(new Outcome.Done(1), false, OptionalInt.of(3));
    assertEquals(List.of("SHUTTING_DOWN\n", "event\n"), sent);
  }

  /// The replica thread pushes events, and an exception on that thread would stop the server.
  @Test
  void encoderFailureClosesOnlyItsOwnConnection() {
    plain.isBroken = true;
    connection(plain).push(new SharedEvent(TYPING));
    assertEquals(List.of(), sent);
    verify(channel).close();
  }

  @Test
  void responseIsCountedEvenIfNotSent() {
    Responder responder = connection(plain).beginRequest(9, _ -> new byte[0]);
    assertFalse(responder.connection().hasNoOpenRequests());
    responder.ok(new OkPayload.Empty());
    assertTrue(responder.connection().hasNoOpenRequests());
    assertEquals(List.of(), sent);
    assertEquals(1, connections.responseCounts().totals().get("OK"));
  }

  @Test
  void failedRequestIsRejectedAndLaterOnesStillRun() {
    ClientConnection connection = connection(plain);
    begin(connection, 1)
        .runInBackground(() -> {
          throw new NoClassDefFoundError("on purpose");
        });
    Responder next = begin(connection, 1);
    next.run(() -> next.ok(new OkPayload.Empty()));
    await().until(connection::hasNoOpenRequests);
    assertEquals(List.of("Rejected", "Ok"), sent);
  }

  @Test
  void closingReleasesQueuedRequestsAtOnceAndTheRunningOneWhenItEnds() {
    ClientConnection connection = connection(plain);
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    Responder running = begin(connection, 10_000);
    running.runInBackground(() -> {
      started.complete(null);
      released.join();
      running.ok(new OkPayload.Empty());
    });
    started.join();
    begin(connection, 200_000).runInBackground(() -> sent.add("ran after the close"));
    assertTrue(budget.used() > 400_000);

    reservation.close();
    assertTrue(budget.used() > 10_000 && budget.used() < 100_000, "used " + budget.used());
    assertTrue(connections.isEmpty());

    released.complete(null);
    await().until(() -> budget.used() == 0);
    assertEquals(List.of(), sent);
  }

  private static Responder begin(ClientConnection connection, int bytes) {
    return connection.beginRequest(
        bytes, response -> response.getClass().getSimpleName().getBytes(UTF_8));
  }

  private static final class NoReply implements WriteReply {
    @Override
    public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {}

    @Override
    public void accepted() {}

    @Override
    public void failed(RequestRejectedException rejection) {}
  }
}

package holdfast.session;

import static java.nio.charset.StandardCharsets.UTF_8;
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
import holdfast.chat.model.Outcome;
import holdfast.session.limits.RateLimits;
import holdfast.transport.budget.ConnectionBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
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
  private final List<String> sent = new ArrayList<>();
  private final ClientChannel channel = mock(ClientChannel.class);
  private final ResultCounts responseCounts = new ResultCounts();

  @BeforeEach
  void openChannel() {
    when(channel.memory()).thenReturn(new ConnectionBudget(1 << 20, 1 << 20).open(""));
    when(channel.send(any()))
        .thenAnswer(call -> sent.add(new String(call.<byte[]>getArgument(0), UTF_8)));
  }

  private ClientConnection connection(ClientProtocol protocol) {
    RateLimits limits = new RateLimits();
    return new ClientConnection(
        1, channel, protocol, limits.allowance("here"), new FlushQueue(), responseCounts);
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
    WriteReply reply = new NoReply();
    connection.holdEvents(reply);
    connection.push(new SharedEvent(TYPING));
    assertEquals(List.of(), sent);
    connection.pushError(ErrorCode.SHUTTING_DOWN, "connect to another server");
    connection.releaseEvents(reply);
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
    assertEquals(1, responseCounts.totals().get("OK"));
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

package holdfast.gateway.irc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/// Tests the task thread of an IRC client whose session never responds.
class IrcClientTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final AtomicLong memory = new AtomicLong();
  private final ConnectionBudget.Reservation reservation =
      new ConnectionBudget(1 << 20, 1 << 20).open("");
  private final CompletableFuture<Thread> requester = new CompletableFuture<>();

  private final ClientChannel.Memory account =
      fake(ClientChannel.Memory.class, (_, arguments) -> memory.addAndGet((Long) arguments[0]));

  private final IrcClient client =
      new IrcClient(
          fake(ChatSession.class, (_, _) -> requester.complete(Thread.currentThread())),
          fake(
              ClientChannel.class,
              (method, _) ->
                  switch (method) {
                    case "memory" -> account;
                    case "lifeCycle" -> reservation.lifeCycle();
                    case "quota" -> reservation.quota();
                    case "close" -> {
                      reservation.close();
                      yield true;
                    }
                    case "isClosed", "flush" -> isClosed();

                    default -> throw new AssertionError(method);
                  }),
          IrcConnection.Shared.of("holdfast", "1", TIMEOUT));

  private static <T> T fake(Class<T> type, BiFunction<String, Object[], Object> calls) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> calls.apply(method.getName(), arguments)));
  }

  private boolean isClosed() {
    return !reservation.lifeCycle().isOpen();
  }

  private void ask() {
    client.sendUnsolicited(
        0,
        reply -> reply.tryRequest(new ClientRequest.Status(RequestHeader.PLAIN), OkPayload.class));
  }

  @Test
  void tooManyWaitingTasksCloseTheConnectionWhichEndsItsThreadAndFreesItsMemory() throws Exception {
    ask();
    Thread thread = requester.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    await().until(() -> memory.get() > 0);
    for (int i = 0; i < 10_000 && !isClosed(); i++) {
      ask();
    }
    assertTrue(isClosed());

    client.onClosed();

    assertTrue(thread.join(TIMEOUT));
    assertEquals(0, memory.get());
  }
}

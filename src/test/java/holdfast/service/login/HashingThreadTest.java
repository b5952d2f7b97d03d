package holdfast.service.login;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class HashingThreadTest {
  private HashingThread hashing = new HashingThread();
  private final CountDownLatch go = new CountDownLatch(1);
  private final List<String> done = new CopyOnWriteArrayList<>();
  private final List<ErrorCode> refused = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    hashing.close();
  }

  /// A request on its virtual thread.
  private Thread ask(boolean isNew, String origin) {
    return Thread.ofVirtual()
        .start(() -> {
          try {
            if (isNew) {
              hashing.create(origin, () -> done.add(origin));
            } else {
              hashing.check(origin, () -> done.add(origin));
            }
          } catch (RequestRejectedException e) {
            refused.add(e.code());
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  /// Occupies the thread until `go`. Tries again if the turn comes later than a test's short limit.
  private Thread block() {
    return await().until(this::tryToBlock, Optional::isPresent).orElseThrow();
  }

  private Optional<Thread> tryToBlock() {
    CountDownLatch begun = new CountDownLatch(1);
    Thread blocking = block(begun);
    await().until(() -> begun.getCount() == 0 || !blocking.isAlive());
    if (begun.getCount() == 0) {
      return Optional.of(blocking);
    }
    refused.clear();
    return Optional.empty();
  }

  private Thread block(CountDownLatch begun) {
    return Thread.ofVirtual()
        .start(() -> {
          try {
            hashing.check(
                "first",
                () -> {
                  begun.countDown();
                  go.await();
                  return true;
                });
          } catch (RequestRejectedException e) {
            refused.add(e.code());
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private void awaitWaiting(int count) {
    await().until(() -> hashing.waiting() >= count);
  }

  @Test
  void registrationsDelayNoSignIn() throws Exception {
    block();
    for (int i = 0; i < HashingThread.QUEUE_MAX; i++) {
      ask(true, "attacker");
    }
    awaitWaiting(HashingThread.QUEUE_MAX);
    Thread signIn = ask(false, "sign-in");
    awaitWaiting(HashingThread.QUEUE_MAX + 1);
    go.countDown();
    signIn.join();
    assertEquals("sign-in", done.getFirst());
    assertEquals(List.of(), refused);
  }

  @Test
  void aFullQueueRefusesTheAddressThatFillsItOnly() throws Exception {
    block();
    for (int i = 0; i < HashingThread.QUEUE_MAX; i++) {
      ask(false, "attacker");
    }
    awaitWaiting(HashingThread.QUEUE_MAX);
    ask(false, "attacker").join();
    assertEquals(List.of(ErrorCode.RATE_LIMITED), refused);
    Thread home = ask(false, "home");
    await().until(() -> refused.size() >= 2);
    go.countDown();
    home.join();
    assertTrue(done.contains("home"));
    assertEquals(List.of(ErrorCode.RATE_LIMITED, ErrorCode.RATE_LIMITED), refused);
  }

  @Test
  void aPasswordWhoseTurnHasComeIsNotGivenUp() throws Exception {
    hashing.close();
    hashing = new HashingThread(1);
    Thread first = block();
    // Came later, and has waited too long already.
    ask(false, "second").join();
    assertEquals(List.of(ErrorCode.BUSY), refused);
    go.countDown();
    first.join();
    assertEquals(List.of(ErrorCode.BUSY), refused);
  }
}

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
  private final List<ErrorCode> rejected = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    hashing.close();
  }

  /// Starts a request on its own virtual thread.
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
            rejected.add(e.code());
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  /// Occupies the hashing thread until `go` is released. Retries if the task times out in the
  /// queue, which can happen with a test's short timeout.
  private Thread block() {
    return await().until(this::tryToBlock, Optional::isPresent).orElseThrow();
  }

  private Optional<Thread> tryToBlock() {
    CountDownLatch started = new CountDownLatch(1);
    Thread blocking = block(started);
    await().until(() -> started.getCount() == 0 || !blocking.isAlive());
    if (started.getCount() == 0) {
      return Optional.of(blocking);
    }
    rejected.clear();
    return Optional.empty();
  }

  private Thread block(CountDownLatch started) {
    return Thread.ofVirtual()
        .start(() -> {
          try {
            hashing.check(
                "first",
                () -> {
                  started.countDown();
                  go.await();
                  return true;
                });
          } catch (RequestRejectedException e) {
            rejected.add(e.code());
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private void awaitWaiting(int count) {
    await().until(() -> hashing.waiting() >= count);
  }

  @Test
  void registrationsDoNotDelaySignIns() throws Exception {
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
    assertEquals(List.of(), rejected);
  }

  @Test
  void fullQueueRejectsOnlyTheAddressThatFilledIt() throws Exception {
    block();
    for (int i = 0; i < HashingThread.QUEUE_MAX; i++) {
      ask(false, "attacker");
    }
    awaitWaiting(HashingThread.QUEUE_MAX);
    ask(false, "attacker").join();
    assertEquals(List.of(ErrorCode.RATE_LIMITED), rejected);
    Thread home = ask(false, "home");
    await().until(() -> rejected.size() >= 2);
    go.countDown();
    home.join();
    assertTrue(done.contains("home"));
    assertEquals(List.of(ErrorCode.RATE_LIMITED, ErrorCode.RATE_LIMITED), rejected);
  }

  @Test
  void startedTaskOutlivesTheQueueTimeout() throws Exception {
    hashing.close();
    hashing = new HashingThread(1);
    Thread first = block();
    // The second task times out in the queue, so the first one has exceeded that timeout too.
    ask(false, "second").join();
    assertEquals(List.of(ErrorCode.BUSY), rejected);
    go.countDown();
    first.join();
    assertEquals(List.of(ErrorCode.BUSY), rejected);
  }
}

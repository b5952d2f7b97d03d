package holdfast.service.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests in which an attacker guesses alice's password.
final class LoginThrottleTest {
  private static final String HOME = "0a000001";

  @TempDir Path directory;
  private long now = 1;
  private LoginThrottle throttle;

  @BeforeEach
  void start() {
    KnownAddresses known =
        new KnownAddresses(
            directory.resolve("known-addresses"), () -> "key".getBytes(UTF_8), Runnable::run);
    throttle = new LoginThrottle(known, () -> now);
  }

  private void guess(String username, int times, String origin) throws Exception {
    for (int i = 0; i < times; i++) {
      try (LoginThrottle.Attempt attempt = throttle.begin(username, origin)) {
        attempt.failed();
      }
    }
  }

  private void logIn(String username, String origin) throws Exception {
    try (LoginThrottle.Attempt attempt = throttle.begin(username, origin)) {
      attempt.succeeded();
    }
  }

  private void assertRejected(String origin) {
    RequestRejectedException rejected =
        assertThrows(RequestRejectedException.class, () -> throttle.begin("alice", origin));
    assertEquals(ErrorCode.RATE_LIMITED, rejected.code());
  }

  @Test
  void fiveFailuresBlockOnlyTheirOwnAddressForAMinute() throws Exception {
    guess("alice", 5, "attacker");
    assertRejected("attacker");
    logIn("alice", HOME);
    logIn("bob", "attacker");
    now += TimeUnit.SECONDS.toNanos(59);
    assertRejected("attacker");
    now += TimeUnit.SECONDS.toNanos(2);
    logIn("alice", "attacker");
  }

  @Test
  void unknownAddressesShareTwentyFailuresAndTheOwnersAddressStaysOpen() throws Exception {
    logIn("alice", HOME);
    for (int address = 0; address < 4; address++) {
      guess("alice", 5, "attacker " + address);
    }
    assertRejected("attacker 5");
    // That address has its own limit.
    guess("alice", 5, HOME);
    assertRejected(HOME);
  }

  @Test
  void atMostFiveConcurrentGuessesAreChecked() throws Exception {
    AtomicInteger compared = new AtomicInteger();
    CountDownLatch fiveAtOnce = new CountDownLatch(5);
    List<Future<ErrorCode>> results = new ArrayList<>();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 40; i++) {
        results.add(
            clients.submit(() -> {
              try (LoginThrottle.Attempt attempt = throttle.begin("alice", "attacker")) {
                compared.incrementAndGet();
                fiveAtOnce.countDown();
                fiveAtOnce.await();
                attempt.failed();
                return ErrorCode.BAD_CREDENTIALS;
              } catch (RequestRejectedException e) {
                return e.code();
              }
            }));
      }
    }
    assertEquals(5, compared.get());
    long rejected = 0;
    for (Future<ErrorCode> result : results) {
      rejected += result.get() == ErrorCode.RATE_LIMITED ? 1 : 0;
    }
    assertEquals(35, rejected);
  }

  @Test
  void manyConcurrentCorrectPasswordsAllSucceed() throws Exception {
    List<Future<Boolean>> results = new ArrayList<>();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 40; i++) {
        results.add(
            clients.submit(() -> {
              logIn("alice", HOME);
              return true;
            }));
      }
    }
    for (Future<Boolean> result : results) {
      assertTrue(result.get());
    }
  }

  @Test
  void anAttemptWithoutAResultDoesNotCount() throws Exception {
    for (int i = 0; i < 30; i++) {
      throttle.begin("alice", HOME).close();
    }
    logIn("alice", HOME);
  }

  @Test
  void failuresForOtherNamesDoNotEvictACounter() throws Exception {
    guess("alice", 5, "attacker");
    for (int i = 0; i < 32_767; i++) {
      guess("name " + i, 1, "attacker");
    }
    // The throttle's table is full now.
    assertThrows(RequestRejectedException.class, () -> throttle.begin("one more name", "attacker"));
    assertRejected("attacker");
    now += TimeUnit.SECONDS.toNanos(61);
    logIn("one more name", "attacker");
  }

  @Test
  void aFullTableAdmitsKnownAddressesAndStillCountsTheirFailures() throws Exception {
    throttle.addKnownAddress("alice", HOME);
    for (int i = 0; i < 32_768; i++) {
      guess("name " + i, 1, "attacker");
    }
    assertRejected("elsewhere");
    logIn("alice", HOME);
    throttle.beginCode(HOME).close();
    guess("alice", 5, HOME);
    assertRejected(HOME);
  }
}

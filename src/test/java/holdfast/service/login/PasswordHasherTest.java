package holdfast.service.login;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.session.limits.WorkerPool;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Argon2id hashes: their format, their salts, and reference values.
final class PasswordHasherTest {
  private static final String PASSWORD = "correct horse";

  private static final Pattern FORM =
      Pattern.compile("\\$argon2id\\$v=19\\$m=\\d+,t=2,p=1\\$([A-Za-z0-9+/]+)\\$([A-Za-z0-9+/]+)");

  private static final String HERE = "127.0.0.1";

  /// More than the reference values use, and far cheaper than the default.
  private static final int MEMORY_KIB = 512;

  private final PasswordHasher hasher = new PasswordHasher(MEMORY_KIB);

  private final CompletableFuture<Boolean> release = new CompletableFuture<>();

  @AfterEach
  void releaseThread() {
    release.complete(true);
  }

  /// Returns a hasher with room for one task of each kind, whose thread waits for `release`.
  private PasswordHasher blocked(Duration timeout) {
    WorkerPool pool = new WorkerPool("test", 1, 1, timeout);
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    pool.post(
        "first",
        () -> {
          started.complete(true);
          release.join();
        });
    started.join();
    return new PasswordHasher(MEMORY_KIB, pool);
  }

  /// Runs `request` on its own thread, and returns once it waits for its result.
  private static <T> Future<T> queued(Callable<T> request) {
    FutureTask<T> result = new FutureTask<>(request);
    Thread thread = Thread.ofPlatform().daemon().start(result);
    await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    return result;
  }

  @Test
  void registrationsThatFillTheirQueueAreRateLimitedWhileSignInsContinue() throws Exception {
    String stored = hasher.hash(PASSWORD, HERE);
    PasswordHasher busy = blocked(Duration.ofHours(1));
    Future<String> registration = queued(() -> busy.hash(PASSWORD, HERE));
    assertEquals(
        ErrorCode.RATE_LIMITED,
        assertThrows(RequestRejectedException.class, () -> busy.hash(PASSWORD, HERE)).code());
    Future<Boolean> signIn = queued(() -> busy.verify(PASSWORD, stored, HERE));
    release.complete(true);
    assertTrue(signIn.get());
    assertEquals(2, parts(registration.get()).size());
  }

  @Test
  void aRequestThatTimesOutInTheQueueIsRejectedAsBusy() {
    PasswordHasher busy = blocked(Duration.ofMillis(1));
    assertEquals(
        ErrorCode.BUSY,
        assertThrows(RequestRejectedException.class, () -> busy.hash(PASSWORD, HERE)).code());
  }

  /// Returns the salt and the hash in `stored`.
  private static List<String> parts(String stored) {
    Matcher form = FORM.matcher(stored);
    assertTrue(form.matches(), stored);
    return List.of(form.group(1), form.group(2));
  }

  @Test
  void storedHashHasAlgorithmCostsSaltAndHash() throws Exception {
    PasswordHasher real = new PasswordHasher(PasswordHasher.MEMORY_KIB);
    String stored = real.hash(PASSWORD, HERE);
    assertTrue(real.verify(PASSWORD, stored, HERE));
    // 19 MiB, 2 passes, 1 lane: OWASP's minimum for Argon2id.
    assertTrue(stored.startsWith("$argon2id$v=19$m=19456,t=2,p=1$"), stored);
    assertEquals(16, Base64.getDecoder().decode(parts(stored).get(0)).length);
    byte[] hash = Base64.getDecoder().decode(parts(stored).get(1));
    assertEquals(32, hash.length);
    assertFalse(stored.contains("horse"), stored);
  }

  @Test
  void eachHashOfAPasswordHasItsOwnSalt() throws Exception {
    String first = hasher.hash(PASSWORD, HERE);
    String second = hasher.hash(PASSWORD, HERE);
    assertNotEquals(parts(first).get(0), parts(second).get(0));
    assertNotEquals(parts(first).get(1), parts(second).get(1));
    for (String stored : List.of(first, second)) {
      assertTrue(hasher.verify(PASSWORD, stored, HERE));
      assertFalse(hasher.verify(PASSWORD + " ", stored, HERE));
    }
  }

  @Test
  void composedAndDecomposedAccentsMatch() throws Exception {
    String composed = "caf\u00e9 cr\u00e8me";
    String parted = "cafe\u0301\u00a0cre\u0300me";
    assertTrue(hasher.verify(parted, hasher.hash(composed, HERE), HERE));
    assertTrue(hasher.verify(composed, hasher.hash(parted, HERE), HERE));
    assertFalse(hasher.verify("cafe creme", hasher.hash(composed, HERE), HERE));
  }

  /// Guards against state leaking through the reused memory blocks.
  @Test
  void resultsDoNotDependOnEarlierHashes() throws Exception {
    String known =
        "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4";
    String stored = hasher.hash(PASSWORD, HERE);
    for (int i = 0; i < 3; i++) {
      assertTrue(hasher.verify("password", known, HERE));
      assertFalse(hasher.verify("password", stored, HERE));
      assertTrue(hasher.verify(PASSWORD, stored, HERE));
    }
  }

  /// From the tests of the reference implementation (phc-winner-argon2, `test.c`).
  @Test
  void hashesOfTheReferenceImplementationMatch() throws Exception {
    String known =
        "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4";
    assertTrue(hasher.verify("password", known, HERE));
    assertFalse(hasher.verify("passwore", known, HERE));
    assertFalse(hasher.verify("password", known.replace("t=2", "t=3"), HERE));
    assertFalse(hasher.verify("password", known.replace("m=256", "m=512"), HERE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", PASSWORD, "$argon2i$v=19$m=256,t=2,p=1$c29tZXNhbHQ$iekCn0Y3spW+sC"})
  void malformedHashMatchesNoPassword(String stored) throws Exception {
    assertFalse(hasher.verify(PASSWORD, stored, HERE));
  }
}

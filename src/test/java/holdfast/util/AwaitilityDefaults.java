package holdfast.util;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.Extension;

/// Configures `await()` for all tests. JUnit finds this extension through `META-INF/services`.
public final class AwaitilityDefaults implements Extension {
  /// Generous, because only failing tests reach it, and the machine may be busy.
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  public AwaitilityDefaults() {
    Awaitility.setDefaultTimeout(TIMEOUT);
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    Awaitility.setDefaultPollInterval(POLL_INTERVAL);
    // Conditions use the test's clients, which are not thread-safe.
    Awaitility.pollInSameThread();
    // Test classes run in parallel, so an exception in another thread may belong to another test.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }
}

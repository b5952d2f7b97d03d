package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.client.Availability;
import holdfast.client.ChatClient;
import java.util.Optional;
import java.util.function.Consumer;

/// Tells the user why writes fail although a server responds, and when they work again.
///
/// A server may still name a primary that has just lost its majority. So the end of an outage or a
/// failover is reported only once the primary has lasted. Thread-safe.
final class OutageReporter {
  private static final long TICK_MS = 500;

  /// How many ticks a state must last before it is reported. That is longer than an election.
  private static final int STABLE_TICKS = 4;

  private final Consumer<String> out;
  private Availability last = Availability.NO_SERVER;

  /// How long `last` has lasted.
  private long ticks;

  /// The cause of the current outage, once it was printed.
  private Optional<String> reported = Optional.empty();

  /// The line to print when writes work.
  private Optional<String> allClear = Optional.empty();

  OutageReporter(Consumer<String> out) {
    this.out = out;
  }

  /// Watches `client` until the thread is interrupted.
  void run(ChatClient client) {
    try {
      while (true) {
        Thread.sleep(TICK_MS);
        if (onTick(client.availability())) {
          var _ = client.ask(ClientRequest.Status::new, OkPayload.Status.class);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns true if the server should be asked whether it has a primary that commits.
  synchronized boolean onTick(Availability now) {
    ticks = now == last ? ticks + 1 : 0;
    last = now;
    Optional<String> cause = ConsoleTexts.outage(now);
    if (ticks >= STABLE_TICKS && now == Availability.AVAILABLE) {
      allClear.ifPresent(out);
      allClear = Optional.empty();
      reported = Optional.empty();
    } else if (ticks >= STABLE_TICKS && cause.isPresent() && !cause.equals(reported)) {
      out.accept(cause.get() + ". Messages and changes have to wait.");
      reported = cause;
      allClear = Optional.of("The servers accept messages again.");
    }
    return now == Availability.AVAILABLE ? allClear.isPresent() : now == Availability.WRITES_FAIL;
  }

  synchronized void onFailedOver(String text) {
    if (reported.isEmpty()) {
      allClear = Optional.of(text);
      ticks = 0;
    }
  }
}

package holdfast.service.purge;

import holdfast.chat.Command;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterViews;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// Logs the cluster time while nothing else is written. Without it, an idle cluster would never
/// delete old log entries, and retention would take a quiet week for a jump of the clocks.
public final class IdleTick implements Workers.Work {
  /// The primary proposes a command once the last one is this old.
  static final Duration IDLE_MAX = Duration.ofHours(1);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  private final ClusterViews views;
  private final Consumer<Command> propose;

  /// @param propose proposes an internal command
  public IdleTick(ClusterViews views, Consumer<Command> propose) {
    this.views = views;
    this.propose = propose;
  }

  @Override
  public long step() {
    if (views.current().isPrimary() && views.time() - views.appliedTime() >= IDLE_MAX.toMillis()) {
      // This command changes nothing but the time.
      propose.accept(new Command.Seen(0, List.of()));
    }
    return CHECK_INTERVAL.toNanos();
  }

  @Override
  public void close() {}
}

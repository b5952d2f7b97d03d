package holdfast.service.purge;

import holdfast.chat.Command;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterViews;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the cluster time while nothing else is written. Without it, an idle cluster would never
/// delete old log entries, and retention would take a quiet week for a jump of the clocks.
///
/// A cluster that was never used logs nothing. Its log must show that it is unused, so that a
/// freshly installed server can still become part of another cluster.
public final class IdleTick implements Workers.Work {
  /// The primary proposes a command once the last one is this old.
  static final Duration IDLE_MAX = Duration.ofHours(1);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  private static final Logger log = LoggerFactory.getLogger(IdleTick.class);

  private final Reads reads;
  private final ClusterViews views;
  private final Consumer<Command> propose;

  /// @param propose proposes an internal command
  public IdleTick(Reads reads, ClusterViews views, Consumer<Command> propose) {
    this.reads = reads;
    this.views = views;
    this.propose = propose;
  }

  @Override
  public long step() {
    if (views.current().isPrimary()
        && views.time() - views.appliedTime() >= IDLE_MAX.toMillis()
        && isUsed()) {
      // This command changes nothing but the time.
      propose.accept(new Command.Seen(0, List.of()));
    }
    return CHECK_INTERVAL.toNanos();
  }

  private boolean isUsed() {
    try {
      return views.retention().isActive() || reads.accounts() > 0;
    } catch (RuntimeException e) {
      log.debug("cannot count the accounts; will retry", e);
      return false;
    }
  }

  @Override
  public void close() {}
}

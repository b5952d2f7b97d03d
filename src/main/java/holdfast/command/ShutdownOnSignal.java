package holdfast.command;

import holdfast.util.ProcessEnd;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.jline.utils.Signals;

/// Shuts a command down when the process receives a signal.
///
/// After SIGTERM or SIGINT, the exit status is 0, so that systemd and `supervise` do not restart
/// the process. After SIGHUP, the exit status is 129, as in a shell, so that the process is
/// restarted. SIGHUP means that a restart was requested or that the terminal was closed, and
/// neither should stop a server permanently.
final class ShutdownOnSignal implements AutoCloseable {
  static final int SIGHUP_STATUS = 129;

  private final AtomicInteger status = new AtomicInteger();
  private final ProcessEnd.Hook hook;

  /// @param shutdown performs the shutdown, given the exit status, and returns when it is complete
  public ShutdownOnSignal(IntConsumer shutdown) {
    hook =
        ProcessEnd.onShutdown(
            "stop",
            () -> {
              try {
                shutdown.accept(status.get());
              } finally {
                // Set the exit status explicitly. After SIGTERM, the JVM would otherwise exit with
                // 143.
                ProcessEnd.halt(status.get());
              }
            });
    Signals.register("HUP", this::onHangUp);
  }

  private void onHangUp() {
    status.set(SIGHUP_STATUS);
    System.exit(SIGHUP_STATUS);
  }

  /// Removes the shutdown hook after the command has finished normally.
  @Override
  public void close() {
    hook.close();
  }
}

package holdfast.command;

import holdfast.util.ProcessEnd;
import java.util.concurrent.atomic.AtomicInteger;
import org.jline.utils.Signals;

/// Shuts a command down when the process receives a signal.
///
/// After SIGTERM and SIGINT the exit status is 0, so that systemd and `supervise` do not restart
/// the process. After SIGHUP it is 129, as in a shell, so that they do: SIGHUP means that a restart
/// was requested or that the terminal was closed.
final class EndOnSignal implements AutoCloseable {
  static final int HUNG_UP = 129;

  private final AtomicInteger status = new AtomicInteger();
  private final ProcessEnd.Hook hook;

  /// @param shutdown performs the shutdown, and returns when it is complete
  public EndOnSignal(Runnable end) {
    hook =
        ProcessEnd.onShutdown(
            "stop",
            () -> {
              try {
                end.run();
              } finally {
                // The JVM's own exit status would be 143.
                ProcessEnd.halt(status.get());
              }
            });
    Signals.register("HUP", this::onHangUp);
  }

  private void onHangUp() {
    status.set(HUNG_UP);
    System.exit(HUNG_UP);
  }

  /// Removes the shutdown hook after the command has finished normally.
  @Override
  public void close() {
    hook.close();
  }
}

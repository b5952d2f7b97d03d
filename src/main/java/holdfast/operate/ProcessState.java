package holdfast.operate;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Decides whether a process that another command has started is still running.
///
/// `ProcessHandle` counts a zombie as alive. An orphan stays a zombie for good in a container whose
/// first process reaps none, such as `sleep infinity`.
public final class ProcessState {
  private ProcessState() {}

  /// Returns false once `process` has exited, even if it has not been reaped. Before reading the
  /// exit status of a child, ask its `Process` instead.
  public static boolean isRunning(ProcessHandle process) {
    return !isZombie(process.pid()) && process.isAlive();
  }

  /// See proc_pid_status(5). The state is that of the first thread, and any other thread may still
  /// hold the ports and locks.
  private static boolean isZombie(long pid) {
    try {
      Path status = Path.of("/proc", Long.toString(pid), "status");
      List<String> lines = Files.readAllLines(status, StandardCharsets.ISO_8859_1);
      return lines.contains("State:\tZ (zombie)") && lines.contains("Threads:\t1");
    } catch (IOException e) {
      return false; // This is not Linux, or the process is hidden or gone.
    }
  }
}

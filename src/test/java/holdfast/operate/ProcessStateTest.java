package holdfast.operate;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.util.Processes;
import holdfast.util.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

final class ProcessStateTest {
  /// Prints the pid of a child that it never reaps. The child's first thread exits at once.
  private static final String PARENT =
      """
      import ctypes, os, sys, threading, time
      child = os.fork()
      if child == 0:
          threading.Thread(target=time.sleep, args=[600]).start()
          ctypes.CDLL(None).pthread_exit(None)
      print(child, flush=True)
      sys.stdin.read()
      """;

  @Test
  void zombieRunsUntilItsLastThreadHasExited() throws Exception {
    assumeTrue(System.getProperty("os.name").equals("Linux"), "not Linux");
    String python = Programs.require("python3").toString();
    Process parent = Processes.start(new ProcessBuilder(python, "-c", PARENT));
    String pid = parent.inputReader().readLine();
    ProcessHandle child = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    try {
      Path status = Path.of("/proc", pid, "status");
      Awaitility.await().until(() -> Files.readString(status).contains("zombie"));
      assertTrue(ProcessState.isRunning(child));
      child.destroyForcibly();
      Awaitility.await().until(() -> !ProcessState.isRunning(child));
      assertTrue(Files.exists(status));
      assertTrue(ProcessState.isRunning(parent.toHandle()));
    } finally {
      child.destroyForcibly();
      parent.destroyForcibly().waitFor();
    }
    assertFalse(ProcessState.isRunning(parent.toHandle()));
  }
}

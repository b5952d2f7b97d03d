package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.util.Processes;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests commands whose output fails or is closed, in separate processes.
final class StandardOutputTest {
  private static final int TIMEOUT_SECONDS = 60;
  private static final String RUN =
      "run() { \"$java\" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED \"$@\"; }; ";

  /// A command that prints `arguments[0]` and then blocks forever.
  static final class Follower {
    public static void main(String[] arguments) throws InterruptedException {
      StandardOutput.install(System::exit);
      StandardOutput.exitOnFailure();
      System.out.println(arguments[0]);
      new CountDownLatch(1).await();
    }
  }

  /// Runs `script` in a shell and returns its output. In the script, `run` starts Java with the
  /// class path.
  private static String shell(String script) throws IOException, InterruptedException {
    ProcessBuilder shell = new ProcessBuilder("bash", "-c", RUN + script).redirectErrorStream(true);
    shell
        .environment()
        .put("java", Path.of(System.getProperty("java.home"), "bin", "java").toString());
    shell.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process process = Processes.start(shell);
    try {
      process.getOutputStream().close();
      assertEquals(true, process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS), script);
      return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void fullDiskFailsTheCommand() throws Exception {
    assumeTrue(Files.exists(Path.of("/dev/full")));
    assertEquals(
        "holdfast: the output is incomplete: No space left on device\n1\n",
        shell("run holdfast.Holdfast --version >/dev/full; echo $?"));
  }

  @Test
  void followingCommandExitsWhenItsReaderCloses() throws Exception {
    assertEquals(
        "line\n1\n",
        shell(
            "run 'holdfast.command.StandardOutputTest$Follower' line | head -1; echo ${PIPESTATUS[0]}"));
  }
}

package holdfast.util;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class ProcessEndTest {
  private static final int PIPE_BYTES = 1 << 20;

  /// A process whose main thread never returns. With the argument `log`, it first logs a line, as a
  /// server would. With `fill`, it first fills its stderr pipe.
  static final class Victim {
    private Victim() {}

    public static void main(String[] arguments) throws InterruptedException {
      if (List.of(arguments).contains("log")) {
        LoggerFactory.getLogger(Victim.class).info("begins");
      }
      if (List.of(arguments).contains("fill")) {
        Thread writer =
            Thread.ofPlatform().daemon().start(() -> System.err.print("x".repeat(PIPE_BYTES)));
        // Once the writer starts writing, it holds the lock of stderr forever.
        await()
            .until(() ->
                Stream.of(writer.getStackTrace())
                    .anyMatch(frame -> frame.getMethodName().equals("writeBytes")));
      }
      ProcessEnd.criticalThread("vital")
          .start(() -> {
            throw new IllegalStateException("on purpose");
          });
      new CountDownLatch(1).await();
    }
  }

  private static Process start(String classPath, String... arguments) throws IOException {
    return Processes.start(
        new ProcessBuilder(
            Stream.concat(
                    Stream.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        classPath,
                        Victim.class.getName()),
                    Stream.of(arguments))
                .toList()));
  }

  private static String classPath() {
    return System.getProperty("java.class.path");
  }

  @Test
  void failureOfACriticalThreadIsLoggedAndTerminatesTheProcess() throws Exception {
    Process process = start(classPath(), "log");
    String stderr = new String(process.getErrorStream().readAllBytes(), UTF_8);
    assertEquals(1, process.waitFor());
    assertTrue(stderr.contains("thread vital failed"), stderr);
    assertTrue(stderr.contains("IllegalStateException: on purpose"), stderr);
  }

  @Test
  void processExitsEvenIfTheLoggerCannotBeLoaded() throws Exception {
    String withoutLogger =
        Stream.of(classPath().split(File.pathSeparator, -1))
            .filter(entry -> !entry.endsWith(".jar"))
            .collect(Collectors.joining(File.pathSeparator));
    Process process = start(withoutLogger);
    String stderr = new String(process.getErrorStream().readAllBytes(), UTF_8);
    assertEquals(1, process.waitFor());
    assertTrue(stderr.contains("IllegalStateException: on purpose"), stderr);
  }

  @Test
  void processExitsEvenIfStderrIsBlocked() throws Exception {
    Process process = start(classPath(), "fill");
    assertTrue(process.waitFor(30, TimeUnit.SECONDS));
    assertEquals(1, process.exitValue());
  }
}

package holdfast.tidy;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Logger;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.slf4j.LoggerFactory;

/// Keeps the output of a test run short. Output from tests and their servers goes to a file in the
/// directory named by the property `test.logs`, and is shown only if a test fails. At the end, it
/// lists the skipped tests and the slowest classes. It does nothing if the property is not set.
public final class TestReport implements TestExecutionListener {
  private static final String LOG_DIRECTORY = System.getProperty("test.logs", "");
  private static final int SHOWN_LINES_MAX = 150;
  private static final int SLOWEST_CLASSES = 10;

  private final Path file = Path.of(LOG_DIRECTORY, ProcessHandle.current().pid() + ".log");
  private final Map<String, Start> starts = new ConcurrentHashMap<>();
  private final Map<String, Duration> classTimes = new ConcurrentHashMap<>();
  private final Queue<String> skipped = new ConcurrentLinkedQueue<>();
  private PrintStream console = System.out;
  private PrintStream errors = System.err;

  private record Start(long nanos, long logBytes) {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (LOG_DIRECTORY.isEmpty()) {
      return;
    }
    console = System.out;
    errors = System.err;
    try {
      Files.createDirectories(file.getParent());
      PrintStream log = new PrintStream(new FileOutputStream(file.toFile()), true, UTF_8);
      System.setOut(log);
      System.setErr(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    keepLogQueueRunning();
  }

  /// Renames the log's queue, so that `LogQueue.flush` does not find it. Otherwise a test that runs
  /// the `server` command would end the log for all later tests.
  private static void keepLogQueueRunning() {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.iteratorForAppenders().forEachRemaining(queue -> queue.setName("tests"));
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (!LOG_DIRECTORY.isEmpty()) {
      starts.put(test.getUniqueId(), new Start(System.nanoTime(), file.toFile().length()));
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Start start = starts.remove(test.getUniqueId());
    if (start == null) {
      return;
    }
    if (test.getSource().orElse(null) instanceof ClassSource) {
      classTimes.put(name(test), Duration.ofNanos(System.nanoTime() - start.nanos()));
    }
    switch (result.getStatus()) {
      case SUCCESSFUL -> {}
      case ABORTED ->
          skipped.add(name(test) + ": " + result.getThrowable().orElseThrow().getMessage());
      case FAILED -> showLog(test, start.logBytes());
    }
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    if (LOG_DIRECTORY.isEmpty()) {
      return;
    }
    StringBuilder report = new StringBuilder("\nSlowest classes:\n");
    classTimes.entrySet().stream()
        .sorted(Map.Entry.<String, Duration>comparingByValue().reversed())
        .limit(SLOWEST_CLASSES)
        .forEach(one ->
            report.append(
                String.format(
                    Locale.ROOT, "%6d s  %s%n", one.getValue().toSeconds(), one.getKey())));
    skipped.stream().sorted().forEach(one -> report.append("Skipped ").append(one).append('\n'));
    console.println(report.append("Logs: ").append(file));
    System.setOut(console);
    System.setErr(errors);
  }

  private void showLog(TestIdentifier test, long fromByte) {
    try (InputStream log = Files.newInputStream(file)) {
      log.skipNBytes(fromByte);
      List<String> lines = new String(log.readAllBytes(), UTF_8).lines().toList();
      console.printf(
          "%s failed. Last log lines, including those of concurrent tests (full log: %s):%n%s%n",
          name(test),
          file,
          String.join(
              "\n", lines.subList(Math.max(0, lines.size() - SHOWN_LINES_MAX), lines.size())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String name(TestIdentifier test) {
    return switch (test.getSource().orElse(null)) {
      case ClassSource type -> type.getJavaClass().getSimpleName();
      case MethodSource method ->
          method.getJavaClass().getSimpleName() + "." + method.getMethodName();
      case null, default -> test.getDisplayName();
    };
  }
}

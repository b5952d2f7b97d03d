package holdfast.util;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

final class LogQueueTest {
  private static final int STATUS = 7;

  /// Far more lines than a pipe and the queue can hold.
  private static final int LINES = 10_000;

  private static final Pattern DROPPED = Pattern.compile("dropped ([0-9]+) log lines");

  /// Logs `LINES` lines, prints a marker, waits for input, logs a last line and exits.
  static final class LoggingProcess {
    private LoggingProcess() {}

    public static void main(String[] arguments) throws IOException {
      Logger log = LoggerFactory.getLogger(LoggingProcess.class);
      for (int i = 0; i < LINES; i++) {
        log.info("line {} {}", i, "x".repeat(100));
      }
      System.out.println("logged");
      if (System.in.read() >= 0) {
        awaitRoom();
        log.info("last words");
      }
      ProcessEnd.halt(STATUS);
    }

    /// Waits until the queued lines are written.
    private static void awaitRoom() {
      LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
      LogQueue queue = (LogQueue) context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("queue");
      await().atMost(Duration.ofMinutes(1)).until(() -> queue.getNumberOfElementsInQueue() == 0);
    }
  }

  private static Process start() throws IOException {
    return Processes.start(
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            LoggingProcess.class.getName()));
  }

  private static void awaitLogged(Process process) throws IOException {
    assertEquals(
        "logged",
        new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8)).readLine());
  }

  @Test
  void loggingNeverBlocksAndDroppedLinesAreCounted() throws Exception {
    Process process = start();
    awaitLogged(process);
    try (BufferedReader log =
        new BufferedReader(new InputStreamReader(process.getErrorStream(), UTF_8))) {
      int written = 0;
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
      int dropped = 0;
      String last = "";
      for (String line : log.lines().toList()) {
        Matcher missing = DROPPED.matcher(line);
        if (missing.find()) {
          dropped += Integer.parseInt(missing.group(1));
        } else if (line.contains(" line ")) {
          written++;
        }
        last = line;
      }
      assertTrue(last.contains("last words"), last);
      assertTrue(dropped > 0);
      assertEquals(LINES, written + dropped);
    }
    assertEquals(STATUS, process.waitFor());
  }

  @Test
  void exitDoesNotWaitForBlockedOutput() throws Exception {
    Process process = start();
    awaitLogged(process);
    process.getOutputStream().close();
    assertEquals(STATUS, process.waitFor());
  }
}

package holdfast.util;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

final class LogEncoderTest {
  private static final String TEXT = "two\nlines, \"quotes\" and ü";
  private static final String CONTROLS =
      "a\u2028b\u2029c\u0085d\r\n\ne\u202a\u202e\u2066\u2069\u200e\u200f\u061cf";

  /// Logs a plain line, and a line with an exception.
  static final class LoggingProcess {
    private LoggingProcess() {}

    public static void main(String[] arguments) {
      Logger log = LoggerFactory.getLogger(LoggingProcess.class);
      log.info(TEXT);
      log.error(CONTROLS, new IllegalStateException("why"));
      ProcessEnd.halt(0);
    }
  }

  private static List<String> logged(String format) throws IOException {
    ProcessBuilder java =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            LoggingProcess.class.getName());
    java.environment().put("HOLDFAST_LOG_FORMAT", format);
    java.environment().remove("HOLDFAST_LOG");
    return new String(Processes.start(java).getErrorStream().readAllBytes(), UTF_8)
        .lines()
        .toList();
  }

  @Test
  void jsonLogHasOneObjectPerLine() throws Exception {
    List<String> lines = logged("json");
    assertEquals(2, lines.size(), lines.toString());
    ObjectMapper json = new ObjectMapper();
    JsonNode first = json.readTree(lines.getFirst());
    assertTrue(first.get("time").asString().matches("\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}\\.\\d{3}Z"));
    assertEquals("INFO", first.get("level").asString());
    assertEquals("main", first.get("thread").asString());
    assertEquals(LoggingProcess.class.getName(), first.get("logger").asString());
    assertEquals(TEXT, first.get("message").asString());
    assertTrue(first.get("exception") == null);
    String exception = json.readTree(lines.getLast()).get("exception").asString();
    assertTrue(exception.startsWith("java.lang.IllegalStateException: why\n"), exception);
  }

  @Test
  void aMessageCanNeitherStartANewLineNorReorderItsOwn() throws Exception {
    List<String> lines = logged("text");
    assertTrue(lines.getFirst().endsWith("LoggingProcess: two | lines, \"quotes\" and ü"));
    assertTrue(lines.get(1).endsWith("LoggingProcess: a | b | c | d | e???????f"), lines.get(1));
  }
}

package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Runs the checks of Prometheus' `promtool`, from the Debian package `prometheus`. Tests that need
/// it are skipped if it is not installed.
public final class Promtool {
  private Promtool() {}

  /// Runs promtool, and returns its output.
  public static String run(String input, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(Programs.require("promtool").toString()));
    command.addAll(Arrays.asList(arguments));
    Process promtool = Processes.start(new ProcessBuilder(command).redirectErrorStream(true));
    try (OutputStream to = promtool.getOutputStream()) {
      to.write(input.getBytes(StandardCharsets.UTF_8));
    }
    String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, promtool.waitFor(), output);
    return output;
  }
}

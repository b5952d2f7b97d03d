package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Processes;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Runs CLI commands from the jar as separate processes, in a cluster's working directory.
public final class Commands {
  private Commands() {}

  /// A command's output and exit status.
  record Result(int status, String text) {}

  static ProcessBuilder start(ServerProcesses servers, String... arguments) throws IOException {
    return start(TestJvm.JAR, servers, arguments);
  }

  private static ProcessBuilder start(Path jar, ServerProcesses servers, String... arguments)
      throws IOException {
    List<String> command = TestJvm.commandOf(jar);
    command.addAll(List.of(arguments));
    command.addAll(List.of("--config", servers.file(1).toString()));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(servers.environmentOfCommands());
    return builder
        .directory(servers.workDirectory().toFile())
        .redirectInput(new File("/dev/null"))
        .redirectErrorStream(true);
  }

  static Result run(ServerProcesses servers, String... arguments)
      throws IOException, InterruptedException {
    return run(start(servers, arguments));
  }

  private static Result run(ProcessBuilder command) throws IOException, InterruptedException {
    Process process = Processes.start(command);
    String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(process.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS), text);
    return new Result(process.exitValue(), text);
  }

  /// Runs a command that must succeed, and returns its output.
  public static String ok(ServerProcesses servers, String... arguments)
      throws IOException, InterruptedException {
    return okWith(TestJvm.JAR, servers, arguments);
  }

  /// Like `ok`, but runs `jar`, which may be another version.
  public static String okWith(Path jar, ServerProcesses servers, String... arguments)
      throws IOException, InterruptedException {
    return ok(start(jar, servers, arguments));
  }

  /// Like `okWith`, but pipes `input` to the command. The console saves its sessions in the
  /// cluster's working directory.
  public static String okWithInput(
      Path jar, ServerProcesses servers, String input, String... arguments)
      throws IOException, InterruptedException {
    Path file = Files.writeString(servers.workDirectory().resolve("input"), input);
    ProcessBuilder command = start(jar, servers, arguments).redirectInput(file.toFile());
    command.environment().put("XDG_STATE_HOME", servers.workDirectory().toString());
    return ok(command);
  }

  private static String ok(ProcessBuilder command) throws IOException, InterruptedException {
    Result result = run(command);
    assertEquals(0, result.status(), String.join(" ", command.command()) + "\n" + result.text());
    return result.text();
  }
}

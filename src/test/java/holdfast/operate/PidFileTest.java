package holdfast.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.util.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PidFileTest {
  @TempDir Path temp;

  private final List<Process> processes = new ArrayList<>();
  private Path properties;
  private PidFile file;

  @BeforeEach
  void configure() throws Exception {
    properties = temp.resolve("servers.properties");
    Files.writeString(properties, "server.3=127.0.0.1:1:2\n");
    ServerConfig config = ServerConfig.load(properties, Map.of(), List.of());
    Files.createDirectories(config.directory(new ServerId(3)));
    file = PidFile.of(config, new ServerId(3));
  }

  @AfterEach
  void endProcesses() {
    processes.forEach(Process::destroyForcibly);
  }

  /// Starts a process that waits and has these words in its command line.
  private ProcessHandle process(String... words) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", "read line"));
    command.addAll(List.of(words));
    Process process = Processes.start(new ProcessBuilder(command));
    processes.add(process);
    return process.toHandle();
  }

  @Test
  void recordedServerIsFound() throws IOException {
    ProcessHandle server =
        process("holdfast.jar", "server", "3", "--config", properties.toString());
    file.write(server);
    assertEquals(Optional.of(server), file.running());
  }

  @Test
  void serverWithAnotherNumberIsIgnored() throws IOException {
    file.write(process("holdfast.jar", "server", "4", "--config", properties.toString()));
    assertEquals(Optional.empty(), file.running());
  }

  @Test
  void anotherProgramIsIgnored() throws IOException {
    file.write(process("other.jar", "server", "3", "--config", properties.toString()));
    assertEquals(Optional.empty(), file.running());
  }

  @Test
  void serverOfAnotherClusterIsIgnored() throws IOException {
    file.write(process("holdfast.jar", "server", "3", "--config", temp + "/other.properties"));
    assertEquals(Optional.empty(), file.running());
  }

  @Test
  void exitedProcessIsNotRunning() throws Exception {
    ProcessHandle server =
        process("holdfast.jar", "server", "3", "--config", properties.toString());
    file.write(server);
    processes.getFirst().destroyForcibly().waitFor();
    assertEquals(Optional.empty(), file.running());
  }

  @Test
  void missingFileMeansNotRunning() throws IOException {
    assertEquals(Optional.empty(), file.running());
  }

  @Test
  void invalidFileIsReportedWithItsName() throws IOException {
    Files.writeString(file.path(), "what\never\n");
    String message = assertThrows(IOException.class, file::running).getMessage();
    assertTrue(message.startsWith(file.path().toString()), message);
  }
}

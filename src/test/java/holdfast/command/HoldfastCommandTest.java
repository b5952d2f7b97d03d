package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.operate.ProcessState;
import holdfast.util.Processes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class HoldfastCommandTest {
  @TempDir Path temp;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private String config = "";

  @BeforeEach
  void writeConfiguration() throws IOException {
    Path file = temp.resolve("servers.properties");
    // Nothing listens on port 1, and 192.0.2.0/24 is reserved for documentation.
    Files.writeString(
        file, "server.1=127.0.0.1:1:2\nserver.2=192.0.2.7:1:2\ncluster.secret=0123456789abcdef\n");
    config = "--config=" + file;
  }

  private int run(String... arguments) {
    CommandLine line = HoldfastCommand.commandLine(arguments);
    line.setOut(new PrintWriter(out, true));
    line.setErr(new PrintWriter(err, true));
    return line.execute(arguments);
  }

  @Test
  void secretOnCommandLineIsRejected() {
    assertEquals(2, run("status", config, "--set", "cluster.secret=0123456789abcdef"));
    assertTrue(err.toString().contains("the file cluster.secret"), err.toString());
  }

  @Test
  void missingCommandIsUsageError() {
    assertEquals(2, run());
    assertEquals("holdfast: command missing\nHelp: holdfast --help\n", err.toString());
  }

  @Test
  void serverWithoutNumberNeedsExactlyOneServerOfThisMachine() {
    assertEquals(2, run("server", config, "--set", "server.2=127.0.0.1:3:4"));
    assertTrue(err.toString().contains("2 servers run on this machine"), err::toString);
    // The address may appear once the network is up, so this is not a configuration error.
    assertEquals(3, run("server", config, "--set", "server.1=192.0.2.8:1:2"));
    assertTrue(err.toString().contains("192.0.2.8, 192.0.2.7"), err::toString);
  }

  @Test
  void unknownOperationIsUsageErrorThatListsTheOperations() {
    assertEquals(2, run("user", "lsit", config));
    assertTrue(err.toString().matches("(?s).*lsit.*\\blist\\b.*"), err::toString);
  }

  @Test
  void unknownCommandIsUsageErrorWithSuggestion() {
    assertEquals(2, run("statsu", config));
    assertTrue(
        err.toString().startsWith("holdfast: unknown argument or command: statsu; did you mean "),
        err::toString);
    assertTrue(err.toString().contains("status"), err::toString);
  }

  @Test
  void invalidFileNameIsUsageError() {
    assertEquals(2, run("status", "--config=a\0b"));
    assertTrue(err.toString().contains("'a\0b' is not a path: Nul character"), err::toString);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "4096", "x", "-1", "1x"})
  void invalidServerNumberIsUsageError(String number) {
    assertEquals(2, run("server", config, number));
  }

  @ParameterizedTest
  @ValueSource(strings = {"server", "up", "down"})
  void serverMissingFromFileIsConfigurationError(String command) {
    assertEquals(2, run(command, config, "3"));
    assertTrue(
        err.toString().endsWith("there is no server.3; the configured servers are 1, 2\n"),
        err::toString);
  }

  @ParameterizedTest
  @ValueSource(strings = {"server 1", "up", "down", "status"})
  void invalidConfigurationIsReportedInOneLine(String command) {
    List<String> line = new ArrayList<>(List.of(command.split(" ", -1)));
    line.addAll(List.of(config, "--set", "no.such=1"));
    assertEquals(2, run(line.toArray(String[]::new)));
    assertTrue(err.toString().startsWith("holdfast: --set: no.such: no such key"), err::toString);
    assertEquals(1, err.toString().lines().count());
  }

  @Test
  void upRejectsServersOfOtherMachines() {
    assertEquals(2, run("up", config, "2"));
    assertTrue(
        err.toString().contains("none of these servers runs on this machine"), err::toString);
  }

  @Test
  void downWithoutPidFilesSucceeds() {
    assertEquals(0, run("down", config));
    assertEquals("no server started by up is running\n", out.toString());
  }

  @Test
  void downDoesNotStopUnrelatedProcess() throws IOException {
    Path directory = Files.createDirectories(temp.resolve("data/server-1"));
    ProcessHandle self = ProcessHandle.current();
    Files.writeString(directory.resolve("pid"), self.pid() + "\n");
    assertEquals(0, run("down", config));
    assertEquals(
        "server 1 had already stopped\nno server started by up is running\n", out.toString());
    assertTrue(self.isAlive());
    assertTrue(Files.notExists(directory.resolve("pid")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "server.1=127.0.0.1:1:2",
        "server.1=192.0.2.7:1:2",
        "server.2=127.0.0.1:1:2",
        "",
        "server.1=a\nserver.1=b\nserver 3",
        "cluster.secret.file=missing"
      })
  void downStopsAServerWhateverTheFileSaysNow(String lines) throws Exception {
    Files.writeString(temp.resolve("servers.properties"), lines + "\ndata.dir=other\n");
    Path directory = Files.createDirectories(temp.resolve("other/server-1"));
    Process process =
        Processes.start(new ProcessBuilder("sh", "-c", "read line", "holdfast.jar", "server", "1"));
    Files.writeString(directory.resolve("pid"), process.pid() + "\n");
    assertEquals(0, run("down", config), () -> out + "" + err);
    assertEquals("server 1 stopped\n", out.toString());
    // It has exited, but this JVM may not have reaped it yet.
    assertFalse(ProcessState.isRunning(process.toHandle()));
    assertEquals(143, process.waitFor(), "ended by SIGTERM");
    assertTrue(Files.notExists(directory.resolve("pid")));
  }

  @Test
  void downRejectsInvalidPidFile() throws IOException {
    Path directory = Files.createDirectories(temp.resolve("data/server-1"));
    Files.writeString(directory.resolve("pid"), "many\nthings\n");
    assertEquals(1, run("down", config));
    assertTrue(err.toString().contains("not written by Holdfast"), err::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bench --outstanding 0",
        "bench --outstanding many",
        "bench --seconds 0",
      })
  void invalidBenchArgumentsAreUsageErrors(String line) {
    assertEquals(2, run(line.split(" ", -1)), err::toString);
  }

  @Test
  void benchWithoutRunningServersFails() {
    assertEquals(1, run("bench", config));
    assertEquals("holdfast: there is no primary\n", err.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "user",
        "user reset",
        "user reset #x",
        "registration everybody",
        "remove",
        "remove x",
        "replace 2 127.0.0.1:3:4",
        "replace 2 --by 3",
        "move 2",
        "move 2 127.0.0.1:3",
        "move 2 0.0.0.0:3:4",
        "move 2 127.0.0.1:3:3"
      })
  void invalidMembershipArgumentsAreUsageErrors(String line) {
    assertEquals(2, run((line + " " + config).split(" ", -1)), err::toString);
  }

  @Test
  void membershipChangeFailsWithoutServers() {
    assertEquals(1, run("remove", config, "2"));
    assertTrue(err.toString().startsWith("holdfast: no server answers"), err::toString);
  }

  @Test
  void helpShowsCommandsInSixGroupsOfAtMostSix() {
    var groups = HoldfastCommand.groups(HoldfastCommand.commandLine().getHelp());
    assertEquals(6, groups.size(), groups.keySet()::toString);
    groups.forEach((heading, commands) -> assertTrue(commands.size() <= 6, heading));
  }

  @Test
  void onlyGivenSubcommandIsLoaded() {
    Set<String> all = HoldfastCommand.commandLine().getSubcommands().keySet();
    assertTrue(all.size() > 10, all::toString);
    for (String command : all) {
      Set<String> known = HoldfastCommand.commandLine(command).getSubcommands().keySet();
      assertEquals(command.equals("help") ? all : Set.of(command), known);
    }
    assertEquals(all, HoldfastCommand.commandLine("--help").getSubcommands().keySet());
    assertEquals(all, HoldfastCommand.commandLine("statsu").getSubcommands().keySet());
  }

  @Test
  void onlyGivenOperationIsLoaded() {
    for (String command : Set.of("user", "room")) {
      Map<String, CommandLine> all = operations(command, command, "--help");
      assertTrue(all.size() > 5, all::toString);
      for (CommandLine operation : all.values()) {
        String name = operation.getCommandName();
        Map<String, CommandLine> loaded = operations(command, command, name);
        assertEquals(operation.getCommandSpec().names(), loaded.keySet());
        assertEquals(operation.getUsageMessage(), loaded.get(name).getUsageMessage());
      }
      assertEquals(all.keySet(), operations(command, command, "lsit").keySet());
      assertEquals(all.keySet(), operations(command, "help", "list").keySet());
    }
  }

  private static Map<String, CommandLine> operations(String command, String... arguments) {
    return HoldfastCommand.commandLine(arguments).getSubcommands().get(command).getSubcommands();
  }

  @Test
  void everyCommandHasHelpWithExample() {
    for (String command : HoldfastCommand.commandLine().getSubcommands().keySet()) {
      assertEquals(0, run(command, "--help"), command);
    }
    assertTrue(out.toString().contains("Example"), out::toString);
  }
}

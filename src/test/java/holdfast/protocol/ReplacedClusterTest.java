package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ConditionCode;
import holdfast.command.HoldfastCommand;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.server.StartException;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.PositionsFile;
import holdfast.storage.restore.NewDirectories;
import holdfast.util.Directories;
import holdfast.util.Facts;
import holdfast.util.Processes;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests what a restore on another machine does to a cluster of three servers.
@Tag("slow")
final class ReplacedClusterTest {
  private static final String ONLY_FIRST = "local.server=1";

  @TempDir private Path tempDir;

  private final StringWriter printed = new StringWriter();
  private TestServers old;
  private TestUser alice;
  private String backup;

  /// The config file of the machine that restores. It has the old cluster's secret, and no data.
  private Path machine;

  @BeforeEach
  void startAndBackUp() throws Exception {
    old = TestServers.start(Files.createDirectory(tempDir.resolve("old")), 3);
    alice = old.newUser("alice");
    old.awaitApplied(alice);
    backup = tempDir.resolve("monday.backup").toString();
    run(0, old.config().file(), "backup", backup);
    Path data = Files.createDirectories(tempDir.resolve("new/data"));
    machine = Files.copy(old.config().file(), data.resolveSibling("servers.properties"));
    for (Path file : Directories.list(old.config().dataDir())) {
      if (Files.isRegularFile(file)) {
        Files.copy(file, data.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  @AfterEach
  void stop() {
    old.close();
  }

  private void run(int status, Path config, String... arguments) {
    printed.getBuffer().setLength(0);
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + config);
    assertEquals(status, line.execute(all.toArray(String[]::new)), printed::toString);
  }

  private void restore(int status) {
    run(status, machine, "restore", backup, "--yes", "--set=" + ONLY_FIRST);
  }

  private Server startRestored() throws Exception {
    return startOnMachine(1);
  }

  private Server startOnMachine(int number) throws Exception {
    ServerConfig config =
        ServerConfig.load(
            machine,
            Map.of(),
            List.of("local.server=" + number, "http.address=off", "web.address=off"));
    return Processes.withoutForks(
        () -> Server.start(config, new ServerId(number), TestServers.CHEAP));
  }

  private boolean acknowledges(int number) throws IOException {
    try (RawClient client = old.client(number)) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      return RawClient.isOk(client.ask("SEND", "{'to':'@%s','text':'x'}".formatted(alice.name())));
    }
  }

  private String warnings(int number) throws IOException {
    try (RawClient client = old.client(number)) {
      return client.ok("STATUS", "{}").path("warning").asString("");
    }
  }

  /// Returns the warning with which `status` starts once only the restored cluster responds.
  private String adviceOnOldMachine() {
    return await()
        .until(
            () -> ClusterStatus.queryCluster(old.config()).choice().conflict(), Optional::isPresent)
        .orElseThrow();
  }

  @Test
  void oldMajorityRetiresUntilItIsRevived() throws Exception {
    old.closeAll();
    restore(0);
    try (Server _ = startRestored()) {
      old.restart(2);
      old.restart(3);
      assertFalse(acknowledges(2));
      assertEquals(Server.REMOVED, old.server(2).awaitExit());
      assertEquals(Server.REMOVED, old.server(3).awaitExit());
      old.closeAll();
      Facts.assertMentions(adviceOnOldMachine(), "retired", "restore --revive");
    }
    StartException refusal = assertThrows(StartException.class, () -> old.restart(2));
    assertEquals(4, refusal.exitCode());
    Facts.assertMentions(refusal.getMessage(), "join", "restore --revive");

    run(0, old.config().file(), "restore", "--revive");
    try (Server _ = startRestored()) {
      Facts.assertMentions(adviceOnOldMachine(), "revived", "stop the restored cluster");
      old.restart(2);
      old.restart(3);
      await().until(() -> acknowledges(2));
    }
    run(1, old.config().file(), "restore", "--revive");
  }

  @Test
  void emptyServerIsNotTakenForRolledBackBecauseAnOldOneKnewItsPredecessor() throws Exception {
    Path third = old.config().directory(new ServerId(3));
    old.server(3).close();
    String key = LogFiles.inspect(third, new CommandCodec()).memberKey();
    old.restart(3);
    await().until(() -> new PositionsFile(third, key).seen().containsKey(new ServerId(2)));
    old.closeAll();
    restore(0);
    old.restart(3);
    try (Server empty = startOnMachine(2);
        RawClient client = old.client(2)) {
      await().until(() -> conditions(client).contains(ConditionCode.NOT_ADMITTED.name()));
      assertFalse(conditions(client).contains(ConditionCode.ROLLED_BACK.name()));
      try (Server _ = startRestored()) {
        assertEquals(
            Server.RESTART, empty.awaitExit(), "elects server 1, and installs its snapshot");
      }
    }
  }

  private static List<String> conditions(RawClient client) throws IOException {
    return client.ok("STATUS", "{}").findValuesAsString("code");
  }

  @Test
  void reviveOnTheMachineThatRestoredNamesTheDataWithWhichItsServerReturns() throws Exception {
    old.closeAll();
    Path directory = old.config().directory(new ServerId(1));
    run(0, old.config().file(), "restore", backup, "--yes", "--set=" + ONLY_FIRST);
    Path renamed = NewDirectories.renamed(directory).getFirst();

    run(1, old.config().file(), "restore", "--revive", "--set=" + ONLY_FIRST);

    Facts.assertMentions(printed.toString(), renamed.toString());
    Files.move(directory, tempDir.resolve("restored"));
    Files.move(renamed, directory);
    old.restart(1);
    old.restart(2);
    await().until(() -> acknowledges(1));
  }

  @Test
  void clusterWithAPrimaryWarnsAndCanStillChangeIt() throws Exception {
    old.closeAll();
    restore(0);
    old.restart(2);
    old.restart(3);
    await().until(() -> acknowledges(2) && acknowledges(3));
    try (Server _ = startRestored()) {
      await().until(() -> warnings(2).contains("retire") && warnings(3).contains("retire"));
      int successor;
      try (RawClient client = old.client(2)) {
        successor = client.ok("HELLO", "{}").path("primary").asString().equals("2") ? 3 : 2;
      }
      run(0, old.config().file(), "transfer", "" + successor, "--set=local.server=2");
      await().until(() -> acknowledges(2) && acknowledges(3));
    }
  }

  @Test
  void restoreWaitsForTheOldMajorityToStopOrBecomeReadOnly() throws Exception {
    old.server(1).close();
    await().until(() -> acknowledges(2));
    restore(3);
    Facts.assertMentions(printed.toString(), ":" + old.port(2), ":" + old.port(3));
    assertFalse(Files.exists(machine.resolveSibling("data/server-1")));

    backup = tempDir.resolve("last.backup").toString();
    run(0, old.config().file(), "backup", "--last", backup);
    await().until(() -> warnings(2).contains("--resume") && warnings(3).contains("--resume"));
    restore(0);
    try (Server _ = startRestored()) {
      await().until(() -> warnings(2).contains("retire"));
      run(0, old.config().file(), "backup", "--resume", "--set=local.server=2");
      assertTrue(acknowledges(2));
    }
  }

  /// The clone has the data of server 1 and dials the other servers, but has an address of its own.
  @Test
  void drillOnACloneDoesNotStopEvenAClusterThatRestarts() throws Exception {
    old.closeAll();
    Path original = old.config().directory(new ServerId(1));
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.toList()) {
        Files.copy(
            file, machine.resolveSibling("data/server-1").resolve(original.relativize(file)));
      }
    }
    List<Integer> ports = FreePorts.take(2);
    Files.writeString(
        machine,
        Files.readString(machine)
            .replaceFirst(
                "server\\.1=.*", "server.1=127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1))));
    restore(0);
    try (Server _ = startRestored()) {
      old.restart(2);
      await().until(() -> warnings(2).contains("belongs to cluster"));
      old.restart(3);
      await().until(() -> acknowledges(2));
      assertFalse(warnings(2).contains("retire"));
    }
    run(0, machine, "restore", backup, "--yes", "--members=local", "--set=" + ONLY_FIRST);
  }
}

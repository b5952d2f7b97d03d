package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ConditionCode;
import holdfast.command.HoldfastCommand;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.PositionsFile;
import holdfast.util.Directories;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Server 2 of three starts from an older copy of its data directory. The last message is then only
/// on server 1, which is down, because server 3 was down when it was sent.
@Tag("slow")
final class RolledBackServerTest {
  private static final String SHARED = "on all servers";
  private static final String LAST = "acknowledged last";

  @TempDir private Path tempDir;
  private TestServers servers;
  private NotesToSelf notes;

  @BeforeEach
  void rollBack() throws Exception {
    servers = TestServers.start(tempDir, 3);
    notes = new NotesToSelf(servers);
    servers.closeAll();
    Path copy = copyOf(directory(2));
    LogPosition copied = logOf(2).last();
    String keyOfThird = logOf(3).memberKey();
    for (int number = 1; number <= 3; number++) {
      servers.restart(number);
    }
    notes.send(SHARED, 3);
    await()
        .until(() ->
            new PositionsFile(directory(3), keyOfThird)
                    .seen()
                    .getOrDefault(new ServerId(2), copied)
                    .compareTo(copied)
                > 0);
    servers.server(3).close();
    notes.send(LAST, 1);
    servers.closeAll();
    Directories.deleteRecursively(directory(2));
    Files.move(copy, directory(2));
    servers.restart(2);
    servers.restart(3);
    await().until(() -> reports(3, ConditionCode.ROLLED_BACK));
    await().until(() -> reports(3, ConditionCode.ABSTAINING));
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @Test
  void serversWaitForTheOneWithTheAcknowledgedMessage() throws Exception {
    assertTrue(status(3, "warning").contains("accept-loss 2"));
    assertEquals("", status(3, "primary"));
    servers.closeAll();
    servers.restart(2);
    await().until(() -> reports(2, ConditionCode.ROLLED_BACK));
    servers.restart(3);
    servers.restart(1);
    assertEquals(LAST, notes.lastMessage(3));
    await().until(() -> !reports(2, ConditionCode.ROLLED_BACK));
    servers.server(1).close();
    notes.send("server 2 votes again", 3);
  }

  @Test
  void operatorCanAcceptTheLoss() throws Exception {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output, true);
    String config = servers.config().file().toString();
    assertEquals(
        0,
        HoldfastCommand.commandLine()
            .setOut(writer)
            .setErr(writer)
            .execute("check", "accept-loss", "2", "--yes", "--config", config),
        output::toString);
    servers.server(2).close();
    servers.restart(2);
    assertEquals(SHARED, notes.lastMessage(3));
  }

  private Path directory(int number) {
    return servers.config().directory(new ServerId(number));
  }

  private LogFiles logOf(int number) throws IOException {
    return LogFiles.inspect(directory(number), new CommandCodec());
  }

  private Path copyOf(Path directory) throws IOException {
    Path copy = tempDir.resolve("copy");
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : all.toList()) {
        Files.copy(path, copy.resolve(directory.relativize(path)));
      }
    }
    return copy;
  }

  private String status(int number, String field) throws IOException {
    try (RawClient client = servers.client(number)) {
      return client.ok("STATUS", "{}").path(field).asString("");
    }
  }

  private boolean reports(int number, ConditionCode code) throws IOException {
    try (RawClient client = servers.client(number)) {
      return client.ok("STATUS", "{}").findValuesAsString("code").contains(code.name());
    }
  }
}

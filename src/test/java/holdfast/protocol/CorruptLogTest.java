package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.Directories;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests servers whose log has one flipped bit.
final class CorruptLogTest {
  private static final String LAST = "acknowledged last";
  private static final int HEAD_AT = 4_096;
  private static final int FRAME_BYTES = 16;

  @TempDir private Path tempDir;
  private TestServers servers;
  private NotesToSelf notes;
  private final StringWriter output = new StringWriter();

  private void start(int count, String... settings) throws Exception {
    servers = TestServers.start(tempDir, count, settings);
    notes = new NotesToSelf(servers);
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  private Path directory(int number) {
    return servers.config().directory(new ServerId(number));
  }

  private String status(int number, String field) throws IOException {
    try (RawClient client = servers.client(number)) {
      return client.ok("STATUS", "{}").path(field).asString("");
    }
  }

  private int command(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--config", servers.config().file().toString()));
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(output, true));
    line.setErr(new PrintWriter(output, true));
    return line.execute(all.toArray(String[]::new));
  }

  /// Truncates the log of a stopped server after the record of `LAST`, as a power failure would,
  /// and flips one bit in that record.
  private void corruptLastMessage(int number) throws IOException {
    Path file = directory(number).resolve("log/0000000001");
    byte[] bytes = Files.readAllBytes(file);
    int text = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(LAST);
    int end = HEAD_AT;
    while (end < text) {
      end +=
          FRAME_BYTES
              + Math.ceilDiv(ByteBuffer.wrap(bytes).getInt(end + Long.BYTES), Long.BYTES)
                  * Long.BYTES;
    }
    bytes[text] ^= 1;
    Arrays.fill(bytes, end, bytes.length, (byte) 0);
    Files.write(file, bytes);
  }

  @Tag("slow")
  @Test
  void serverWithCorruptLastRecordVotesOnlyAfterOthersElectAPrimary() throws Exception {
    start(3, "log.keep=1MiB");
    int primary = servers.primary();
    int corrupt = primary % 3 + 1;
    int stopped = corrupt % 3 + 1;
    servers.server(stopped).close();
    notes.send(LAST, primary);
    servers.closeAll();
    corruptLastMessage(corrupt);
    DataDirectory.delete(directory(corrupt).resolve(DataDirectory.MAIN));
    servers.restart(corrupt);
    servers.server(corrupt).close();
    servers.restart(corrupt);
    servers.restart(stopped);
    await().until(() -> status(stopped, "warning").contains("accept-loss " + corrupt));
    assertEquals("", status(stopped, "primary"));
    servers.restart(primary);
    await().until(() -> !status(corrupt, "warning").contains("accept-loss"));
    assertEquals(LAST, notes.lastMessage(corrupt));
    servers.closeAll();
    servers.restart(corrupt);
    servers.restart(stopped);
    await().until(() -> !status(stopped, "primary").isEmpty());
    assertEquals(LAST, notes.lastMessage(stopped));
  }

  @Test
  void singleServerKeepsItsDatabaseAndContinuesAfterAcceptLoss() throws Exception {
    start(1, "log.keep=1MiB");
    notes.send(LAST, 1);
    assertEquals(LAST, notes.lastMessage(1));
    servers.closeAll();
    corruptLastMessage(1);
    servers.restart(1);
    await().until(() -> status(1, "why").contains("accept-loss 1"));
    assertEquals(0, command("check", "accept-loss", "1", "--yes"), output::toString);
    await().until(() -> !status(1, "primary").isEmpty());
    assertEquals(LAST, notes.lastMessage(1));
    servers.closeAll();
    servers.restart(1);
    notes.send("after the restart", 1);
    assertTrue(status(1, "warning").contains("log-damaged"));
    Directories.deleteRecursively(directory(1).resolve("log-damaged"));
    await().until(() -> !status(1, "warning").contains("log-damaged"));
  }

  @Test
  void checkFindsCorruptSealedLogFileAndFailsIfItSkipsAServer() throws Exception {
    start(2, "log.keep=1MiB");
    await()
        .until(() -> {
          notes.send("\ud83d\ude00".repeat(8_000), 1);
          return Files.exists(directory(1).resolve("log/0000000003"));
        });
    notes.send(LAST, 1);
    Path sealed = directory(1).resolve("log/0000000001");
    byte[] bytes = Files.readAllBytes(sealed);
    bytes[20] ^= 1;
    Files.write(sealed, bytes);
    // Retry, because `check` skips a server that responds late.
    await().until(() -> command("check") == 1 && output.toString().contains(sealed.toString()));
    await().until(() -> status(1, "warning").contains("log-damaged") && !Files.exists(sealed));
    await().until(() -> command("check") == 0);
    servers.server(2).close();
    output.getBuffer().setLength(0);
    assertEquals(1, command("check"));
    assertFalse(output.toString().contains("with errors"), output::toString);
  }
}

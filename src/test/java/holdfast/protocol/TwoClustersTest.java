package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.command.HoldfastCommand;
import holdfast.config.MemberReader;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Runs commands on the machine of server 2. Its config file has an outdated line for server 1, at
/// whose address another cluster answers, with the same secret and a higher term.
@Tag("slow")
final class TwoClustersTest {
  private static final String SECRET = "cluster.secret=0123456789abcdef";

  private static final List<String> CHANGES =
      List.of(
          "user create ann",
          "registration closed",
          "add 5 127.0.0.5",
          "remove 1 --yes",
          "move 1 127.0.0.5",
          "replace 1 --by 5 127.0.0.5 --yes",
          "transfer 1",
          "certificate",
          "backup --resume",
          "bootstrap --yes",
          "survivor continue 1 --yes",
          "survivor unreplayable 1 --forget --yes",
          "check --accept 1 --yes",
          "check accept-loss 1 --yes");

  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();
  private TestServers own;
  private TestServers other;
  private Path file;

  @BeforeEach
  void start() throws Exception {
    own = TestServers.start(Files.createDirectory(directory.resolve("own")), 2, SECRET);
    other = TestServers.start(Files.createDirectory(directory.resolve("other")), 1, SECRET);
    own.primary();
    while (status(other).path("term").asLong() <= status(own).path("term").asLong()) {
      other.closeAll();
      other.restart(1);
      other.awaitPrimary();
    }
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.createSymbolicLink(data.resolve("server-2"), own.config().directory(new ServerId(2)));
    file =
        Files.writeString(
            directory.resolve("servers.properties"),
            "%s\nserver.1=%s\nserver.2=%s\n"
                .formatted(
                    SECRET,
                    MemberReader.text(other.config().servers().getFirst()),
                    MemberReader.text(own.config().servers().getLast())));
  }

  @AfterEach
  void stop() {
    own.close();
    other.close();
  }

  private static JsonNode status(TestServers servers) throws IOException {
    try (RawClient client = servers.client(1)) {
      return client.ok("STATUS", "{}");
    }
  }

  private static String name(TestServers servers) throws IOException {
    return "cluster " + status(servers).path("cluster_id").asString().substring(0, 8);
  }

  private int run(String words) {
    printed.getBuffer().setLength(0);
    List<String> all = new ArrayList<>(List.of(words.split(" ", -1)));
    all.add("--config=" + file);
    return HoldfastCommand.commandLine()
        .setOut(new PrintWriter(printed, true))
        .setErr(new PrintWriter(printed, true))
        .execute(all.toArray(String[]::new));
  }

  private String output() {
    return printed.toString().replace("\n  ", " ");
  }

  @Test
  void commandsUseThisMachinesClusterAndStatusNamesTheOther() throws Exception {
    assertEquals(0, run("status"), this::output);
    assertMentions(
        output(), "quorum 2 of 2", name(other) + " answers at 127.0.0.1:" + other.port(1));
    assertFalse(output().contains("split brain"), this::output);
    assertEquals(4, run("survivor continue 1 --yes"), this::output);
    assertMentions(output(), name(other));
    assertEquals(0, run("registration closed"), this::output);
    assertEquals("open", status(other).path("sign_up").asString());
    assertEquals(0, run("add 5 127.0.0.5"), this::output);
    assertEquals(1, status(other).path("servers").size());
    assertMentions(
        Files.readString(file), "server.1=127.0.0.1:" + own.port(1), "server.2=", "server.5=");
  }

  @Test
  void changesAreRejectedIfOnlyAnotherClusterAnswers() throws Exception {
    String ownName = name(own);
    own.closeAll();
    assertOnlyReads(ownName, name(other));
  }

  @Test
  void changesAreRejectedIfThisMachineBelongsToNeitherCluster() throws Exception {
    Files.delete(directory.resolve("data/server-2"));
    assertOnlyReads(name(own), name(other));
  }

  private void assertOnlyReads(String... names) throws IOException {
    String lines = Files.readString(file);
    for (String change : CHANGES) {
      assertEquals(4, run(change), () -> change + ": " + output());
      assertMentions(output(), names);
    }
    assertEquals(lines, Files.readString(file));
    assertEquals(4, run("backup " + directory.resolve("monday.backup")), this::output);
    assertEquals(1, run("status"), this::output);
    assertMentions(output(), names);
    assertMentions(output(), "PRIMARY");
    assertEquals(0, run("user list"), this::output);
    assertMentions(output(), "warning");
  }
}

package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.command.HoldfastCommand;
import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.server.StartException;
import holdfast.util.Processes;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests a `cluster.secret` whose first line is a comment.
final class CommentSecretTest {
  private static final String RANDOM = "9c1f0e6a47d2b83551aa07e4c6f9d3b2";
  private static final String COMMENTED = "# Holdfast cluster secret\n" + RANDOM;
  private static final ServerId ONE = new ServerId(1);

  @TempDir Path directory;

  private ServerConfig config(String secret, String... sets) throws Exception {
    Files.writeString(directory.resolve("cluster.secret"), secret + "\n");
    List<String> all = new ArrayList<>(List.of("http.address=off", "web.address=off"));
    all.addAll(List.of(sets));
    return ServerConfig.load(directory.resolve("servers.properties"), Map.of(), all);
  }

  private int configure(int servers) throws Exception {
    List<Integer> ports = FreePorts.take(2 * servers);
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < servers; i++) {
      text.append(
          "server.%d=127.0.0.1:%d:%d\n".formatted(i + 1, ports.get(2 * i), ports.get(2 * i + 1)));
    }
    Files.writeString(directory.resolve("servers.properties"), text);
    return ports.getFirst();
  }

  private static Server start(ServerConfig config, ServerId id) throws StartException {
    return Processes.withoutForks(() -> Server.start(config, id));
  }

  private String statusErrors() {
    StringWriter errors = new StringWriter();
    HoldfastCommand.commandLine()
        .setOut(new PrintWriter(new StringWriter()))
        .setErr(new PrintWriter(errors))
        .execute("status", "--config=" + directory.resolve("servers.properties"));
    return errors.toString();
  }

  @ParameterizedTest
  @CsvSource({
    "# Holdfast cluster secret, true",
    "#holdfast-cluster-secret|RANDOM, true",
    "// secret of the chat|RANDOM, true",
    "Holdfast cluster secret:|RANDOM, true",
    "#RANDOM, false",
    "//RANDOM|# made in May, false",
    "#RANDOM|old:RANDOM, false",
    "correct horse battery staple|note, false"
  })
  void commentIsToldFromASecretThatStartsLikeOne(String lines, boolean isComment) throws Exception {
    configure(1);
    String text = lines.replace("|", "\n").replace("RANDOM", RANDOM);
    assertEquals(isComment, config(text).secret().orElseThrow().isComment());
  }

  @Test
  void newClusterOnOneMachineIsRejected() throws Exception {
    configure(1);
    ServerConfig config = config(COMMENTED);
    StartException failure = assertThrows(StartException.class, () -> Server.start(config, ONE));
    assertEquals(2, failure.exitCode());
    assertFalse(Files.exists(config.directory(ONE)));
  }

  @Test
  void newClusterOnSeveralMachinesIsNotBootstrapped() throws Exception {
    int port = configure(2);
    ServerConfig config = config(COMMENTED, "local.server=1");
    try (Server _ = start(config, ONE);
        RawClient client = RawClient.connect(port)) {
      await().until(() -> client.ok("STATUS", "{}").toString().contains("SECRET_IS_COMMENT"));
    }
  }

  @Tag("slow")
  @Test
  void existingClusterKeepsRunningAndChangesItsSecretOneServerAtATime() throws Exception {
    TestServers.start(directory, 2).close();
    ServerConfig before = config(COMMENTED);
    ServerConfig after = config(RANDOM + "\nold: # Holdfast cluster secret");
    try (Server one = start(before, ONE);
        Server two = start(after, new ServerId(2))) {
      await().until(() -> one.isServing() && two.isServing());
      assertMentions(statusErrors(), "cluster.secret", "old:");
      config(COMMENTED);
      assertMentions(statusErrors(), "cluster.secret", "Change the secret");
    }
  }
}

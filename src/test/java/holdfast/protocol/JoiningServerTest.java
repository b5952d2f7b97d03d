package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.node.members.ChangeResult;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.server.Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a new server that starts before it has been added to the cluster, as happens under a
/// service manager.
final class JoiningServerTest {
  @TempDir private Path tempDir;

  @Test
  void waitingServerExplainsHowToAddItAndJoinsWithoutARestart() throws Exception {
    try (TestServers one = TestServers.start(tempDir, 1)) {
      List<Integer> ports = FreePorts.take(2);
      Path file = tempDir.resolve("both.properties");
      String line = "server.2=127.0.0.1:%d:%d\n".formatted(ports.get(0), ports.get(1));
      Files.writeString(file, Files.readString(tempDir.resolve("servers.properties")) + line);
      ServerConfig config =
          ServerConfig.load(file, Map.of(), List.of("http.address=off", "web.address=off"));
      Member second = config.server(new ServerId(2));
      try (Server waiting = Server.start(config, second.id(), TestServers.CHEAP);
          RawClient client = RawClient.connect(ports.get(0))) {
        // An earlier response may only quote the rejection by server 1.
        await()
            .until(
                () -> client.ok("STATUS", "{}").path("why").asString(""),
                why -> why.endsWith("`add 2 " + MemberReader.text(second) + "`"));
        assertEquals(
            new ChangeResult.Done(),
            one.server(1)
                .change(new MemberChange.Add(second.withVote(false)))
                .get(30, TimeUnit.SECONDS));
        await()
            .until(() -> {
              client.ok("PING", "{}");
              return waiting.isServing();
            });
        assertEquals("1", client.ok("STATUS", "{}").path("primary").asString(""));
      }
    }
  }
}

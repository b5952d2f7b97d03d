package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.operate.NewCluster;
import holdfast.operate.Recovery;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests a cluster that is restored on one machine, while the other machines have empty data
/// directories or those of the previous cluster.
@Tag("slow")
@Order(1)
final class RestoredElsewhereTest {
  @TempDir Path tempDir;

  /// Server 3 still has the old state, and the empty server 2 connects to it first.
  @Test
  void emptyServerJoinsTheRestoredClusterAlthoughAnOldServerRejectsIt() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser alice = servers.newUser("alice");
      ServerConfig config = servers.config();
      Path old = config.directory(new ServerId(3));
      servers.closeAll();
      Path left = Files.move(old, tempDir.resolve("left"));
      Recovery.analyze(List.of(left))
          .createCluster(config, NewCluster.onThisMachine(config), Instant.now());
      Files.move(old, tempDir.resolve("restored-3"));
      Files.move(left, old);
      Files.move(config.directory(new ServerId(2)), tempDir.resolve("restored-2"));
      servers.restart(3);
      servers.restart(2);
      try (RawClient empty = servers.client(2)) {
        String why =
            await()
                .until(
                    () -> empty.ok("STATUS", "{}").path("why").asString(""),
                    text -> text.contains("different data directory"));
        assertTrue(
            why.contains("`status`") && !why.contains("replace") && !why.contains("rename"), why);
      }
      servers.restart(1);
      assertEquals(Server.RESTART, servers.server(2).awaitExit(), "expected a snapshot");
      servers.server(2).stop();
      servers.restart(2);
      try (RawClient client = servers.client(2)) {
        // The election after the restart may take longer than a request waits for a primary.
        await()
            .until(
                () -> client.ask("LOGIN", TestServers.credentials(alice.name())), RawClient::isOk);
        await().until(() -> client.ask("ROOMS", "{}", "'read':'linearizable'"), RawClient::isOk);
        await()
            .until(
                () -> {
                  client.ok("SEND", "{'to':'@%s','text':'x'}".formatted(alice.name()));
                  try (RawClient primary = servers.client(1)) {
                    return primary.ok("STATUS", "{}").path("warning").asString();
                  }
                },
                warning -> warning.contains("server 3 belongs to cluster "));
      }
    }
  }

  /// The remaining member rejects both servers. They must not bootstrap an empty cluster.
  @Test
  void twoMembersThatLostTheirDisksDoNotBootstrapACluster() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      servers.newUser("alice");
      ServerConfig config = servers.config();
      servers.closeAll();
      for (int lost : List.of(2, 3)) {
        Files.move(config.directory(new ServerId(lost)), tempDir.resolve("lost-" + lost));
      }
      servers.restart(1);
      servers.restart(2);
      servers.restart(3);
      Server second = servers.server(2);
      CompletableFuture<Integer> exit = new CompletableFuture<>();
      Thread.ofVirtual()
          .start(() -> {
            try {
              exit.complete(second.awaitExit());
            } catch (InterruptedException e) {
              exit.completeExceptionally(e);
            }
          });
      try (RawClient client = servers.client(2)) {
        await()
            .until(() -> {
              JsonNode hello = client.ok("HELLO", "{}");
              assertTrue(hello.path("primary").isNull(), hello::toString);
              return exit.isDone();
            });
      }
      assertEquals(Server.REMOVED, exit.get());
    }
  }
}

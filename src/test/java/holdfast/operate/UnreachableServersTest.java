package holdfast.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UnreachableServersTest {
  @TempDir private Path directory;

  private List<String> sentences(String log) throws Exception {
    Path file = directory.resolve("servers.properties");
    Files.writeString(file, "server.1=127.0.0.1:8091:8081\nserver.2=127.0.0.1:8092:8082\n");
    ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
    Path written = directory.resolve("data/server-1/server.log");
    Files.createDirectories(written.getParent());
    Files.writeString(written, log);
    ClusterStatus nobodyAnswers =
        new ClusterStatus(List.of(), Set.of(), Set.of(), Set.of(), Optional.empty());
    return UnreachableServers.causes(config, config.servers(), nobodyAnswers).stream()
        .map(UnreachableServers.Cause::sentence)
        .toList();
  }

  @Test
  void exitedServerIsReportedWithItsFatalError() throws Exception {
    assertEquals(
        List.of("server 1 exited: this server must stop: the disk is not mounted"),
        sentences(
            """
            2026-12-23T01:40:53.113Z INFO  [main] Server: server 1 starts
            2026-12-23T01:40:53.138Z ERROR [replica] Server: this server must stop: the disk is not mounted
            2026-12-23T01:40:53.185Z INFO  [main] Server: server 1 has stopped
            """));
    assertEquals(
        List.of("server 1 exited: thread replica failed, so this server must exit: data: removed"),
        sentences(
            """
            2026-12-23T01:40:53.138Z ERROR [last-words] ProcessEnd: thread replica failed, so this server must exit: data: removed
            holdfast.storage.sqlite.DiskFailedException: data: removed
            \tat holdfast.node.status.ServerStatsProbe.now(ServerStatsProbe.java:56)
            \tat holdfast.server.replica.PeriodicTasks.publish(PeriodicTasks.java:173)
            \tat holdfast.server.replica.PeriodicTasks.run(PeriodicTasks.java:151)
            """));
    assertEquals(
        List.of("server 1 exited: the data directory is damaged"),
        sentences("holdfast: the data directory is damaged\n"));
  }

  @Test
  void nonFatalErrorIsNotReportedAsCause() throws Exception {
    assertEquals(
        List.of(),
        sentences(
            "2026-12-23T01:40:53.138Z ERROR [replica] WarningLog: no primary: server 1 reaches 1 of 3\n"));
  }
}

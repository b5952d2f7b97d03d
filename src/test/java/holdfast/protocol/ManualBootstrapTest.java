package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.ServerId;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests servers that have no data yet, as clients and operators see them.
@Tag("slow")
final class ManualBootstrapTest {
  @TempDir Path tempDir;

  @Test
  void emptyMajorityRejectsWritesUntilAnOperatorBootstrapsACluster() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3, "election.timeout=600ms-1200ms")) {
      servers.closeAll();
      for (int number = 1; number <= 3; number++) {
        Files.move(
            servers.config().directory(new ServerId(number)), tempDir.resolve("gone-" + number));
      }
      servers.restart(1);
      servers.restart(2);
      try (RawClient client = servers.client(1);
          RawClient operator = servers.operator(2)) {
        String credentials = TestServers.credentials(TestServers.freshName("early"));
        client.error("NO_PRIMARY", "REGISTER", credentials);
        JsonNode status = client.ok("STATUS", "{}");
        String why = status.path("why").asString();
        assertTrue(why.contains("server 1 cannot reach server 3"), why);
        operator.setTimeoutMs(30_000);
        operator.ok("FOUND_CLUSTER", "{}");
        operator.error("BAD_REQUEST", "FOUND_CLUSTER", "{}");
        client.setTimeoutMs(30_000);
        client.ok("REGISTER", credentials);
      }
      servers.restart(3);
      servers.awaitPrimary();
    }
  }
}

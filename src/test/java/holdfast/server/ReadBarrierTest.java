package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.ReadConsistency;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a read barrier returns only after the awaited writes are committed to the database.
/// Until then, a full disk could roll them back between the barrier and the read.
final class ReadBarrierTest {
  private interface Barrier {
    void await(ReadConsistency consistency, String index) throws Exception;
  }

  @TempDir Path tempDir;

  @Test
  void readIndexWaitsForTheSqlCommit() throws Exception {
    assertCommitted((consistency, _) -> consistency.confirm(Duration.ofSeconds(30)));
  }

  @Test
  void minIndexWaitsForTheSqlCommit() throws Exception {
    assertCommitted(ReadConsistency::awaitMinIndex);
  }

  private void assertCommitted(Barrier barrier) throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1);
        RawClient client = servers.client(1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      ReadConsistency consistency = servers.server(1).consistency();
      for (int i = 0; i < 10; i++) {
        String written =
            client
                .ask("CREATE_ROOM", "{'room':'#r%d'}".formatted(i))
                .path("payload")
                .path("index")
                .asString();
        barrier.await(consistency, written);
        String committed = consistency.appliedIndexToken().orElseThrow();
        assertTrue(
            consistency.idOf(committed).orElseThrow() >= consistency.idOf(written).orElseThrow(),
            "committed " + committed + ", written " + written);
      }
    }
  }
}

package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what a cluster logs while no client writes.
@Tag("nightly")
final class IdleClusterTest {
  private static long lastIndex(TestServers servers) throws IOException {
    try (RawClient client = servers.client(1)) {
      return client.ok("STATUS", "{}").at("/servers/0/last_index").asLong();
    }
  }

  /// A server whose log has such an entry is no longer set aside when it joins other servers.
  @Test
  void onlyAClusterThatWasUsedLogsTheTime(@TempDir Path one, @TempDir Path other) throws Exception {
    AtomicInteger hours = new AtomicInteger();
    List<InstantSource> clock = List.of(() -> Instant.now().plus(Duration.ofHours(hours.get())));
    try (TestServers unused = TestServers.startWithClocks(one, clock);
        TestServers used = TestServers.startWithClocks(other, clock)) {
      used.newUser("anna");
      long unusedIndex = lastIndex(unused);
      // The second round gives the unused cluster a whole interval.
      for (int round = 0; round < 2; round++) {
        long before = lastIndex(used);
        hours.addAndGet(2);
        await().until(() -> lastIndex(used) > before);
      }
      assertEquals(unusedIndex, lastIndex(unused));
    }
  }
}

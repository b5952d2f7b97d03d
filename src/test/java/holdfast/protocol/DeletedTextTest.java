package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the text of a deleted message is eventually erased from all files of a server.
@Tag("slow")
final class DeletedTextTest {
  /// A text that is longer than a database page.
  private static final String LONG = "the launch code is 4711 ".repeat(300);

  private static final String SHORT = "my number is 0171 5550199";

  @TempDir Path tempDir;

  private Set<String> filesWith(String text) throws Exception {
    Set<String> found = new TreeSet<>();
    try (Stream<Path> files = Files.walk(tempDir)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains(text)) {
          found.add(file.getFileName().toString());
        }
      }
    }
    return found;
  }

  @Test
  void deletedTextIsErasedAfterThreeDaysAndARestart() throws Exception {
    AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    InstantSource clock = () -> Instant.now().plus(ahead.get());
    try (TestServers servers = TestServers.startWithClocks(tempDir, List.of(clock))) {
      TestServers.TestUser alice = servers.newUser("alice");
      String own = "'conversation':'@" + alice.name() + "'";
      try (RawClient client = servers.as(alice, 1)) {
        for (String text : List.of(LONG, SHORT)) {
          client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(alice.name(), text));
        }
        client.ok("DELETE", "{" + own + ",'seqs':[1,2]}");
        ahead.set(Duration.ofDays(4));
        // The cluster time catches up with the clock within seconds. The next writes then compact
        // the log.
        await()
            .pollInterval(Duration.ofMillis(100))
            .until(() -> {
              client.ok("SET_PREFERENCE", "{'name':'x','value':'y'}");
              return Files.notExists(tempDir.resolve("data/server-1/log/0000000001"));
            });
      }
      servers.closeAll();
      servers.restart(1);
      servers.closeAll();
      assertEquals(Set.of(), filesWith("launch code is"));
      assertEquals(Set.of(), filesWith("0171 5550199"));
    }
  }
}

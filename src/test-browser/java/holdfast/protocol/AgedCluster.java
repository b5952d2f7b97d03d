package holdfast.protocol;

import static org.awaitility.Awaitility.await;

import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.imageio.ImageIO;

/// Three servers in this process whose clocks begin in the past, so that a test in a browser can
/// have messages that are old enough for retention.
public final class AgedCluster implements AutoCloseable {
  private static final int SERVERS = 3;

  /// After a jump, deduplication entries stay for a day, which must pass in smaller steps.
  private static final List<Duration> AGES =
      List.of(
          Duration.ofDays(9),
          Duration.ofHours(33),
          Duration.ofHours(22),
          Duration.ofHours(11),
          Duration.ZERO);

  private final AtomicReference<Duration> age = new AtomicReference<>(AGES.getFirst());
  private final InstantSource clock = () -> Instant.now().minus(age.get());
  private final TestServers servers;

  public AgedCluster(Path directory) throws Exception {
    servers =
        TestServers.startWithClocks(
            directory, Collections.nCopies(SERVERS, clock), "web.address=127.0.0.1:0");
  }

  public TestServers servers() {
    return servers;
  }

  /// Advances the cluster time to the present, with notes that `username` writes to itself.
  public void reachThePresent(RawClient client, String username) {
    String note = "{'to':'@%s','text':'tick'}".formatted(username);
    for (Duration next : AGES) {
      age.set(next);
      long now = clock.millis();
      await()
          .pollInterval(Duration.ofMillis(200))
          .until(() -> client.ok("SEND", note).path("time").asLong() >= now);
    }
  }

  /// Sends a small file, and returns its id.
  public static String sendFile(RawClient client, String conversation) throws IOException {
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(8, 8, BufferedImage.TYPE_INT_RGB), "png", png);
    return FileClient.send(client, conversation, png.toByteArray());
  }

  @Override
  public void close() {
    servers.close();
  }
}

package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks the settings in `compose.yaml`. `test-scripts/containers.sh` runs that file with a
/// container engine.
final class ComposeTest {
  private static final Pattern VARIABLE = Pattern.compile("(?m)^ +(HOLDFAST_\\w+): \"?(.*?)\"?$");

  @Test
  void everyServerAdvertisesAWebAddressThatItsContainerPublishes(@TempDir Path directory)
      throws Exception {
    String compose = Files.readString(Path.of("compose.yaml"));
    Map<String, String> environment = new HashMap<>();
    VARIABLE.matcher(compose).results().forEach(it -> environment.put(it.group(1), it.group(2)));
    Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(44));
    environment.replace("HOLDFAST_CLUSTER_SECRET_FILE", secret.toString());
    Path file = Files.createFile(directory.resolve("servers.properties"));

    ServerConfig config = ServerConfig.load(file, environment, List.of());

    assertEquals(5, config.servers().size());
    assertTrue(config.web().isOpen());
    assertTrue(config.encryption().plainClients());
    for (Member server : config.servers()) {
      URI webUrl = URI.create(config.webUrl(server).orElseThrow());
      int port = config.web().address().orElseThrow().portFor(server.clientPort());
      String published = "\"127.0.0.1:" + webUrl.getPort() + ":" + port + "\"";
      assertEquals("localhost", webUrl.getHost());
      assertTrue(compose.contains(published), published);
    }
  }
}

package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.Registration;
import holdfast.config.ServerConfig;
import holdfast.node.status.Exposure;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerExposureTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "5, 127.0.0.1, false, TEAM", // a trial that is upgraded and published at once
    "5, 127.0.0.1, true, OPEN",
    "5, 10.0.0.1, false, OPEN",
    "4, 10.0.0.1, false, OPEN",
    "1, 10.0.0.1, true, TEAM", // a restored trial
    "6, 10.0.0.1, true, TEAM" // a trial that has moved
  })
  void onlyAClusterThatAnEarlierReleaseRanOnTheNetworkStaysOpen(
      int version, String lastHost, boolean hasMarker, Registration expected) throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("servers.properties"),
            "server.1=127.0.0.1:8091:8081\nweb.url=https://chat.example.org\n");
    if (hasMarker) {
      Files.createFile(directory.resolve("servers.properties.in-use"));
    }
    ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
    Member last = config.servers().getFirst().movedTo(lastHost, 8091, 8081);
    Exposure exposure =
        ServerExposure.of(
            config,
            new ServerId(1),
            version,
            List.of(new Membership(1, List.of(last))),
            () -> 1,
            System.currentTimeMillis());
    assertEquals(expected, exposure.forOutsiders(Optional.empty(), Optional.empty()));
  }
}

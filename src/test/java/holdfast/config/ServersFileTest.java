package holdfast.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServersFileTest {
  @TempDir private Path temp;
  private Path file;

  @BeforeEach
  void write() throws IOException {
    file = temp.resolve("servers.properties");
    Files.writeString(
        file,
        """
        # Our chat
        server.1=127.0.0.1:8091:8081
        server.2=127.0.0.1:8092:9999
        server.3=127.0.0.1:8093:8083
        # Prepared
        server.9=127.0.0.1:8099:8089

        idle.timeout=5m
        """);
  }

  @Test
  void linesAreReplacedAndOthersArePreserved() throws Exception {
    ServersFile.replace(
        file,
        key -> key.matches("server\\.[134]"),
        Map.of("server.1", "127.0.0.1:7091:7081", "server.4", "127.0.0.1:8093:8083"));
    assertEquals(
        """
        # Our chat
        server.1=127.0.0.1:7091:7081
        server.4=127.0.0.1:8093:8083
        server.2=127.0.0.1:8092:9999
        # Prepared
        server.9=127.0.0.1:8099:8089

        idle.timeout=5m
        """,
        Files.readString(file));
  }

  @Test
  void newServerComesAfterTheOthers() throws Exception {
    ServersFile.replace(file, "server.4"::equals, Map.of("server.4", "127.0.0.1:8094:8084"));
    assertEquals(
        List.of("server.9=127.0.0.1:8099:8089", "server.4=127.0.0.1:8094:8084", ""),
        Files.readAllLines(file).subList(5, 8));
  }

  /// The package installs such a link next to the program.
  @Test
  void symbolicLinkIsPreserved() throws Exception {
    Path link = Files.createSymbolicLink(temp.resolve("link"), file);
    ServersFile.replace(link, "server.4"::equals, Map.of("server.4", "127.0.0.1:8094:8084"));
    assertEquals(file.toRealPath(), link.toRealPath());
    assertEquals("server.4=127.0.0.1:8094:8084", Files.readAllLines(file).get(6));
  }

  @Test
  void invalidChangeLeavesTheFileAsItWas() throws Exception {
    String before = Files.readString(file);
    assertThrows(
        ConfigException.class,
        () ->
            ServersFile.replace(
                file, "server.4"::equals, Map.of("server.4", "127.0.0.1:8091:8084")));
    assertEquals(before, Files.readString(file));
    try (Stream<Path> files = Files.list(temp)) {
      assertEquals(List.of(file), files.toList());
    }
  }
}

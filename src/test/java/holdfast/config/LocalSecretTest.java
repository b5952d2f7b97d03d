package holdfast.config;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalSecretTest {
  private static final int AT_ONCE = 16;

  @TempDir Path temp;
  private Path file;
  private ServerConfig config;

  @BeforeEach
  void configure() throws Exception {
    config = load("server.1=127.0.0.1:8091:8081\n");
    file = config.dataDir().resolve("cluster.secret");
  }

  private ServerConfig load(String text) throws IOException, ConfigException {
    Path properties = Files.writeString(temp.resolve("servers.properties"), text);
    return ServerConfig.load(properties, Map.of(), List.of());
  }

  private static byte[] key(ClusterSecret secret) {
    return secret.key(ClusterSecret.Use.PEERS, "any");
  }

  @Test
  void firstServerGeneratesTheSecret() throws Exception {
    byte[] made = key(LocalSecret.forServer(config));
    assertEquals(PosixFilePermissions.fromString("rw-------"), Files.getPosixFilePermissions(file));
    assertArrayEquals(made, key(LocalSecret.forServer(config)));
    assertArrayEquals(made, key(LocalSecret.forCommand(config)));
    try (Stream<Path> left = Files.list(config.dataDir())) {
      assertEquals(List.of(file), left.toList());
    }
  }

  @Test
  void concurrentlyStartingServersAgree() throws Exception {
    CyclicBarrier start = new CyclicBarrier(AT_ONCE);
    Set<String> keys = new HashSet<>();
    try (ExecutorService starting = Executors.newFixedThreadPool(AT_ONCE)) {
      List<Future<ClusterSecret>> results = new ArrayList<>();
      for (int i = 0; i < AT_ONCE; i++) {
        results.add(
            starting.submit(() -> {
              start.await();
              return LocalSecret.forServer(config);
            }));
      }
      for (Future<ClusterSecret> result : results) {
        keys.add(HexFormat.of().formatHex(key(result.get())));
      }
    }
    assertEquals(1, keys.size());
  }

  @Test
  void configuredSecretPreventsGeneration() throws Exception {
    ServerConfig shared =
        load("server.1=127.0.0.1:8091:8081\ncluster.secret=a secret of a person\n");
    assertArrayEquals(key(shared.secret().orElseThrow()), key(LocalSecret.forServer(shared)));
    assertFalse(Files.exists(file));
  }

  @Test
  void commandReportsMissingSecretInsteadOfGeneratingIt() {
    String error =
        assertThrows(ConfigException.class, () -> LocalSecret.forCommand(config)).getMessage();
    assertTrue(error.contains("check data.dir, or start a server once"), error);
    assertFalse(Files.exists(config.dataDir()));
  }

  @Test
  void corruptFileIsRejected() throws Exception {
    LocalSecret.forServer(config);
    Files.writeString(file, "");
    String error =
        assertThrows(IOException.class, () -> LocalSecret.forServer(config)).getMessage();
    assertTrue(error.contains("delete the file"), error);
  }

  @Test
  void filesCreatedByRootBelongToTheServersUser() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"));
    UserPrincipal other =
        temp.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    Files.setOwner(Files.createDirectory(config.dataDir()), other);
    LocalSecret.forServer(config);
    assertEquals(other, Files.getOwner(file));
  }
}

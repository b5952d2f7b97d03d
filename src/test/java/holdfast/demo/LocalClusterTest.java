package holdfast.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalClusterTest {
  @TempDir private Path directory;

  @Test
  void missingParentDirectoryIsCreated() throws Exception {
    Path parent = directory.resolve("not").resolve("there");
    try (LocalCluster cluster = LocalCluster.create(3, List.of(), parent)) {
      assertEquals(3, cluster.members().size());
      assertTrue(Files.isDirectory(parent));
    }
  }
}

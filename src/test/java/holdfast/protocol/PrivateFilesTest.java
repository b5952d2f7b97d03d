package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.OwnerOnly;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that only the user who runs a server can access its files, which contain messages, names,
/// addresses and secrets.
final class PrivateFilesTest {
  @TempDir private Path tempDir;

  @BeforeEach
  void makeTempDirWorldReadable() throws Exception {
    // JUnit creates the directory with owner-only permissions. A real parent directory is usually
    // readable by all users.
    Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static Set<String> openToOthers(Path top) throws Exception {
    Set<String> open = new TreeSet<>();
    try (Stream<Path> files = Files.walk(top)) {
      for (Path file : files.toList()) {
        Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
        if (!PosixFilePermissions.toString(permissions).endsWith("------")) {
          open.add(top.relativize(file) + " " + PosixFilePermissions.toString(permissions));
        }
      }
    }
    return open;
  }

  @Test
  void everyFileOfAServerIsOwnerOnly() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      try (RawClient client = servers.as(servers.newUser("alice"), 1);
          RawClient operator = servers.operator(1)) {
        client.ok("SEND", "{'to':'@%s','text':'x'}".formatted(servers.newUser("bob").name()));
        operator.ok("BACKUP_DATABASE", "{}");
        assertEquals(Set.of(), openToOthers(tempDir.resolve("data")));
      }
    }
  }

  @Test
  void anExistingDirectoryIsClosedToOthers() throws Exception {
    Path directory = Files.createDirectories(tempDir.resolve("data/server-1"));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    TestServers.start(tempDir, 1).close();
    assertEquals(
        "rwxr-x---", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
  }

  @Test
  void createdParentDirectoriesAreOwnerOnly() throws Exception {
    OwnerOnly.createDirectories(tempDir.resolve("a/b"));
    OwnerOnly.createFile(tempDir.resolve("a/b/c"));
    OwnerOnly.createFile(tempDir.resolve("a/b/c"));
    assertTrue(openToOthers(tempDir.resolve("a")).isEmpty());
    assertEquals(List.of("c"), Stream.of(tempDir.resolve("a/b").toFile().list()).toList());
  }
}

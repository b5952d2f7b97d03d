package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Files created by root. Most tests need root.
final class FileOwnerTest {
  private static final String OTHER = "nobody";

  @TempDir Path parent;
  private Path directory;

  @BeforeEach
  void makeADirectory() throws IOException {
    directory = Files.createDirectory(parent.resolve("server-1"));
  }

  private static UserPrincipal other() throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "not root");
    return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(OTHER);
  }

  @Test
  void accessErrorNamesTheOwnerAndTheRemedy() throws IOException {
    Path file = Files.createFile(directory.resolve("lock"));
    Files.setOwner(file, other());
    String message = FileOwner.describe(new AccessDeniedException(file.toString()));
    Facts.assertMentions(
        message, file + " belongs to nobody", "root", "chown -R root " + directory);
  }

  @Test
  void accessErrorDoesNotSuggestChangingTheOwnerOfAnAncestor() throws IOException {
    Files.setOwner(parent, other());
    Path missing = parent.resolve("backups");
    String message = FileOwner.describe(new AccessDeniedException(missing.toString()));
    Facts.assertMentions(message, missing.toString(), OTHER);
    assertFalse(message.contains("chown"), message);
  }

  @Test
  void rootMayNotRunAServerInAnotherUsersDirectory() throws IOException {
    assertEquals(Optional.empty(), FileOwner.accessProblem(directory));
    Files.setOwner(directory, other());
    String problem = FileOwner.accessProblem(directory).orElseThrow();
    assertTrue(problem.contains("sudo -u nobody"), problem);
  }

  @Test
  void rootCreatesNoServerDirectoryInAnotherUsersDataDirectory() throws IOException {
    Files.setOwner(parent, other());
    assertTrue(FileOwner.accessProblem(parent.resolve("server-2")).isPresent());
  }

  @Test
  void theTargetOfASymbolicLinkKeepsItsOwner(@TempDir Path elsewhere) throws IOException {
    Files.setOwner(parent, other());
    Files.createSymbolicLink(directory.resolve("link"), elsewhere);
    FileOwner.inherit(directory);
    assertEquals("root", Files.getOwner(elsewhere).getName());
  }

  @Test
  void filesCreatedByRootGetTheOwnerOfTheirDirectory() throws IOException {
    Files.setOwner(parent, other());
    Path file = Files.createFile(directory.resolve("holdfast.db"));
    FileOwner.inherit(directory);
    assertEquals(OTHER, Files.getOwner(directory).getName());
    assertEquals(OTHER, Files.getOwner(file).getName());
  }
}

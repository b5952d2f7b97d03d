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
import java.util.List;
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

  /// An operator forgets sudo.
  @Test
  void accessErrorDoesNotSuggestTakingAFileFromTheService() throws IOException {
    Path file = Files.createFile(directory.resolve("cluster.secret"));
    for (UserPrincipal owner : List.of(Files.getOwner(file), other())) {
      Files.setOwner(file, owner);
      Files.setOwner(directory, owner);
      String message = FileOwner.describeDenied(file, "anna");
      Facts.assertMentions(message, file.toString(), owner.getName(), "with sudo");
      assertFalse(message.contains("chown"), message);
    }
  }

  @Test
  void accessErrorSuggestsGivingRootsFileToTheService() throws IOException {
    UserPrincipal service = other();
    Path file = Files.createFile(directory.resolve("lock"));
    Facts.assertMentions(
        FileOwner.describeDenied(file, "holdfast"), "`sudo chown holdfast " + file + "`");
    Files.setOwner(directory, service);
    Facts.assertMentions(
        FileOwner.describeDenied(file, OTHER), "`sudo chown -R nobody " + directory + "`");
  }

  @Test
  void rootsExposedSecretIsGivenToTheServiceBeforeItIsClosed() throws IOException {
    Files.setOwner(directory, other());
    Path file = Files.createFile(directory.resolve("cluster.secret"));
    assertEquals(
        "sudo chown nobody %s && sudo chmod o= %1$s".formatted(file),
        FileOwner.closingCommand(file));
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

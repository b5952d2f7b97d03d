package holdfast.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.util.Facts;
import holdfast.util.RootSafe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Symbolic links that root finds in a directory of the service user. These tests need root.
final class PlantedLinksTest {
  private static final String CONFIG = "server.1=127.0.0.1:8091:8081\n";

  @TempDir private Path roots;
  private Path directory;
  private UserPrincipal service;

  @BeforeEach
  void makeTheServiceUsersDirectory() throws IOException {
    assumeTrue(RootSafe.isRoot(), "not root");
    service = roots.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    directory = give(Files.createDirectory(roots.resolve("holdfast")));
  }

  private Path give(Path path) throws IOException {
    Files.getFileAttributeView(path, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
        .setOwner(service);
    return path;
  }

  private Path plant(String name, Path target) throws IOException {
    return give(Files.createSymbolicLink(directory.resolve(name), target));
  }

  @Test
  void theLockCreatesNoFileThroughALink() throws IOException {
    Path target = roots.resolve("nologin");
    Path link = plant("operator.lock", target);
    IOException failure = assertThrows(IOException.class, () -> OperatorLock.take(directory));
    Facts.assertMentions(failure.getMessage(), link.getFileName().toString(), "nobody");
    assertFalse(Files.exists(target));
  }

  @Test
  void theGeneratedSecretIsNotReadThroughALink() throws Exception {
    plant("cluster.secret", Files.writeString(roots.resolve("shadow"), "a private line of root"));
    Path file = Files.writeString(roots.resolve("config"), CONFIG + "data.dir=" + directory);
    ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
    IOException failure = assertThrows(IOException.class, () -> LocalSecret.forServer(config));
    Facts.assertMentions(failure.getMessage(), "symbolic link", "nobody");
  }

  @Test
  void rootsLinkDoesNotVouchForTheNextLink() throws IOException {
    Path target = Files.writeString(roots.resolve("profile"), "unchanged");
    Path link = Files.createSymbolicLink(roots.resolve("link"), plant("config", target));
    assertThrows(IOException.class, () -> ServersFile.write(link, CONFIG));
    assertEquals("unchanged", Files.readString(target));
  }

  @Test
  void linksToTheServiceUsersOwnFileAreFollowed() throws Exception {
    Path target = give(Files.writeString(directory.resolve("config"), ""));
    Path own = plant("link", Path.of("../holdfast/config"));
    ServersFile.write(Files.createSymbolicLink(roots.resolve("link"), own), CONFIG);
    assertEquals(CONFIG, Files.readString(target));
    assertEquals(service, Files.getOwner(target));
  }

  @Test
  void aLinkIntoADirectoryThatTheServiceUserCanReplaceIsRejected() throws IOException {
    Path nested = give(Files.createDirectory(directory.resolve("nested")));
    Path link = plant("link", give(Files.writeString(nested.resolve("config"), "")));
    assertThrows(IOException.class, () -> ServersFile.write(link, CONFIG));
  }

  @Test
  void aLinkInPlaceOfATemporaryFileIsNotFollowed() throws IOException {
    Path target = Files.writeString(roots.resolve("profile"), "unchanged");
    Path model = give(Files.writeString(directory.resolve("config"), CONFIG));
    Path draft = plant("draft", target);
    assertThrows(IOException.class, () -> RootSafe.createLike(model, draft, new byte[1]));
    assertEquals("unchanged", Files.readString(target));
  }
}

package holdfast.config;

import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The secret of a cluster without a configured one, so that all its servers are on this machine.
/// The first server to start makes it, in the data directory, readable by its owner only: other
/// users of the machine reach the ports, too, and must not become members or operators.
public final class LocalSecret {
  private static final Logger log = LoggerFactory.getLogger(LocalSecret.class);

  private static final String FILE = "cluster.secret";
  private static final int RANDOM_BYTES = 32;

  private LocalSecret() {}

  /// The configured secret, or else this machine's, for a server. Makes it if there is none.
  public static ClusterSecret forServer(ServerConfig config) throws IOException {
    Optional<ClusterSecret> configured = config.secret();
    if (configured.isPresent()) {
      return configured.get();
    }
    Path file = config.dataDir().resolve(FILE);
    // Not asked before: a file that this user may not see looks as if it were missing.
    if (!Files.exists(file)) {
      make(file);
    }
    return read(file);
  }

  /// The configured secret, or else this machine's, for an operator's command.
  ///
  /// @throws ConfigException if this user may not read it, or no server has made it yet
  public static ClusterSecret forCommand(ServerConfig config) throws ConfigException {
    Optional<ClusterSecret> configured = config.secret();
    if (configured.isPresent()) {
      return configured.get();
    }
    Path file = config.dataDir().resolve(FILE);
    try {
      return read(file);
    } catch (NoSuchFileException e) {
      throw new ConfigException(
          file
              + " does not exist: the first server to start makes it, and the command needs it; check data.dir, or start a server once");
    } catch (IOException e) {
      throw new ConfigException("the command needs the cluster's secret: " + FileOwner.describe(e));
    }
  }

  /// The file in `dataDir` that has the secret, unless one is configured.
  public static Path file(Path dataDir) {
    return dataDir.resolve(FILE);
  }

  /// Writes the secret of a cluster on several machines, for the owner of the folder only.
  ///
  /// @param file see `ServerConfig.secretFile`
  public static void write(Path file, ClusterSecret secret) throws IOException {
    Path directory = OwnerOnly.createDirectories(file.toAbsolutePath().getParent());
    Path draft = draft(directory, secret.text());
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    sync(directory);
  }

  /// A complete file, readable by its owner only, which is that of the directory.
  private static Path draft(Path directory, String secret) throws IOException {
    Path draft = Files.createTempFile(directory, FILE, ".new");
    Files.writeString(draft, secret + "\n");
    FileOwner.inherit(draft);
    sync(draft);
    return draft;
  }

  private static ClusterSecret read(Path file) throws IOException {
    Optional<ClusterSecret> secret = ClusterSecret.ofFile(file);
    if (secret.isEmpty()) {
      throw new IOException(
          "%s has no secret of %d to %d characters: stop all servers and delete it, and the next start makes another"
              .formatted(file, ClusterSecret.LENGTH_MIN, ClusterSecret.LENGTH_MAX));
    }
    TextFile.exposureWarning(file).ifPresent(log::warn);
    return secret.get();
  }

  /// Makes the file, unless another process does at the same time. It appears complete and on disk,
  /// or not at all.
  private static void make(Path file) throws IOException {
    Path directory = OwnerOnly.createDirectories(file.toAbsolutePath().getParent());
    byte[] random = new byte[RANDOM_BYTES];
    new SecureRandom().nextBytes(random);
    Path draft = draft(directory, ClusterSecret.generate(random));
    try {
      publish(draft, file);
      sync(directory);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private static void publish(Path draft, Path file) throws IOException {
    try {
      Files.createLink(file, draft);
    } catch (FileAlreadyExistsException e) {
      log.debug("another process has made {}", file);
    } catch (UnsupportedOperationException | IOException e) {
      // A file system without links.
      if (!Files.exists(file)) {
        Files.move(draft, file);
      }
    }
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}

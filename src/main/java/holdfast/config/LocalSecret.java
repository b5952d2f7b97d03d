package holdfast.config;

import holdfast.util.DurableFiles;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import holdfast.util.RootSafe;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The generated secret of a cluster that has no configured secret. All servers of such a cluster
/// run on this machine.
///
/// The first server to start creates the secret in the data directory, in a file that only its
/// owner can read. A secret is needed even on one machine, because other local users can reach the
/// ports, and must not be able to act as members or operators.
public final class LocalSecret {
  private static final Logger log = LoggerFactory.getLogger(LocalSecret.class);

  private static final String FILE = "cluster.secret";
  private static final int RANDOM_BYTES = 32;

  private LocalSecret() {}

  /// Returns the configured secret, or else the generated one, which is created if necessary.
  public static ClusterSecret forServer(ServerConfig config) throws IOException {
    Optional<ClusterSecret> configured = config.secret();
    if (configured.isPresent()) {
      return configured.get();
    }
    Path file = config.dataDir().resolve(FILE);
    // `Files.exists` also returns false if this user may not access the directory. `create` then
    // fails with a permission error, which reports the real problem.
    if (!Files.exists(file)) {
      create(file);
    }
    return read(file);
  }

  /// Returns the cluster secret for use by an operator command. This is the configured secret, or
  /// else the generated secret.
  ///
  /// @throws ConfigException if this user cannot read the generated secret, or no server has
  ///   created it yet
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
              + " does not exist: this command needs the secret that a server creates when it first starts; check data.dir, or start a server once");
    } catch (IOException e) {
      throw new ConfigException(
          "cannot read the cluster's secret, which this command needs: " + FileOwner.describe(e));
    }
  }

  /// Returns the file in `dataDir` that holds the generated secret.
  public static Path file(Path dataDir) {
    return dataDir.resolve(FILE);
  }

  /// Writes the secret of a multi-machine cluster, readable only by the owner of the directory.
  ///
  /// @param file see `ServerConfig.secretFile`
  public static void write(Path file, ClusterSecret secret) throws IOException {
    try (DurableFiles.Draft draft = new DurableFiles.Draft(file)) {
      write(draft, secret.text());
      draft.commit();
    }
  }

  /// Writes a draft that only the owner of its directory can read.
  private static void write(DurableFiles.Draft draft, String secret) throws IOException {
    OwnerOnly.createDirectories(draft.path().toAbsolutePath().getParent());
    draft.write((secret + "\n").getBytes(StandardCharsets.UTF_8));
    FileOwner.inherit(draft.path());
  }

  private static ClusterSecret read(Path file) throws IOException {
    // Follow only safe symbolic links. The `open` command copies this secret to a file that the
    // owner of the data directory can read, so that owner could otherwise use a link to make root
    // reveal another file.
    Path real = Files.isSymbolicLink(file) ? RootSafe.resolve(file) : file;
    Optional<ClusterSecret> secret = ClusterSecret.ofFile(real, LinkOption.NOFOLLOW_LINKS);
    if (secret.isEmpty()) {
      throw new IOException(
          "%s does not contain a secret of %d to %d characters: stop all servers and delete the file, and the next start will generate a new one"
              .formatted(file, ClusterSecret.LENGTH_MIN, ClusterSecret.LENGTH_MAX));
    }
    TextFile.exposureWarning(file).ifPresent(log::warn);
    secret.get().commentWarning(file).ifPresent(log::warn);
    return secret.get();
  }

  /// Creates the file atomically and durably. If another process creates it concurrently, the first
  /// one wins.
  private static void create(Path file) throws IOException {
    byte[] random = new byte[RANDOM_BYTES];
    new SecureRandom().nextBytes(random);
    try (DurableFiles.Draft draft = new DurableFiles.Draft(file)) {
      write(draft, ClusterSecret.generate(random));
      DurableFiles.sync(draft.path(), LinkOption.NOFOLLOW_LINKS);
      publish(draft.path(), file);
      DurableFiles.sync(file.toAbsolutePath().getParent());
    }
  }

  private static void publish(Path draft, Path file) throws IOException {
    try {
      Files.createLink(file, draft);
    } catch (FileAlreadyExistsException e) {
      log.debug("another process has created {}", file);
    } catch (UnsupportedOperationException | IOException e) {
      // The file system does not support hard links.
      if (!Files.exists(file)) {
        Files.move(draft, file);
      }
    }
  }
}

package holdfast.server;

import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.node.host.Workers;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.storage.BackupFiles;
import holdfast.storage.RejectedReadException;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.util.Directories;
import holdfast.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A file outside `data.dir` which says that this machine has served a cluster with accounts to the
/// network. A server that finds it after losing its data does not bootstrap by itself, because
/// anyone could then sign up under the users' names.
///
/// The file is written in several places, because a service cannot write beside its config file,
/// and the backups may be on the lost disk. It is never deleted: `bootstrap` overrides it.
final class InUseMarker implements Workers.Work {
  private static final Path PACKAGE_CONFIG = Path.of("/etc/holdfast");

  /// The Debian package and the image create this directory for the service, whatever `backup.dir`
  /// says. In a container it lasts as long as the container.
  private static final Path PACKAGE_BACKUPS = Path.of("/var/backups/holdfast");

  private static final Duration COUNT_INTERVAL = Duration.ofMillis(500);

  /// How long after the first account, or after the election at a start, the marker may be written.
  private static final Duration WRITE_DELAY_MAX = Duration.ofSeconds(5);

  /// The directory of the backups may appear later.
  private static final Duration REWRITE_INTERVAL = Duration.ofMinutes(1);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

  private static final String TEXT =
      "Holdfast has run a cluster with accounts here. Because of this file, a server that has lost its data does not start an empty one.\n";

  private static final Logger log = LoggerFactory.getLogger(InUseMarker.class);

  private final ServerConfig config;
  private final LongSupplier accounts;
  private final BooleanSupplier mayWrite;
  private volatile boolean isMissing;

  /// Creates the work that writes the marker once there are accounts.
  ///
  /// @param mayWrite false while [ServerExposure] would mistake a new marker for an old one
  InUseMarker(ServerConfig config, LongSupplier accounts, BooleanSupplier mayWrite) {
    this.mayWrite = mayWrite;
    this.config = config;
    this.accounts = accounts;
  }

  /// Returns why an empty server must not bootstrap, in words that follow "its machine has". A
  /// backup with accounts counts too, because the data may have been lost before the upgrade.
  static Optional<String> describeLostData(ServerConfig config) {
    if (!isOnNetwork(config)) {
      return Optional.empty();
    }
    return files(config).stream()
        .filter(Files::exists)
        .findFirst()
        .or(() -> config.backups().flatMap(backups -> backupWithAccounts(backups.directory())))
        .map(sign ->
            "had a cluster with accounts (see %s). If the disk of %s is not mounted, mount it and restart the server. If the data is lost on all servers, `restore` a backup"
                .formatted(sign, config.dataDir()));
  }

  /// Returns whether a marker was written while this cluster ran with accounts. An older marker is
  /// from an earlier cluster. A newer one was copied without its time, and so may be from any.
  ///
  /// @param firstAccountTime 0 without accounts
  static boolean isWrittenBetween(ServerConfig config, long firstAccountTime, long lastWriteTime) {
    return firstAccountTime > 0
        && files(config).stream()
            .mapToLong(file -> file.toFile().lastModified())
            .anyMatch(time ->
                time >= firstAccountTime && time <= lastWriteTime + WRITE_DELAY_MAX.toMillis());
  }

  /// With `web.url`, a reverse proxy may publish a port on loopback.
  private static boolean isOnNetwork(ServerConfig config) {
    return config.web().isOpen()
        || config.web().url().isPresent()
        || !config.servers().stream().allMatch(server -> MemberReader.isLoopback(server.host()));
  }

  private static List<Path> files(ServerConfig config) {
    Path file = config.file().toAbsolutePath();
    List<Path> directories = new ArrayList<>(List.of(file.getParent()));
    config.backups().ifPresent(backups -> directories.add(backups.directory()));
    if (file.startsWith(PACKAGE_CONFIG)) {
      directories.add(PACKAGE_BACKUPS);
    }
    return directories.stream().map(one -> one.resolve(file.getFileName() + ".in-use")).toList();
  }

  private static Optional<Path> backupWithAccounts(Path directory) {
    try {
      return Directories.list(directory).stream()
          .filter(file -> file.toString().endsWith(".backup"))
          .filter(file ->
              BackupFiles.originOf(file).filter(BackupFiles.Origin::hasAccounts).isPresent())
          .findFirst();
    } catch (IOException e) {
      return Optional.empty(); // `ScheduledBackups` reports an unusable directory.
    }
  }

  @Override
  public long step() {
    if (!isOnNetwork(config)) {
      return DONE;
    }
    if (!mayWrite.getAsBoolean() || !hasAccounts()) {
      return COUNT_INTERVAL.toNanos();
    }
    files(config).stream().filter(Files::notExists).forEach(InUseMarker::write);
    isMissing = files(config).stream().noneMatch(this::liesOutsideData);
    return (isMissing ? RETRY_INTERVAL : REWRITE_INTERVAL).toNanos();
  }

  /// Returns a warning if the marker is needed, but would be lost together with the data.
  List<Condition> warnings(ServerId self) {
    return isMissing
        ? List.of(new Condition.NoInUseMarker(self, files(config).getFirst().getFileName()))
        : List.of();
  }

  private boolean liesOutsideData(Path file) {
    try {
      return !file.toRealPath().startsWith(config.dataDir().toRealPath());
    } catch (IOException e) {
      return false;
    }
  }

  private boolean hasAccounts() {
    try {
      return accounts.getAsLong() > 0;
    } catch (RejectedReadException | DiskFailedException | DiskFullException e) {
      return false;
    }
  }

  private static void write(Path file) {
    try {
      // CREATE_NEW follows no link.
      Files.writeString(file, TEXT, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
      DurableFiles.sync(file.getParent());
    } catch (IOException e) {
      log.debug("cannot write {}: {}", file, e.toString());
    }
  }

  @Override
  public void close() {}
}

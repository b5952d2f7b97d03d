package holdfast.server;

import holdfast.config.ClusterSecret;
import holdfast.config.ServerConfig;
import holdfast.node.members.ClusterBootstrap;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.service.backup.ScheduledBackups;
import holdfast.storage.LogReplay;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.storage.restore.NewDirectories;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.FileOwner;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens a server's data directory. While that is in progress, a [StartingPeerPort] tells the other
/// servers which cluster this server belongs to.
final class StoreOpener {
  /// Maximum number of recent messages that are indexed only in memory, and not yet in the
  /// database. A higher value means less work per message, but a slower server start. At this
  /// limit, the in-memory index takes about 30 MB if each message is in a different conversation.
  private static final int INDEX_TAIL_MAX = 524_288;

  /// The retained log (`log.keep` bytes) is split into at least this many files.
  private static final int LOG_FILES_MIN = 8;

  /// Maximum time between SQL commits. Delaying a commit lets many writes share its cost. A read
  /// that needs an uncommitted write triggers the commit early.
  private static final Duration COMMIT_INTERVAL = Duration.ofMillis(100);

  private static final Logger log = LoggerFactory.getLogger(StoreOpener.class);

  private StoreOpener() {}

  /// Opens the directory of server `self`.
  ///
  /// @throws StartException if the directory is in use or rejected
  static SqliteStore open(
      ServerConfig config,
      ServerId self,
      ClusterSecret secret,
      InstantSource clock,
      Preallocation sizes)
      throws StartException {
    try {
      completeRestore(config.directory(self));
    } catch (IOException e) {
      throw new StartException(
          StartException.FAILED, "an interrupted restore cannot be completed: " + e.getMessage());
    }
    checkMayStart(config, self);
    Optional<StartingPeerPort> peerPort = StartingPeerPort.open(config, self, secret, clock);
    try {
      SqliteStore store = open(config, self, clock, sizes);
      if (!ClusterBootstrap.isUnused(self, store, new Membership(0, config.servers()))) {
        return store;
      }
      store.close();
      try (DataDirectory data = DataDirectory.lock(config.directory(self))) {
        log.info(
            "server {} was the only member of an unused cluster: moved its data to {}; starting empty with the servers listed in {}",
            self,
            LeftoverDirectories.moveOut(data),
            config.file());
      }
      return open(config, self, clock, sizes);
    } catch (StoreException e) {
      throw new StartException(exitCode(e.kind()), e.getMessage());
    } catch (IOException e) {
      throw new StartException(StartException.FAILED, FileOwner.describe(e));
    } finally {
      peerPort.ifPresent(StartingPeerPort::close);
    }
  }

  private static SqliteStore open(
      ServerConfig config, ServerId self, InstantSource clock, Preallocation sizes)
      throws StoreException {
    int fileBytes = (int) Math.min(sizes.logFileBytesMax(), config.logKeepBytes() / LOG_FILES_MIN);
    return SqliteStore.open(
        config.directory(self),
        new StoreSettings(INDEX_TAIL_MAX, fileBytes)
            .withClock(clock, true)
            .withWalReserved(sizes.walBytes())
            .withCommitDelay(COMMIT_INTERVAL),
        new CommandCodec(),
        new CommandCodec(),
        new LogReplay(() -> ScheduledBackups.newestFirst(config, clock)));
  }

  /// Completes an interrupted `restore` command by moving the restored data directory into place.
  /// Does nothing if no restored directory is waiting.
  private static void completeRestore(Path directory) throws IOException {
    if (!DataDirectory.isLocked(directory)) {
      NewDirectories.install(directory, Instant.now())
          .ifPresent(old -> log.warn("completed a restore; the previous data is in {}", old));
    }
  }

  private static void checkMayStart(ServerConfig config, ServerId self) throws StartException {
    Path directory = config.directory(self);
    try {
      Optional<String> removal = RemovalMarker.read(directory);
      if (removal.isPresent()) {
        throw new StartException(
            StartException.REJECTED,
            "data directory %s: %s. %s"
                .formatted(directory, removal.get(), RemovalMarker.advice(config, self)));
      }
      Optional<String> successor = RetirementMarker.read(directory);
      if (successor.isPresent()) {
        throw new StartException(
            StartException.REJECTED,
            "server %s is not started: %s"
                .formatted(self, RetirementMarker.message(successor.get())));
      }
    } catch (IOException e) {
      throw new StartException(StartException.FAILED, FileOwner.describe(e));
    }
  }

  private static int exitCode(StoreException.Kind kind) {
    return switch (kind) {
      case IN_USE -> StartException.IN_USE;
      case REJECTED -> StartException.REJECTED;
      case DISK -> StartException.FAILED;
    };
  }
}

package holdfast.server;

import holdfast.config.ClusterSecret;
import holdfast.config.ServerConfig;
import holdfast.node.members.ClusterBootstrap;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.storage.snapshot.NewDirectories;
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

/// Opens a server's data directory, and meanwhile reports its cluster to other servers through a
/// [StartingPeerPort].
final class StoreOpener {
  /// Maximum number of messages indexed in memory. A higher value means less work per message, but
  /// a slower start. They take about 30 MB if each is in a different conversation.
  private static final int INDEX_TAIL_MAX = 524_288;

  /// Maximum number of reads queued for the read pool. Further reads fail with BUSY.
  private static final int READS_WAITING_MAX = 1_024;

  /// `log.keep` is divided into at least this many files.
  private static final int LOG_FILES_MIN = 8;

  /// Maximum time between SQL commits. All writes in a transaction share the cost of its commit,
  /// and a read that needs them commits it early.
  private static final Duration COMMIT_INTERVAL = Duration.ofMillis(20);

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
    checkNotRemoved(config.directory(self));
    Optional<StartingPeerPort> peerPort = StartingPeerPort.open(config, self, secret, clock);
    try {
      SqliteStore store = open(config, self, clock, sizes);
      if (!ClusterBootstrap.isUnused(self, store, new Membership(0, config.servers()))) {
        return store;
      }
      store.close();
      try (DataDirectory data = DataDirectory.lock(config.directory(self))) {
        log.info(
            "server {} was alone in an unused cluster, whose data was moved to {}: it starts empty, with the servers in {}",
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
        new StoreSettings(INDEX_TAIL_MAX, READS_WAITING_MAX, fileBytes)
            .withClock(clock, true)
            .withWalReserved(sizes.walBytes())
            .withCommitDelay(COMMIT_INTERVAL),
        new CommandCodec(),
        new CommandCodec());
  }

  /// Puts the directory of a new cluster into place, if `restore` was interrupted before that.
  private static void completeRestore(Path directory) throws IOException {
    if (!DataDirectory.isLocked(directory)) {
      NewDirectories.install(directory, Instant.now())
          .ifPresent(old -> log.warn("completed a restore; the previous data is in {}", old));
    }
  }

  private static void checkNotRemoved(Path directory) throws StartException {
    try {
      Optional<String> removal = RemovalMarker.read(directory);
      if (removal.isPresent()) {
        throw new StartException(
            StartException.REJECTED, "data directory %s: %s".formatted(directory, removal.get()));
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

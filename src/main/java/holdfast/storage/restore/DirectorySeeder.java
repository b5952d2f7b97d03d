package holdfast.storage.restore;

import holdfast.chat.Command;
import holdfast.chat.dedup.RequestAges;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Retention;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.log.LogFiles;
import holdfast.storage.snapshot.SnapshotFiles;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import holdfast.storage.sqlite.Tables;
import holdfast.storage.sqlite.Tables.Role;
import holdfast.util.DurableFiles;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// Creates the data directories of a new cluster from a copy of an old cluster's state. Each server
/// gets that copy as its database, with the new cluster's id and token key. It also gets a log that
/// starts after the copy's last applied command, with a new member key and the first term of a
/// timeline after those of the copy and of the replaced data. The log contains no membership entry,
/// so the configured membership applies until the first primary logs it.
public final class DirectorySeeder {
  private static final int CACHE_KIB = 8 * 1024;

  private DirectorySeeder() {}

  /// The values that all databases of a new cluster share.
  ///
  /// @param clusterId 128 random bits, in hex
  /// @param tokenKey the key that signs login tokens
  /// @param createdAt when the new cluster was created, in ms since the epoch. If the old cluster's
  ///   clocks were fast, the copied state may contain later timestamps. Those are reset to this
  ///   time
  public record NewCluster(
      String clusterId, byte[] tokenKey, long createdAt, ReplacedData replaced) {
    private static final int ID_BYTES = 16;
    private static final int TOKEN_KEY_BYTES = 32;

    /// Returns a new cluster with a random id and token key.
    public static NewCluster random(Instant now) {
      SecureRandom random = new SecureRandom();
      byte[] id = new byte[ID_BYTES];
      byte[] key = new byte[TOKEN_KEY_BYTES];
      random.nextBytes(id);
      random.nextBytes(key);
      return new NewCluster(
          HexFormat.of().formatHex(id), key, now.toEpochMilli(), ReplacedData.NONE);
    }

    /// Returns this cluster as the successor of `data`.
    public NewCluster replacing(ReplacedData data) {
      return new NewCluster(clusterId, tokenKey, createdAt, data);
    }
  }

  /// Checks that no server is running in `directory`.
  ///
  /// @throws StoreException if one is running
  public static void checkStopped(Path directory) throws IOException, StoreException {
    if (Files.isDirectory(directory) && DataDirectory.isLocked(directory)) {
      throw new StoreException(
          Kind.IN_USE, "a server is running in " + directory + ": stop it first");
    }
  }

  /// Creates the data directory `directory` from `stateFile`, for a server of `cluster`. It is on
  /// disk when this returns.
  public static void seed(StateFile stateFile, Path directory, NewCluster cluster)
      throws IOException, StoreException {
    Path database = directory.resolve(DataDirectory.MAIN);
    OwnerOnly.createDirectory(directory);
    DataDirectory.create(database);
    try {
      SnapshotFiles.copyDatabase(stateFile.file(), database);
      String keySalt;
      try (Sqlite sqlite = Sqlite.open(database, CACHE_KIB, "journal_mode=DELETE")) {
        Schema.MAIN.upgrade(sqlite, database);
        keepTrialPrivate(sqlite);
        RepeatedChanges.apply(sqlite, cluster.replaced());
        sqlite.inTransaction(() -> assignCluster(sqlite, stateFile.time(), cluster));
        keySalt = SnapshotState.of(sqlite).keySalt();
      }
      DurableFiles.sync(database);
      LogFiles.create(
          directory,
          LogFiles.Settings.OFFLINE,
          new LogFiles.Cluster(cluster.clusterId(), keySalt),
          EntryId.firstTermAfter(Math.max(stateFile.position().term(), cluster.replaced().term())),
          stateFile.position());
    } catch (DiskFullException | DiskFailedException e) {
      throw StoreException.disk("cannot write " + database, e);
    }
  }

  /// Assigns the database to the new cluster.
  ///
  /// @param time the time of the last applied command
  private static void assignCluster(Sqlite sqlite, long time, NewCluster cluster) {
    List<String> replaced = new ArrayList<>(List.of(SnapshotState.of(sqlite).clusterId()));
    replaced.addAll(cluster.replaced().clusters());
    replaced.addAll(Predecessors.of(sqlite).ids());
    new Predecessors(replaced).storeIn(sqlite);

    sqlite
        .prepare("UPDATE state SET cluster_id = ?, token_key = ?")
        .set(1, cluster.clusterId())
        .set(2, cluster.tokenKey())
        .update();
    // The new token key invalidates all login tokens, so their sessions can be deleted.
    sqlite.run("DELETE FROM login_session");
    if (Schema.isAtLeast(sqlite, Schema.VERSION_1_5)) {
      sqlite.run("UPDATE account SET token_floor = 0 WHERE token_floor > 0");
    }
    sqlite
        .prepare("DELETE FROM preference WHERE account = 0 AND name IN (?, ?)")
        .set(1, Command.SetReadOnly.PREFERENCE)
        // Its times would be wrong after `correctTimes`.
        .set(2, RequestAges.PREFERENCE)
        .update();
    pauseRetention(sqlite);
    // Reset the command version to the lowest that this schema allows. The new members negotiate it
    // again, and then run any migrations that the copy lacks.
    sqlite.run("UPDATE state SET command_version = " + Schema.MAIN.commandVersionNeeded(sqlite));
    correctTimes(sqlite, time - cluster.createdAt(), cluster.createdAt());
  }

  /// Call it before the copy is migrated.
  private static void keepTrialPrivate(Sqlite sqlite) {
    if (!Schema.isAtLeast(sqlite, Schema.VERSION_1_6)) {
      // The copy may be a trial, whatever addresses the new members have.
      sqlite
          .prepare("INSERT OR IGNORE INTO preference(account, name, value) VALUES (0, ?, 'false')")
          .set(1, Registration.PUBLIC_PREFERENCE)
          .update();
    }
  }

  /// Pauses retention, because the backup may have been restored for the sake of its old messages.
  private static void pauseRetention(Sqlite sqlite) {
    Retention retention =
        Retention.ofPreference(new ChatRows(sqlite).preference(0, Retention.PREFERENCE));
    if (retention.isActive()) {
      sqlite
          .prepare("UPDATE preference SET value = ? WHERE account = 0 AND name = ?")
          .set(1, retention.paused(Retention.Pause.RESTORE).text())
          .set(2, Retention.PREFERENCE)
          .update();
    }
  }

  /// Corrects the stored times if the old cluster's clock was ahead. Timestamps later than `now`
  /// are set to `now`, and expiry times are moved back by `aheadMs`.
  ///
  /// @param aheadMs how far the old cluster's clock was ahead
  private static void correctTimes(Sqlite sqlite, long aheadMs, long now) {
    if (aheadMs <= 0) {
      return;
    }
    correct(sqlite, Role.TIME, "UPDATE %s SET %s = ?1 WHERE %2$s > ?1", now);
    correct(sqlite, Role.EXPIRY, "UPDATE %s SET %s = max(1, %2$s - ?1) WHERE %2$s > 0", aheadMs);
  }

  /// Runs `update`, a format of a table and a column, on each column that has `role`.
  private static void correct(Sqlite sqlite, Role role, String update, long parameter) {
    for (Tables.Column column : Tables.columns(sqlite, role)) {
      sqlite.prepare(update.formatted(column.table(), column.name())).with(parameter).update();
    }
  }
}

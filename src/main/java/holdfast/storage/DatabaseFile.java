package holdfast.storage;

import static holdfast.storage.sqlite.CorruptionMarker.MIXED;
import static holdfast.storage.sqlite.CorruptionMarker.REINDEX;
import static holdfast.storage.sqlite.CorruptionMarker.REPLAYING;
import static holdfast.storage.sqlite.CorruptionMarker.SUSPECTED;
import static holdfast.storage.sqlite.CorruptionMarker.UNREADABLE;

import holdfast.chat.RunningDigest;
import holdfast.chat.model.EntryId;
import holdfast.replication.log.MembershipReader;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexCheck;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.LogRepair;
import holdfast.storage.restore.StateFile;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.snapshot.DatabaseTrust;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PageStamp;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.WalCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks and recovers `holdfast.db` at startup. If only derived data is corrupt, the database is
/// rebuilt from its rows. If it is otherwise corrupt, missing, or older than the log, it is
/// replaced with an empty one. The empty database is then refilled from the log. If the log has
/// been compacted, that takes a snapshot or, on a cluster's only server, a backup (`LogReplay`).
public final class DatabaseFile {
  private static final Logger log = LoggerFactory.getLogger(DatabaseFile.class);
  private static final int CACHE_KIB = 1024;

  /// The file name of a rebuilt database that is complete and about to replace the corrupt
  /// database.
  private static final String REBUILT = "rebuilt.db";

  /// The file name of a new database that is not complete yet.
  private static final String DRAFT = REBUILT + ".draft";

  private DatabaseFile() {}

  /// If `failure` reports that the database is corrupt, marks it so that the next startup rebuilds
  /// or replaces it. Returns whether it was marked.
  public static boolean markIfCorrupt(DiskFailedException failure) {
    Path file = failure.corruptFile().orElse(Path.of(""));
    if (!file.endsWith(DataDirectory.MAIN)) {
      return false;
    }
    try {
      Files.writeString(UNREADABLE.file(file), failure.getMessage());
      return true;
    } catch (IOException e) {
      failure.addSuppressed(e);
      return false;
    }
  }

  /// Marks a database whose pages are of different ages, so that the next startup replaces it.
  /// Returns whether it was marked.
  static boolean markMixed(Path file, RuntimeException failure) {
    try {
      MIXED.create(file);
      return true;
    } catch (IOException e) {
      failure.addSuppressed(e);
      return false;
    }
  }

  /// Checks that a directory without a log has no database either. If only the database exists, the
  /// log was lost, and with it the record of this server's votes. The server could then vote twice
  /// in one term, so it must not start.
  static void requireAbsent(DataDirectory data) throws IOException, StoreException {
    if (Files.exists(data.main()) && Files.size(data.main()) > 0) {
      try (Sqlite main = Sqlite.openReadOnly(data.main(), CACHE_KIB)) {
        Schema.MAIN.verifyKnown(main, data.main());
      } catch (DiskFailedException e) {
        log.debug("the log is missing, and the database is corrupt", e);
      }
    } else if (!Files.exists(DataDirectory.withSuffix(data.main(), "-wal"))) {
      return;
    }
    throw DataDirectory.corruptionError(
        data.file(DataDirectory.LOG), "the data directory contains a database but no log");
  }

  /// What to do about the files that the previous process has left behind.
  private enum Recovery {
    /// A crash interrupted the installation of a rebuilt database. Finish it.
    INSTALL_REBUILT,
    /// The database is missing. Create an empty one.
    CREATE_EMPTY,
    /// The pages are of different ages, so the rows cannot be trusted. Replace the database.
    REPLACE,
    /// A running server marked the database as corrupt. Rebuild the database if possible, and
    /// otherwise replace it.
    REBUILD_OR_REPLACE,
    /// A running server reported a corrupt page or index. Rebuild the database if possible, and
    /// otherwise keep it as it is.
    REBUILD_OR_KEEP,
    NONE
  }

  /// Recovers the database if necessary. Afterwards it is readable, has at least the base schema
  /// version, and has no write-ahead log. Returns whether recovery has dropped an invalid frame of
  /// that log, and the database was kept.
  ///
  /// @throws StoreException if the file belongs to another program or has a newer schema version,
  ///   or if this is the cluster's only server and it lacks the disk space to rebuild its corrupt
  ///   database
  static boolean prepare(DataDirectory data, MembershipReader memberships, LogReplay replay)
      throws IOException, StoreException {
    DataDirectory.delete(data.file(DRAFT));
    DataDirectory.delete(data.file(PageConversion.DRAFT));
    WalCheck.Result wal = recoverWal(data, memberships, replay);
    Recovery recovery = chooseRecovery(data);
    switch (recovery) {
      case REPLACE -> replace(data, "is corrupt (its write-ahead log has a bad frame)");
      case INSTALL_REBUILT -> installRebuilt(data, "is corrupt");
      case CREATE_EMPTY -> replace(data, "is missing");
      case REBUILD_OR_REPLACE -> rebuildOrReplace(data, memberships);
      case REBUILD_OR_KEEP -> rebuildOrKeep(data, memberships, replay);
      case NONE -> {}
    }
    UNREADABLE.delete(data.main());
    MIXED.delete(data.main());
    checkAndRepair(data, memberships, replay);
    return wal == WalCheck.Result.TORN && recovery == Recovery.NONE;
  }

  /// Recovers the write-ahead log of a crashed process. If that would mix pages, marks the database
  /// instead. A server that could not refill a new database keeps a file that is whole by itself.
  private static WalCheck.Result recoverWal(
      DataDirectory data, MembershipReader memberships, LogReplay replay) throws IOException {
    Path wal = DataDirectory.withSuffix(data.main(), "-wal");
    WalCheck.Result result = WalCheck.run(data.main());
    if (result == WalCheck.Result.SUPERSEDED && cannotRefill(data, memberships, replay)) {
      log.warn("{} is corrupt: continuing from the last checkpoint; check the disk", wal);
      Files.delete(wal);
      data.sync();
    } else if (result.mixesPages()) {
      MIXED.create(data.main());
      data.sync();
    } else if (Files.exists(data.main()) && Files.exists(wal)) {
      if (result == WalCheck.Result.TORN) {
        WalCheck.dropBadStamp(data.main());
      }
      Sqlite.recoverWal(data.main());
    }
    return result;
  }

  private static Recovery chooseRecovery(DataDirectory data) {
    if (Files.exists(data.file(REBUILT))) {
      return Recovery.INSTALL_REBUILT;
    }
    if (!Files.exists(data.main())) {
      return Recovery.CREATE_EMPTY;
    }
    if (MIXED.exists(data.main())) {
      return Recovery.REPLACE;
    }
    if (UNREADABLE.exists(data.main())) {
      return Recovery.REBUILD_OR_REPLACE;
    }
    if (SUSPECTED.exists(data.main())) {
      return Recovery.REBUILD_OR_KEEP;
    }
    return Recovery.NONE;
  }

  /// Rebuilds or replaces a database that is marked as corrupt. A rebuild is attempted only if the
  /// structural check finds a fault. Otherwise the corruption may be in the row values, which a
  /// rebuild would simply copy, so the database is replaced.
  private static void rebuildOrReplace(DataDirectory data, MembershipReader memberships)
      throws IOException, StoreException {
    Optional<String> fault = findCorruption(data, PageCheck.ALWAYS);
    boolean isOnlyCopy = isOnlyMember(data, memberships);
    boolean isRebuilt = fault.isPresent() && rebuild(data, fault.get(), isOnlyCopy);
    if (!isRebuilt) {
      replace(data, "is corrupt (%s)".formatted(Files.readString(UNREADABLE.file(data.main()))));
    }
  }

  /// Rebuilds a suspected database from its rows or, on a cluster's only server, from the log.
  private static void rebuildOrKeep(
      DataDirectory data, MembershipReader memberships, LogReplay replay)
      throws IOException, StoreException {
    Optional<String> fault = findCorruption(data, PageCheck.ALWAYS);
    if (fault.isPresent()
        && !rebuild(data, fault.get(), false)
        && inspectLog(data, memberships)
            .filter(entries -> LogReplay.isOnlyMember(entries) && replay.isPossible(entries, data))
            .isPresent()) {
      replace(data, fault.get());
    }
  }

  /// Checks the database, as every startup does. If the check fails, rebuilds or replaces it, or
  /// keeps it as suspected.
  private static void checkAndRepair(
      DataDirectory data, MembershipReader memberships, LogReplay replay)
      throws IOException, StoreException {
    Optional<String> fault = findCorruption(data, PageCheck.IF_SMALL);
    if (fault.isEmpty()) {
      return;
    }
    if (!rebuild(data, fault.get(), isOnlyMember(data, memberships))) {
      if (mustKeep(data, memberships, replay)) {
        SUSPECTED.create(data.main());
        return;
      }
      replace(data, fault.get());
    }
    createOrCheck(data, PageCheck.IF_SMALL);
  }

  /// Returns whether nothing could refill a new database, and the corrupt one is still usable. Its
  /// checksums keep the corrupt pages from being read.
  private static boolean mustKeep(
      DataDirectory data, MembershipReader memberships, LogReplay replay)
      throws IOException, StoreException {
    return PageStamp.isInUse(data.main())
        && cannotRefill(data, memberships, replay)
        && findCorruption(data, PageCheck.NEVER).isEmpty();
  }

  private static boolean cannotRefill(
      DataDirectory data, MembershipReader memberships, LogReplay replay) throws IOException {
    return inspectLog(data, memberships)
        .filter(entries -> LogReplay.isOnlyMember(entries) && !replay.isPossible(entries, data))
        .isPresent();
  }

  /// Returns whether this server is the cluster's only member according to its log. If it is, no
  /// other server could send it a snapshot. To be safe, also returns true if the log is unreadable,
  /// which is possible because the log has not been repaired yet.
  private static boolean isOnlyMember(DataDirectory data, MembershipReader memberships)
      throws IOException {
    return inspectLog(data, memberships).map(LogReplay::isOnlyMember).orElse(true);
  }

  private static Optional<LogFiles> inspectLog(DataDirectory data, MembershipReader memberships)
      throws IOException {
    try {
      return Optional.of(LogFiles.inspect(data.directory(), memberships));
    } catch (DiskFailedException e) {
      return Optional.empty();
    }
  }

  /// When to read every page of the database.
  private enum PageCheck {
    ALWAYS,
    IF_SMALL,
    NEVER
  }

  /// Checks the structure of the database. Returns a description of the corruption, or empty if
  /// there is none.
  private static Optional<String> findCorruption(DataDirectory data, PageCheck pages)
      throws IOException, StoreException {
    try {
      createOrCheck(data, pages);
      return Optional.empty();
    } catch (DiskFailedException e) {
      if (e.corruptFile().isEmpty()) {
        throw e;
      }
      return Optional.of(
          "is corrupt (%s)".formatted(e.getMessage().replace(data.main() + ": ", "")));
    }
  }

  /// Rebuilds a corrupt database by copying its rows into a new file. If any row cannot be copied
  /// or verified, changes nothing and returns false.
  ///
  /// @param isOnlyCopy whether this is the cluster's only database. If so, replacing it with an
  ///   empty database would lose the cluster's data
  /// @throws StoreException if `isOnlyCopy` is true and there is not enough disk space for the
  ///   rebuild
  private static boolean rebuild(DataDirectory data, String reason, boolean isOnlyCopy)
      throws IOException, StoreException {
    Path temporary = data.file(DRAFT);
    try {
      List<String> losses = Salvage.run(data.main(), temporary);
      if (!losses.isEmpty()) {
        log.warn("cannot rebuild {} from its rows: {}", data.main(), losses.getFirst());
        return false;
      }
      Files.move(temporary, data.file(REBUILT), StandardCopyOption.ATOMIC_MOVE);
    } catch (StoreException e) {
      if (isOnlyCopy && e.kind() == StoreException.Kind.DISK) {
        throw e;
      }
      log.warn("cannot rebuild {} from its rows: {}", data.main(), e.getMessage());
      return false;
    } finally {
      DataDirectory.delete(temporary);
    }
    installRebuilt(data, reason);
    return true;
  }

  private static void installRebuilt(DataDirectory data, String reason) throws IOException {
    data.sync();
    quarantine(data, reason);
    // Delete the corruption marker first. Otherwise a crash could leave the marker in place, and
    // the next startup would treat the rebuilt database as corrupt.
    UNREADABLE.delete(data.main());
    data.sync();
    Files.move(data.file(REBUILT), data.main(), StandardCopyOption.ATOMIC_MOVE);
    data.sync();
    log.warn(
        "{} was corrupt, but has been rebuilt from its rows, all of which were readable; check the disk",
        data.main());
  }

  /// Opens the conversation index, after rebuilding all indexes if a rebuild was scheduled. Also
  /// checks the indexes against the rows if the database is small, has just been reindexed, or is
  /// suspected of being corrupt.
  static ConversationIndex openIndex(Sqlite main, int weightMax) throws IOException {
    Path file = main.file();
    boolean isChecked =
        SUSPECTED.exists(file)
            || REINDEX.exists(file)
            || Files.size(file) <= Sqlite.CHECKED_BYTES_MAX;
    if (REINDEX.exists(file)) {
      log.info("{}: rebuilding the indexes", file);
      main.run("REINDEX");
      ConversationIndex.build(main, () -> {});
    }
    ConversationIndex index = ConversationIndex.open(main, weightMax);
    if (isChecked) {
      Optional<String> fault = indexFault(main);
      deleteIndexMarkers(file);
      fault.ifPresent(index.corruption()::report);
    }
    return index;
  }

  /// Checks the indexes against the rows, and all pages of a suspected database. Returns the first
  /// fault found. An unreadable page is returned as a fault rather than thrown, so that the server
  /// still starts: a database with one bad page is better than no database.
  private static Optional<String> indexFault(Sqlite main) {
    try {
      if (SUSPECTED.exists(main.file())) {
        main.checkPages();
      }
      return IndexCheck.faults(main).stream().findFirst();
    } catch (DiskFailedException e) {
      if (e.corruptFile().isEmpty()) {
        throw e;
      }
      return Optional.of(e.getMessage());
    }
  }

  /// Creates the tables if the file is empty. Then checks the database, and upgrades it to the base
  /// schema version.
  private static void createOrCheck(DataDirectory data, PageCheck pages)
      throws IOException, StoreException {
    try (Sqlite main = Sqlite.open(data.main(), CACHE_KIB, "synchronous=FULL")) {
      if (Schema.isEmpty(main)) {
        main.run("PRAGMA page_size=" + Schema.PAGE_BYTES);
        main.inTransaction(() -> {
          Schema.MAIN.create(main);
          main.prepare("INSERT INTO state(one, running_digest) VALUES (1, ?)")
              .set(1, new byte[RunningDigest.BYTES])
              .update();
        });
      }
      Schema.MAIN.verifyKnown(main, data.main());
      // Check the definitions before upgrading. Otherwise a bit flip in the schema version number
      // could cause an upgrade step to run twice.
      Schema.MAIN.checkDefinitions(main);
      Schema.MAIN.upgrade(main, data.main());
      if (pages == PageCheck.ALWAYS
          || (pages == PageCheck.IF_SMALL && Files.size(data.main()) <= Sqlite.CHECKED_BYTES_MAX)) {
        main.checkPages();
      }
      SnapshotState state = SnapshotState.of(main);
      if (EntryId.indexOf(state.appliedId()) != state.position().index()) {
        throw new DiskFailedException(
            data.main(), "the applied index does not match the id of the last applied command");
      }
      main.run("PRAGMA journal_mode=WAL");
    }
  }

  /// Returns the cluster and the applied position of the database. Call `prepare` first.
  static LogRepair.Applied applied(DataDirectory data) {
    try (Sqlite main = Sqlite.openQueryOnly(data.main(), CACHE_KIB)) {
      SnapshotState state = SnapshotState.of(main);
      return new LogRepair.Applied(
          new LogFiles.Cluster(state.clusterId(), state.keySalt()), state.position());
    }
  }

  /// How the database relates to the log.
  private enum LogMatch {
    /// The database has applied nothing, so it fits any log.
    EMPTY,
    OTHER_CLUSTER,
    /// The entries that follow the applied index have been compacted away.
    OLDER_THAN_LOG,
    /// The log does not contain the last entry applied to the database, so the log must have lost
    /// entries.
    AHEAD_OF_LOG,
    CONSISTENT
  }

  /// Replaces the database if the log cannot bring it up to date. On a cluster's only server, a
  /// backup then takes the place of an empty database that the log cannot fill.
  ///
  /// @throws StoreException if the log lacks an entry that the database has applied
  static void reconcileWith(LogFiles entries, DataDirectory data, LogReplay replay)
      throws IOException, StoreException {
    LogRepair.Applied state = applied(data);
    LogMatch match = compare(entries, state);
    switch (match) {
      case EMPTY, CONSISTENT -> {}
      case OTHER_CLUSTER -> recreate(data, "belongs to another cluster");
      case OLDER_THAN_LOG -> recreate(data, "is older than the log");
      case AHEAD_OF_LOG ->
          throw DataDirectory.corruptionError(
              data.file(DataDirectory.LOG),
              "the log lacks entry %s, which the database has already applied"
                  .formatted(state.position()));
    }
    if (match != LogMatch.CONSISTENT
        && entries.start().index() > 0
        && LogReplay.isOnlyMember(entries)) {
      Optional<StateFile> backup = replay.backupFor(entries);
      if (backup.isPresent()) {
        installBackup(data, backup.get());
      }
    }
  }

  /// Replaces the empty database with a copy of `backup`.
  private static void installBackup(DataDirectory data, StateFile backup)
      throws IOException, StoreException {
    log.warn("rebuilding {} from the backup {} and the log", data.main(), backup.file());
    try {
      backup.copyTo(data.file(DRAFT));
      DataDirectory.delete(data.main());
      data.sync();
      Files.move(data.file(DRAFT), data.main(), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      DataDirectory.delete(data.file(DRAFT));
    }
    data.sync();
    createOrCheck(data, PageCheck.IF_SMALL);
  }

  private static LogMatch compare(LogFiles entries, LogRepair.Applied state) {
    if (state.position().index() == 0) {
      return LogMatch.EMPTY;
    }
    if (!List.of("", state.cluster().id()).contains(entries.cluster().id())) {
      return LogMatch.OTHER_CLUSTER;
    }
    if (state.position().index() < entries.start().index()) {
      return LogMatch.OLDER_THAN_LOG;
    }
    return entries.has(state.position()) ? LogMatch.CONSISTENT : LogMatch.AHEAD_OF_LOG;
  }

  /// Quarantines the database, and creates a new one with empty tables.
  private static void recreate(DataDirectory data, String reason)
      throws IOException, StoreException {
    replace(data, reason);
    createOrCheck(data, PageCheck.IF_SMALL);
  }

  private static void quarantine(DataDirectory data, String reason) throws IOException {
    Path quarantined =
        data.file(DataDirectory.QUARANTINE_PREFIX + System.currentTimeMillis() + ".db");
    for (String suffix : List.of("-wal", "-journal", "")) {
      Path file = DataDirectory.withSuffix(data.main(), suffix);
      if (Files.exists(file)) {
        Files.move(file, DataDirectory.withSuffix(quarantined, suffix));
        log.warn(
            "{} {}: moved {} to {}{}",
            data.main(),
            reason,
            file.getFileName(),
            quarantined,
            suffix);
      }
    }
    DataDirectory.delete(data.main());
    deleteIndexMarkers(data.main());
  }

  private static void deleteIndexMarkers(Path database) throws IOException {
    REINDEX.delete(database);
    SUSPECTED.delete(database);
  }

  /// Quarantines what is left of the database, and creates one without tables.
  private static void replace(DataDirectory data, String reason) throws IOException {
    quarantine(data, reason);
    DataDirectory.delete(data.search());
    new DatabaseTrust(data).clearCorruption();
    REPLAYING.create(data.main());
    PageStamp.createDatabase(data.main());
    data.sync();
  }
}

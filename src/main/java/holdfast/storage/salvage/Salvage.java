package holdfast.storage.salvage;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.RunningDigest;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.chat.model.Webhook;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.IndexCheck;
import holdfast.storage.snapshot.SnapshotFiles;
import holdfast.storage.sqlite.CorruptionMarker;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.PageStamp;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.PreparedQuery.RowReader;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.Tables;
import holdfast.storage.sqlite.WalCheck;
import holdfast.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Copies the readable rows of a corrupt database into a new one, makes them consistent, and
/// reports what is missing. All derived data is rebuilt. The corrupt file is not modified.
///
/// Rows from pages that fail their checksum are copied too, and reported as unverified. A server
/// uses the result at startup only if nothing is missing or unverified. Otherwise an operator must
/// run `restore`.
public final class Salvage {
  private static final int CACHE_KIB = 8 * 1024;

  /// Repairs for rows that cannot be decoded, or whose account or room is lost.
  private static final List<Repair> REPAIRS =
      List.of(
          new Repair(
              "mark",
              "invalid rows were dropped",
              "DELETE FROM mark WHERE " + MessageSalvage.INVALID_LOCATION + " OR account < 1"),
          new Repair(
              "last_mark",
              "invalid rows were dropped",
              "DELETE FROM last_mark WHERE " + MessageSalvage.INVALID_LOCATION + " OR account < 1"),
          new Repair(
              "message_change",
              "invalid rows were dropped",
              "DELETE FROM message_change WHERE "
                  + MessageSalvage.INVALID_LOCATION
                  + " OR kind NOT BETWEEN 0 AND 6"),
          new Repair(
              "room",
              "invalid lists of pinned messages were cleared",
              "UPDATE room SET pins = '' WHERE pins GLOB '*[^0-9 ]*'"),
          new Repair(
              "room_member",
              "invalid roles were reset to ordinary member",
              "UPDATE room_member SET role = 0 WHERE role NOT BETWEEN 0 AND 2"),
          new Repair(
              "room_event",
              "invalid rows were dropped",
              "DELETE FROM room_event WHERE change NOT IN " + namesOf(RoomChange.values())),
          new Repair(
              "admin_action",
              "invalid rows were dropped",
              "DELETE FROM admin_action WHERE kind NOT IN " + namesOf(AdminAction.Kind.values())),
          new Repair(
              "import_item",
              "invalid rows were dropped",
              "DELETE FROM import_item WHERE low NOT BETWEEN 0 AND high OR (locked AND high = 0)"),
          new Repair(
              "request",
              "invalid rejection codes were replaced with BAD_REQUEST",
              "UPDATE request SET code = '%s' WHERE code <> '' AND code NOT IN %s"
                  .formatted(RejectionCode.BAD_REQUEST, namesOf(RejectionCode.values()))),
          new Repair(
              "room_option",
              "rooms with an invalid posting permission were archived",
              "UPDATE room_option SET posting = '%s' WHERE posting NOT IN %s"
                  .formatted(Posting.NOBODY, namesOf(Posting.values()))),
          new Repair(
              "room",
              "lost rooms were recreated as private rooms named #lost-ID",
              """
              INSERT INTO room(id, name, topic, private, closed, members)
                SELECT room, '#lost-' || room, '', 1, 0, count(*) FROM room_member
                WHERE room NOT IN (SELECT id FROM room) GROUP BY room
              """),
          new Repair(
              "account",
              "lost accounts were recreated without a password, under the name lost-ID",
              """
              INSERT INTO account(id, username, password_hash, generation, created, last_seen)
                SELECT account, 'lost-' || account, '%s', 0, 0, 0 FROM (
                  SELECT account FROM room_member
                  UNION SELECT low FROM message WHERE low > 0
                  UNION SELECT high FROM message WHERE low > 0)
                WHERE account NOT IN (SELECT id FROM account)
              """
                  .formatted(Webhook.NO_PASSWORD)),
          new Repair(
              "room",
              "wrong member counts were corrected",
              """
              UPDATE room SET members = (SELECT count(*) FROM room_member WHERE room = id)
                WHERE closed = 0 AND members <> (SELECT count(*) FROM room_member WHERE room = id)
              """));

  private final CorruptDatabase source;
  private final Sqlite target;
  private final List<String> losses = new ArrayList<>();
  private final List<UnverifiedRows> unverified = new ArrayList<>();

  private record Repair(String table, String what, String sql) {}

  private Salvage(CorruptDatabase source, Sqlite target) {
    this.source = source;
    this.target = target;
  }

  /// Returns the names of `constants` as an SQL list.
  private static String namesOf(Enum<?>[] constants) {
    return Stream.of(constants).map(Enum::name).collect(Collectors.joining("', '", "('", "')"));
  }

  /// Returns whether `file` is a Holdfast database that needs salvaging: either it is corrupt, or a
  /// server has reported it as corrupt. May read the whole file.
  public static boolean isNeeded(Path file) throws IOException {
    if (Schema.MAIN.versionInHeader(file).isEmpty()) {
      return false;
    }
    if (file.getFileName().toString().startsWith(DataDirectory.QUARANTINE_PREFIX)
        || CorruptionMarker.SUSPECTED.exists(file)
        || WalCheck.run(file).mixesPages()) {
      return true;
    }
    try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
      sqlite.checkPages();
      Schema.MAIN.checkDefinitions(sqlite);
      return !IndexCheck.faults(sqlite).isEmpty();
    } catch (DiskFailedException e) {
      return true;
    }
  }

  /// Writes the new database `target`, which is on disk when this returns. Returns a description of
  /// each loss, or an empty list if only derived data was corrupt.
  ///
  /// @throws StoreException if nothing can be read, or there is not enough disk space for two
  ///   copies
  public static List<String> run(Path source, Path target) throws IOException, StoreException {
    WalCheck.Result wal = WalCheck.run(source);
    if (!wal.mixesPages()) {
      return salvage(source, target);
    }
    // Leave the write-ahead log behind, because it would put old pages over new ones.
    Path alone = DataDirectory.withSuffix(target, ".alone");
    try {
      DataDirectory.delete(alone);
      SnapshotFiles.copy(source, alone);
      List<String> losses = new ArrayList<>(salvage(alone, target));
      losses.addFirst(
          wal == WalCheck.Result.SUPERSEDED
              ? "the write-ahead log is corrupt, so writes after its last checkpoint are missing"
              : "the write-ahead log is corrupt, so any of the latest writes may be missing");
      return losses;
    } finally {
      DataDirectory.delete(alone);
    }
  }

  private static List<String> salvage(Path source, Path target) throws IOException, StoreException {
    int version =
        Schema.MAIN
            .versionOfCorrupt(source)
            .orElseThrow(() -> StoreException.rejected(source + " is not a Holdfast database"));
    DataDirectory.delete(target);
    List<String> losses;
    try {
      new SpareSpace(target.toAbsolutePath().getParent())
          .require("salvaging a corrupt database", 2 * Files.size(source));
      PageStamp.createDatabase(target);
      losses = copy(source, target, version);
    } catch (DiskFullException e) {
      throw StoreException.disk("cannot write " + target, e);
    } catch (DiskFailedException e) {
      throw StoreException.rejected(
          "nothing can be salvaged from %s: %s".formatted(source, e.getMessage()));
    }
    DurableFiles.sync(target);
    return losses;
  }

  private static List<String> copy(Path from, Path to, int version)
      throws IOException, StoreException {
    try (Sqlite target = Sqlite.open(to, CACHE_KIB, "synchronous=OFF")) {
      target.run("BEGIN");
      Schema.MAIN.createAs(target, version);
      try (CorruptDatabase source =
          CorruptDatabase.open(from, DataDirectory.withSuffix(to, ".source"), target)) {
        Salvage salvage = new Salvage(source, target);
        salvage.copyAll();
        target.run("COMMIT");
        return List.copyOf(salvage.losses);
      }
    }
  }

  private void copyAll() {
    // An earlier schema version lacks some tables.
    List<String> known = Schema.definitions(target).stream().map(Schema.Definition::name).toList();
    if (source.hasChecksums() && !source.isVerifiable()) {
      losses.add("the checksums of the header or the schema fail, so all rows are unverified");
    }
    Tables.REPLICATED.stream().filter(known::contains).forEach(this::copyTable);
    MessageSalvage messages = new MessageSalvage(source, target);
    unverified.forEach(rows -> losses.addAll(rows.describe(messages::nameOf)));
    repairState();
    losses.addAll(messages.run());
    for (Repair repair : REPAIRS) {
      int rows = known.contains(repair.table) ? target.query(repair.sql).update() : 0;
      if (rows > 0) {
        losses.add("table %s: %s (rows affected: %d)".formatted(repair.table, repair.what, rows));
      }
    }
  }

  private void copyTable(String table) {
    int columns =
        (int) target.query("SELECT count(*) FROM pragma_table_info(?)").set(1, table).number();
    PreparedQuery insert =
        target.prepare(
            "INSERT OR IGNORE INTO %s VALUES (%s)"
                .formatted(table, String.join(", ", Collections.nCopies(columns, "?"))));
    long[] read = {0};
    RowReader<Boolean> copy =
        row -> {
          read[0]++;
          insert(insert, row, columns);
          return true;
        };
    Optional<CorruptDatabase.Gap> gap = Optional.empty();
    if (!source.isVerifiable()) {
      gap = source.read(table, copy);
    } else if (!source.readVerified(table, copy)) {
      read[0] = 0;
      gap = copyUnverified(table, insert, columns);
    }
    long saved = target.number("SELECT count(*) FROM " + table);
    if (gap.isPresent()) {
      losses.add(
          "table %s: salvaged %,d rows; %s may be missing"
              .formatted(table, saved, describe(gap.get())));
    } else if (saved < read[0] || !source.isWellFormed(table)) {
      losses.add(
          "table %s: salvaged %,d rows; the table is corrupt, so other rows may be missing"
              .formatted(table, saved));
    }
  }

  /// Adds the rows that are not copied yet, because they are in pages that fail their checksum.
  private Optional<CorruptDatabase.Gap> copyUnverified(
      String table, PreparedQuery insert, int columns) {
    UnverifiedRows rows = new UnverifiedRows(table);
    unverified.add(rows);
    return source.read(
        table,
        row -> {
          if (insert(insert, row, columns)) {
            rows.add(row);
          }
          return true;
        });
  }

  private static String describe(CorruptDatabase.Gap gap) {
    if (gap.from() == Long.MIN_VALUE) {
      return gap.to() == Long.MAX_VALUE ? "other rows" : "rows before id " + gap.to();
    }
    return gap.to() == Long.MAX_VALUE
        ? "rows after id " + gap.from()
        : "rows between ids %d and %d".formatted(gap.from(), gap.to());
  }

  /// Inserts `row`, unless its key exists. Returns whether it was inserted.
  private static boolean insert(PreparedQuery insert, ResultSet row, int columns)
      throws SQLException {
    for (int i = 1; i <= columns; i++) {
      switch (row.getObject(i)) {
        case Number number -> insert.set(i, number.longValue());
        case String text -> insert.set(i, text);
        case byte[] blob -> insert.set(i, blob);
        // The driver returns an empty blob as null.
        case null, default -> insert.set(i, new byte[0]);
      }
    }
    return insert.update() > 0;
  }

  /// Repairs the position of the last applied command. If the stored position is missing or
  /// inconsistent, derives it from the rows.
  private void repairState() {
    boolean isValid =
        target
            .query("SELECT applied_index, applied_id, applied_term FROM state")
            .first(row ->
                row.getLong(1) == EntryId.indexOf(row.getLong(2))
                    && EntryId.timelineOf(row.getLong(2)) == EntryId.timelineOfTerm(row.getLong(3)))
            .orElse(false);
    if (isValid) {
      return;
    }
    long newestRow =
        target.number(
            Stream.concat(
                    Tables.appended(Schema.versionOf(target)).stream(),
                    Stream.of("message", "account", "room"))
                .map(table -> "SELECT max(id) AS id FROM " + table)
                .collect(Collectors.joining(" UNION ALL ", "SELECT max(id) FROM (", ")")));
    long id = Math.max(newestRow, new ClearedRows(target).prefix().by());
    target
        .query(
            """
            INSERT INTO state(one, applied_id, applied_index, applied_term, running_digest, time,
                cluster_id, key_salt)
              SELECT 1, ?1, ?2, ?3, zeroblob(?4), coalesce(max(time), 0), 'unknown',
                lower(hex(randomblob(16)))
              FROM (SELECT time FROM message UNION ALL SELECT time FROM request) WHERE true
              ON CONFLICT DO UPDATE SET applied_id = ?1, applied_index = ?2, applied_term = ?3
            """)
        .with(
            id,
            EntryId.indexOf(id),
            EntryId.timelineOf(id) << EntryId.TERM_BITS | 1,
            RunningDigest.BYTES)
        .update();
    losses.add("table state: the log position was lost, and has been derived from the newest row");
  }
}

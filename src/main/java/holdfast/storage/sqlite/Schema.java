package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The schema of one kind of database file, with the application id and schema version that
/// identify it in the file header. There are no downgrades.
///
/// A file is created with the *base* schema version, or upgraded to it when it is opened. Each
/// later schema version is a [Migration], which is applied with a log entry. Code must therefore
/// work with every schema version from the base version on.
public final class Schema {
  /// The schema of `holdfast.db`, snapshots and backups. Its application id is "HOL1".
  public static final Schema MAIN =
      new Schema(0x484F4C31, SchemaSteps.MAIN, SchemaSteps.MAIN_MIGRATIONS);

  /// The schema of the full-text index, which can be rebuilt. Its application id is "HOLX".
  public static final Schema SEARCH = new Schema(0x484F4C58, SchemaSteps.SEARCH, List.of());

  /// The schema of the writes rescued from a lost timeline. Its application id is "HOLR".
  public static final Schema RESCUED = new Schema(0x484F4C52, SchemaSteps.RESCUED, List.of());

  /// The schema version of [#MAIN] in release 1.1. Among other tables, it adds `reply`.
  public static final int VERSION_1_1 = 2;

  /// The schema version of [#MAIN] in release 1.2.
  public static final int VERSION_1_2 = 3;

  /// The schema version of [#MAIN] in release 1.3.
  public static final int VERSION_1_3 = 4;

  /// The schema version of [#MAIN] in release 1.5.
  public static final int VERSION_1_5 = 5;

  /// The schema version of [#MAIN] in release 1.6.
  public static final int VERSION_1_6 = 6;

  /// The size of a database page, in bytes.
  public static final int PAGE_BYTES = 4096;

  // The database header: sqlite.org/fileformat.html, §1.3.
  private static final int HEADER_BYTES = 100;
  private static final int USER_VERSION_AT = 60;
  private static final int APPLICATION_ID_AT = 68;

  private static final Logger log = LoggerFactory.getLogger(Schema.class);

  private final int applicationId;
  private final List<String> steps;
  private final List<Migration> migrations;

  private Schema(int applicationId, List<String> steps, List<Migration> migrations) {
    this.applicationId = applicationId;
    this.steps = steps;
    this.migrations = migrations;
  }

  /// Returns the newest schema version that this program reads and writes.
  public int version() {
    return baseVersion() + migrations.size();
  }

  private int baseVersion() {
    return steps.size();
  }

  /// Returns the schema version of a database. Outside a transaction, a migration may raise it at
  /// any time.
  public static int versionOf(Sqlite sqlite) {
    return Math.toIntExact(sqlite.query("PRAGMA user_version").number());
  }

  /// Returns whether the schema of a database has reached `version`. See [#versionOf].
  public static boolean isAtLeast(Sqlite sqlite, int version) {
    return versionOf(sqlite) >= version;
  }

  /// Creates the tables of the base schema version, and sets the application id and schema version,
  /// in the open transaction. Runs all upgrade steps, so that a new file is identical to an
  /// upgraded one.
  public void create(Sqlite sqlite) {
    create(sqlite, baseVersion());
  }

  private void create(Sqlite sqlite, int version) {
    sqlite.run("PRAGMA application_id=" + applicationId);
    for (int next = 1; next <= version; next++) {
      advance(sqlite, next);
    }
  }

  /// Upgrades the schema by one step, to the schema version `version`, in the open transaction.
  private void advance(Sqlite sqlite, int version) {
    if (version <= baseVersion()) {
      sqlite.runAll(steps.get(version - 1));
    } else {
      migrationTo(version).run(sqlite);
    }
    sqlite.run("PRAGMA user_version=" + version);
  }

  private Migration migrationTo(int version) {
    return migrations.get(version - baseVersion() - 1);
  }

  /// Runs each pending migration whose command version is at most `commandVersion`, in the open
  /// transaction.
  public void migrate(Sqlite sqlite, int commandVersion) {
    for (int next = versionOf(sqlite) + 1;
        next <= version() && migrationTo(next).commandVersion() <= commandVersion;
        next++) {
      log.info("{}: migrating schema from version {} to {}", sqlite.file(), next - 1, next);
      // Release 1.5 left this empty table in older schemas. The next new table must take its page,
      // because `CorruptDatabase` relies on the root pages.
      sqlite.run("DROP TABLE IF EXISTS copied_log");
      advance(sqlite, next);
    }
  }

  /// Returns the command version that a server must support to use this database.
  public int commandVersionNeeded(Sqlite sqlite) {
    int version = versionOf(sqlite);
    return version > baseVersion() ? migrationTo(version).commandVersion() : 1;
  }

  /// If the column was added by a migration, returns its default value as an SQL literal. Otherwise
  /// returns empty.
  public Optional<String> defaultOfAdded(String table, String column) {
    return migrations.stream()
        .flatMap(migration -> migration.columns().stream())
        .filter(added -> added.table().equals(table) && added.name().equals(column))
        .map(Migration.Column::defaultValue)
        .findFirst();
  }

  /// Returns whether a migration after the schema version `version` adds the column.
  boolean addsAfter(int version, String table, String column) {
    return IntStream.rangeClosed(Math.max(version, baseVersion()) + 1, version())
        .mapToObj(this::migrationTo)
        .flatMap(migration -> migration.columns().stream())
        .anyMatch(added -> added.table().equals(table) && added.name().equals(column));
  }

  /// Creates the tables of the given schema version in the open transaction. Used for a copy, which
  /// must have the same schema as its source.
  ///
  /// @throws StoreException if the schema version is unknown
  public void createAs(Sqlite sqlite, int version) throws StoreException {
    if (version < 1 || version > version()) {
      throw StoreException.rejected(
          "the other server has schema version %d, but this program supports up to %d: install the same release of Holdfast on both servers"
              .formatted(version, version()));
    }
    create(sqlite, version);
  }

  public static boolean isEmpty(Sqlite sqlite) {
    return sqlite.number("PRAGMA application_id") == 0
        && sqlite.number("PRAGMA user_version") == 0
        && sqlite.number("SELECT count(*) FROM sqlite_master") == 0;
  }

  /// Rejects a file that belongs to another program or has an unknown schema version. An older
  /// schema version is accepted, because the caller only reads tables that have always existed.
  public void verifyKnown(Sqlite sqlite, Path file) throws StoreException {
    knownVersion(sqlite, file);
  }

  /// Reads the schema version directly from the file header, because SQLite may reject a corrupt
  /// file. Returns empty if the file is of another kind or has an unknown schema version.
  public OptionalInt versionInHeader(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return OptionalInt.empty();
    }
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer header = ByteBuffer.wrap(Arrays.copyOf(in.readNBytes(HEADER_BYTES), HEADER_BYTES));
      int found = header.getInt(USER_VERSION_AT);
      return header.getInt(APPLICATION_ID_AT) == applicationId && found >= 1 && found <= version()
          ? OptionalInt.of(found)
          : OptionalInt.empty();
    }
  }

  /// A table or an index, as listed in `sqlite_master`.
  public record Definition(boolean isTable, String name, String sql) {}

  /// Returns the tables and indexes of a database.
  public static List<Definition> definitions(Sqlite sqlite) {
    return sqlite
        .query("SELECT type = 'table', name, coalesce(sql, '') FROM sqlite_master")
        .list(row -> new Definition(row.getBoolean(1), row.getString(2), row.getString(3)));
  }

  /// Checks that the table and index definitions of a file match its schema version. A single bit
  /// flip in them can rename a column or change a default.
  ///
  /// @throws DiskFailedException if they do not match
  public void checkDefinitions(Sqlite sqlite) {
    List<Definition> missing = missing(sqlite, versionOf(sqlite));
    if (!missing.isEmpty()) {
      throw new DiskFailedException(
          sqlite.file(),
          "the definition of table or index %s is missing or invalid"
              .formatted(missing.getFirst().name));
    }
  }

  /// Returns the table and index definitions that belong to the given schema version but are
  /// missing from the database.
  private List<Definition> missing(Sqlite sqlite, int version) {
    List<Definition> found = definitions(sqlite);
    return definitions(sqlite, version).stream().filter(one -> !found.contains(one)).toList();
  }

  /// Returns the tables and indexes of the given schema version. `reference` only supplies the path
  /// for error messages.
  private List<Definition> definitions(Sqlite reference, int version) {
    try (Sqlite model = Sqlite.inMemory(reference)) {
      create(model, version);
      return definitions(model);
    }
  }

  /// Determines the schema version of a possibly corrupt file, by finding the schema version whose
  /// table and index definitions match the file best. The number in the header only breaks ties and
  /// serves as a fallback: it may be corrupt, or may not yet reflect a migration that is still in
  /// the write-ahead log. Returns empty in the same cases as [#versionInHeader].
  public OptionalInt versionOfCorrupt(Path file) throws IOException {
    OptionalInt inHeader = versionInHeader(file);
    if (inHeader.isEmpty()) {
      return inHeader;
    }
    try (Sqlite sqlite = Sqlite.openReadOnlyLenient(file)) {
      List<Definition> found = definitions(sqlite);
      IntToLongFunction inCommon =
          version -> definitions(sqlite, version).stream().filter(found::contains).count();
      return IntStream.concat(inHeader.stream(), IntStream.rangeClosed(1, version()))
          .reduce((best, other) ->
              inCommon.applyAsLong(other) > inCommon.applyAsLong(best) ? other : best);
    } catch (DiskFailedException e) {
      return inHeader;
    }
  }

  /// Upgrades a file to the base schema version, with one transaction per step. Rejects a file that
  /// belongs to another program or has an unknown schema version, and leaves it unchanged.
  public void upgrade(Sqlite sqlite, Path file) throws StoreException {
    for (int from = knownVersion(sqlite, file); from < baseVersion(); from++) {
      log.info("{}: upgrading schema from version {} to {}", file, from, from + 1);
      sqlite.run("BEGIN IMMEDIATE");
      advance(sqlite, from + 1);
      sqlite.run("COMMIT");
    }
  }

  private int knownVersion(Sqlite sqlite, Path file) throws StoreException {
    long foundId = sqlite.number("PRAGMA application_id");
    if (foundId != applicationId) {
      throw new StoreException(
          StoreException.Kind.REJECTED,
          "%s is a database of another program (application id %d): move it away, or set a different data.dir for this server"
              .formatted(file, foundId));
    }
    long found = sqlite.number("PRAGMA user_version");
    if (found < 1 || found > version()) {
      throw new StoreException(
          StoreException.Kind.REJECTED,
          "%s has schema version %d, but this program supports up to %d. It was written by a later release or by an unreleased build: start the version of Holdfast that wrote the file"
              .formatted(file, found, version()));
    }
    return Math.toIntExact(found);
  }
}

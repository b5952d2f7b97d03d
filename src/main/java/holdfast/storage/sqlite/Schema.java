package holdfast.storage.sqlite;

import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The tables of the two database files, and the numbers in a file's header that identify them.
/// Files of older versions are upgraded step by step; there are no downgrades.
public final class Schema {
  /// The file with the data that cannot be rebuilt. "HOLD".
  public static final Schema MAIN = new Schema(0x484F4C44, 1, SchemaSteps.MAIN);

  /// The file with the full-text index, which can be rebuilt. "HOLX".
  public static final Schema SEARCH = new Schema(0x484F4C58, 1, SchemaSteps.SEARCH);

  /// The size of a database page, in bytes.
  public static final int PAGE_BYTES = 4096;

  private static final Logger log = LoggerFactory.getLogger(Schema.class);

  private final int applicationId;
  private final int firstVersion;
  private final List<List<String>> steps;

  /// @param firstVersion the version that the first step creates
  private Schema(int applicationId, int firstVersion, List<List<String>> steps) {
    this.applicationId = applicationId;
    this.firstVersion = firstVersion;
    this.steps = steps;
  }

  /// The version that this program reads and writes.
  public int version() {
    return firstVersion + steps.size() - 1;
  }

  /// Creates the tables and sets the numbers in the header, in the open transaction. Runs all
  /// steps, so that a new file equals an upgraded one.
  public void create(Sqlite sqlite) {
    create(sqlite, version());
  }

  /// Creates the tables of this or an earlier version.
  void create(Sqlite sqlite, int version) {
    steps.subList(0, version + 1 - firstVersion).forEach(step -> step.forEach(sqlite::run));
    sqlite.run("PRAGMA application_id=" + applicationId);
    sqlite.run("PRAGMA user_version=" + version);
  }

  /// Creates the tables as another server has them, in the open transaction.
  ///
  /// @throws StoreException if its version is unknown
  public void createAs(Sqlite sqlite, int version) throws StoreException {
    if (version < firstVersion || version > version()) {
      throw StoreException.refused(
          "the tables of the other server have version %d, but this program supports %d to %d: install the same version of Holdfast on both"
              .formatted(version, firstVersion, version()));
    }
    create(sqlite, version);
  }

  public static boolean isEmpty(Sqlite sqlite) {
    return sqlite.number("PRAGMA application_id") == 0
        && sqlite.number("PRAGMA user_version") == 0
        && sqlite.number("SELECT count(*) FROM sqlite_master") == 0;
  }

  /// Rejects a file of another program or of an unknown version. An older version is accepted,
  /// because the caller reads only tables that every version has.
  public void verifyKnown(Sqlite sqlite, Path file) throws StoreException {
    knownVersion(sqlite, file);
  }

  /// Upgrades a file of an older version, each step in one transaction. Rejects a file of another
  /// program or of an unknown version and leaves it unchanged.
  public void upgrade(Sqlite sqlite, Path file) throws StoreException {
    for (int from = knownVersion(sqlite, file); from < version(); from++) {
      log.info("{}: upgrading schema from version {} to {}", file, from, from + 1);
      sqlite.run("BEGIN IMMEDIATE");
      steps.get(from + 1 - firstVersion).forEach(sqlite::run);
      sqlite.run("PRAGMA user_version=" + (from + 1));
      sqlite.run("COMMIT");
    }
  }

  private int knownVersion(Sqlite sqlite, Path file) throws StoreException {
    long foundId = sqlite.number("PRAGMA application_id");
    if (foundId != applicationId) {
      throw new StoreException(
          StoreException.Kind.REFUSED,
          "%s is a database of another program (application id %d): move it away, or set another data.dir for this server"
              .formatted(file, foundId));
    }
    long found = sqlite.number("PRAGMA user_version");
    if (found < firstVersion || found > version()) {
      throw new StoreException(
          StoreException.Kind.REFUSED,
          "%s has schema version %d, but this program supports %d to %d: start the version of Holdfast that wrote it, or a newer one"
              .formatted(file, found, firstVersion, version()));
    }
    return Math.toIntExact(found);
  }
}

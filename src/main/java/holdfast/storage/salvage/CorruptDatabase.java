package holdfast.storage.salvage;

import holdfast.storage.snapshot.SnapshotFiles;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PageStamp;
import holdfast.storage.sqlite.PreparedQuery.RowReader;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reads as much as SQLite can from the tables of a corrupt database. It works on a scratch copy,
/// in which it rewrites the header and the schema, and removes the SQL indexes. No data is lost
/// that way, because the header, the schema and the indexes can all be reconstructed.
///
/// The copy is read without checksums. `readVerified` reads the original instead.
final class CorruptDatabase implements AutoCloseable {
  // The database header: sqlite.org/fileformat.html, §1.3.
  private static final byte[] FORMAT =
      "SQLite format 3\0\020\0\2\2\0@  ".getBytes(StandardCharsets.US_ASCII);
  private static final int RESERVED_AT = 20;
  private static final int PAGE_COUNT_AT = 28;
  private static final int SCHEMA_FORMAT_AT = 44;
  private static final int SCHEMA_FORMAT = 4;
  private static final int UTF_8 = 1;
  private static final int HEADER_BYTES = 100;

  /// The page header of an empty table leaf page: sqlite.org/fileformat.html, §1.6.
  private static final byte[] EMPTY_LEAF = {13, 0, 0, 0, 0, 0, 0, 0};

  private static final int CONTENT_START_AT = HEADER_BYTES + 5;
  private static final int CACHE_KIB = 1024;

  private final Sqlite sqlite;
  private final Sqlite model;
  private final boolean hasChecksums;

  /// The original, if its pages can be verified.
  private final Optional<Sqlite> verified;

  /// A range of keys in which rows could not be read.
  record Gap(long from, long to) {}

  private CorruptDatabase(Sqlite sqlite, Sqlite model, Path source, boolean hasChecksums) {
    this.sqlite = sqlite;
    this.model = model;
    this.hasChecksums = hasChecksums;
    verified = hasChecksums ? openVerified(source) : Optional.empty();
  }

  /// Opens the original. Returns empty if its header or its schema cannot be verified.
  private static Optional<Sqlite> openVerified(Path source) {
    try {
      Sqlite original = Sqlite.openReadOnly(source, CACHE_KIB);
      if (original.hasChecksums()) {
        return Optional.of(original);
      }
      original.close();
      return Optional.empty();
    } catch (DiskFailedException e) {
      return Optional.empty();
    }
  }

  /// Copies `source` to the path `scratch`, and opens the copy. `close` deletes the copy.
  ///
  /// @param model a database with the tables that `source` should have
  /// @throws DiskFailedException if SQLite cannot open even the repaired copy
  static CorruptDatabase open(Path source, Path scratch, Sqlite model) throws IOException {
    try {
      DataDirectory.delete(scratch);
      SnapshotFiles.copyDatabase(source, scratch);
      boolean hasChecksums = PageStamp.isInUse(scratch);
      int reservedBytes = PageStamp.reservedBytes(scratch);
      repairHeader(scratch, reservedBytes);
      try (Sqlite copy = Sqlite.openCorrupt(scratch)) {
        repairSchema(copy, Schema.definitions(model));
      } catch (DiskFailedException e) {
        if (e.corruptFile().isEmpty()) {
          throw e;
        }
        replaceSchema(scratch, reservedBytes, model);
      }
      return new CorruptDatabase(Sqlite.openCorrupt(scratch), model, source, hasChecksums);
    } catch (IOException | RuntimeException e) {
      DataDirectory.delete(scratch);
      throw e;
    }
  }

  private static void repairHeader(Path file, int reservedBytes) throws IOException {
    try (RandomAccessFile header = new RandomAccessFile(file.toFile(), "rw")) {
      header.write(FORMAT);
      header.seek(RESERVED_AT);
      header.write(reservedBytes);
      // Let SQLite derive the page count from the file size, and empty the free list.
      header.seek(PAGE_COUNT_AT);
      header.write(new byte[3 * Integer.BYTES]);
      header.seek(SCHEMA_FORMAT_AT);
      header.writeInt(SCHEMA_FORMAT);
      // The default cache size, and no auto-vacuum.
      header.writeLong(0);
      header.writeInt(UTF_8);
    }
  }

  /// Replaces an unreadable schema table with the table definitions of the intact database `model`.
  /// Every database creates its tables in the same order, so each table has the same root page in
  /// `file` as in `model`.
  private static void replaceSchema(Path file, int reservedBytes, Sqlite model) throws IOException {
    repairHeader(file, reservedBytes);
    try (RandomAccessFile firstPage = new RandomAccessFile(file.toFile(), "rw")) {
      firstPage.seek(HEADER_BYTES);
      firstPage.write(EMPTY_LEAF);
      firstPage.seek(CONTENT_START_AT);
      firstPage.writeShort(Schema.PAGE_BYTES - reservedBytes);
    }
    try (Sqlite copy = Sqlite.openCorrupt(file)) {
      model
          .query(
              "SELECT name, rootpage, replace(sql, ' UNIQUE', '') FROM sqlite_master WHERE type = 'table'")
          .visit(row -> {
            copy.query("INSERT INTO sqlite_master VALUES ('table', ?1, ?1, ?2, ?3)")
                .set(1, row.getString(1))
                .set(2, row.getLong(2))
                .set(3, row.getString(3))
                .update();
            return true;
          });
    }
  }

  /// Restores the table definitions, and deletes everything else from the schema. A table is
  /// recognized by its name or by its definition, whichever is intact.
  private static void repairSchema(Sqlite copy, List<Schema.Definition> definitions) {
    StringBuilder kept = new StringBuilder("''");
    for (Schema.Definition table : definitions) {
      if (table.isTable()) {
        // Remove UNIQUE constraints, because their indexes are deleted below.
        copy.query(
                "UPDATE sqlite_master SET type = 'table', name = ?1, tbl_name = ?1,"
                    + " sql = replace(?2, ' UNIQUE', '') WHERE (name = ?1 AND tbl_name = ?1) OR sql = ?2")
            .set(1, table.name())
            .set(2, table.sql())
            .update();
        kept.append(", '").append(table.name()).append('\'');
      }
    }
    copy.run(
        "DELETE FROM sqlite_master WHERE type IS NOT 'table' OR name NOT IN (%s)".formatted(kept));
  }

  /// Returns whether SQLite finds the pages of a table well-formed. If not, a scan may silently
  /// skip rows.
  boolean isWellFormed(String table) {
    try {
      return sqlite
          .query("SELECT * FROM pragma_quick_check(?)")
          .set(1, table)
          .first(row -> row.getString(1))
          .equals(Optional.of("ok"));
    } catch (DiskFailedException e) {
      return false;
    }
  }

  /// Passes all readable rows of a table to `visitor`, possibly with duplicates. Skips rows with a
  /// value of the wrong type. Returns the range of keys that could not be read completely, if any.
  Optional<Gap> read(String table, RowReader<Boolean> visitor) {
    return new TableScan(sqlite, table, visitor).run();
  }

  /// Returns whether the pages should match checksums.
  boolean hasChecksums() {
    return hasChecksums;
  }

  /// Returns whether `readVerified` can read anything.
  boolean isVerifiable() {
    return verified.isPresent();
  }

  /// Reads like `read`, but only pages that match their checksum. Returns whether all of the
  /// table's pages do.
  boolean readVerified(String table, RowReader<Boolean> visitor) {
    return new TableScan(verified.orElseThrow(), table, visitor).run().isEmpty();
  }

  @Override
  public void close() throws IOException {
    try (sqlite) {
      verified.ifPresent(Sqlite::close);
    } finally {
      DataDirectory.delete(sqlite.file());
    }
  }

  /// Reads one table. In this class, a row's *key* is the first column of its primary key, which is
  /// always an integer.
  private final class TableScan {
    private final Sqlite connection;
    private final String select;
    private final String key;
    private final RowReader<Boolean> visitor;

    /// The key of the last row that the current query has returned.
    private long reached;

    TableScan(Sqlite connection, String table, RowReader<Boolean> visitor) {
      this.connection = connection;
      this.visitor = visitor;
      key =
          model
              .query("SELECT name FROM pragma_table_info(?) WHERE pk = 1")
              .set(1, table)
              .first(row -> row.getString(1))
              .orElseThrow();
      String typed =
          model
              .query("SELECT name, lower(type) FROM pragma_table_info(?)")
              .set(1, table)
              .list(row -> hasType(row.getString(1), row.getString(2)))
              .stream()
              .collect(Collectors.joining(" AND "));
      select = "SELECT * FROM %s NOT INDEXED WHERE %s".formatted(table, typed);
    }

    private static String hasType(String column, String type) {
      return "typeof(%s) IN ('%s')".formatted(column, type.equals("any") ? "text', 'blob" : type);
    }

    /// Reads the table, skipping corrupt pages. To get past a corrupt page, it tries keys at
    /// doubling distances until it finds a readable row, and then scans from that row in both
    /// directions.
    Optional<Gap> run() {
      // Scan without key bounds first, because one out-of-order key would end a bounded scan early.
      if (scan("", Long.MIN_VALUE)) {
        return Optional.empty();
      }
      long first = reached;
      long stuck = Math.max(reached, 0);
      long step = 1;
      while (step > 0 && stuck <= Long.MAX_VALUE - step) {
        long start = stuck + step;
        boolean isEnd = scan(" AND %1$s >= %2$d ORDER BY %1$s".formatted(key, start), start);
        long next = reached;
        if (isEnd || next > start) {
          boolean _ = scan(" AND %1$s < %2$d ORDER BY %1$s DESC".formatted(key, start), start);
        }
        if (isEnd) {
          return Optional.of(new Gap(first, reached));
        }
        step = next > start ? 1 : 2 * step;
        stuck = next > start ? next : stuck;
      }
      return Optional.of(new Gap(first, Long.MAX_VALUE));
    }

    /// Runs one scan. Returns false if it encountered corruption.
    private boolean scan(String clauses, long start) {
      reached = start;
      try {
        connection
            .prepare(select + clauses)
            .visit(row -> {
              reached = row.getLong(key);
              return visitor.read(row);
            });
        return true;
      } catch (DiskFailedException e) {
        // SQLite does not report a table that is missing from the schema as corruption.
        if (e.corruptFile().isEmpty() && !e.getMessage().contains("no such table")) {
          throw e;
        }
        return false;
      }
    }
  }
}

package holdfast.storage;

import holdfast.chat.model.Digest;
import holdfast.storage.sqlite.RawRow;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongPredicate;

/// Hashes slices of the replicated tables, so that servers can be compared. A slice is a range of
/// the first primary key column, which is an integer in every table. Not thread-safe.
///
/// A column that a migration has added is hashed only where it differs from its default. Adding a
/// column therefore changes no digest, and a migrated server can compare its messages with an
/// unmigrated one.
public final class TableDigests implements AutoCloseable {
  /// The target size of a slice: about 2,000 messages. A slice ends at the first new key after this
  /// size is reached.
  static final long SLICE_BYTES = 1L << 20;

  /// The overhead, in bytes, that is added for each value when the size of a slice is measured. It
  /// limits the number of rows in a slice even if the values are short or empty.
  private static final int VALUE_BYTES = 16;

  private static final int PENDING_BYTES = 8 << 10;

  private final Sqlite sqlite;

  /// A hashed range of rows.
  ///
  /// @param digest SHA-256 over the rows and `next`, in hex
  /// @param next the key at which the next slice begins, or empty at the end of the table
  public record Slice(long rows, String digest, OptionalLong next) {
    /// Combines this slice with the one that follows it.
    Slice then(Slice after) {
      byte[] both = HexFormat.of().parseHex(digest + after.digest);
      return new Slice(
          rows + after.rows, HexFormat.of().formatHex(Digest.sha256().digest(both)), after.next);
    }
  }

  TableDigests(Sqlite sqlite) {
    this.sqlite = sqlite;
  }

  /// Begins a read transaction, and returns the applied index. Until `end` is called, all reads see
  /// the database as of that index.
  public long begin() {
    sqlite.run("BEGIN");
    return sqlite.number("SELECT applied_index FROM state");
  }

  /// Ends the read transaction, if there is one, and drops the cached pages.
  public void end() {
    sqlite.rollBack();
    sqlite.run("PRAGMA shrink_memory");
  }

  /// Hashes the slice of `table` that begins at the key `from`.
  public Slice read(String table, long from) {
    return read(table, from, SLICE_BYTES, _ -> false);
  }

  /// Hashes the slice of `table` that begins at the key `from`, with a target size of `bytesMax`.
  ///
  /// @param isEnd the table is treated as ending just before the first key that matches this
  ///   predicate
  Slice read(String table, long from, long bytesMax, LongPredicate isEnd) {
    if (!has(table)) {
      return new Hasher(bytesMax, 0).slice();
    }
    // The columns are looked up each time, because this connection may outlive a migration.
    List<String> key = keyColumns(table);
    List<String> selected = new ArrayList<>(List.of(key.getFirst()));
    List<String> added = new ArrayList<>();
    for (String column : hashedColumns(table)) {
      Schema.MAIN
          .defaultOfAdded(table, column)
          .ifPresentOrElse(
              value -> added.add(unlessDefault(column, value)), () -> selected.add(column));
    }
    Hasher hasher = new Hasher(bytesMax, selected.size() + 1);
    selected.addAll(added);
    sqlite
        .query(
            "SELECT %s FROM %s WHERE %s >= ? ORDER BY %s"
                .formatted(
                    String.join(", ", selected), table, key.getFirst(), String.join(", ", key)))
        .with(from)
        .visit(row -> RawRow.read(row, raw -> !isEnd.test(raw.integer(1)) && hasher.add(raw)));
    return hasher.slice();
  }

  /// Returns an SQL expression that yields the name and value of a column, or NULL if the value is
  /// the default.
  private static String unlessDefault(String column, String defaultValue) {
    return "iif(%1$s IS %2$s, NULL, concat('%1$s=', %1$s))".formatted(column, defaultValue);
  }

  /// Returns whether the schema has the table. One that a migration has yet to add counts as empty.
  boolean has(String table) {
    return !Tables.REPLICATED.contains(table)
        || Tables.replicated(Schema.versionOf(sqlite)).contains(table);
  }

  Sqlite sqlite() {
    return sqlite;
  }

  List<String> keyColumns(String table) {
    return columns(table, "pk > 0 ORDER BY pk");
  }

  /// Returns the columns to hash: all except the error message of a rejected request, whose wording
  /// differs between releases.
  List<String> hashedColumns(String table) {
    return columns(table, "NOT (?1 = 'request' AND name = 'message') ORDER BY cid");
  }

  private List<String> columns(String table, String condition) {
    return sqlite
        .query("SELECT name FROM pragma_table_info(?1) WHERE " + condition)
        .set(1, table)
        .list(row -> row.getString(1));
  }

  @Override
  public void close() {
    sqlite.close();
  }

  /// Computes the digest of one slice while it is read.
  private static final class Hasher {
    private final MessageDigest sha = Digest.sha256();

    /// Buffers short values, because calling `sha` for each would cost more than the hashing
    /// itself.
    private final ByteBuffer pending = ByteBuffer.allocate(PENDING_BYTES);

    /// The position, among the selected columns, of the first column that was added by a migration.
    private final int firstAdded;

    private long bytesLeft;
    private long rows;
    private long lastKey;
    private OptionalLong next = OptionalLong.empty();

    Hasher(long bytesMax, int firstAdded) {
      this.firstAdded = firstAdded;
      bytesLeft = bytesMax;
    }

    /// Adds a row to this slice's digest. Returns false, without adding the row, if the slice is
    /// full and the row begins the next slice.
    boolean add(RawRow row) throws SQLException {
      long key = row.integer(1);
      if (bytesLeft <= 0 && key != lastKey) {
        next = OptionalLong.of(key);
        add(key);
        return false;
      }
      for (int i = row.columns(); i > 1; i--) {
        RawRow.Type type = row.type(i);
        if (i >= firstAdded && type == RawRow.Type.NULL) {
          continue;
        }
        // Hash an integer as its decimal digits. SQLite would convert it in the same way, but more
        // slowly.
        byte[] value =
            type == RawRow.Type.INTEGER
                ? Long.toString(row.integer(i)).getBytes(StandardCharsets.ISO_8859_1)
                : row.bytes(i);
        add(value.length);
        add(value);
        bytesLeft -= VALUE_BYTES + value.length;
      }
      lastKey = key;
      rows++;
      return true;
    }

    private void add(long value) {
      if (pending.remaining() < Long.BYTES) {
        flush();
      }
      pending.putLong(value);
    }

    private void add(byte[] value) {
      if (pending.remaining() < value.length) {
        flush();
        sha.update(value);
      } else {
        pending.put(value);
      }
    }

    private void flush() {
      sha.update(pending.flip());
      pending.clear();
    }

    Slice slice() {
      flush();
      return new Slice(rows, HexFormat.of().formatHex(sha.digest()), next);
    }
  }
}

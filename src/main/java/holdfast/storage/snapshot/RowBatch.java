package holdfast.storage.snapshot;

import holdfast.storage.sqlite.RawRow;
import holdfast.util.Check;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;

/// An ordered batch of changes to a database copy: rows to add, and keys of rows to delete. Its
/// packed form is a zlib stream that contains a checksum, followed by groups of rows.
final class RowBatch {
  /// The operation to apply to the rows of a group. The names are part of the packed form.
  enum Action {
    /// Each row is added.
    ADD,
    /// Each row is a key; the rows with that key are deleted.
    DELETE,
    /// Each row is a key; the rows with greater keys are deleted.
    DELETE_AFTER,
    /// Each row is two keys; the rows after the first key and up to the second are deleted.
    DELETE_RANGE
  }

  /// Receives the groups of a packed batch.
  interface Reader {
    /// Receives one group.
    ///
    /// @param values the values of all rows, concatenated; each is a Long, a String or a byte[]
    void onGroup(Action action, String table, int columns, List<Object> values);
  }

  /// @param id the id of the command that the row belongs to
  /// @param offset the offset of its first value in `values`
  private record Row(long id, int offset, int length) {}

  private record Group(Action action, String table, int columns, List<Row> rows) {}

  private static final byte INTEGER = 0;
  private static final byte TEXT = 1;
  private static final byte BLOB = 2;

  /// The maximum size of an uncompressed batch. A larger batch is always compressed, so that it
  /// fits into a network frame.
  private static final int UNCOMPRESSED_BYTES_MAX = 256 << 10;

  /// The number of bytes that are passed to or read from zlib in one call.
  private static final int ZLIB_BUFFER_BYTES = 64 << 10;

  /// Extra capacity for the group headers and zlib's framing, so that buffers need not grow.
  private static final int OVERHEAD_BYTES = 1 << 10;

  private final List<Group> groups = new ArrayList<>();

  /// The values of all rows, concatenated.
  private ByteBuffer values = ByteBuffer.allocate(ZLIB_BUFFER_BYTES);

  /// The offset in `values` of the row that is being added.
  private int rowOffset;

  /// Returns the size of the rows added so far.
  long bytes() {
    return rowOffset;
  }

  /// Adds the current row of a result.
  void add(String table, long id, ResultSet row) throws SQLException {
    endRow(Action.ADD, table, id, RawRow.read(row, raw -> putValues(table, raw)));
  }

  /// Appends the values of a row, and returns the number of columns.
  private int putValues(String table, RawRow row) throws SQLException {
    int columns = row.columns();
    for (int column = 1; column <= columns; column++) {
      switch (row.type(column)) {
        case INTEGER -> putValue(row.integer(column));
        case TEXT -> putValue(TEXT, row.bytes(column));
        case BLOB -> putValue(BLOB, row.bytes(column));
        case REAL, NULL ->
            throw RawRow.corruptionError(
                "a row of table %s has a value of the wrong type".formatted(table));
      }
    }
    return columns;
  }

  void add(String table, long id, Object... row) {
    put(Action.ADD, table, id, row);
  }

  void delete(String table, long id, long key) {
    put(Action.DELETE, table, id, key);
  }

  void deleteAfter(String table, long key) {
    put(Action.DELETE_AFTER, table, 0, key);
  }

  void deleteRange(String table, long after, long upTo) {
    put(Action.DELETE_RANGE, table, 0, after, upTo);
  }

  private void put(Action action, String table, long id, Object... row) {
    for (Object value : row) {
      switch (value) {
        case Number number -> putValue(number.longValue());
        case String text -> putValue(TEXT, text.getBytes(StandardCharsets.UTF_8));
        case byte[] blob -> putValue(BLOB, blob);
        default -> Check.that(false, "unsupported column type %s", value.getClass());
      }
    }
    endRow(action, table, id, row.length);
  }

  private void putValue(long number) {
    ensureCapacity(1 + Long.BYTES).put(INTEGER).putLong(number);
  }

  private void putValue(byte type, byte[] content) {
    ensureCapacity(1 + Integer.BYTES + content.length)
        .put(type)
        .putInt(content.length)
        .put(content);
  }

  private ByteBuffer ensureCapacity(int more) {
    if (values.remaining() < more) {
      values = ByteBuffer.allocate(2 * values.capacity() + more).put(values.flip());
    }
    return values;
  }

  private void endRow(Action action, String table, long id, int columns) {
    if (groups.isEmpty()
        || groups.getLast().action() != action
        || !groups.getLast().table().equals(table)) {
      groups.add(new Group(action, table, columns, new ArrayList<>()));
    }
    groups.getLast().rows().add(new Row(id, rowOffset, values.position() - rowOffset));
    rowOffset = values.position();
  }

  /// Removes the changes made by commands after `id`.
  void truncateAfter(long id) {
    groups.forEach(group -> group.rows().removeIf(row -> row.id() > id));
  }

  /// Returns the packed form of this batch.
  ///
  /// @param compress whether to compress it even if it is small enough to send uncompressed
  byte[] packed(boolean compress) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream(rowOffset + OVERHEAD_BYTES);
    try {
      byte[] rows = encoded();
      boolean isPlain = !compress && rows.length <= UNCOMPRESSED_BYTES_MAX;
      try (Deflater deflater =
              new Deflater(isPlain ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
          DataOutputStream out =
              new DataOutputStream(new DeflaterOutputStream(packed, deflater, ZLIB_BUFFER_BYTES))) {
        out.writeLong(checksum(rows));
        out.write(rows);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("writing to a byte array failed", e);
    }
    return packed.toByteArray();
  }

  private byte[] encoded() throws IOException {
    ByteArrayOutputStream encoded = new ByteArrayOutputStream(rowOffset + OVERHEAD_BYTES);
    DataOutputStream out = new DataOutputStream(encoded);
    for (Group group : groups) {
      out.writeUTF(group.action().name());
      out.writeUTF(group.table());
      out.writeInt(group.columns());
      out.writeInt(group.rows().size());
      for (Row row : group.rows()) {
        encoded.write(values.array(), row.offset(), row.length());
      }
    }
    return encoded.toByteArray();
  }

  private static long checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  /// Passes the groups of a packed batch to `reader`.
  ///
  /// @throws IOException if the checksum does not match, in which case `reader` is not called
  static void read(byte[] packed, Reader reader) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(unpacked(packed));
    while (in.hasRemaining()) {
      // Names are ASCII, which `writeUTF` does not modify.
      Action action = Action.valueOf(text(in, in.getShort()));
      String table = text(in, in.getShort());
      int columns = in.getInt();
      int count = columns * in.getInt();
      List<Object> values = new ArrayList<>(count);
      for (int i = 0; i < count; i++) {
        values.add(value(in));
      }
      reader.onGroup(action, table, columns, values);
    }
  }

  private static byte[] unpacked(byte[] packed) throws IOException {
    try (Inflater inflater = new Inflater();
        DataInputStream all =
            new DataInputStream(
                new InflaterInputStream(
                    new ByteArrayInputStream(packed), inflater, ZLIB_BUFFER_BYTES))) {
      long checksum = all.readLong();
      byte[] rows = all.readAllBytes();
      if (checksum != checksum(rows)) {
        throw new IOException("a part of the snapshot was corrupted in transit");
      }
      return rows;
    }
  }

  private static Object value(ByteBuffer in) throws IOException {
    return switch (in.get()) {
      case INTEGER -> in.getLong();
      case TEXT -> text(in, in.getInt());
      case BLOB -> {
        byte[] blob = new byte[in.getInt()];
        in.get(blob);
        yield blob;
      }
      default ->
          throw new IOException("a part of the snapshot contains a value of an unknown type");
    };
  }

  private static String text(ByteBuffer in, int length) {
    int at = in.arrayOffset() + in.position();
    String text = new String(in.array(), at, length, StandardCharsets.UTF_8);
    in.position(in.position() + length);
    return text;
  }
}

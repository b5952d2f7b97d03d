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

/// Changes of a copy, in order: rows to add, and keys of rows to delete. Packed as a checksum and
/// groups of rows, in a zlib stream.
final class RowBatch {
  /// What is done with the rows of a group.
  enum Action {
    /// Each row is added.
    ADD,
    /// Each row is a key, whose rows are deleted.
    DELETE,
    /// Each row is a key; rows with greater ones are deleted.
    DELETE_AFTER
  }

  /// Receives the groups of a packed batch.
  interface Reader {
    /// Receives one group.
    ///
    /// @param values of all rows, one after the other: each a Long, a String or a byte[]
    void onGroup(Action action, String table, int columns, List<Object> values);
  }

  /// @param id the command that the row belongs to
  /// @param offset where its values begin in `values`
  private record Row(long id, int offset, int length) {}

  private record Group(Action action, String table, int columns, List<Row> rows) {}

  private static final byte INTEGER = 0;
  private static final byte TEXT = 1;
  private static final byte BLOB = 2;

  /// A larger batch is always compressed, so that it fits a frame.
  private static final int UNCOMPRESSED_BYTES_MAX = 256 << 10;

  /// How much is passed to zlib, or taken from it, in one call.
  private static final int ZLIB_BUFFER_BYTES = 64 << 10;

  /// Room for the headers of groups and for zlib's framing, so that buffers need not grow.
  private static final int OVERHEAD_BYTES = 1 << 10;

  private final List<Group> groups = new ArrayList<>();

  /// The values of all rows, one after the other.
  private ByteBuffer values = ByteBuffer.allocate(ZLIB_BUFFER_BYTES);

  /// Where the row that is being added begins in `values`.
  private int rowOffset;

  /// The size of the rows added so far.
  long bytes() {
    return rowOffset;
  }

  /// Adds the current row of a result.
  void add(String table, long id, ResultSet row) throws SQLException {
    endRow(Action.ADD, table, id, RawRow.read(row, raw -> putValues(table, raw)));
  }

  /// Returns their number.
  private int putValues(String table, RawRow row) throws SQLException {
    int columns = row.columns();
    for (int column = 1; column <= columns; column++) {
      switch (row.type(column)) {
        case INTEGER -> putValue(row.integer(column));
        case TEXT -> putValue(TEXT, row.bytes(column));
        case BLOB -> putValue(BLOB, row.bytes(column));
        case REAL, NULL ->
            throw RawRow.damaged("a row of table %s has a value of a wrong type".formatted(table));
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

  private void put(Action action, String table, long id, Object... row) {
    for (Object value : row) {
      switch (value) {
        case Number number -> putValue(number.longValue());
        case String text -> putValue(TEXT, text.getBytes(StandardCharsets.UTF_8));
        case byte[] blob -> putValue(BLOB, blob);
        default -> Check.that(false, "a column has a %s", value.getClass());
      }
    }
    endRow(action, table, id, row.length);
  }

  private void putValue(long number) {
    room(1 + Long.BYTES).put(INTEGER).putLong(number);
  }

  private void putValue(byte type, byte[] content) {
    room(1 + Integer.BYTES + content.length).put(type).putInt(content.length).put(content);
  }

  private ByteBuffer room(int more) {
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

  /// Removes the changes by commands after `id`.
  void cutAfter(long id) {
    groups.forEach(group -> group.rows().removeIf(row -> row.id() > id));
  }

  /// @param compresses whether to spend time on making it small
  byte[] packed(boolean compresses) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream(rowOffset + OVERHEAD_BYTES);
    try {
      byte[] rows = encoded();
      boolean isPlain = !compresses && rows.length <= UNCOMPRESSED_BYTES_MAX;
      try (Deflater deflater =
              new Deflater(isPlain ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
          DataOutputStream out =
              new DataOutputStream(new DeflaterOutputStream(packed, deflater, ZLIB_BUFFER_BYTES))) {
        out.writeLong(checksum(rows));
        out.write(rows);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("memory can be written", e);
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

  /// Passes on the groups of a packed batch.
  ///
  /// @throws IOException if the bytes are damaged; nothing has been passed on then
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
        throw new IOException("a part of the copy was damaged on the way");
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
      default -> throw new IOException("a part of the copy has a value of an unknown type");
    };
  }

  private static String text(ByteBuffer in, int length) {
    int at = in.arrayOffset() + in.position();
    String text = new String(in.array(), at, length, StandardCharsets.UTF_8);
    in.position(in.position() + length);
    return text;
  }
}

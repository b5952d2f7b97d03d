package holdfast.storage.snapshot;

import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.RawRow;
import holdfast.storage.sqlite.Schema;
import holdfast.util.Check;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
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
    /// Receives one group. It must take all `columns * rows` values, which are in row order.
    void onGroup(Action action, String table, int columns, int rows, Values values)
        throws IOException;
  }

  /// The values of a packed batch that have not been read yet.
  static final class Values {
    private final ByteBuffer in;

    private Values(ByteBuffer in) {
      this.in = in;
    }

    /// Passes the next `count` values to a statement, as its parameters.
    void bind(PreparedQuery statement, int count) throws IOException {
      for (int position = 1; position <= count; position++) {
        byte type = in.get();
        switch (type) {
          case INTEGER -> statement.set(position, in.getLong());
          case TEXT -> statement.set(position, text(in.getInt()));
          case BLOB -> statement.set(position, bytes(in.getInt()));
          default -> statement.set(position, shortInteger(type - SHORT_INTEGER));
        }
      }
    }

    private long shortInteger(int length) throws IOException {
      if (length < 0 || length >= Long.BYTES) {
        throw new IOException("a part of the snapshot contains a value of an unknown type");
      }
      long value = 0;
      for (int i = 0; i < length; i++) {
        value |= Byte.toUnsignedLong(in.get()) << (i * Byte.SIZE);
      }
      return value;
    }

    private String text(int length) {
      int at = in.arrayOffset() + in.position();
      in.position(in.position() + length);
      return new String(in.array(), at, length, StandardCharsets.UTF_8);
    }

    private byte[] bytes(int length) {
      byte[] bytes = new byte[length];
      in.get(bytes);
      return bytes;
    }

    /// Reads a name. Names are ASCII, which `writeUTF` does not modify.
    private String name() {
      return new String(bytes(in.getShort()), StandardCharsets.US_ASCII);
    }
  }

  /// @param id the id of the command that the row belongs to
  /// @param offset the offset of its first value in `values`
  private record Row(long id, int offset, int length) {}

  private record Group(Action action, String table, int columns, List<Row> rows) {}

  private static final byte INTEGER = 0;
  private static final byte TEXT = 1;
  private static final byte BLOB = 2;

  /// The type `SHORT_INTEGER + n` is a non-negative integer of `n` bytes, from 0 to 7, with the
  /// lowest byte first. It exists since schema version 6, and makes a short message a third
  /// smaller.
  private static final byte SHORT_INTEGER = 16;

  /// The number of bytes that are passed to or read from zlib in one call.
  private static final int ZLIB_BUFFER_BYTES = 64 << 10;

  /// Extra capacity for the group headers and zlib's framing, so that buffers need not grow.
  private static final int OVERHEAD_BYTES = 1 << 10;

  private final boolean hasShortIntegers;
  private final List<Group> groups = new ArrayList<>();

  /// The values of all rows, concatenated.
  private ByteBuffer values = ByteBuffer.allocate(ZLIB_BUFFER_BYTES);

  /// The offset in `values` of the row that is being added.
  private int rowOffset;

  /// @param schema the schema version of the copy. Its receiver supports that version, and so can
  ///   read the encoding
  RowBatch(int schema) {
    hasShortIntegers = schema >= Schema.VERSION_1_6;
  }

  /// Returns the size of the rows added so far.
  long bytes() {
    return rowOffset;
  }

  /// Adds the current row of a result.
  void add(String table, long id, RawRow row) throws SQLException {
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
    endRow(Action.ADD, table, id, columns);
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
    ByteBuffer out = ensureCapacity(1 + Long.BYTES);
    int unused = hasShortIntegers ? Long.numberOfLeadingZeros(number) / Byte.SIZE : 0;
    if (unused == 0) {
      out.put(INTEGER).putLong(number);
    } else {
      out.put((byte) (SHORT_INTEGER + Long.BYTES - unused)).putLong(Long.reverseBytes(number));
      out.position(out.position() - unused);
    }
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
  /// @param uncompressedBytesMax a larger batch is compressed
  byte[] packed(long uncompressedBytesMax) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream(rowOffset + OVERHEAD_BYTES);
    try {
      byte[] rows = encoded();
      boolean isPlain = rows.length <= uncompressedBytesMax;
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

  /// Returns the packed form of this batch, compressed.
  byte[] compressed() {
    return packed(0);
  }

  private byte[] encoded() throws IOException {
    ByteArrayOutputStream encoded = new ByteArrayOutputStream(rowOffset + OVERHEAD_BYTES);
    DataOutputStream out = new DataOutputStream(encoded);
    for (Group group : groups) {
      out.writeUTF(group.action().name());
      out.writeUTF(group.table());
      out.writeInt(group.columns());
      out.writeInt(group.rows().size());
      // Write adjacent rows with one call.
      int start = 0;
      int end = 0;
      for (Row row : group.rows()) {
        if (row.offset() != end) {
          encoded.write(values.array(), start, end - start);
          start = row.offset();
        }
        end = row.offset() + row.length();
      }
      encoded.write(values.array(), start, end - start);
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
    Values values = new Values(in);
    while (in.hasRemaining()) {
      reader.onGroup(
          Action.valueOf(values.name()), values.name(), in.getInt(), in.getInt(), values);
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
}

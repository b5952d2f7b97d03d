package holdfast.storage.snapshot;

import holdfast.util.Check;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/// Changes of a copy, in order: rows to add, and keys of rows to delete. Packed as a checksum and
/// groups of rows, compressed.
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

  /// Receives the rows of a packed batch.
  interface Reader {
    void onRow(Action action, String table, List<Object> values);
  }

  /// @param id the command that the row belongs to
  private record Row(long id, byte[] values) {}

  private record Group(Action action, String table, int columns, List<Row> rows) {}

  private static final int INTEGER = 0;
  private static final int TEXT = 1;
  private static final int BLOB = 2;

  private final List<Group> groups = new ArrayList<>();
  private long bytes;

  /// The size of the rows added so far.
  long bytes() {
    return bytes;
  }

  /// Adds the current row of a result.
  void add(String table, long id, ResultSet row) throws SQLException {
    Object[] values = new Object[row.getMetaData().getColumnCount()];
    for (int i = 0; i < values.length; i++) {
      values[i] = row.getObject(i + 1);
    }
    add(table, id, values);
  }

  void add(String table, long id, Object... values) {
    put(Action.ADD, table, id, values);
  }

  void delete(String table, long id, long key) {
    put(Action.DELETE, table, id, key);
  }

  void deleteAfter(String table, long key) {
    put(Action.DELETE_AFTER, table, 0, key);
  }

  private void put(Action action, String table, long id, Object... values) {
    if (groups.isEmpty()
        || groups.getLast().action() != action
        || !groups.getLast().table().equals(table)) {
      groups.add(new Group(action, table, values.length, new ArrayList<>()));
    }
    byte[] row = bytesOf(values);
    groups.getLast().rows().add(new Row(id, row));
    bytes += row.length;
  }

  /// Removes the changes by commands after `id`.
  void cutAfter(long id) {
    groups.forEach(group -> group.rows().removeIf(row -> row.id() > id));
  }

  private static byte[] bytesOf(Object... values) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      for (Object value : values) {
        switch (value) {
          case Number number -> {
            out.writeByte(INTEGER);
            out.writeLong(number.longValue());
          }
          case String text -> write(out, TEXT, text.getBytes(StandardCharsets.UTF_8));
          case byte[] blob -> write(out, BLOB, blob);
          default -> Check.that(false, "a column has a %s", value.getClass());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("memory can be written", e);
    }
    return bytes.toByteArray();
  }

  private static void write(DataOutputStream out, int type, byte[] bytes) throws IOException {
    out.writeByte(type);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  byte[] packed() {
    ByteArrayOutputStream rows = new ByteArrayOutputStream();
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    try (DataOutputStream out = new DataOutputStream(rows);
        DataOutputStream all = new DataOutputStream(new DeflaterOutputStream(packed, deflater))) {
      for (Group group : groups) {
        out.writeUTF(group.action().name());
        out.writeUTF(group.table());
        out.writeInt(group.columns());
        out.writeInt(group.rows().size());
        for (Row row : group.rows()) {
          out.write(row.values());
        }
      }
      all.writeLong(checksum(rows.toByteArray()));
      rows.writeTo(all);
    } catch (IOException e) {
      throw new UncheckedIOException("memory can be written", e);
    } finally {
      deflater.end();
    }
    return packed.toByteArray();
  }

  private static long checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  /// Passes on the rows of a packed batch.
  ///
  /// @throws IOException if the bytes are damaged; nothing has been passed on then
  static void read(byte[] packed, Reader reader) throws IOException {
    try (DataInputStream all =
        new DataInputStream(new InflaterInputStream(new ByteArrayInputStream(packed)))) {
      long checksum = all.readLong();
      byte[] rows = all.readAllBytes();
      if (checksum != checksum(rows)) {
        throw new IOException("a part of the copy was damaged on the way");
      }
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(rows));
      while (in.available() > 0) {
        Action action = Action.valueOf(in.readUTF());
        String table = in.readUTF();
        int columns = in.readInt();
        for (int left = in.readInt(); left > 0; left--) {
          List<Object> values = new ArrayList<>(columns);
          for (int i = 0; i < columns; i++) {
            values.add(value(in));
          }
          reader.onRow(action, table, values);
        }
      }
    }
  }

  private static Object value(DataInputStream in) throws IOException {
    return switch (in.readByte()) {
      case INTEGER -> in.readLong();
      case TEXT -> new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
      case BLOB -> in.readNBytes(in.readInt());
      default -> throw new IOException("a part of the copy has a value of an unknown type");
    };
  }
}

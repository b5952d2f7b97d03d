package holdfast.storage.index;

import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.RawRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;

/// Stores a client's request_id as text or, if it has an unpaired surrogate, as a blob of its
/// UTF-16 units. As text such a unit would become a question mark, and a restarted server would no
/// longer recognize a repeat that the others do.
public final class RequestIdColumn {
  private RequestIdColumn() {}

  public static void write(PreparedQuery query, int position, String requestId) {
    if (isText(requestId)) {
      query.set(position, requestId);
    } else {
      query.set(position, unitsOf(requestId));
    }
  }

  public static String read(ResultSet row, int column) throws SQLException {
    return RawRow.read(row, raw -> read(raw, column));
  }

  static String read(RawRow row, int column) throws SQLException {
    boolean isUnits = row.type(column) == RawRow.Type.BLOB;
    byte[] bytes = row.bytes(column);
    return isUnits ? textOf(bytes) : new String(bytes, StandardCharsets.UTF_8);
  }

  private static boolean isText(String requestId) {
    for (int i = 0; i < requestId.length(); ) {
      int codePoint = requestId.codePointAt(i);
      if (isLoneSurrogate(codePoint)) {
        return false;
      }
      i += Character.charCount(codePoint);
    }
    return true;
  }

  /// `codePointAt` returns a surrogate only if it is unpaired.
  private static boolean isLoneSurrogate(int codePoint) {
    return codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE;
  }

  // Java's charsets replace unpaired surrogates, UTF-16 included.
  private static byte[] unitsOf(String text) {
    ByteBuffer units = ByteBuffer.allocate(Character.BYTES * text.length());
    units.asCharBuffer().put(text);
    return units.array();
  }

  private static String textOf(byte[] units) {
    return ByteBuffer.wrap(units).asCharBuffer().toString();
  }
}

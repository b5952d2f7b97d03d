package holdfast.storage;

import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Reads table rows as text, so that an operator can see how servers differ when their digests do
/// not match. Uses the connection and the transaction of a `TableDigests`.
public final class TableRows {
  /// The target size of a page, in characters. The row that reaches this size is the last on the
  /// page.
  private static final int PAGE_CHARS = 32 << 10;

  private final TableDigests digests;

  /// A row, with the columns that its digest covers.
  ///
  /// @param key the values of the primary key
  /// @param values the values by column name
  public record Row(List<String> key, Map<String, String> values) {}

  public TableRows(TableDigests digests) {
    this.digests = digests;
  }

  /// Returns one page of rows from a range of `table`. The range consists of `count` rows, starting
  /// at the key `from`. The page omits the first `skip` rows of the range.
  public List<Row> page(String table, long from, long skip, long count) {
    if (!digests.has(table)) {
      return List.of();
    }
    List<String> key = digests.keyColumns(table);
    List<String> columns = digests.hashedColumns(table);
    List<Row> rows = new ArrayList<>();
    int[] chars = {0};
    digests
        .sqlite()
        .query(
            "SELECT %s FROM %s WHERE %s >= ? ORDER BY %s LIMIT ? OFFSET ?"
                .formatted(
                    String.join(", ", columns), table, key.getFirst(), String.join(", ", key)))
        .with(from, Math.max(0, count - skip), skip)
        .visit(found -> {
          Map<String, String> values = new LinkedHashMap<>();
          for (String column : columns) {
            values.put(column, text(found, values.size() + 1));
          }
          rows.add(new Row(key.stream().map(values::get).toList(), values));
          chars[0] += values.toString().length();
          return chars[0] < PAGE_CHARS;
        });
    return rows;
  }

  private static String text(ResultSet row, int column) throws SQLException {
    return switch (row.getObject(column)) {
      case null -> "NULL";
      case byte[] blob -> "x'" + HexFormat.of().formatHex(blob) + "'";
      case String text -> "'" + exact(text, row.getBytes(column)) + "'";
      case Object number -> number.toString();
    };
  }

  /// Returns a text value in a form that reveals invalid UTF-8, which normal decoding would hide.
  /// If `bytes` is valid UTF-8, returns `decoded`. Otherwise returns `bytes` with every non-ASCII
  /// byte escaped.
  private static String exact(String decoded, byte[] bytes) {
    if (bytes == null || Arrays.equals(bytes, decoded.getBytes(StandardCharsets.UTF_8))) {
      return decoded;
    }
    StringBuilder text = new StringBuilder();
    for (byte one : bytes) {
      text.append(one < 0 ? "\\x" + HexFormat.of().toHexDigits(one) : Character.toString(one));
    }
    return text.toString();
  }
}

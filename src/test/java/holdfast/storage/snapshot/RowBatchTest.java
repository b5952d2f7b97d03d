package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Sqlite;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.InflaterInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The packed form of a snapshot part, which servers of all versions exchange.
final class RowBatchTest {
  private static final String ROW = "-7, 'gr' || char(252, 0, 128512), '', x'00ff', x''";

  /// What version 1.0.0 packs for `ROW` and a deletion.
  private static final String PACKED_BY_1_0_0 =
      "780163606060b09e7dd09181d9d1c585813d37b5b838313d1528c80ac48c0cff21e0272390c7995e"
          + "74780fc387f9331a403c062630fe0fa21818785c5c7d5c435ce31ddd425c83185872138bb281a220"
          + "7560b52025ac002d4618de";

  @TempDir Path temp;

  private RowBatch batchOf(String values) {
    RowBatch batch = new RowBatch();
    try (Sqlite sqlite = Sqlite.open(temp.resolve("rows.db"), 64)) {
      sqlite
          .query("SELECT " + values)
          .visit(row -> {
            batch.add("message", 1, row);
            return true;
          });
    }
    batch.deleteAfter("mark", 5);
    return batch;
  }

  private static String inflated(byte[] packed) throws IOException {
    try (InflaterInputStream in = new InflaterInputStream(new ByteArrayInputStream(packed))) {
      return HexFormat.of().formatHex(in.readAllBytes());
    }
  }

  @Test
  void bothFormsInflateToTheBytesOfTheFirstVersion() throws IOException {
    String expected = inflated(HexFormat.of().parseHex(PACKED_BY_1_0_0));
    assertEquals(expected, inflated(batchOf(ROW).packed(true)));
    assertEquals(expected, inflated(batchOf(ROW).packed(false)));
  }

  @Test
  void aPartOfTheFirstVersionIsRead() throws IOException {
    List<Object> read = new ArrayList<>();
    RowBatch.read(
        HexFormat.of().parseHex(PACKED_BY_1_0_0),
        (action, table, columns, values) -> {
          read.add(action + " " + table + " " + columns);
          values.forEach(value ->
              read.add(
                  value instanceof byte[] blob ? "x" + HexFormat.of().formatHex(blob) : value));
        });
    assertEquals(
        List.of("ADD message 5", -7L, "grü\0😀", "", "x00ff", "x", "DELETE_AFTER mark 1", 5L),
        read);
  }

  @Test
  void aBatchThatCouldExceedAFrameIsAlwaysCompressed() {
    assertTrue(batchOf("zeroblob(1000000)").packed(false).length < 100_000);
  }

  @Test
  void aValueOfTheWrongTypeIsNotCopied() {
    assertThrows(DiskFailedException.class, () -> batchOf("1, NULL"));
    assertThrows(DiskFailedException.class, () -> batchOf("1, 2.5"));
  }
}

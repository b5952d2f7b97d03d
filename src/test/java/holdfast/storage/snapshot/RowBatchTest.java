package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.RawRow;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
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
    return batchOf(Schema.VERSION_1_5, values);
  }

  private RowBatch batchOf(int schema, String values) {
    RowBatch batch = new RowBatch(schema);
    try (Sqlite sqlite = Sqlite.open(temp.resolve("rows.db"), 64)) {
      sqlite
          .query("SELECT " + values)
          .visit(row -> {
            RawRow.accept(row, raw -> batch.add("message", 1, raw));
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
    assertEquals(expected, inflated(batchOf(ROW).compressed()));
    assertEquals(expected, inflated(batchOf(ROW).packed(Long.MAX_VALUE)));
  }

  /// Inserts the rows of each group into a table, and returns the groups and the stored values.
  private List<Object> stored(byte[] packed) throws IOException {
    List<Object> read = new ArrayList<>();
    try (Sqlite sqlite = Sqlite.open(temp.resolve("stored.db"), 64, "synchronous=OFF")) {
      sqlite.run("BEGIN");
      RowBatch.read(
          packed,
          (action, table, columns, rows, values) -> {
            read.add(action + " " + table + " " + columns);
            sqlite.run("CREATE TABLE stored(value)");
            PreparedQuery insert =
                sqlite.prepare(
                    "INSERT INTO stored VALUES "
                        + String.join(", ", Collections.nCopies(columns, "(?)")));
            for (int row = 0; row < rows; row++) {
              values.bind(insert, columns);
              insert.update();
            }
            read.addAll(
                sqlite
                    .query("SELECT value FROM stored ORDER BY rowid")
                    .list(row -> comparable(row.getObject(1))));
            sqlite.run("DROP TABLE stored");
          });
    }
    return read;
  }

  private static Object comparable(Object value) {
    return switch (value) {
      case byte[] blob -> "x" + HexFormat.of().formatHex(blob);
      case Integer number -> number.longValue();
      default -> value;
    };
  }

  @Test
  void aPartOfTheFirstVersionIsRead() throws IOException {
    assertEquals(
        List.of("ADD message 5", -7L, "grü\0😀", "", "x00ff", "x", "DELETE_AFTER mark 1", 5L),
        stored(HexFormat.of().parseHex(PACKED_BY_1_0_0)));
  }

  @Test
  void sinceSchemaVersion6AnIntegerLosesItsLeadingZeros() throws IOException {
    String bytes =
        inflated(batchOf(Schema.VERSION_1_6, "0, 255, 258, (1 << 56) - 1, 1 << 56").compressed());
    assertTrue(
        bytes.contains("10" + "11ff" + "120201" + "17ffffffffffffff" + "000100000000000000"),
        bytes);
  }

  @Test
  void randomRowsAreStoredAsTheyWereAddedUpToTheLastCommand() throws IOException {
    for (int seed = 0; seed < 8; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      RowBatch batch = new RowBatch(seed % 2 == 0 ? Schema.VERSION_1_5 : Schema.VERSION_1_6);
      List<Object> expected = new ArrayList<>(List.of("ADD message 2"));
      for (int row = 0; row < 2_000; row++) {
        long id = random.nextInt(10);
        Object first = randomValue(random);
        Object second = randomValue(random);
        batch.add("message", id, first, second);
        if (id <= 7) {
          expected.addAll(List.of(comparable(first), comparable(second)));
        }
      }
      batch.truncateAfter(7);
      assertEquals(
          expected,
          stored(batch.packed(random.nextBoolean() ? 0 : Long.MAX_VALUE)),
          "seed " + seed);
    }
  }

  private static Object randomValue(RandomGenerator random) {
    return switch (random.nextInt(5)) {
      case 0 -> "ü".repeat(random.nextInt(3));
      case 1 -> new byte[random.nextInt(3)];
      case 2 -> Long.valueOf(random.nextLong() >>> random.nextInt(Long.SIZE));
      default -> Long.valueOf(random.nextLong(-1, 2));
    };
  }

  @Test
  void aBatchAboveTheLimitIsCompressed() {
    assertTrue(batchOf("zeroblob(1000000)").packed(1_000_000).length < 100_000);
    assertTrue(batchOf("zeroblob(1000000)").packed(1_001_000).length > 1_000_000);
  }

  @Test
  void aValueOfTheWrongTypeIsNotCopied() {
    assertThrows(DiskFailedException.class, () -> batchOf("1, NULL"));
    assertThrows(DiskFailedException.class, () -> batchOf("1, 2.5"));
  }
}

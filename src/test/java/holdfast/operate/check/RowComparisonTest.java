package holdfast.operate.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.OkPayload.TableRow;
import holdfast.api.OkPayload.TableSlice;
import holdfast.api.ServerAdmin;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Three servers with the rows 1 to 50, in slices of ten and pages of three.
final class RowComparisonTest {
  private static final int SLICE_ROWS = 10;
  private static final int PAGE_ROWS = 3;

  private final Table one = new Table();
  private final Table two = new Table();
  private final Table three = new Table();
  private final List<String> failures = new ArrayList<>();

  private static final class Table implements RowComparison.Source {
    final NavigableMap<Long, String> texts = new TreeMap<>();

    /// Edits that are applied only when a request waits for them.
    final Map<Long, String> unapplied = new TreeMap<>();

    boolean isBroken;

    Table() {
      LongStream.rangeClosed(1, 50).forEach(id -> texts.put(id, "old"));
    }

    @Override
    public TableSlice read(ServerAdmin.ReadSlice request) throws IOException {
      if (isBroken) {
        throw new IOException("broken");
      }
      if (request.logIndex() > 1) {
        texts.putAll(unapplied);
        unapplied.clear();
      }
      List<TableRow> rest =
          texts.tailMap(Long.parseLong(request.from().orElseThrow())).entrySet().stream()
              .map(row ->
                  new TableRow(List.of(row.getKey().toString()), Map.of("text", row.getValue())))
              .toList();
      List<TableRow> slice = rest.stream().limit(SLICE_ROWS).toList();
      long skip = request.skip().orElse((long) SLICE_ROWS);
      Optional<String> next =
          rest.stream().skip(SLICE_ROWS).findFirst().map(row -> row.key().getFirst());
      return new TableSlice(
          unapplied.isEmpty() ? 2 : 1,
          slice + " " + next,
          next,
          slice.stream().skip(skip).limit(PAGE_ROWS).toList(),
          skip + PAGE_ROWS < slice.size());
    }
  }

  private List<RowComparison.Difference> differences() {
    return new RowComparison(
            Map.of(new ServerId(1), one, new ServerId(2), two, new ServerId(3), three),
            failures::add)
        .differences("message");
  }

  private List<String> keys() {
    return differences().stream().map(row -> row.key().getFirst()).toList();
  }

  @Test
  void changedAndMissingRowsAreFoundAlthoughTheyShiftTheSlices() {
    two.texts.remove(10L);
    three.texts.put(11L, "odd");
    one.texts.put(50L, "odd");
    assertEquals(List.of("10", "11", "50"), keys());
  }

  @Test
  void rowWithUnappliedChangeIsNotReported() {
    one.texts.put(7L, "new");
    two.texts.put(7L, "new");
    three.unapplied.put(7L, "new");
    three.texts.put(8L, "odd");
    assertEquals(List.of("8"), keys());
  }

  @Test
  void rowThatExistsOnlyBetweenTwoReadsOfAServerIsNotReported() {
    // The row is inserted at index 2 and deleted at index 4. Only server 1 runs ahead.
    Map<ServerId, RowComparison.Source> servers =
        Map.of(new ServerId(1), shortLivedRow(1, 5), new ServerId(2), shortLivedRow(2, 3));
    assertEquals(List.of(), new RowComparison(servers, failures::add).differences("message_flag"));
  }

  @Test
  void equalServersDoNotDifferWhileTheirOldestRowsAreDeleted() {
    for (long seed = 0; seed < 500; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      Table shared = new Table();
      RowComparison.Source clearing =
          request -> {
            for (int rows = random.nextInt(-5, 4); rows > 0; rows--) {
              shared.texts.pollFirstEntry();
            }
            return shared.read(request);
          };
      Map<ServerId, RowComparison.Source> servers =
          Map.of(new ServerId(1), clearing, new ServerId(2), shared);
      assertEquals(
          List.of(), new RowComparison(servers, failures::add).differences("mark"), "seed " + seed);
    }
  }

  /// Returns a server that is at the index `first`, and at `later` once a request waits for one.
  private static RowComparison.Source shortLivedRow(long first, long later) {
    return request -> {
      long index = request.logIndex() == 0 ? first : Math.max(later, request.logIndex());
      List<TableRow> rows =
          index >= 2 && index < 4
              ? List.of(new TableRow(List.of("7"), Map.of("flag", "0")))
              : List.of();
      return new TableSlice(index, rows.toString(), Optional.empty(), rows, false);
    };
  }

  @Test
  void valuesAppearOnlyInTheDetailsAndCannotControlTheTerminal() {
    two.texts.put(7L, "\u001b[2J");
    RowComparison.Difference row = differences().getFirst();
    assertEquals(
        "table message, row 7 differs in text: servers 1 and 3, unlike server 2", row.summary());
    assertEquals(
        List.of("  servers 1 and 3: text = old", "  server 2: text = \\u001b[2J"), row.details());
  }

  @Test
  void remainingServersAreComparedAfterFailureAndListIsBounded() {
    one.isBroken = true;
    two.texts.replaceAll((_, _) -> "odd");
    assertEquals(RowComparison.ROWS_MAX, differences().size());
    assertEquals(1, failures.size());
  }
}

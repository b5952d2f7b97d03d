package holdfast.operate.check;

import holdfast.api.OkPayload.TableRow;
import holdfast.api.OkPayload.TableSlice;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.ChatException;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Finds the rows in which running servers differ. It divides a table into slices (ranges of keys)
/// and compares their digests. It then reads the rows of the slices that differ.
///
/// The servers are read at different log indexes, so a row that is being modified can appear to
/// differ. A slice that differs is therefore read three times, each time at or after the highest
/// log index of the previous reads. A difference is reported only if each server returned the same
/// values for the row every time. All second reads then lie between each server's first and third,
/// so a row that exists only briefly is not reported either.
public final class RowComparison {
  /// The search in a table ends after this many differing rows.
  public static final int ROWS_MAX = 20;

  /// Control characters and invisible characters.
  private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private final SortedMap<ServerId, Source> servers;
  private final Consumer<String> failures;

  /// A server that answers READ_SLICE.
  public interface Source {
    TableSlice read(ServerAdmin.ReadSlice request) throws IOException;
  }

  /// A row that differs between servers.
  ///
  /// @param versions maps each distinct content of the row (its values by column) to the servers
  ///   that have this content. An empty map of values stands for a missing row.
  public record Difference(
      String table, List<String> key, Map<Map<String, String>, List<ServerId>> versions) {
    /// Returns a line that names the row, the columns and the servers, but no values.
    public String summary() {
      String row = "table %s, row %s".formatted(table, visible(String.join("/", key)));
      return versions.containsKey(Map.of())
          ? "%s is missing on %s".formatted(row, names(versions.get(Map.of())))
          : "%s differs in %s: %s"
              .formatted(
                  row,
                  String.join(", ", columns()),
                  versions.values().stream()
                      .map(RowComparison::names)
                      .collect(Collectors.joining(", unlike ")));
    }

    /// Returns one line for each version of the row. The line names the servers that have this
    /// version, and shows its values in the columns that differ.
    public List<String> details() {
      List<String> lines = new ArrayList<>();
      versions.forEach((values, holders) -> {
        String text =
            columns().stream()
                .map(column -> column + " = " + values.get(column))
                .collect(Collectors.joining(", "));
        lines.add(
            "  %s: %s".formatted(names(holders), values.isEmpty() ? "no such row" : visible(text)));
      });
      return lines;
    }

    private List<String> columns() {
      return versions.keySet().stream()
          .flatMap(values -> values.keySet().stream())
          .distinct()
          .filter(column ->
              versions.keySet().stream().map(values -> values.get(column)).distinct().count() > 1)
          .toList();
    }
  }

  /// @param failures receives a message for each server that drops out of the comparison
  public RowComparison(Map<ServerId, Source> servers, Consumer<String> failures) {
    this.servers = new TreeMap<>(servers);
    this.failures = failures;
  }

  /// Returns the first `ROWS_MAX` rows of `table` that differ.
  public List<Difference> differences(String table) {
    List<Difference> found = new ArrayList<>();
    Optional<Long> from = Optional.of(Long.MIN_VALUE);
    while (from.isPresent() && servers.size() > 1 && found.size() < ROWS_MAX) {
      SliceReader slice = new SliceReader(table, from.get());
      if (slice.digestsDiffer()) {
        found.addAll(slice.differences());
      }
      from = slice.end;
    }
    return found.stream().limit(ROWS_MAX).toList();
  }

  static String names(List<ServerId> ids) {
    return (ids.size() == 1 ? "server " : "servers ")
        + ids.stream().map(ServerId::toString).collect(Collectors.joining(" and "));
  }

  private static String visible(String text) {
    return INVISIBLE
        .matcher(text)
        .replaceAll(found ->
            Matcher.quoteReplacement("\\u" + HexFormat.of().toHexDigits(found.group().charAt(0))));
  }

  /// Reads the slice that starts at a given key from all servers.
  private final class SliceReader {
    private final String table;
    private final long from;

    /// The key at which the slice ends, exclusive. Servers may end their slices at different keys,
    /// in which case the lowest key is used. Empty if all servers reached the end of the table.
    private Optional<Long> end = Optional.empty();

    /// The highest applied index in any response.
    private long latestIndex;

    SliceReader(String table, long from) {
      this.table = table;
      this.from = from;
    }

    boolean digestsDiffer() {
      List<String> digests = new ArrayList<>();
      for (ServerId server : List.copyOf(servers.keySet())) {
        ask(server, from, Optional.empty(), 0).ifPresent(slice -> digests.add(slice.digest()));
      }
      return digests.stream().distinct().count() > 1;
    }

    List<Difference> differences() {
      Map<List<String>, Map<ServerId, Map<String, String>>> first = rows(0);
      Map<List<String>, Map<ServerId, Map<String, String>>> second = rows(latestIndex);
      Map<List<String>, Map<ServerId, Map<String, String>>> third = rows(latestIndex);
      List<Difference> found = new ArrayList<>();
      third.forEach((key, byServer) -> {
        Map<Map<String, String>, List<ServerId>> versions = versions(byServer);
        if (versions.size() > 1
            && isCovered(key)
            && versions.equals(versions(first.getOrDefault(key, Map.of())))
            && versions.equals(versions(second.getOrDefault(key, Map.of())))) {
          found.add(new Difference(table, key, versions));
        }
      });
      return found;
    }

    /// Returns true if `key` is below `end`, which means that all servers have returned the range
    /// that contains it. Also returns true if the key is not a number, because a non-numeric key is
    /// corrupt and its row must be reported.
    private boolean isCovered(List<String> key) {
      return numberOf(key).map(this::isCovered).orElse(true);
    }

    private boolean isCovered(long key) {
      return end.isEmpty() || key < end.get();
    }

    private static Optional<Long> numberOf(List<String> key) {
      try {
        return Optional.of(Long.parseLong(key.getFirst()));
      } catch (NumberFormatException e) {
        return Optional.empty();
      }
    }

    private Map<Map<String, String>, List<ServerId>> versions(
        Map<ServerId, Map<String, String>> byServer) {
      return servers.keySet().stream()
          .collect(
              Collectors.groupingBy(
                  server -> byServer.getOrDefault(server, Map.of()),
                  LinkedHashMap::new,
                  Collectors.toList()));
    }

    /// Returns the values of all rows, by key and server.
    private Map<List<String>, Map<ServerId, Map<String, String>>> rows(long logIndex) {
      Map<List<String>, Map<ServerId, Map<String, String>>> rows = new LinkedHashMap<>();
      for (ServerId server : List.copyOf(servers.keySet())) {
        // Each page starts at the last key of the previous one. An offset from the start of the
        // slice would skip rows if earlier ones were deleted meanwhile.
        long key = from;
        long skip = 0;
        Optional<TableSlice> page;
        do {
          page = ask(server, key, Optional.of(skip), logIndex);
          for (TableRow row : page.map(TableSlice::rows).orElse(List.of())) {
            rows.computeIfAbsent(row.key(), _ -> new HashMap<>()).put(server, row.values());
            long next = numberOf(row.key()).orElse(key);
            skip = next > key ? 1 : skip + 1;
            key = Math.max(key, next);
          }
        } while (page.filter(TableSlice::more).isPresent() && isCovered(key));
      }
      return rows;
    }

    private Optional<TableSlice> ask(
        ServerId server, long key, Optional<Long> skip, long logIndex) {
      try {
        TableSlice slice =
            servers
                .get(server)
                .read(
                    new ServerAdmin.ReadSlice(
                        RequestHeader.PLAIN,
                        table,
                        Optional.of(Long.toString(key)),
                        skip,
                        logIndex));
        latestIndex = Math.max(latestIndex, slice.logIndex());
        slice
            .next()
            .map(Long::parseLong)
            .filter(next -> next > from && (end.isEmpty() || next < end.get()))
            .ifPresent(next -> end = Optional.of(next));
        return Optional.of(slice);
      } catch (ChatException.Rejected | IOException e) {
        servers.remove(server);
        String reason =
            e instanceof ChatException.Rejected rejected
                ? OperatorClient.reason(rejected)
                : e.getMessage();
        failures.accept("server %s: cannot compare its rows: %s".formatted(server, reason));
        return Optional.empty();
      }
    }
  }
}

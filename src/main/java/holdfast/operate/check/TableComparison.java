package holdfast.operate.check;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Compares the results of table checks on several servers.
public final class TableComparison {
  /// Timeout for one server's table check. It is long because the server throttles the check, so as
  /// not to disturb clients.
  private static final Duration CHECK_TIMEOUT = Duration.ofHours(6);

  private final Map<ServerId, OkPayload.Checked> results = new TreeMap<>();

  /// Asks the server behind `link` to check its tables up to `logIndex`. Returns the result as
  /// printable lines.
  public List<String> ask(DirectClient link, ServerId id, long logIndex) throws IOException {
    OkPayload.Checked checked =
        link.ask(
            new ServerAdmin.Check(RequestHeader.PLAIN, Optional.of(logIndex)),
            OkPayload.Checked.class,
            CHECK_TIMEOUT);
    return add(id, checked);
  }

  List<String> add(ServerId id, OkPayload.Checked checked) {
    results.put(id, checked);
    long rows = checked.tables().stream().mapToLong(OkPayload.TableCheck::rows).sum();
    List<String> lines = new ArrayList<>();
    lines.add(
        "server %s: %d rows in %d tables, %s"
            .formatted(
                id,
                rows,
                checked.tables().size(),
                checked.faults().isEmpty() ? "intact" : "with errors:"));
    checked.faults().forEach(fault -> lines.add("  " + fault));
    return lines;
  }

  /// Returns the number of errors that servers found in their own tables.
  public int faults() {
    return results.values().stream().mapToInt(checked -> checked.faults().size()).sum();
  }

  public boolean includes(ServerId id) {
    return results.containsKey(id);
  }

  /// Returns the tables whose digests are not the same on all servers. A mismatch does not prove
  /// that a table is corrupt: the servers are checked one after another, and the table may have
  /// been modified in between.
  public List<String> unprovenTables() {
    List<OkPayload.TableCheck> versions =
        results.values().stream().flatMap(checked -> checked.tables().stream()).toList();
    return versions.stream()
        .map(OkPayload.TableCheck::table)
        .distinct()
        .filter(table ->
            versions.stream()
                    .filter(version -> version.table().equals(table))
                    .map(OkPayload.TableCheck::digest)
                    .distinct()
                    .count()
                > 1)
        .toList();
  }

  /// Returns the differences between servers; empty if they are equal.
  public List<String> differences() {
    List<String> differences = new ArrayList<>();
    Map<String, Map<String, List<ServerId>>> byPlace = new TreeMap<>();
    results.forEach((id, checked) -> {
      checked
          .digest()
          .ifPresent(digest ->
              note(byPlace, "everything up to log index " + checked.digestIndex(), digest, id));
      for (OkPayload.TableCheck table : checked.tables()) {
        if (table.logIndex() == 0) {
          // Its rows changed during the check; see `unprovenTables`.
          continue;
        }
        note(
            byPlace,
            "table %s up to log index %d".formatted(table.table(), table.logIndex()),
            table.rows() + " rows, " + table.digest(),
            id);
      }
    });
    byPlace.forEach((place, digests) -> {
      if (digests.size() > 1) {
        differences.add(place + " differs: " + groups(digests));
      }
    });
    return differences;
  }

  private static void note(
      Map<String, Map<String, List<ServerId>>> byPlace, String place, String what, ServerId id) {
    byPlace
        .computeIfAbsent(place, p -> new TreeMap<>())
        .computeIfAbsent(what, w -> new ArrayList<>())
        .add(id);
  }

  private static String groups(Map<String, List<ServerId>> digests) {
    List<String> groups = new ArrayList<>();
    for (List<ServerId> ids : digests.values()) {
      groups.add(ids.stream().map(ServerId::toString).collect(Collectors.joining(" and ")));
    }
    return "server " + String.join(", unlike server ", groups);
  }
}

package holdfast.importexport;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// One section of a report: counts what was skipped or changed, by kind.
final class Findings {
  /// Maximum number of examples reported per kind.
  private static final int EXAMPLES_MAX = 3;

  /// Maximum number of names reported for one kind of finding by [#list].
  private static final int NAMES_MAX = 1_000;

  private static final int NAME_CHARACTERS_MAX = 160;

  private final Map<String, Finding> byKind = new TreeMap<>();

  private static final class Finding {
    final List<String> names = new ArrayList<>();
    long count;
  }

  /// Counts one occurrence of `kind`. `kind` must not contain text from the export: every distinct
  /// kind is kept in memory, so a large export could otherwise exhaust the heap.
  void add(String kind) {
    add(kind, 1);
  }

  void add(String kind, long count) {
    if (count > 0) {
      byKind.computeIfAbsent(kind, _ -> new Finding()).count += count;
    }
  }

  /// Counts one occurrence of `kind`. The report shows the first few examples of each kind.
  void add(String kind, String example) {
    add(kind, example, EXAMPLES_MAX);
  }

  /// Counts one occurrence of `kind`, and lists `name` in the report, up to `NAMES_MAX` names.
  void list(String kind, String name) {
    add(kind, name, NAMES_MAX);
  }

  private void add(String kind, String name, int namesMax) {
    add(kind);
    List<String> names = byKind.get(kind).names;
    if (names.size() < namesMax && !name.isEmpty()) {
      names.add(Texts.line(Texts.cut(name, NAME_CHARACTERS_MAX), NAME_CHARACTERS_MAX));
    }
  }

  /// Adds the findings of another step.
  void addAll(Findings other) {
    other.byKind.forEach((kind, finding) -> {
      add(kind, finding.count);
      byKind.get(kind).names.addAll(finding.names);
    });
  }

  /// Returns one line per kind.
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    byKind.forEach((kind, finding) -> {
      String names = finding.names.isEmpty() ? "" : ": " + String.join("; ", finding.names);
      String more = !names.isEmpty() && finding.names.size() < finding.count ? "; ..." : "";
      lines.add(String.format(Locale.ROOT, "%9d  %s%s%s", finding.count, kind, names, more));
    });
    return lines;
  }
}

package holdfast.migration;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Counts what an import leaves out, by reason.
final class Omissions {
  /// Places that are reported for one reason.
  private static final int PLACES_MAX = 3;

  private final Map<String, Long> counts = new TreeMap<>();
  private final Map<String, List<String>> places = new HashMap<>();

  void add(String reason) {
    counts.merge(reason, 1L, Long::sum);
  }

  void add(String reason, String place) {
    add(reason);
    List<String> known = places.computeIfAbsent(reason, _ -> new ArrayList<>());
    if (known.size() < PLACES_MAX) {
      known.add(place);
    }
  }

  List<String> lines() {
    return counts.entrySet().stream()
        .map(it ->
            String.format(
                Locale.ROOT,
                "%9d  %s%s",
                it.getValue(),
                it.getKey(),
                places.containsKey(it.getKey())
                    ? ": " + String.join("; ", places.get(it.getKey()))
                    : ""))
        .toList();
  }
}

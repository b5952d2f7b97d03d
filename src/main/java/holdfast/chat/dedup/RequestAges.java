package holdfast.chat.dedup;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Tracks how old the deduplication entries are while one [DedupFreeze] follows another, as on a
/// server that is switched off every night. Without it, the first freeze would never end.
///
/// Entries age only in *running time*: the cluster time between two freezes. A jump of the cluster
/// time does not count, because it may come from a wrong clock. The start of each freeze sets a
/// *mark*. The entries before a mark expire once it has aged by the request age, or once
/// [#MARKS_MAX] newer marks exist. The second limit serves a server that runs only briefly each
/// day. A wrong clock reaches it only by as many separate forward jumps.
///
/// @param marks oldest first, and at least half the request age apart
public record RequestAges(List<Mark> marks) {
  /// The name of the preference that stores the marks. It belongs to account 0, which represents
  /// the cluster.
  public static final String PREFERENCE = "request_ages";

  /// A week of nights, because a week is the shortest retention.
  static final int MARKS_MAX = 7;

  private static final Pattern MARK = Pattern.compile("([0-9]{1,18}):([0-9]{1,18})");

  /// Records that the entries from before `time` have aged by at least `ageMs`.
  public record Mark(long time, long ageMs) {}

  /// The state after a freeze has started.
  public record Frozen(DedupFreeze freeze, RequestAges ages) {}

  public RequestAges {
    marks = List.copyOf(marks);
  }

  /// Parses the value of [#PREFERENCE]. A missing mark only delays expiry.
  public static RequestAges ofPreference(Optional<String> value) {
    return new RequestAges(
        MARK.matcher(value.orElse(""))
            .results()
            .map(mark -> new Mark(Long.parseLong(mark.group(1)), Long.parseLong(mark.group(2))))
            .toList());
  }

  /// Returns the value of [#PREFERENCE].
  public String text() {
    return marks.stream()
        .map(mark -> mark.time + ":" + mark.ageMs)
        .collect(Collectors.joining(" "));
  }

  /// Starts a freeze, like [DedupFreeze#onMemberOutside]. If `before` is still in effect, the
  /// entries that have become old enough during it expire.
  ///
  /// @param before the previous freeze, in which no member is outside
  public Frozen freeze(DedupFreeze before, long command, long now, long requestAgeMs) {
    List<Mark> next = new ArrayList<>();
    if (before.isFrozen(now)) {
      long ranMs = Math.max(0, now - (before.until() - requestAgeMs));
      marks.forEach(mark -> next.add(new Mark(mark.time, mark.ageMs + ranMs)));
    }
    if (next.isEmpty() || now - next.getLast().time >= requestAgeMs / 2) {
      next.add(new Mark(now, 0));
    }
    long since = before.onMemberOutside(command, now).since();
    while (next.size() > MARKS_MAX || (!next.isEmpty() && next.getFirst().ageMs >= requestAgeMs)) {
      since = Math.max(since, next.removeFirst().time + requestAgeMs);
    }
    return new Frozen(new DedupFreeze(command, since, 0), new RequestAges(next));
  }
}

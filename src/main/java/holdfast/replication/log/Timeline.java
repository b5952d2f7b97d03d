package holdfast.replication.log;

import holdfast.util.Check;
import java.util.Comparator;

/// A branch of the cluster's history. A server creates a new timeline when it makes itself the only
/// voter (docs/DESIGN.md, The last survivor). The upper 24 bits of every term identify its
/// timeline.
///
/// The first timeline is (0, 0), and without `survivor.takeover` there is no other. Timelines are
/// ordered by number, then by creator. When servers of two timelines meet, the higher timeline
/// always wins (DESIGN, rule 31).
///
/// @param number 0 to 4095, higher than any number that the creator had seen
/// @param creator the id of the server that created the timeline, or 0 for the first timeline and
///   for timelines created by an operator
public record Timeline(int number, int creator) implements Comparable<Timeline> {
  /// The number of low-order bits of a term that count elections.
  public static final int TERM_BITS = 29;

  /// The number of low-order bits of a timeline that identify its creator.
  public static final int CREATOR_BITS = 12;

  private static final int NUMBER_MAX = (1 << 12) - 1;
  private static final Comparator<Timeline> ORDER =
      Comparator.comparingInt(Timeline::number).thenComparingInt(Timeline::creator);

  public Timeline {
    Check.that(number >= 0 && number <= NUMBER_MAX, "timeline number %d is out of range", number);
    Check.that(
        creator >= 0 && creator <= ServerId.MAX, "timeline creator %d is out of range", creator);
  }

  /// Returns the timeline of `term`.
  public static Timeline of(long term) {
    long bits = term >>> TERM_BITS;
    return new Timeline((int) (bits >>> CREATOR_BITS), (int) (bits & ServerId.MAX));
  }

  /// Formats a term for display. In the first timeline this is a plain number. In other timelines
  /// it has a prefix, as in `1.3:7`, or `1:7` if an operator created the timeline.
  public static String termText(long term) {
    Timeline timeline = of(term);
    long count = term & ((1L << TERM_BITS) - 1);
    if (timeline.number() == 0) {
      return Long.toString(count);
    }
    return timeline.creator() == 0
        ? timeline.number() + ":" + count
        : timeline.number() + "." + timeline.creator() + ":" + count;
  }

  /// Returns the term after `term`, in the same timeline.
  public static long termAfter(long term) {
    return termAfter(term, 1);
  }

  /// Returns the term `count` elections after `term`, in the same timeline.
  public static long termAfter(long term, int count) {
    long next = term + count;
    Check.that(
        next >>> TERM_BITS == term >>> TERM_BITS,
        "term %d is too close to the last possible term of its timeline",
        term);
    return next;
  }

  /// Returns the first term of this timeline.
  public long firstTerm() {
    return ((long) number << CREATOR_BITS | creator) << TERM_BITS | 1;
  }

  @Override
  public int compareTo(Timeline other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return number + "." + creator;
  }
}

package holdfast.replication.log;

import holdfast.util.Check;
import java.util.Comparator;

/// A part of the cluster's history that one server founded alone: the upper 24 bits of every term
/// in it (docs/DESIGN.md, The last survivor). The first timeline is (0, 0); without
/// `survivor.takeover` there is no other. Ordered by number, then founder; the higher one always
/// wins (survivor rule 6).
///
/// @param number 0 to 4095, higher than any that the founder had heard of
/// @param founder the server that founded it; 0: an operator, or the first timeline
public record Timeline(int number, int founder) implements Comparable<Timeline> {
  /// The lower bits of a term, which count elections.
  public static final int TERM_BITS = 29;

  /// The lower bits of a timeline, which name its founder.
  public static final int FOUNDER_BITS = 12;

  private static final int NUMBER_MAX = (1 << 12) - 1;
  private static final Comparator<Timeline> ORDER =
      Comparator.comparingInt(Timeline::number).thenComparingInt(Timeline::founder);

  public Timeline {
    Check.that(number >= 0 && number <= NUMBER_MAX, "timeline number %d", number);
    Check.that(founder >= 0 && founder <= ServerId.MAX, "timeline founder %d", founder);
  }

  /// The timeline of `term`.
  public static Timeline of(long term) {
    long bits = term >>> TERM_BITS;
    return new Timeline((int) (bits >>> FOUNDER_BITS), (int) (bits & ServerId.MAX));
  }

  /// A term as shown to people: in the first timeline only its number, in others prefixed with the
  /// timeline, like `1.3:7`, or `1:7` if an operator founded it.
  public static String termText(long term) {
    Timeline timeline = of(term);
    long count = term & ((1L << TERM_BITS) - 1);
    if (timeline.number() == 0) {
      return Long.toString(count);
    }
    return timeline.founder() == 0
        ? timeline.number() + ":" + count
        : timeline.number() + "." + timeline.founder() + ":" + count;
  }

  /// The term after `term`, in the same timeline.
  public static long termAfter(long term) {
    long next = term + 1;
    Check.that(next >>> TERM_BITS == term >>> TERM_BITS, "no term after %d in its timeline", term);
    return next;
  }

  /// The term in which a server founds this timeline.
  public long firstTerm() {
    return ((long) number << FOUNDER_BITS | founder) << TERM_BITS | 1;
  }

  @Override
  public int compareTo(Timeline other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return number + "." + founder;
  }
}

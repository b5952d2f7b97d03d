package holdfast.chat.model;

import holdfast.util.Check;

/// The id of a command, and of the account, room or message that it created. It is the command's
/// timeline and log index, packed into 63 bits so that it can be a row key: 12 bits timeline
/// number, 12 bits founder, 39 bits index. Within one state, ids ascend in log order. In the first
/// timeline, (0,0), the id equals the log index.
public final class EntryId {
  /// The lower bits of a term, which count elections; the upper bits are the timeline
  /// (docs/DESIGN.md, The last survivor).
  public static final int TERM_BITS = 29;

  private static final int INDEX_BITS = 39;

  /// The lower bits of a timeline, which name its founder; 0: an operator.
  public static final int FOUNDER_BITS = 12;

  private static final int TIMELINE_NUMBER_MAX = (1 << 12) - 1;

  private EntryId() {}

  /// The id of the entry at `index` with this term.
  public static long of(long term, long index) {
    Check.that(index > 0 && index < 1L << INDEX_BITS, "log index %d does not fit an id", index);
    return inTimeline(timelineOfTerm(term), index);
  }

  /// The id of the entry at `index` in `timeline`.
  static long inTimeline(long timeline, long index) {
    return timeline << INDEX_BITS | index;
  }

  /// The term in which a cluster starts that an operator founds from a copied state whose terms go
  /// up to `term`. It begins the next timeline, which no server founded: the new cluster is never
  /// taken for a last survivor.
  public static long firstTermAfter(long term) {
    long number = (term >>> TERM_BITS >>> FOUNDER_BITS) + 1;
    Check.that(number <= TIMELINE_NUMBER_MAX, "the state was founded anew %d times", number);
    return number << FOUNDER_BITS << TERM_BITS;
  }

  /// The timeline of an entry with this term, 24 bits, as `timelineOf` returns it.
  public static long timelineOfTerm(long term) {
    return term >>> TERM_BITS;
  }

  public static long indexOf(long id) {
    return id & ((1L << INDEX_BITS) - 1);
  }

  /// The timeline of a command: number and founder, 24 bits.
  public static long timelineOf(long id) {
    return id >>> INDEX_BITS;
  }
}

package holdfast.chat.model;

import holdfast.util.Check;

/// The id of a command. An account, room or message has the id of the command that created it. The
/// id packs the command's timeline and log index into 63 bits, so that it can be a row key: 12 bits
/// for the timeline's number, 12 for the server that created the timeline, and 39 for the index.
/// Within one history, ids ascend in log order. In the first timeline, (0,0), the id equals the log
/// index.
public final class EntryId {
  /// The number of low bits of a term that count elections. The bits above them hold the timeline
  /// (see "The last survivor" in docs/DESIGN.md).
  public static final int TERM_BITS = 29;

  private static final int INDEX_BITS = 39;

  /// The number of low bits in a timeline that identify its creator. They hold the id of the server
  /// that created the timeline, or 0 if an operator created it.
  public static final int CREATOR_BITS = 12;

  private static final int TIMELINE_NUMBER_MAX = (1 << 12) - 1;

  private EntryId() {}

  /// Returns the id of the entry with this term and index.
  public static long of(long term, long index) {
    Check.that(
        index > 0 && index < 1L << INDEX_BITS,
        "log index %d is out of range for a command id",
        index);
    return inTimeline(timelineOfTerm(term), index);
  }

  /// Returns the id of the entry at `index` in `timeline`.
  static long inTimeline(long timeline, long index) {
    return timeline << INDEX_BITS | index;
  }

  /// Returns the initial term of a cluster that is restored from a backup. `term` is the highest
  /// term in the backup, and the result is the first term of the next timeline. The new timeline
  /// has the creator 0, which stands for an operator, so it can never be mistaken for a timeline
  /// created by a last surviving server.
  public static long firstTermAfter(long term) {
    long number = (term >>> TERM_BITS >>> CREATOR_BITS) + 1;
    Check.that(
        number <= TIMELINE_NUMBER_MAX,
        "cannot start a new timeline: its number, %d, does not fit into a command id",
        number);
    return number << CREATOR_BITS << TERM_BITS;
  }

  /// Returns the timeline of an entry with this term, in the same form as [#timelineOf].
  public static long timelineOfTerm(long term) {
    return term >>> TERM_BITS;
  }

  public static long indexOf(long id) {
    return id & ((1L << INDEX_BITS) - 1);
  }

  /// Returns the timeline of a command: its number and its creator, packed into 24 bits.
  public static long timelineOf(long id) {
    return id >>> INDEX_BITS;
  }
}

package holdfast.chat.model;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;

/// The timelines in a state's history: the id of the first command applied in each, ascending.
/// Everything before the first of them belongs to timeline (0,0). They tell whether an id belongs
/// to this history, or to one that was lost when a later timeline replaced it.
public record Timelines(List<Long> firstIds) {
  /// A history with only the first timeline.
  public static final Timelines FIRST = new Timelines(List.of());

  public Timelines {
    firstIds = List.copyOf(firstIds);
    for (int i = 1; i < firstIds.size(); i++) {
      Check.that(
          follows(firstIds.get(i), firstIds.get(i - 1)),
          "timeline of %d after that of %d",
          firstIds.get(i),
          firstIds.get(i - 1));
    }
  }

  private static boolean follows(long id, long before) {
    return EntryId.timelineOf(id) > EntryId.timelineOf(before)
        && EntryId.indexOf(id) > EntryId.indexOf(before);
  }

  /// The timeline of the last applied command, as packed by `EntryId`.
  public long latest() {
    return firstIds.isEmpty() ? 0 : EntryId.timelineOf(firstIds.getLast());
  }

  /// This history, continued in the timeline of `firstId`, its first command.
  public Timelines with(long firstId) {
    List<Long> more = new ArrayList<>(firstIds);
    more.add(firstId);
    return new Timelines(more);
  }

  /// Returns whether the command `id` was never part of this history and never will be, because
  /// another timeline covers its index. An id of a later timeline may still be applied here. 0 is
  /// no command's id and is not lost.
  public boolean isLost(long id) {
    long timeline = EntryId.timelineOf(id);
    return id != 0 && timeline <= latest() && timeline != timelineAt(EntryId.indexOf(id));
  }

  /// Returns whether the command `id` belongs to a later timeline, which this history has not
  /// reached.
  public boolean isAhead(long id) {
    return EntryId.timelineOf(id) > latest();
  }

  /// The log index that must be applied before this history covers the effect of the command `id`.
  /// Normally that is its own index. If it is lost, it is the index of the first command of the
  /// timeline that replaced its own. If it is of a later timeline, `Long.MAX_VALUE`.
  public long indexOf(long id) {
    if (isAhead(id)) {
      return Long.MAX_VALUE;
    }
    return EntryId.indexOf(isLost(id) ? forkOf(id) : id);
  }

  private long forkOf(long id) {
    for (long firstId : firstIds) {
      long later = EntryId.timelineOf(firstId) - EntryId.timelineOf(id);
      if (later > 0 || (later == 0 && EntryId.indexOf(firstId) > EntryId.indexOf(id))) {
        return firstId;
      }
    }
    throw new IllegalArgumentException("id %d is not lost".formatted(id));
  }

  /// The id of the command at `index` in this history, provided that no other timeline begins
  /// before it.
  public long idAt(long index) {
    return EntryId.inTimeline(timelineAt(index), index);
  }

  private long timelineAt(long index) {
    for (int i = firstIds.size() - 1; i >= 0; i--) {
      if (EntryId.indexOf(firstIds.get(i)) <= index) {
        return EntryId.timelineOf(firstIds.get(i));
      }
    }
    return 0;
  }
}

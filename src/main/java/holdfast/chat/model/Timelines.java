package holdfast.chat.model;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;

/// The timelines in a state's history, in ascending order. Each timeline is represented by the id
/// of the first command applied in it. Commands before the first listed id belong to the initial
/// timeline, (0,0). The list determines whether an id belongs to this history, or to a branch that
/// was lost when a later timeline replaced it.
public record Timelines(List<Long> firstIds) {
  /// A history with only the first timeline.
  public static final Timelines FIRST = new Timelines(List.of());

  public Timelines {
    firstIds = List.copyOf(firstIds);
    for (int i = 1; i < firstIds.size(); i++) {
      Check.that(
          follows(firstIds.get(i), firstIds.get(i - 1)),
          "the timelines are not in ascending order: the timeline that starts at command %d is listed after the timeline that starts at command %d",
          firstIds.get(i),
          firstIds.get(i - 1));
    }
  }

  private static boolean follows(long id, long before) {
    return EntryId.timelineOf(id) > EntryId.timelineOf(before)
        && EntryId.indexOf(id) > EntryId.indexOf(before);
  }

  /// Returns the timeline of the last applied command, as packed by [EntryId].
  public long latest() {
    return firstIds.isEmpty() ? 0 : EntryId.timelineOf(firstIds.getLast());
  }

  /// Returns this history extended by the timeline whose first command is `firstId`.
  public Timelines with(long firstId) {
    List<Long> more = new ArrayList<>(firstIds);
    more.add(firstId);
    return new Timelines(more);
  }

  /// Returns whether the command `id` is on a lost branch: this history has a different timeline at
  /// that log index, so the command will never be applied here. Returns false for a command of a
  /// later timeline, which may still be applied, and for 0, which identifies no command.
  public boolean isLost(long id) {
    long timeline = EntryId.timelineOf(id);
    return id != 0 && timeline <= latest() && timeline != timelineAt(EntryId.indexOf(id));
  }

  /// Returns whether the command `id` belongs to a later timeline, which this history has not
  /// reached.
  public boolean isAhead(long id) {
    return EntryId.timelineOf(id) > latest();
  }

  /// Returns the log index that a server must have applied before it can serve a client that has
  /// seen the command `id`. Normally that is the command's own index. If the command is on a lost
  /// branch (see [#isLost]), the result is the index at which this history diverged from that
  /// branch. If the command belongs to a timeline that this history has not reached yet, the result
  /// is `Long.MAX_VALUE`.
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
    throw new IllegalArgumentException(
        "cannot find where the timeline of command %d diverged, because the command is not on a lost timeline"
            .formatted(id));
  }

  /// Returns the id that the command at `index` has in this history, assuming that no new timeline
  /// starts before that index.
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

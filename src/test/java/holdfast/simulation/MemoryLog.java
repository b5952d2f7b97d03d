package holdfast.simulation;

import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Timeline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// A server's log in memory, with the memberships that it contains.
final class MemoryLog {
  private final World world;
  private final List<LogEntry> entries;
  private LogPosition compacted;

  /// The membership in effect at `compacted`.
  private Optional<Membership> compactedMembership;

  /// The positions of the compacted entries.
  private final Set<LogPosition> past;

  private long bytes;

  MemoryLog(World world, LogPosition compacted, Optional<Membership> compactedMembership) {
    this(world, compacted, compactedMembership, Set.of(), List.of());
  }

  private MemoryLog(
      World world,
      LogPosition compacted,
      Optional<Membership> compactedMembership,
      Set<LogPosition> past,
      List<LogEntry> entries) {
    this.past = new HashSet<>(past);
    this.world = world;
    this.compacted = compacted;
    this.compactedMembership = compactedMembership;
    this.entries = new ArrayList<>(entries);
    this.bytes = entries.stream().mapToLong(entry -> entry.command().length).sum();
  }

  /// Returns a copy of the log up to `index`.
  MemoryLog upTo(long index) {
    return new MemoryLog(
        world,
        compacted,
        compactedMembership,
        past,
        entries.stream().filter(entry -> entry.index() <= index).toList());
  }

  /// Returns a copy in which all entries are compacted, as in a snapshot.
  MemoryLog withoutEntries() {
    List<Membership> known = memberships();
    Set<LogPosition> all = new HashSet<>(past);
    entries.forEach(entry -> all.add(entry.position()));
    return new MemoryLog(
        world,
        last(),
        known.isEmpty() ? Optional.empty() : Optional.of(known.getLast()),
        all,
        List.of());
  }

  void add(LogEntry entry) {
    entries.add(entry);
    bytes += entry.command().length;
  }

  LogEntry removeLast() {
    LogEntry removed = entries.removeLast();
    bytes -= removed.command().length;
    return removed;
  }

  /// Compacts the first entry, and returns an action that undoes this.
  Runnable removeFirst() {
    LogPosition positionBefore = compacted;
    Optional<Membership> membershipBefore = compactedMembership;
    LogEntry removed = entries.removeFirst();
    bytes -= removed.command().length;
    compacted = removed.position();
    past.add(compacted);
    compactedMembership = world.membershipOf(removed).or(() -> membershipBefore);
    return () -> {
      past.remove(removed.position());
      entries.addFirst(removed);
      bytes += removed.command().length;
      compacted = positionBefore;
      compactedMembership = membershipBefore;
    };
  }

  LogPosition compacted() {
    return compacted;
  }

  LogPosition last() {
    return entries.isEmpty() ? compacted : entries.getLast().position();
  }

  /// Returns all retained entries.
  List<LogEntry> entries() {
    return List.copyOf(entries);
  }

  /// Returns the retained entry at `index`, if there is one.
  Optional<LogEntry> entry(long index) {
    long at = index - compacted.index() - 1;
    return at >= 0 && at < entries.size() ? Optional.of(entries.get((int) at)) : Optional.empty();
  }

  /// Returns whether `position` is a retained entry or the last compacted one.
  boolean has(LogPosition position) {
    return position.equals(compacted)
        || entry(position.index()).map(e -> e.term() == position.term()).orElse(false);
  }

  /// Returns whether `position` is a retained or compacted entry of this log.
  boolean knows(LogPosition position) {
    return has(position) || past.contains(position);
  }

  /// Returns the last compacted position that `other` also contains.
  LogPosition lastKnownTo(MemoryLog other) {
    return other.knows(compacted)
        ? compacted
        : past.stream()
            .filter(other::knows)
            .max(Comparator.comparingLong(LogPosition::index))
            .orElse(LogPosition.NONE);
  }

  /// Adds the compacted positions of `other`, which has the same history.
  void remember(MemoryLog other) {
    past.addAll(other.past);
  }

  /// Returns the position of the retained or compacted entry at `index`.
  Optional<LogPosition> positionAt(long index) {
    return entry(index)
        .map(LogEntry::position)
        .or(() -> past.stream().filter(at -> at.index() == index).findAny());
  }

  /// Returns the total size of the retained commands.
  long bytes() {
    return bytes;
  }

  /// See `LogReader.read`.
  List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    List<LogEntry> read = new ArrayList<>();
    long size = 0;
    for (long index = fromIndex; index <= last().index() && read.size() < entriesMax; index++) {
      LogEntry entry = entry(index).orElseThrow();
      size += entry.command().length;
      if (!read.isEmpty() && size > bytesMax) {
        break;
      }
      read.add(entry);
    }
    return read;
  }

  /// Returns the first position of each run of equal terms.
  List<LogPosition> terms() {
    List<LogPosition> terms = new ArrayList<>();
    for (LogEntry entry : entries) {
      if (terms.isEmpty() || terms.getLast().term() != entry.term()) {
        terms.add(entry.position());
      }
    }
    return terms;
  }

  // ---- the members

  /// Returns the membership at the compaction point, followed by those in the retained entries.
  List<Membership> memberships() {
    List<Membership> memberships = new ArrayList<>();
    compactedMembership.ifPresent(memberships::add);
    for (LogEntry entry : entries) {
      world.membershipOf(entry).ifPresent(memberships::add);
    }
    return memberships;
  }

  /// Returns the latest membership.
  Membership membership(Membership configured) {
    List<Membership> known = memberships();
    return known.isEmpty() ? configured : known.getLast();
  }

  /// Returns the memberships whose majorities a commit needs, if the log is known to be committed
  /// up to `commitIndex`. These are the latest one and, during a change, the previous one.
  List<Membership> membershipsNeededAfter(long commitIndex, Membership configured) {
    List<Membership> known = memberships();
    if (known.isEmpty()) {
      return List.of(configured);
    }
    Membership latest = known.getLast();
    Membership before = known.size() > 1 ? known.get(known.size() - 2) : configured;
    boolean founds =
        before.isBootstrapped() && !Timeline.of(before.term()).equals(Timeline.of(latest.term()));
    return latest.index() <= commitIndex || before.voters().equals(latest.voters()) || founds
        ? List.of(latest)
        : List.of(before, latest);
  }
}

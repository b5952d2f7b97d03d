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

/// A server's log in memory, with the lists of members that it states.
final class MemoryLog {
  private final World world;
  private final List<LogEntry> entries;
  private LogPosition compacted;

  /// The list of members in force at `compacted`.
  private Optional<Membership> compactedMembership;

  /// The positions of entries that are not kept.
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

  /// The log as it was up to `index`.
  MemoryLog upTo(long index) {
    return new MemoryLog(
        world,
        compacted,
        compactedMembership,
        past,
        entries.stream().filter(entry -> entry.index() <= index).toList());
  }

  /// Without entries, as a snapshot has it: it knows where they were.
  MemoryLog withoutEntries() {
    List<Membership> stated = memberships();
    Set<LogPosition> all = new HashSet<>(past);
    entries.forEach(entry -> all.add(entry.position()));
    return new MemoryLog(
        world,
        last(),
        stated.isEmpty() ? Optional.empty() : Optional.of(stated.getLast()),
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

  /// Forgets the first entry. Returns how to take that back.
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

  /// Everything that is kept.
  List<LogEntry> entries() {
    return List.copyOf(entries);
  }

  /// The kept entry at `index`, if there is one.
  Optional<LogEntry> entry(long index) {
    long at = index - compacted.index() - 1;
    return at >= 0 && at < entries.size() ? Optional.of(entries.get((int) at)) : Optional.empty();
  }

  /// Whether it has the entry at `position`, or it is the last that is not kept.
  boolean has(LogPosition position) {
    return position.equals(compacted)
        || entry(position.index()).map(e -> e.term() == position.term()).orElse(false);
  }

  /// Whether the entry at `position` is in its history, kept or not.
  boolean knows(LogPosition position) {
    return has(position) || past.contains(position);
  }

  /// The last position before the kept entries that `other` knows, too.
  LogPosition lastKnownTo(MemoryLog other) {
    return other.knows(compacted)
        ? compacted
        : past.stream()
            .filter(other::knows)
            .max(Comparator.comparingLong(LogPosition::index))
            .orElse(LogPosition.NONE);
  }

  /// The other log has the same history, and may know more of it.
  void remember(MemoryLog other) {
    past.addAll(other.past);
  }

  /// The term of the entry at `index`, kept or not.
  Optional<LogPosition> positionAt(long index) {
    return entry(index)
        .map(LogEntry::position)
        .or(() -> past.stream().filter(at -> at.index() == index).findAny());
  }

  /// Bytes of the commands.
  long bytes() {
    return bytes;
  }

  /// As `LogReader`.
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

  /// The first position of each run of equal terms.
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

  /// Every list that it states, and the one in force before.
  List<Membership> memberships() {
    List<Membership> memberships = new ArrayList<>();
    compactedMembership.ifPresent(memberships::add);
    for (LogEntry entry : entries) {
      world.membershipOf(entry).ifPresent(memberships::add);
    }
    return memberships;
  }

  /// The latest list.
  Membership membership(Membership configured) {
    List<Membership> stated = memberships();
    return stated.isEmpty() ? configured : stated.getLast();
  }

  /// The lists of members whose majorities a commit needs, when everything up to `commitIndex` is
  /// known to be committed: the latest, and if need be the one before it.
  List<Membership> viewsBeyond(long commitIndex, Membership configured) {
    List<Membership> stated = memberships();
    if (stated.isEmpty()) {
      return List.of(configured);
    }
    Membership latest = stated.getLast();
    Membership before = stated.size() > 1 ? stated.get(stated.size() - 2) : configured;
    boolean founds =
        before.isBootstrapped() && !Timeline.of(before.term()).equals(Timeline.of(latest.term()));
    return latest.index() <= commitIndex || before.voters().equals(latest.voters()) || founds
        ? List.of(latest)
        : List.of(before, latest);
  }
}

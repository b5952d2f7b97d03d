package holdfast.node.repair;

import holdfast.node.status.Condition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerFrame.ScrubGroup;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/// Decides by majority which server's database is wrong (DESIGN, rule 19), from two sources. The
/// primary compares the backups' running digests with its own; a digest covers everything applied
/// so far, so servers that are equal at one index were equal at all earlier ones. And every server
/// keeps the result of the last round of the `Scrubber`, which covers the rows. Owned by the
/// replica thread.
final class DigestComparison {
  private record Difference(long index, String digest) {}

  private final ServerId self;

  /// The highest index at which each server was equal to this one.
  private final Map<ServerId, Long> equalUpTo = new TreeMap<>();

  /// The last report of each server that differs.
  private final Map<ServerId, Difference> differing = new TreeMap<>();

  /// Servers that received a snapshot and have not been equal since.
  private final Set<ServerId> unverified = new TreeSet<>();

  /// The `ScrubGroup` of each server that took part in the last round and has not received a
  /// snapshot since.
  private final SortedMap<ServerId, Integer> groups = new TreeMap<>();

  /// The servers of that round that were `ScrubGroup.unverified`.
  private final Set<ServerId> copies = new TreeSet<>();

  /// The log index at which that round began; 0: no round is known.
  private long scrubIndex;

  /// Whether the present round has found a difference.
  private boolean isRoundSplit;

  private Membership membership = new Membership(0, List.of());

  DigestComparison(ServerId self) {
    this.self = self;
  }

  /// @param digestAt this server's digest at an index, if it is remembered
  void compare(
      ServerId from,
      PeerFrame.Report report,
      LongFunction<Optional<byte[]>> digestAt,
      Membership present) {
    membership = present;
    long index = report.digestIndex();
    Optional<String> own = digestAt.apply(index).map(HexFormat.of()::formatHex);
    if (own.isEmpty() || present.member(from).isEmpty()) {
      return;
    }
    if (own.get().equals(report.digest())) {
      equalUpTo.merge(from, index, Math::max);
      differing.remove(from);
      unverified.remove(from);
      return;
    }
    differing.put(from, new Difference(index, report.digest()));
  }

  /// Takes the result of a round that began at `index`, unless a later one is known.
  void onScrubbed(long index, List<ScrubGroup> result) {
    if (index >= scrubIndex) {
      scrubIndex = index;
      groups.clear();
      copies.clear();
      result.forEach(server -> groups.put(server.serverId(), server.group()));
      result.stream().filter(ScrubGroup::unverified).map(ScrubGroup::serverId).forEach(copies::add);
    }
  }

  void setRoundSplit(boolean isSplit) {
    isRoundSplit = isSplit;
  }

  /// What still holds of the last round, as a frame of the primary of `term`.
  Optional<PeerFrame.ScrubResult> scrubResult(long term) {
    if (scrubIndex == 0) {
      return Optional.empty();
    }
    List<ScrubGroup> result = new ArrayList<>();
    groups.forEach(
        (server, group) -> result.add(new ScrubGroup(server, group, copies.contains(server))));
    return Optional.of(new PeerFrame.ScrubResult(term, scrubIndex, result));
  }

  /// The servers whose rows are those of a majority of the voters; empty if there is none.
  List<ServerId> agreeing() {
    return groups.values().stream()
        .filter(group -> group != ScrubGroup.UNREADABLE)
        .map(this::inGroup)
        .filter(servers -> isMajority(servers.stream().filter(this::isWitness).count()))
        .findFirst()
        .orElse(List.of());
  }

  private boolean isWitness(ServerId server) {
    return membership.isVoter(server) && !copies.contains(server);
  }

  /// Whether the last round has confirmed this server's rows: by a majority, or by all voters.
  boolean isSelfConfirmed() {
    boolean isUnanimous = suspects().isEmpty() && groups.keySet().containsAll(membership.voters());
    return groups.containsKey(self) && (isUnanimous || agreeing().contains(self));
  }

  private List<ServerId> inGroup(int group) {
    return groups.keySet().stream().filter(server -> groups.get(server) == group).toList();
  }

  /// The servers whose rows may be wrong: those outside the majority, or all if rows differ and
  /// there is no majority.
  List<ServerId> suspects() {
    if (Set.copyOf(groups.values()).size() <= 1 && !groups.containsValue(ScrubGroup.UNREADABLE)) {
      return List.of();
    }
    List<ServerId> agreeing = agreeing();
    return groups.keySet().stream().filter(server -> !agreeing.contains(server)).toList();
  }

  /// Whether this server's database may be copied: no difference is known, or a majority agrees
  /// with this server about each.
  boolean mayCopy() {
    boolean isNew = isRoundSplit && suspects().isEmpty();
    return !isNew && !isRowsInDoubt() && outvoted().containsAll(differing.keySet());
  }

  /// Whether rows differ, and this server's are not known to be those of the majority. A last
  /// survivor that missed the round is the majority.
  boolean isRowsInDoubt() {
    boolean isAlone = !groups.containsKey(self) && isMajority(1);
    return !isAlone && !suspects().isEmpty() && !agreeing().contains(self);
  }

  /// Discards the reports of servers that are no longer members.
  void onMembership(Membership present) {
    membership = present;
    for (Set<ServerId> servers :
        List.of(differing.keySet(), equalUpTo.keySet(), unverified, groups.keySet())) {
      servers.removeIf(server -> present.member(server).isEmpty());
    }
  }

  /// The servers that differ from this one where a majority equals this one.
  List<ServerId> divergent() {
    List<ServerId> byRows = isRowsInDoubt() ? List.of() : suspects();
    return Stream.concat(outvoted().stream(), byRows.stream()).distinct().toList();
  }

  /// The servers whose running digest differs at an index where a majority equals this one.
  private List<ServerId> outvoted() {
    return differing.entrySet().stream()
        .filter(entry -> isMajority(1 + equalAt(entry.getValue().index())))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// The log index at which `server`, which is divergent, last differed.
  long differsAt(ServerId server) {
    return Optional.ofNullable(differing.get(server)).map(Difference::index).orElse(scrubIndex);
  }

  private long equalAt(long index) {
    return equalUpTo.entrySet().stream()
        .filter(e -> membership.isVoter(e.getKey()) && !e.getKey().equals(self))
        .filter(e -> e.getValue() >= index)
        .count();
  }

  /// Whether a majority agrees on rows or a digest that differ from this server's.
  boolean isSelfDivergent() {
    if (suspects().contains(self) && !agreeing().isEmpty()) {
      return true;
    }
    return differing.values().stream()
        .anyMatch(one ->
            isMajority(
                differing.entrySet().stream()
                    .filter(e -> membership.isVoter(e.getKey()) && e.getValue().equals(one))
                    .count()));
  }

  private boolean isMajority(long servers) {
    return servers >= membership.quorum();
  }

  /// Discards the reports of `server`, which has received a snapshot.
  void forget(ServerId server) {
    if (differing.remove(server) != null) {
      unverified.add(server);
    }
    equalUpTo.remove(server);
    groups.remove(server);
  }

  /// Whether `server` is not known to differ, and has been equal since its last snapshot.
  boolean isConsistent(ServerId server) {
    return !differing.containsKey(server)
        && !unverified.contains(server)
        && !suspects().contains(server);
  }

  /// The number of servers that differ from this one.
  int differing() {
    return (int)
        Stream.concat(differing.keySet().stream(), otherRows().stream()).distinct().count();
  }

  /// The other servers that are not known to have this one's rows, if any rows differ.
  private List<ServerId> otherRows() {
    if (!groups.containsKey(self)) {
      return suspects();
    }
    int own = groups.get(self);
    return groups.keySet().stream()
        .filter(server -> !server.equals(self))
        .filter(server -> own == ScrubGroup.UNREADABLE || groups.get(server) != own)
        .toList();
  }

  /// Discards the running digests: this server is no longer primary.
  void clear() {
    differing.clear();
    equalUpTo.clear();
    unverified.clear();
  }

  /// The primary's warning for STATUS and the log.
  Optional<Condition> warning() {
    SortedMap<ServerId, Long> indexes = new TreeMap<>();
    differing.forEach((server, difference) -> indexes.put(server, difference.index()));
    boolean isDecided = outvoted().containsAll(indexes.keySet());
    if (indexes.isEmpty()) {
      isDecided = !agreeing().isEmpty();
      (isDecided ? suspects() : otherRows()).forEach(server -> indexes.put(server, scrubIndex));
    }
    return indexes.isEmpty()
        ? Optional.empty()
        : Optional.of(new Condition.DatabaseDiffers(self, indexes, isDecided));
  }
}

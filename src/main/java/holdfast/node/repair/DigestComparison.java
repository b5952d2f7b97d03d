package holdfast.node.repair;

import holdfast.node.status.Condition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerFrame.ScrubGroup;
import holdfast.wire.peer.PeerFrame.ScrubResult;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/// Checksum voting: compares the members' checksums to decide which databases are corrupt (DESIGN,
/// rule 19). The last round of the `Scrubber` shows which databases are equal. A server's checksum
/// counts as a *vote* only if the server is a voter, and its database is not known to be corrupt. A
/// database installed from a snapshot has no vote until a scrub round has confirmed it.
///
/// The primary also compares the backups' running digests with its own. A digest mismatch does not
/// mark any database as corrupt; it only raises a warning and triggers a scrub round. Owned by the
/// replica thread.
final class DigestComparison {
  private final ServerId self;

  /// The scrub result of each server that took part in the last scrub round. Servers that have
  /// reported their own database as corrupt are also included. A server is removed when it receives
  /// a snapshot.
  private final SortedMap<ServerId, ScrubGroup> groups = new TreeMap<>();

  /// The servers whose running digest differs from this server's.
  private final Set<ServerId> otherDigests = new TreeSet<>();

  /// The servers that have found a mismatch between an SQL index and its table. A server stays in
  /// this set until a scrub round confirms its rows. On a backup, the set can contain only the
  /// backup itself.
  private final Set<ServerId> indexMismatches = new TreeSet<>();

  /// The log index at which the last scrub round began, or 0 if no round is known.
  private long scrubIndex;

  private Membership membership = new Membership(0, List.of());

  DigestComparison(ServerId self) {
    this.self = self;
  }

  // ---- evidence

  /// Compares a backup's running digest with this server's. Returns true if the digests differ and
  /// this was not already known.
  ///
  /// @param digestAt returns this server's digest at an index, if it is still cached
  boolean compare(ServerId from, PeerFrame.Report report, LongFunction<Optional<byte[]>> digestAt) {
    Optional<String> own = digestAt.apply(report.digestIndex()).map(HexFormat.of()::formatHex);
    if (own.isEmpty() || membership.member(from).isEmpty()) {
      return false;
    }
    if (own.get().equals(report.digest())) {
      otherDigests.remove(from);
      return false;
    }
    return otherDigests.add(from);
  }

  /// Records the result of a round that began at `index`. Returns false, and ignores the result, if
  /// a later round is known.
  boolean onScrubbed(long index, List<ScrubGroup> result) {
    if (index < scrubIndex) {
      return false;
    }
    scrubIndex = index;
    groups.clear();
    result.forEach(server -> groups.put(server.serverId(), server));
    return true;
  }

  /// Records whether `server` considers its own database corrupt. The server's own report takes
  /// precedence over earlier scrub results. Otherwise a server would still count as corrupt after
  /// its database had been replaced.
  void onCorruptionReported(ServerId server, boolean isCorrupt) {
    if (isCorrupt && membership.member(server).isPresent()) {
      groups.put(server, new ScrubGroup(server, ScrubGroup.CORRUPT, false));
    } else if (isCorrupt(server)) {
      groups.remove(server);
    }
  }

  /// Records whether `server` reports a mismatch between an SQL index and its table. Such a server
  /// is waiting for a scrub round to confirm that its rows are correct.
  void onIndexMismatchReported(ServerId server, boolean hasMismatch) {
    if (hasMismatch && membership.member(server).isPresent()) {
      indexMismatches.add(server);
    } else {
      indexMismatches.remove(server);
    }
  }

  /// Discards the results of servers that are no longer members.
  void onMembership(Membership present) {
    membership = present;
    otherDigests.removeIf(server -> present.member(server).isEmpty());
    indexMismatches.removeIf(server -> present.member(server).isEmpty());
    groups.keySet().removeIf(server -> present.member(server).isEmpty());
  }

  /// Discards the results of `server`, which has received a snapshot.
  void discard(ServerId server) {
    otherDigests.remove(server);
    indexMismatches.remove(server);
    groups.remove(server);
  }

  /// Discards the backups' reports. Called when this server is no longer primary.
  void clearReports() {
    otherDigests.clear();
    indexMismatches.retainAll(Set.of(self));
  }

  /// Returns the current scrub results as the frame that the primary sends to the members.
  ///
  /// @param number the sequence number of the round's last request, or 0 if the round ran in an
  ///   earlier term
  ScrubResult scrubResult(long term, long number) {
    return new ScrubResult(term, scrubIndex, List.copyOf(groups.values()), number);
  }

  // ---- decisions

  /// Returns true if `server` is known to have a corrupt database.
  boolean isCorrupt(ServerId server) {
    return groups.containsKey(server) && groups.get(server).group() == ScrubGroup.CORRUPT;
  }

  /// Returns true if the last round confirmed this server's rows, either by a majority of votes or
  /// because all voters have the same rows.
  boolean isSelfConfirmed() {
    List<ServerId> equal = equalTo(self);
    return votesFor(self) >= membership.quorum()
        || (equal.size() == compared().size() && equal.containsAll(membership.voters()));
  }

  /// Returns the servers whose rows differ from those of a majority.
  List<ServerId> outvoted() {
    return mostVotes() >= membership.quorum() ? outnumbered() : List.of();
  }

  /// Returns the servers whose databases are suspect. A server is a suspect if it is corrupt, if
  /// its checksums got fewer votes than another server's, or if one of its SQL indexes disagrees
  /// with its rows. A suspect should not be primary or make backups if another server can.
  List<ServerId> suspects() {
    return Stream.of(
            groups.keySet().stream().filter(this::isCorrupt).toList(),
            outnumbered(),
            indexMismatches)
        .flatMap(Collection::stream)
        .distinct()
        .toList();
  }

  /// Returns the server in `candidates` whose database is most likely to be correct. Returns empty
  /// if the local database is not suspect, or if none of the candidates has a more trustworthy
  /// database.
  Optional<ServerId> betterSource(List<ServerId> candidates) {
    return suspects().contains(self)
        ? candidates.stream()
            .filter(server -> rank(server) > rank(self))
            .max(Comparator.comparingLong(this::rank))
        : Optional.empty();
  }

  /// Returns true if this server's rows differ from those of `other`, and no majority shows which
  /// rows are correct.
  boolean disputes(ServerId other) {
    return isUndecided()
        && compared().containsAll(List.of(self, other))
        && !equalTo(self).contains(other);
  }

  /// Returns true if databases differ, and no majority shows which one is correct.
  boolean isUndecided() {
    return outvoted().isEmpty() && !differing().isEmpty();
  }

  /// Returns the number of servers whose databases are corrupt or differ from the local database.
  int differingCount() {
    return (int)
        Stream.concat(groups.keySet().stream().filter(this::isCorrupt), differing().stream())
            .count();
  }

  /// Returns the warning that the primary raises if the members' databases differ. The warning
  /// omits servers that have marked their own database as corrupt, because each of those servers
  /// raises its own warning.
  Optional<Condition> warning() {
    if (!outvoted().isEmpty()) {
      return Optional.of(new Condition.DatabaseDiffers(self, outvoted(), true));
    }
    return Optional.of(differing())
        .filter(servers -> !servers.isEmpty())
        .map(servers -> new Condition.DatabaseDiffers(self, servers, false));
  }

  /// Returns the servers whose rows were compared and are not known to be corrupt.
  private List<ServerId> compared() {
    return groups.keySet().stream().filter(server -> !isCorrupt(server)).toList();
  }

  /// Returns the servers that have the same rows as `server`, including itself, or an empty list if
  /// it was not compared.
  private List<ServerId> equalTo(ServerId server) {
    return groups.containsKey(server)
        ? compared().stream()
            .filter(other -> groups.get(other).group() == groups.get(server).group())
            .toList()
        : List.of();
  }

  private long votesFor(ServerId server) {
    return equalTo(server).stream()
        .filter(other -> membership.isVoter(other) && !groups.get(other).unverified())
        .count();
  }

  private long mostVotes() {
    return compared().stream().mapToLong(this::votesFor).max().orElse(0);
  }

  private List<ServerId> outnumbered() {
    long most = mostVotes();
    return compared().stream().filter(server -> votesFor(server) < most).toList();
  }

  /// Returns a score for how likely the server's database is to be correct. More votes give a
  /// higher score. With equal votes, a server scores higher if its SQL indexes agree with its rows.
  private long rank(ServerId server) {
    return isCorrupt(server)
        ? -1
        : 2 * votesFor(server) + (indexMismatches.contains(server) ? 0 : 1);
  }

  /// Returns the servers whose data may differ from this server's, excluding servers that are known
  /// to be corrupt. A server is included if its running digest differs. It is also included if the
  /// last scrub round found differences and did not show that its rows equal this server's.
  private List<ServerId> differing() {
    Set<ServerId> servers = new TreeSet<>(isCorrupt(self) ? Set.of() : otherDigests);
    List<ServerId> compared = compared();
    if (!compared.isEmpty() && equalTo(compared.getFirst()).size() < compared.size()) {
      List<ServerId> equal = equalTo(self);
      compared.stream().filter(server -> !equal.contains(server)).forEach(servers::add);
    }
    return servers.stream().filter(server -> !isCorrupt(server)).toList();
  }
}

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

/// What this server knows of the members' databases, and what follows from it (DESIGN, rule 19).
/// The last round of the `Scrubber` says which of them are equal. Only *witnesses* are counted:
/// voters whose database is neither damaged nor an unconfirmed copy.
///
/// The primary also compares the backups' running digests with its own. A difference there decides
/// nothing: it is a warning, and a reason for a round. Owned by the replica thread.
final class DigestComparison {
  private final ServerId self;

  /// The servers of the last round that have not received a snapshot since, and those that have
  /// reported damage.
  private final SortedMap<ServerId, ScrubGroup> groups = new TreeMap<>();

  /// The servers whose running digest differs from this one's.
  private final Set<ServerId> otherDigests = new TreeSet<>();

  /// The servers whose index contradicts their rows, until a round confirms the rows. Only the
  /// primary knows of others than itself.
  private final Set<ServerId> contradicted = new TreeSet<>();

  /// The log index at which the last round began; 0: no round is known.
  private long scrubIndex;

  private Membership membership = new Membership(0, List.of());

  DigestComparison(ServerId self) {
    this.self = self;
  }

  // ---- evidence

  /// Compares a backup's running digest. Returns true if it differs for the first time.
  ///
  /// @param digestAt this server's digest at an index, if it is remembered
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

  /// Takes the result of a round that began at `index`, unless a later one is known. Returns
  /// whether it was taken.
  boolean onScrubbed(long index, List<ScrubGroup> result) {
    if (index < scrubIndex) {
      return false;
    }
    scrubIndex = index;
    groups.clear();
    result.forEach(server -> groups.put(server.serverId(), server));
    return true;
  }

  /// Takes what `server` says of its own database. It has the last word on that, so no verdict
  /// outlives the database that it was about.
  void onDamageReported(ServerId server, boolean isDamaged) {
    if (isDamaged && membership.member(server).isPresent()) {
      groups.put(server, new ScrubGroup(server, ScrubGroup.CORRUPT, false));
    } else if (isDamaged(server)) {
      groups.remove(server);
    }
  }

  /// Records whether `server` waits for a confirmation of rows that its index contradicts.
  void onContradictionReported(ServerId server, boolean isContradicted) {
    if (isContradicted && membership.member(server).isPresent()) {
      contradicted.add(server);
    } else {
      contradicted.remove(server);
    }
  }

  /// Discards what is known of servers that are no longer members.
  void onMembership(Membership present) {
    membership = present;
    otherDigests.removeIf(server -> present.member(server).isEmpty());
    contradicted.removeIf(server -> present.member(server).isEmpty());
    groups.keySet().removeIf(server -> present.member(server).isEmpty());
  }

  /// Discards what is known of `server`, which has received a snapshot.
  void forget(ServerId server) {
    otherDigests.remove(server);
    contradicted.remove(server);
    groups.remove(server);
  }

  /// Discards what backups have reported: this server is no longer primary.
  void clearReports() {
    otherDigests.clear();
    contradicted.retainAll(Set.of(self));
  }

  /// What is known, as a frame of the primary of `term`. See `ScrubResult` for `number`.
  ScrubResult scrubResult(long term, long number) {
    return new ScrubResult(term, scrubIndex, List.copyOf(groups.values()), number);
  }

  // ---- decisions

  /// Whether `server` knows that its database is damaged.
  boolean isDamaged(ServerId server) {
    return groups.containsKey(server) && groups.get(server).group() == ScrubGroup.CORRUPT;
  }

  /// Whether the last round has confirmed this server's rows: by a majority, or by all voters.
  boolean isSelfConfirmed() {
    List<ServerId> equal = equalTo(self);
    return witnessesFor(self) >= membership.quorum()
        || (equal.size() == compared().size() && equal.containsAll(membership.voters()));
  }

  /// The servers against which there is a majority.
  List<ServerId> outvoted() {
    return mostWitnesses() >= membership.quorum() ? outnumbered() : List.of();
  }

  /// The servers that should not be primary or make backups if another can: the damaged ones, those
  /// whose rows have fewer witnesses than other rows, and those whose index contradicts their rows.
  List<ServerId> suspects() {
    return Stream.of(
            groups.keySet().stream().filter(this::isDamaged).toList(), outnumbered(), contradicted)
        .flatMap(Collection::stream)
        .distinct()
        .toList();
  }

  /// The best of `candidates`, if this server is a suspect and that one is a better source of
  /// snapshots.
  Optional<ServerId> betterSource(List<ServerId> candidates) {
    return suspects().contains(self)
        ? candidates.stream()
            .filter(server -> rank(server) > rank(self))
            .max(Comparator.comparingLong(this::rank))
        : Optional.empty();
  }

  /// Whether this server's rows differ from those of `other`, and no majority decides it.
  boolean disputes(ServerId other) {
    return isUndecided()
        && compared().containsAll(List.of(self, other))
        && !equalTo(self).contains(other);
  }

  /// Whether databases differ, and no majority shows which one is right.
  boolean isUndecided() {
    return outvoted().isEmpty() && !differing().isEmpty();
  }

  /// The number of servers whose databases are damaged, or differ from this one's.
  int differingCount() {
    return (int)
        Stream.concat(groups.keySet().stream().filter(this::isDamaged), differing().stream())
            .count();
  }

  /// The primary's warning for STATUS and the log. A damaged server gives its own.
  Optional<Condition> warning() {
    if (!outvoted().isEmpty()) {
      return Optional.of(new Condition.DatabaseDiffers(self, outvoted(), true));
    }
    return Optional.of(differing())
        .filter(servers -> !servers.isEmpty())
        .map(servers -> new Condition.DatabaseDiffers(self, servers, false));
  }

  /// The servers whose rows were compared, and are not known to be damaged.
  private List<ServerId> compared() {
    return groups.keySet().stream().filter(server -> !isDamaged(server)).toList();
  }

  /// The servers that have the rows of `server`, itself included; empty if it was not compared.
  private List<ServerId> equalTo(ServerId server) {
    return groups.containsKey(server)
        ? compared().stream()
            .filter(other -> groups.get(other).group() == groups.get(server).group())
            .toList()
        : List.of();
  }

  private long witnessesFor(ServerId server) {
    return equalTo(server).stream()
        .filter(other -> membership.isVoter(other) && !groups.get(other).unverified())
        .count();
  }

  private long mostWitnesses() {
    return compared().stream().mapToLong(this::witnessesFor).max().orElse(0);
  }

  private List<ServerId> outnumbered() {
    long most = mostWitnesses();
    return compared().stream().filter(server -> witnessesFor(server) < most).toList();
  }

  /// Orders sources by their witnesses. An index that agrees with the rows breaks a tie.
  private long rank(ServerId server) {
    return isDamaged(server)
        ? -1
        : 2 * witnessesFor(server) + (contradicted.contains(server) ? 0 : 1);
  }

  /// The servers, other than damaged ones, that are party to a difference and not known to have
  /// this one's rows.
  private List<ServerId> differing() {
    Set<ServerId> servers = new TreeSet<>(isDamaged(self) ? Set.of() : otherDigests);
    List<ServerId> compared = compared();
    if (!compared.isEmpty() && equalTo(compared.getFirst()).size() < compared.size()) {
      List<ServerId> equal = equalTo(self);
      compared.stream().filter(server -> !equal.contains(server)).forEach(servers::add);
    }
    return servers.stream().filter(server -> !isDamaged(server)).toList();
  }
}

package holdfast.operate;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.server.OfflineLogReplay;
import holdfast.storage.snapshot.OfflineDirectory;
import holdfast.storage.sqlite.StoreException;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Analyses the surviving data directories of a cluster that lost its quorum: which one is the most
/// advanced, and which writes may be missing from it (docs/DESIGN.md, Members).
///
/// @param survivors the given directories
/// @param chosen the directory whose log ends last, by term and index. It contains every write
///   acknowledged by a majority that includes a surviving voter
/// @param votersMissing voters of the last membership without a directory here
public record Recovery(
    List<OfflineDirectory> survivors, OfflineDirectory chosen, List<Member> votersMissing) {
  public Recovery {
    survivors = List.copyOf(survivors);
    votersMissing = List.copyOf(votersMissing);
  }

  /// Reads the directories, which must belong to stopped servers of one cluster.
  ///
  /// @throws StoreException if a directory cannot be used
  /// @throws ConfigException if the directories do not belong together
  public static Recovery look(List<Path> directories)
      throws ConfigException, IOException, StoreException {
    List<OfflineDirectory> survivors = new ArrayList<>();
    Set<String> keys = new HashSet<>();
    for (Path directory : directories) {
      OfflineDirectory survivor = OfflineDirectory.inspect(directory, new CommandCodec());
      survivors.add(survivor);
      if (!survivor.clusterId().equals(survivors.getFirst().clusterId())) {
        throw new ConfigException(
            "%s belongs to cluster %s, but %s to cluster %s: give directories of one cluster"
                .formatted(
                    directory,
                    survivor.clusterId(),
                    directories.getFirst(),
                    survivors.getFirst().clusterId()));
      }
      if (!keys.add(survivor.memberKey())) {
        throw new ConfigException(
            directory + " is a copy of another given directory: give each server once");
      }
    }
    OfflineDirectory chosen =
        survivors.stream().max(Comparator.comparing(OfflineDirectory::last)).orElseThrow();
    Membership membership = chosen.membership();
    List<Member> missing =
        membership.members().stream()
            .filter(Member::voter)
            .filter(voter -> voter.key().map(key -> !keys.contains(key)).orElse(true))
            .toList();
    return new Recovery(survivors, chosen, missing);
  }

  /// Returns the member that the directory belongs to, if the last membership includes it.
  public Optional<Member> memberOf(OfflineDirectory survivor) {
    return chosen.membership().members().stream()
        .filter(member -> member.key().equals(Optional.of(survivor.memberKey())))
        .findFirst();
  }

  /// Returns true if the survivors are a majority. Then the cluster only needs to be started.
  public boolean isQuorum() {
    Membership membership = chosen.membership();
    return membership.voters().size() - votersMissing.size() >= membership.quorum();
  }

  /// Returns true if acknowledged writes may be missing from all survivors: the voters that are
  /// missing or in doubt include a majority, or a server that continued alone.
  ///
  /// @param survives whether a server may continue alone (`survivor.takeover`)
  public boolean mayHaveLost(boolean survives) {
    int enough = survives ? 1 : chosen.membership().quorum();
    return votersMissing.size()
            + survivors.stream().filter(OfflineDirectory::mayHaveLostEntries).count()
        >= enough;
  }

  /// Returns the number of log entries that are kept without knowing whether they were
  /// acknowledged.
  public long unconfirmed() {
    LogPosition last = chosen.last();
    return Math.max(0, last.index() - chosen.appliedIndex());
  }

  /// Creates a new cluster from the chosen directory, with its whole log applied. The given
  /// directories are not changed, except that those at the place of new ones are renamed.
  public NewCluster.Made begin(ServerConfig config, NewCluster cluster, Instant now)
      throws IOException, InterruptedException, StoreException {
    return cluster.begin(
        work -> {
          Path source = work.resolve("source");
          chosen.copyTo(source);
          return OfflineLogReplay.run(source, work.resolve("state.db"));
        },
        now);
  }
}

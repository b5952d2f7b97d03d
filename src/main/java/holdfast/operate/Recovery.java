package holdfast.operate;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.server.OfflineLogReplay;
import holdfast.storage.restore.OfflineDirectory;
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
/// up to date, and which writes it may lack (docs/DESIGN.md, Members).
///
/// @param survivors the given directories
/// @param chosen the directory with the highest last log position. It contains every write
///   acknowledged by a majority that includes a surviving voter.
/// @param votersMissing the voters of the last membership whose directories were not given
public record Recovery(
    List<OfflineDirectory> survivors, OfflineDirectory chosen, List<Member> votersMissing) {
  public Recovery {
    survivors = List.copyOf(survivors);
    votersMissing = List.copyOf(votersMissing);
  }

  /// Reads the directories, which must belong to stopped servers of one cluster.
  ///
  /// @throws StoreException if a directory is unusable
  /// @throws ConfigException if the directories belong to different clusters, or two belong to the
  ///   same server
  public static Recovery analyze(List<Path> directories)
      throws ConfigException, IOException, StoreException {
    List<OfflineDirectory> survivors = new ArrayList<>();
    Set<String> keys = new HashSet<>();
    for (Path directory : directories) {
      OfflineDirectory survivor = OfflineDirectory.inspect(directory, new CommandCodec());
      survivors.add(survivor);
      if (!survivor.clusterId().equals(survivors.getFirst().clusterId())) {
        throw new ConfigException(
            "%s belongs to cluster %s, but %s belongs to cluster %s; all directories must belong to the same cluster"
                .formatted(
                    directory,
                    survivor.clusterId(),
                    directories.getFirst(),
                    survivors.getFirst().clusterId()));
      }
      if (!keys.add(survivor.memberKey())) {
        throw new ConfigException(
            directory + " is a copy of another given directory: specify each server only once");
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

  /// Returns true if there may be acknowledged writes that none of the surviving servers has. A
  /// voter may have lost a write if its directory is missing or rolled back, or its last log record
  /// is corrupt. Normally, an acknowledged write can be lost only if a majority of the voters is
  /// affected in this way. With `survivor.takeover`, a single affected voter is enough, because it
  /// may have acknowledged writes alone.
  ///
  /// @param survives whether a server may continue alone (`survivor.takeover`)
  public boolean mayHaveLost(boolean survives) {
    int enough = survives ? 1 : chosen.membership().quorum();
    return votersMissing.size()
            + survivors.stream().filter(OfflineDirectory::mayHaveLostEntries).count()
        >= enough;
  }

  /// Returns how many log entries of the chosen directory are not applied yet. Recovery keeps these
  /// entries, although they may never have been acknowledged.
  public long unconfirmed() {
    LogPosition last = chosen.last();
    return Math.max(0, last.index() - chosen.appliedIndex());
  }

  /// Creates a new cluster from the chosen directory, with its whole log applied. The contents of
  /// the surviving directories are not modified, but a directory is renamed if the new cluster
  /// needs its path.
  public NewCluster.Created createCluster(ServerConfig config, NewCluster cluster, Instant now)
      throws IOException, InterruptedException, StoreException {
    return cluster.create(
        work -> {
          Path source = work.resolve("source");
          chosen.copyTo(source);
          return OfflineLogReplay.run(source, work.resolve("state.db"));
        },
        now);
  }
}

package holdfast.operate;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.restore.AccessChanges;
import holdfast.storage.restore.DirectorySeeder;
import holdfast.storage.restore.NewDirectories;
import holdfast.storage.restore.ReplacedData;
import holdfast.storage.restore.StateFile;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Creates a new cluster from a copy of a database, in the data directories of this machine's
/// servers. Servers of the original cluster can never join it. See `NewDirectories` for what
/// happens after an interruption.
public final class NewCluster {
  private final ServerConfig config;
  private final List<Member> onThisMachine;

  private NewCluster(ServerConfig config, List<Member> here) {
    this.config = config;
    this.onThisMachine = here;
  }

  /// The created cluster.
  ///
  /// @param seeded the servers whose directories contain the state
  /// @param elsewhere the servers on other machines, which start empty and receive a snapshot
  /// @param renamed the new paths of the old data directories
  /// @param access how the state differs from the replaced data in whom it admits
  public record Created(
      String clusterId,
      List<Member> seeded,
      List<Member> elsewhere,
      List<Path> renamed,
      AccessChanges access) {
    public Created {
      seeded = List.copyOf(seeded);
      elsewhere = List.copyOf(elsewhere);
      renamed = List.copyOf(renamed);
    }
  }

  /// Provides the state of the new cluster.
  public interface StateSource {
    /// Creates the state file in the temporary directory `work`.
    StateFile create(Path work) throws IOException, InterruptedException, StoreException;
  }

  /// Selects the servers of `config` on this machine, none of which may be running. Completes an
  /// earlier restore that was interrupted after its commit point.
  ///
  /// @throws ConfigException if no server runs on this machine
  /// @throws StoreException if a server is running
  public static NewCluster onThisMachine(ServerConfig config)
      throws ConfigException, IOException, StoreException {
    NewCluster cluster = new NewCluster(config, LocalAddresses.localServers(config, List.of()));
    cluster.checkStopped();
    cluster.install(Instant.now());
    return cluster;
  }

  private void checkStopped() throws IOException, StoreException {
    for (Member member : onThisMachine) {
      DirectorySeeder.checkStopped(config.directory(member.id()));
    }
  }

  /// Creates new databases from `state`, and then replaces the existing ones with them.
  public Created create(StateSource state, Instant now)
      throws IOException, InterruptedException, StoreException {
    NewDirectories directories = NewDirectories.begin(config.dataDir());
    DirectorySeeder.NewCluster cluster;
    AccessChanges access;
    try {
      StateFile stateFile = state.create(directories.work());
      access = accessChanges(config, stateFile, now);
      cluster =
          DirectorySeeder.NewCluster.random(now)
              .replacing(ReplacedData.of(replaced(config), access));
      requireSpace(Files.size(stateFile.file()) * onThisMachine.size());
      for (Member member : onThisMachine) {
        directories.add(config.directory(member.id()), stateFile, cluster);
      }
      // Check again: a server may have been started during the copy or the confirmation prompt,
      // which can take minutes.
      checkStopped();
      directories.commit();
    } finally {
      directories.discard();
    }
    List<Member> elsewhere =
        config.servers().stream().filter(member -> !onThisMachine.contains(member)).toList();
    return new Created(cluster.clusterId(), onThisMachine, elsewhere, install(now), access);
  }

  /// Compares `state` with the data on this machine. That includes the data that earlier restores
  /// have renamed, because the first choice of a backup may have been too old.
  public static AccessChanges accessChanges(ServerConfig config, StateFile state, Instant now)
      throws IOException, StoreException {
    List<Path> directories = new ArrayList<>();
    for (Path directory : replaced(config)) {
      directories.add(directory);
      directories.addAll(NewDirectories.renamed(directory));
    }
    return AccessChanges.since(state, directories, now.toEpochMilli());
  }

  /// Returns the data directories on this machine, including those of servers that the new cluster
  /// does not have.
  private static List<Path> replaced(ServerConfig config) throws IOException {
    return Stream.concat(
            LeftoverDirectories.directories(config.dataDir()).stream(),
            LocalAddresses.localServers(config).stream().map(one -> config.directory(one.id())))
        .distinct()
        .toList();
  }

  private void requireSpace(long bytes) throws StoreException {
    try {
      new SpareSpace(config.dataDir()).require("the new cluster's data", bytes);
    } catch (DiskFullException e) {
      throw new StoreException(Kind.DISK, "nothing was changed: " + e.getMessage(), e);
    }
  }

  private List<Path> install(Instant now) throws IOException {
    List<Path> renamed = new ArrayList<>();
    for (Member member : onThisMachine) {
      NewDirectories.install(config.directory(member.id()), now).ifPresent(renamed::add);
    }
    return renamed;
  }
}

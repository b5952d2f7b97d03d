package holdfast.server;

import holdfast.chat.Command;
import holdfast.config.ServerConfig;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.log.LogFiles;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.restore.NewDirectories;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Directories;
import holdfast.util.DurableFiles;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import holdfast.wire.CommandCodec;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects data directories left over from package installation, and renames them so that no server
/// serves clients from them. Installing the Holdfast package bootstraps a single-server cluster on
/// every machine. That cluster's directory is a *leftover* if it has no accounts and the cluster
/// never had another member. Leftovers are never deleted.
public final class LeftoverDirectories {
  private static final Logger log = LoggerFactory.getLogger(LeftoverDirectories.class);

  private LeftoverDirectories() {}

  /// Returns the servers' directories in `dataDir`.
  public static List<Path> directories(Path dataDir) throws IOException {
    if (!Files.isDirectory(dataDir)) {
      return List.of();
    }
    return Directories.list(dataDir).stream()
        .filter(path -> path.getFileName().toString().matches("server-\\d+"))
        .filter(Files::isDirectory)
        .sorted()
        .toList();
  }

  /// Fails if this server would start an empty cluster and ignore existing data. Data is ignored if
  /// it belongs to a server that is not listed in the config file. That happens when a package
  /// installation has overwritten the operator's config file.
  ///
  /// @throws StartException with exit status 4
  static void checkNoDataIsIgnored(ServerConfig config, ServerId self) throws StartException {
    List<Path> named =
        Stream.concat(Stream.of(self), config.servers().stream().map(Member::id))
            .map(config::directory)
            .toList();
    List<Path> ignored;
    try {
      ignored =
          directories(config.dataDir()).stream()
              .filter(directory -> !named.contains(directory) && isUsed(directory))
              .toList();
    } catch (IOException e) {
      throw new StartException(StartException.FAILED, FileOwner.describe(e));
    }
    // Allow this server to start without data if the config file lists servers on other machines.
    // This server then cannot bootstrap a new cluster on its own. It may also be a legitimate
    // replacement for the server whose data is ignored.
    if (!ignored.isEmpty()
        && config.servers().stream().allMatch(config::isLocal)
        && named.stream().noneMatch(LeftoverDirectories::hasSharedLog)
        && named.stream().noneMatch(LeftoverDirectories::isUsed)) {
      throw new StartException(
          StartException.REJECTED,
          "server %s will not start an empty cluster, because %s contains the data of a server that is not listed in %s. If that config file was overwritten, copy it from another machine of the cluster, and add the line of that server if it is missing. To start an empty cluster anyway, move that data away"
              .formatted(
                  self,
                  ignored.stream().map(Path::toString).collect(Collectors.joining(", ")),
                  config.file()));
    }
  }

  /// Renames the leftover directories of servers that do not run on this machine. Renaming is only
  /// a clean-up, and `checkNoDataIsIgnored` works without it, so a failure is just logged.
  static void renameOthers(ServerConfig config, ServerId self) {
    try {
      for (Path directory : directories(config.dataDir())) {
        if (!directory.equals(config.directory(self))
            && !isLocal(config, directory)
            // Servers at different addresses may share `data.dir`. Their logs show that they are
            // not leftovers, so their databases are never opened, which could disturb them.
            && wasAlone(directory)
            // This test briefly locks the directory, so it does not come first.
            && !DataDirectory.isLocked(directory)
            && DirectorySummary.hasData(directory)
            && !isUsed(directory)) {
          log.info(
              "renamed {} to {}: it holds an unused cluster without accounts",
              directory,
              rename(directory));
        }
      }
    } catch (IOException e) {
      log.warn("leftover directories were not renamed: {}", FileOwner.describe(e));
    }
  }

  private static boolean isLocal(ServerConfig config, Path directory) {
    return config.servers().stream()
        .filter(server -> config.directory(server.id()).equals(directory))
        .anyMatch(config::isLocal);
  }

  /// Renames a directory in which no server runs, and returns its new name. Operators may delete
  /// what is named `unused`, so only a certain leftover gets that name. After a crash, the log may
  /// hold accounts that the database lacks.
  public static Path rename(Path directory) throws IOException {
    boolean isLeftover;
    try {
      isLeftover =
          wasAlone(directory)
              && DirectorySummary.inspect(directory)
                  .filter(found -> found.accounts() == 0 && found.applied() == found.logEntries())
                  .isPresent();
    } catch (StoreException e) {
      isLeftover = false;
    }
    Path target = Files.move(directory, newName(directory, isLeftover ? ".unused-" : ".old-"));
    DurableFiles.sync(target.getParent());
    return target;
  }

  /// Moves the database and the log out of a starting server's directory, and returns their new
  /// location. The directory itself stays, because it contains the server's pid file and output.
  static Path moveOut(DataDirectory data) throws IOException {
    Path target = OwnerOnly.createDirectories(newName(data.directory(), ".unused-"));
    DurableFiles.sync(target.getParent());
    // Move the log last. If the server crashes halfway, the next start rebuilds the database from
    // the log and retries the move.
    for (String name :
        List.of(
            DataDirectory.MAIN,
            DataDirectory.MAIN + "-wal",
            DataDirectory.MAIN + "-shm",
            DataDirectory.LOG)) {
      if (Files.exists(data.file(name))) {
        Files.move(data.file(name), target.resolve(name));
        DurableFiles.sync(target);
        data.sync();
      }
    }
    return target;
  }

  private static Path newName(Path directory, String label) {
    return NewDirectories.freeName(directory, label, Instant.now());
  }

  /// Returns the latest membership in the log of `directory`. Returns empty for a leftover, and if
  /// the log cannot be read.
  public static Optional<Membership> latestMembership(Path directory) {
    List<Membership> all = memberships(directory);
    return all.isEmpty() || !isUsed(directory) ? Optional.empty() : Optional.of(all.getLast());
  }

  /// Returns the latest membership in the log of `directory` that shows another server. It does not
  /// open the database, which could disturb a starting server.
  public static Optional<Membership> sharedMembership(Path directory) {
    return memberships(directory).reversed().stream()
        .filter(list -> !isOnly(directory, list))
        .findFirst();
  }

  /// Returns the id of the cluster that `directory` belongs to. It is read from the log's header or
  /// first entry, so it is known even if the database is corrupt.
  public static Optional<String> clusterOf(Path directory) {
    try {
      LogFiles files = LogFiles.inspect(directory, _ -> Optional.empty());
      String id = files.cluster().id();
      List<LogEntry> first = id.isEmpty() ? files.read(1, 1, Long.MAX_VALUE) : List.of();
      return !first.isEmpty()
              && CommandCodec.decode(first.getFirst().command()) instanceof Command.Found found
          ? Optional.of(found.clusterId())
          : Optional.of(id).filter(_ -> !id.isEmpty());
    } catch (IOException | DiskFailedException | UnreadableCommandException e) {
      return Optional.empty();
    }
  }

  /// Returns true if `directory` must not be treated as a leftover: it has accounts, its cluster
  /// has had other members, or it cannot be read.
  public static boolean isUsed(Path directory) {
    try {
      return DirectorySummary.inspect(directory)
          .map(summary -> summary.accounts() > 0 || !wasAlone(directory))
          .orElse(false);
    } catch (StoreException e) {
      return true;
    }
  }

  /// Returns true if the log shows that the server that owns `directory` was always the only member
  /// of its cluster.
  private static boolean wasAlone(Path directory) {
    List<Membership> memberships = memberships(directory);
    return !memberships.isEmpty() && memberships.stream().allMatch(list -> isOnly(directory, list));
  }

  /// Returns true if the log in `directory` shows another member.
  private static boolean hasSharedLog(Path directory) {
    return !memberships(directory).stream().allMatch(list -> isOnly(directory, list));
  }

  /// Returns true if `list` has never had a member other than the owner of `directory`. Counting
  /// members is not enough: the incomplete log of a new member may also list only one member,
  /// namely the server that bootstrapped the cluster.
  private static boolean isOnly(Path directory, Membership list) {
    return list.retired().isEmpty()
        && list.members().stream().allMatch(member -> directory.endsWith("server-" + member.id()));
  }

  /// Returns the memberships in the log of `directory`, or none if it cannot be read. Takes no
  /// lock.
  public static List<Membership> memberships(Path directory) {
    try {
      return LogFiles.inspect(directory, new CommandCodec())
          .storedLog(new Membership(0, List.of()), 0)
          .memberships();
    } catch (IOException | DiskFailedException e) {
      return List.of();
    }
  }
}

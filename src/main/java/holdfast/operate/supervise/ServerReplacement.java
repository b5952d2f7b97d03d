package holdfast.operate.supervise;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.ChatException;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.BackgroundProcess;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import holdfast.operate.OperatorLock;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.log.LogFiles;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.DurableFiles;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Replaces the server `old` with a new one at the same address, for `supervise --replace-after`.
/// The steps can be resumed after a timeout or a crash:
///
/// 1. Create a marker in the old data directory, to tell this removal from an operator's.
/// 2. Ask the cluster, which removes the server and then adds its successor. Members cannot share
///    an address, so retries add at most one successor, and the address identifies it.
/// 3. Write the config file. The successor starts only after that, so no quorum depends on a server
///    that a reboot would leave down.
public record ServerReplacement(ServerConfig config, List<String> sets, Member old) {
  /// Maximum number of IDs tried for a successor. The cluster rejects those of former members.
  private static final int IDS_TRIED_MAX = 8;

  /// Rejects a configuration with which a replacement is unsafe, or would not outlast a restart.
  public static void check(ServerConfig config, List<String> sets) throws ConfigException {
    if (config.survivorTakeover().isPresent()) {
      throw new ConfigException(
          "--replace-after cannot be used with survivor.takeover: the disk of a failed server may hold the only copy of a message. Use `replace` if the disk is lost");
    }
    if (config.local().isPresent()
        || Stream.concat(sets.stream(), System.getenv().keySet().stream())
            .anyMatch(set -> set.strip().matches("server\\..*|HOLDFAST_SERVER_\\d+"))) {
      throw new ConfigException(
          "--replace-after cannot be used with local.server, or with server.N outside the config file: the setting would still name the replaced server. Use `replace` if a disk is lost");
    }
    try {
      // Only a real write detects every obstacle, such as a file that is mounted into a container.
      ServersFile.write(config.file(), ServersFile.read(config.file()));
    } catch (IOException e) {
      throw new ConfigException(
          "--replace-after must be able to write %s and its directory: %s"
              .formatted(config.file(), FileOwner.describe(e)));
    }
  }

  /// Returns the file that holds the successor's number once the replacement of `id` has begun.
  static Path marker(ServerConfig config, ServerId id) {
    return config.directory(id).resolve("successor");
  }

  /// Returns the latest successor of `id`, or `id` itself if it was not replaced. If the marker is
  /// gone with the old disk, returns all servers that may be the successor.
  public static List<ServerId> current(ServerConfig config, ServerId id, boolean mayBeReplaced)
      throws IOException {
    List<ServerId> later =
        config.servers().stream().map(Member::id).filter(one -> one.compareTo(id) >= 0).toList();
    if (later.isEmpty() || later.contains(id)) {
      return List.of(id);
    }
    String text = Files.exists(marker(config, id)) ? Files.readString(marker(config, id)) : "";
    int next = text.matches("\\d{1,4}") ? Integer.parseInt(text) : 0;
    if (next > id.value() && next <= ServerId.MAX) {
      return current(config, new ServerId(next), true);
    }
    return mayBeReplaced ? later : List.of(id);
  }

  /// Performs the remaining steps, and returns the successor. Returns empty if an operator has
  /// removed the server.
  ///
  /// @throws IOException if a new server cannot help now, or if a step fails
  Optional<Member> run() throws ConfigException, IOException, InterruptedException {
    List<Member> members = members();
    Optional<Member> holder = members.stream().filter(old::sameAddress).findFirst();
    if (old.isIn(members)) {
      // A successor that has never run is not a voter.
      if (!holder.orElseThrow().voter() || !hasLostLog()) {
        throw new IOException("only a voter that has lost its log is replaced; see its server.log");
      }
      BackgroundProcess.checkPorts(old);
      check(config, sets);
    } else if (members.stream().anyMatch(one -> one.id().equals(old.id()))) {
      throw new IOException("the cluster knows it at another address; see `status`");
    } else if (holder.isEmpty() && !Files.exists(marker(config, old.id()))) {
      return Optional.empty();
    }
    // A listed successor may not be committed yet, so its request is sent again.
    boolean isAdded = holder.isPresent() && !old.isIn(members);
    Member successor = commit(isAdded ? List.of(holder.get().id()) : unusedIds(members));
    try (OperatorLock _ = OperatorLock.take(config.dataDir())) {
      List<Member> lines = new ArrayList<>(members());
      // Another unfinished replacement is resumed from the line of its old server.
      for (Member other : config.servers()) {
        if (!other.id().equals(old.id()) && Files.exists(marker(config, other.id()))) {
          lines.removeIf(one -> one.id().equals(other.id()) || one.collidesWith(other));
          lines.add(other);
        }
      }
      ServersFile.write(
          config.file(), ServersFile.withServers(ServersFile.read(config.file()), lines));
    }
    return Optional.of(successor);
  }

  /// Returns true if the log is missing, corrupt, or not the one with which the server joined. A
  /// server repairs any other loss by itself.
  private boolean hasLostLog() throws IOException {
    Path directory = config.directory(old.id());
    try {
      var key = Optional.of(LogFiles.inspect(directory, _ -> Optional.empty()).memberKey());
      return LeftoverDirectories.memberships(directory).stream()
              .noneMatch(list -> list.member(old.id()).flatMap(Member::key).equals(key))
          || DirectorySummary.inspect(directory).stream()
              .anyMatch(found -> found.applied() > found.logEntries());
    } catch (NoSuchFileException | DiskFailedException e) {
      return true;
    } catch (StoreException e) {
      return false;
    }
  }

  private List<ServerId> unusedIds(List<Member> members) {
    var known = Stream.concat(members.stream(), config.servers().stream());
    int highest = known.mapToInt(member -> member.id().value()).max().orElseThrow();
    return IntStream.rangeClosed(highest + 1, ServerId.MAX)
        .mapToObj(ServerId::new)
        .filter(id -> !Files.exists(config.directory(id)))
        .limit(IDS_TRIED_MAX)
        .toList();
  }

  /// Requests the replacement. Tries the next of `ids` only if the cluster rejects the id.
  private Member commit(List<ServerId> ids)
      throws ConfigException, IOException, InterruptedException {
    Path marker = marker(config, old.id());
    String why = "no server number is left";
    for (ServerId id : ids) {
      OwnerOnly.createDirectories(marker.getParent());
      DurableFiles.sync(Files.writeString(marker, id.toString()));
      DurableFiles.sync(marker.getParent());
      var next =
          new Member(id, old.host(), old.clientPort(), old.peerPort(), false, Optional.empty());
      MemberChange.Replace change = new MemberChange.Replace(old.id(), next);
      try (OperatorClient client = new OperatorClient(config, _ -> {})) {
        client.ask(
            new ServerAdmin.ReplaceServer(RequestHeader.PLAIN, change), OkPayload.Empty.class);
        return next;
      } catch (ChatException.Rejected e) {
        if (e.code() != ErrorCode.BAD_REQUEST) {
          throw e;
        }
        why = e.getMessage();
        if (!why.contains(MemberRules.FORMER_MEMBER)
            && !why.contains(MemberRules.ALREADY_A_MEMBER)) {
          break;
        }
      }
    }
    if (old.isIn(members())) {
      Files.deleteIfExists(marker);
    }
    throw new IOException(why);
  }

  private List<Member> members() throws IOException, InterruptedException {
    var primary = ClusterStatus.queryCluster(config).requireOwn().primary();
    return primary.orElseThrow(() -> new IOException("there is no primary")).members();
  }
}

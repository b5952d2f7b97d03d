package holdfast.command;

import static holdfast.server.LeftoverDirectories.isUsed;
import static holdfast.server.LeftoverDirectories.memberships;

import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.server.StartException;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.sqlite.StoreException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The data of a cluster that ran only on loopback, found after the config file was given network
/// addresses. Most users try `up` before they set up several machines.
///
/// @param directories the directories to count in and to restore from
/// @param stranded the directories of members that the config file no longer runs on this machine.
///   The cluster would miss these members, and reject empty servers with their numbers
record LoopbackData(ServerConfig config, List<Path> directories, List<Path> stranded) {
  /// Looks for such data in the directory `own`. A single server needs no advice if it stays
  /// single, as with `init`, or was never used.
  static Optional<LoopbackData> find(ServerConfig config, Path own) {
    var stored = isLoopback(config.servers()) ? List.<Membership>of() : memberships(own);
    List<Member> members = stored.isEmpty() ? List.of() : stored.getLast().members();
    if (members.isEmpty()
        || !isLoopback(members)
        || (members.size() == 1 && (config.servers().size() == 1 || !isUsed(own)))) {
      return Optional.empty();
    }
    List<Path> all = directories(config, members);
    List<Path> local = directories(config, LocalAddresses.localServers(config));
    List<Path> stranded = all.stream().filter(one -> !local.contains(one)).toList();
    // If the servers may start, do not disturb the others by opening their databases.
    return Optional.of(new LoopbackData(config, stranded.isEmpty() ? List.of(own) : all, stranded));
  }

  /// Rejects the start of server `id` if directories are stranded. If the servers can just move to
  /// their new addresses, returns a notice.
  static Optional<String> check(ServerConfig config, ServerId id) throws StartException {
    Optional<LoopbackData> found = find(config, config.directory(id));
    if (found.filter(LoopbackData::isStranded).isPresent()) {
      throw new StartException(ExitStatus.REJECTED, "not started: " + found.get().advice());
    }
    return found.map(LoopbackData::advice);
  }

  boolean isStranded() {
    return !stranded.isEmpty();
  }

  private String advice() {
    String keep =
        isStranded()
            ? "start the other machines without data, and here run `restore %s --members file`"
                .formatted(words(directories))
            : "change nothing. Each server keeps its directory; a new server needs `add`";
    Path aside = Path.of(config.dataDir() + ".loopback-" + Instant.now().getEpochSecond());
    return """
    %s holds a cluster whose servers were all on loopback (this machine only), but %s now lists other addresses. It has %s.
    If servers still run at the old addresses, stop them: `down`. Then choose, and start again:
      To keep the accounts and messages: %s
      To set them aside and start empty, rename the directory: `mv %s`\
    """
            .formatted(
                config.dataDir(),
                config.file(),
                content(),
                keep,
                words(List.of(config.dataDir(), aside)))
        + (isStranded()
            ? "\n  If you have already copied each server's directory to its machine, rename only these: "
                + words(stranded)
            : "");
  }

  /// Counts in every directory, because a server that was killed has fallen behind.
  private String content() {
    long accounts = 0;
    long messages = 0;
    try {
      for (Path directory : directories) {
        accounts =
            Math.max(
                accounts,
                DirectorySummary.inspect(directory).map(DirectorySummary::accounts).orElse(0L));
        messages = Math.max(messages, DirectorySummary.messagesAfter(directory, -1).messages());
      }
    } catch (StoreException e) {
      return "data that could not be counted (%s)".formatted(e.getMessage());
    }
    return "%,d account%s and %,d message%s"
        .formatted(accounts, accounts == 1 ? "" : "s", messages, messages == 1 ? "" : "s");
  }

  private static boolean isLoopback(List<Member> members) {
    return members.stream().map(Member::host).allMatch(MemberReader::isLoopback);
  }

  private static List<Path> directories(ServerConfig config, List<Member> members) {
    return members.stream().map(one -> config.directory(one.id())).filter(Files::exists).toList();
  }

  private static String words(List<Path> paths) {
    return String.join(
        " ", paths.stream().map(Path::toString).map(PrintedCommand::quoted).toList());
  }
}

package holdfast.operate;

import holdfast.api.ClientRequest;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.chat.model.EntryId;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.server.LeftoverDirectories;
import holdfast.storage.log.LogFiles;
import holdfast.transport.tls.ServerTrust;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// What the servers that a join line names say about it. A restore keeps the secret, and cluster
/// ids are random, so only a running server can tell whether a line is current. No primary is
/// needed.
///
/// @param index an [IndexToken] of the running cluster, or empty if none was found
/// @param term the highest term of that cluster
/// @param objection why the line is outdated
/// @param isFinal whether waiting for more servers is pointless
public record LineCheck(
    Optional<String> index, long term, Optional<String> objection, boolean isFinal) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Comparator<ClusterStatus.Response> BY_TERM =
      Comparator.comparingLong(one -> one.status().term());

  /// Asks the servers once. The highest term decides, because a restore raises the term, and
  /// servers of the replaced cluster may still run. Within a term, the longest log knows the
  /// members best.
  ///
  /// @param config the configuration in the line
  /// @param own the server that the line is for
  /// @param cluster the cluster id in the line
  public static LineCheck of(ServerConfig config, Member own, Optional<String> cluster)
      throws InterruptedException {
    ClusterStatus status = ClusterStatus.queryAll(config, TIMEOUT);
    Stream<Member> silent = config.servers().stream().filter(one -> status.of(one).isEmpty());
    boolean isComplete =
        status.primary().isPresent()
            || silent.allMatch(one -> one.equals(own) || status.mismatched().contains(one.id()));
    Optional<ClusterStatus.Response> newest =
        status.responses().stream()
            .filter(one -> one.own().filter(row -> row.appliedIndex() > 0).isPresent())
            .max(BY_TERM.thenComparingLong(one -> one.own().orElseThrow().lastIndex()));
    Optional<String> index = newest.flatMap(one -> index(config, config.dialed(one.member())));
    long term = newest.map(one -> one.status().term()).orElse(0L);
    String objection;
    if (index.isEmpty()) {
      if (newest.isPresent() || status.mismatched().stream().allMatch(own.id()::equals)) {
        return new LineCheck(index, term, Optional.empty(), false);
      }
      objection = "its servers have another secret";
    } else if (cluster.filter(id -> IndexToken.idIn(id, index.get()).isEmpty()).isPresent()) {
      objection =
          "server %s runs another cluster. If that is the one from before a restore, stop it, start the restored server, and try again"
              .formatted(newest.get().member().id());
    } else if (!own.isIn(newest.get().members())) {
      objection = "server %s has been removed, replaced or moved".formatted(own.id());
    } else {
      return new LineCheck(index, term, Optional.empty(), true);
    }
    return new LineCheck(index, term, Optional.of(objection), isComplete);
  }

  private static Optional<String> index(ServerConfig config, Member at) {
    ServerTrust trust = OperatorClient.trust(config);
    try (DirectClient link = DirectClient.open(at.host(), at.clientPort(), trust, TIMEOUT)) {
      ClientRequest ping = new ClientRequest.Ping(RequestHeader.PLAIN);
      return link.ask(ping, OkPayload.Pong.class, TIMEOUT).index();
    } catch (IOException | ChatException e) {
      return Optional.empty();
    }
  }

  /// Returns true if a restore gave `directory` a later timeline than the running cluster has. That
  /// cluster is then the replaced one, unless an older backup has been restored since on a machine
  /// without data.
  public boolean precedes(Path directory) throws IOException {
    long stored = LogFiles.inspect(directory, _ -> Optional.empty()).hardState().term();
    long timeline = EntryId.timelineOfTerm(stored);
    return timeline % (1 << EntryId.CREATOR_BITS) == 0 && timeline > EntryId.timelineOfTerm(term);
  }

  /// Returns true if `directory` belongs to the running cluster.
  public boolean owns(Path directory) {
    Optional<String> cluster = LeftoverDirectories.clusterOf(directory);
    return index.flatMap(token -> cluster.flatMap(id -> IndexToken.idIn(id, token))).isPresent();
  }
}

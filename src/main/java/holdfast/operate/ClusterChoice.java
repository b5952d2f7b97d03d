package holdfast.operate;

import holdfast.client.HostPort;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus.Response;
import holdfast.replication.log.Member;
import holdfast.server.LeftoverDirectories;
import holdfast.server.RetirementMarker;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The cluster that a command uses. Several can answer, because a restore keeps the secret, and
/// config files may list former members. Only cluster ids decide: a restore raises the term, so a
/// higher term proves nothing. A missing id conflicts with nothing.
///
/// @param id the chosen cluster's id, if known
/// @param others the responses of all other clusters
/// @param conflict why the chosen cluster is not known to be this machine's, or cannot be judged.
///   It may then be read, but not changed
public record ClusterChoice(Optional<String> id, List<Response> others, Optional<String> conflict) {
  /// Accepts the responses of all clusters.
  static final ClusterChoice ANY = new ClusterChoice(Optional.empty(), List.of(), Optional.empty());

  /// The documentation section that messages refer to.
  public static final String SECTION = "\"Two clusters\" in REFERENCE.md";

  /// The releases from which an upgrade is not rolling.
  private static final Pattern UNSUPPORTED_RELEASE = Pattern.compile("1\\.[0-4]\\.\\d+");

  public ClusterChoice {
    others = List.copyOf(others);
  }

  /// Chooses this machine's cluster. If that is unknown or silent, chooses the one with the most
  /// reliable response.
  static ClusterChoice of(ServerConfig config, List<Response> responses) {
    Optional<String> unsupported = unsupportedRelease(responses);
    if (unsupported.isPresent()) {
      return new ClusterChoice(Optional.empty(), List.of(), unsupported);
    }
    List<String> own = ownIds(config, responses);
    List<Response> identified =
        responses.stream().filter(one -> one.cluster().isPresent()).toList();
    Optional<String> mine = own.stream().findFirst().filter(_ -> own.size() == 1);
    List<Response> others = foreign(responses, mine);
    if (identified.isEmpty() || (mine.isPresent() && others.size() < responses.size())) {
      return new ClusterChoice(mine, others, Optional.empty());
    }
    Optional<String> shown = ClusterStatus.view(identified).flatMap(Response::cluster);
    List<Response> rest = foreign(responses, shown);
    if (own.isEmpty() && rest.isEmpty()) {
      return new ClusterChoice(shown, rest, Optional.empty());
    }
    String conflict =
        mine.isPresent()
            ? "this machine belongs to %s, which does not answer, but %s. %s. See %s"
                .formatted(
                    PeerIdentity.nameOf(mine.get()),
                    describe(responses),
                    nextStep(config, responses),
                    SECTION)
            : "%s, and this machine has the data of %s. Use a machine that has a server of only one cluster, or see %s"
                .formatted(
                    describe(responses),
                    own.isEmpty()
                        ? "no cluster"
                        : own.stream()
                            .map(PeerIdentity::nameOf)
                            .collect(Collectors.joining(" and ")),
                    SECTION);
    return new ClusterChoice(shown, rest, Optional.of(conflict));
  }

  /// Says what to do with this machine's stopped servers while only other clusters respond.
  private static String nextStep(ServerConfig config, List<Response> responses) {
    if (hasMarker(config, responses, RetirementMarker::isRetired)) {
      return "A restore has retired this machine's servers: run the join line that it printed, or `restore --revive` to keep the old cluster";
    }
    return hasMarker(config, responses, RetirementMarker::isRevived)
        ? "This machine's servers were revived: stop the restored cluster before you start them, or users will write to both"
        : "If that one was restored to succeed it, keep this machine's servers stopped until they have run `join`; otherwise start them";
  }

  /// Tests `marker` on each data directory of this machine, and the id of each responding cluster.
  private static boolean hasMarker(
      ServerConfig config, List<Response> responses, BiPredicate<Path, String> marker) {
    List<String> ids = reportedIds(responses.stream());
    return LocalAddresses.localServers(config).stream()
        .map(one -> config.directory(one.id()))
        .anyMatch(directory -> ids.stream().anyMatch(id -> marker.test(directory, id)));
  }

  /// Says what to do if a running server is too old. The absence of a condition then proves
  /// nothing, so no step that depends on it may be advised or taken.
  private static Optional<String> unsupportedRelease(List<Response> responses) {
    return responses.stream()
        .flatMap(one -> one.status().servers().stream())
        .filter(row -> row.up() && UNSUPPORTED_RELEASE.matcher(row.version()).matches())
        .findFirst()
        .map(row ->
            "server %s runs Holdfast %s, which is too old for a rolling upgrade: %s"
                .formatted(row.serverId(), row.version(), PeerIdentity.FULL_UPGRADE));
  }

  /// Returns the ids that this machine's servers report, or else those in their data. An address
  /// alone counts last, because on loopback it is also that of other installations' servers.
  private static List<String> ownIds(ServerConfig config, List<Response> responses) {
    List<Response> local = responses.stream().filter(one -> config.isLocal(one.member())).toList();
    List<String> ids = reportedIds(local.stream().filter(one -> runsHere(config, one.member())));
    if (ids.isEmpty()) {
      ids =
          LocalAddresses.localServers(config).stream()
              .flatMap(one -> LeftoverDirectories.clusterOf(config.directory(one.id())).stream())
              .distinct()
              .toList();
    }
    return ids.isEmpty() ? reportedIds(local.stream()) : ids;
  }

  /// Returns one id per cluster.
  private static List<String> reportedIds(Stream<Response> responses) {
    return responses.flatMap(one -> one.cluster().stream()).distinct().toList();
  }

  static boolean runsHere(ServerConfig config, Member server) {
    try {
      return DataDirectory.isLocked(config.directory(server.id()));
    } catch (IOException e) {
      // The directory belongs to another user.
      return false;
    }
  }

  private static List<Response> foreign(List<Response> responses, Optional<String> id) {
    return responses.stream().filter(one -> differ(one.cluster(), id)).toList();
  }

  /// Returns whether both ids are known, and differ.
  static boolean differ(Optional<String> one, Optional<String> other) {
    return one.isPresent() && other.isPresent() && !one.equals(other);
  }

  /// Says which clusters answer where, such as `cluster ab12cd34 answers at 10.0.0.1:8091`.
  public static String describe(List<Response> responses) {
    return reportedIds(responses.stream()).stream()
        .map(id ->
            responses.stream()
                .filter(one -> one.cluster().filter(id::equals).isPresent())
                .map(one -> new HostPort(one.member().host(), one.member().clientPort()).toString())
                .collect(Collectors.joining(", ", PeerIdentity.nameOf(id) + " answers at ", "")))
        .collect(Collectors.joining("; "));
  }
}

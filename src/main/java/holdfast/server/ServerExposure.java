package holdfast.server;

import holdfast.chat.Command;
import holdfast.config.MemberReader;
import holdfast.config.OidcConfig;
import holdfast.config.ServerConfig;
import holdfast.node.status.Exposure;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.net.URI;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Derives a server's [Exposure] at startup.
final class ServerExposure {
  private ServerExposure() {}

  /// @param commandVersion that of the server's database, or 0 if it is unknown
  /// @param stored the memberships in its log, which still have the addresses of the last run
  /// @param firstAccountTime when the oldest account was created; read only during an upgrade
  /// @param lastWriteTime the cluster time of its database
  static Exposure of(
      ServerConfig config,
      ServerId self,
      int commandVersion,
      List<Membership> stored,
      LongSupplier firstAccountTime,
      long lastWriteTime) {
    boolean hasProxy =
        Stream.concat(config.web().url().stream(), config.web().urlOf(self).stream())
            .anyMatch(url -> !isLoopback(url));
    boolean isOnNetwork =
        hasProxy
            || config.web().isOpen()
            || !config.servers().stream().map(Member::host).allMatch(MemberReader::isLoopback);
    // A new cluster never has these versions, and a restored one has stored whether it is public.
    // This release writes no marker before the version is raised, so a marker is from the earlier
    // one.
    boolean isUpgrade =
        commandVersion == Command.VERSION_1_3 || commandVersion == Command.VERSION_1_5;
    boolean wasOnNetwork =
        isUpgrade
            && isOnNetwork
            && (InUseMarker.isWrittenBetween(config, firstAccountTime.getAsLong(), lastWriteTime)
                || (!stored.isEmpty()
                    && stored.getLast().members().stream()
                        .map(Member::host)
                        .noneMatch(MemberReader::isLoopback)));
    return new Exposure(isOnNetwork, hasProxy, wasOnNetwork);
  }

  private static boolean isLoopback(String url) {
    try {
      URI uri = URI.create(url);
      return uri.getHost() != null && OidcConfig.isLoopback(uri);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}

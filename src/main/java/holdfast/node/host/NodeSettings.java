package holdfast.node.host;

import holdfast.chat.model.ChatLimits;
import holdfast.config.ServerConfig;
import holdfast.replication.PrimaryPreference;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import java.time.Duration;
import java.util.Optional;

/// The settings of a node.
///
/// @param configured the members to use until the log contains a membership
/// @param tickNanos duration of one tick of the core
/// @param logKeepBytes the value of `log.keep`
/// @param survivorTakeover the value of `survivor.takeover`
/// @param requestTimeout how long a write may be pending before it fails
/// @param clockSkewMax the clock skew above which STATUS warns
/// @param preference the value of `primary.preference`
/// @param commandVersion the newest command version that this server can read
/// @param oldData describes older data next to this server's directory (`DirectoryContent`)
/// @param isSecretComment see `ClusterSecret.isComment`
public record NodeSettings(
    ServerId self,
    Membership configured,
    ReplicaSettings core,
    long tickNanos,
    ChatLimits limits,
    long logKeepBytes,
    Optional<Duration> survivorTakeover,
    Duration requestTimeout,
    Duration clockSkewMax,
    PrimaryPreference preference,
    String version,
    int commandVersion,
    Optional<String> oldData,
    boolean isSecretComment) {
  private static final Duration CLOCK_SKEW_MAX = Duration.ofSeconds(10);
  private static final long TICK_NANOS = 10_000_000;

  /// Returns the settings of server `self` according to `config`.
  public static NodeSettings of(
      ServerConfig config,
      ServerId self,
      Membership configured,
      ChatLimits limits,
      String version,
      Optional<String> oldData,
      boolean isSecretComment) {
    return new NodeSettings(
        self,
        configured,
        core(config),
        TICK_NANOS,
        limits,
        config.logKeepBytes(),
        config.survivorTakeover(),
        config.requestTimeout(),
        CLOCK_SKEW_MAX,
        config.primaryPreference(),
        version,
        CommandCodec.VERSION,
        oldData,
        isSecretComment);
  }

  private static ReplicaSettings core(ServerConfig config) {
    return ReplicaSettings.withTimers(
        ticks(config.electionTimeoutMin()),
        ticks(config.electionTimeoutMax()),
        ticks(ServerConfig.HEARTBEAT),
        config.survivorTakeover().map(NodeSettings::ticks).orElse(0));
  }

  private static int ticks(Duration duration) {
    return (int) Math.max(1, duration.toNanos() / TICK_NANOS);
  }
}

package holdfast.server;

import holdfast.node.status.ClusterViews;
import holdfast.replication.log.Member;
import holdfast.storage.SqliteStore;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.restore.Predecessors;
import holdfast.wire.peer.DirectoryContent;
import holdfast.wire.peer.PeerIdentity;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Supplies the identity that this server presents to other servers. Thread-safe; never blocks.
final class LocalIdentity implements Supplier<PeerIdentity> {
  private static final int BOOT_ID_BYTES = 8;

  private final PeerIdentity.Address address;
  private final String memberKey;
  private final boolean databaseLost;
  private final List<String> replaces;
  private final String bootId;
  private final Optional<String> oldData;
  private final ClusterViews views;
  private final CachedAccountCount accounts;

  /// @param oldData describes quarantined data or an unfinished restore next to this server's
  ///   directory, if there is any (see `DirectoryContent`)
  LocalIdentity(Member own, SqliteStore store, Optional<String> oldData, ClusterViews views) {
    this.address = addressOf(own);
    this.memberKey = store.memberKey();
    this.databaseLost = !store.hasState();
    this.replaces =
        Predecessors.ofPreference(store.chat().preference(0, Predecessors.PREFERENCE)).ids();
    this.bootId = newBootId();
    this.oldData = oldData;
    this.views = views;
    this.accounts = new CachedAccountCount(store.reads()::accounts);
  }

  private static PeerIdentity.Address addressOf(Member own) {
    return new PeerIdentity.Address(own.host(), own.clientPort(), own.peerPort());
  }

  static String newBootId() {
    byte[] bytes = new byte[BOOT_ID_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /// Returns the identity of a server that is not running yet.
  static PeerIdentity stored(Member own, DirectorySummary summary, String bootId) {
    return new PeerIdentity(
            Optional.of(summary.clusterId()),
            summary.memberKey(),
            bootId,
            PeerIdentity.ALL_COMMANDS,
            new DirectoryContent(
                summary.logEntries(),
                summary.accounts(),
                Optional.empty(),
                false,
                summary.replaces().ids()))
        .at(Optional.of(addressOf(own)));
  }

  @Override
  public PeerIdentity get() {
    return new PeerIdentity(
            views.current().clusterId(),
            memberKey,
            bootId,
            views.commandVersions(),
            new DirectoryContent(
                views.lastIndex(),
                accounts.last(),
                oldData,
                databaseLost,
                replaces,
                views.committed()))
        .at(Optional.of(address));
  }
}

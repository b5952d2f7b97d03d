package holdfast.node.members;

import holdfast.node.host.Host;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.Store;
import holdfast.wire.CommandCodec;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;

/// Creates the first entry of a cluster, which lists the configured members and their keys.
public final class BootstrapEntry {
  private static final int TOKEN_KEY_BYTES = 32;

  private final ServerId self;
  private final Store store;
  private final Host host;
  private final Map<ServerId, String> peerKeys;
  private final ToIntFunction<Membership> commonVersion;

  /// @param peerKeys the member keys that the other servers presented in their handshakes
  /// @param commonVersion returns the newest command version that all members can read
  public BootstrapEntry(
      ServerId self,
      Store store,
      Host host,
      Map<ServerId, String> peerKeys,
      ToIntFunction<Membership> commonVersion) {
    this.self = self;
    this.store = store;
    this.host = host;
    this.peerKeys = peerKeys;
    this.commonVersion = commonVersion;
  }

  /// Returns the bootstrap command. It contains a new cluster id and token key, unless the cluster
  /// is bootstrapped from existing state that already has them.
  public byte[] command(Membership configured, long time) {
    Membership initial =
        new Membership(
            0, configured.members().stream().map(this::withKey).toList(), configured.retired());
    int version = commonVersion.applyAsInt(initial);
    if (store.clusterId().isPresent()) {
      return CommandCodec.members(time, initial, false, version);
    }
    String clusterId = host.newClusterId();
    byte[] tokenKey = new byte[TOKEN_KEY_BYTES];
    host.secrets().nextBytes(tokenKey);
    return CommandCodec.bootstrap(time, clusterId, tokenKey, initial.members(), version);
  }

  private Member withKey(Member member) {
    if (member.id().equals(self)) {
      return member.withKey(store.memberKey());
    }
    return Optional.ofNullable(peerKeys.get(member.id())).map(member::withKey).orElse(member);
  }
}

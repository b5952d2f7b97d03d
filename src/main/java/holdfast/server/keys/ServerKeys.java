package holdfast.server.keys;

import holdfast.config.ClusterSecret;
import holdfast.config.OperatorKey;
import holdfast.replication.log.ServerId;
import holdfast.service.ServiceKeys;
import holdfast.transport.PeerLinks;
import holdfast.transport.PeerLinks.PeerKeys;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.ServerCertificates;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// This server's keys, derived from the cluster's secret and salt. Thread-safe.
///
/// The cluster's salt is part of the replicated state. Until this server has that state, it uses
/// its own random salt and sends it to every peer that connects, so two servers need not agree on a
/// salt in advance. The server that bootstraps the cluster makes its own salt the cluster's salt.
/// By then, the other servers have connected to that server, so they have already derived the keys
/// for that salt.
public final class ServerKeys implements ServiceKeys {
  /// Maximum bytes queued for one peer before its link is closed. This limit is larger than the
  /// replication core's send window, so that a slow backup is throttled by the window before its
  /// link would be closed.
  private static final long PEER_QUEUE_BYTES_MAX = 48L << 20;

  /// Maximum length of a frame between servers, excluding the newline.
  private static final int PEER_FRAME_BYTES_MAX = 4 << 20;

  private final ClusterSecret secret;
  private final String clusterName;
  private final Supplier<Optional<String>> clusterSalt;
  private final KeySalt own;

  /// @param own the salt to use until this server has a cluster
  /// @param clusterSalt supplies the cluster's salt once this server has the bootstrap entry
  public ServerKeys(
      ClusterSecret secret,
      String clusterName,
      KeySalt own,
      Supplier<Optional<String>> clusterSalt) {
    this.secret = secret;
    this.clusterName = clusterName;
    this.own = own;
    this.clusterSalt = clusterSalt;
  }

  KeySalt salt() {
    return clusterSalt.get().map(KeySalt::ofCluster).orElse(own);
  }

  @Override
  public byte[] key(ClusterSecret.Use use) {
    return secret.key(use, salt().text());
  }

  @Override
  public List<byte[]> keys(ClusterSecret.Use use) {
    return keys(use, salt());
  }

  private List<byte[]> keys(ClusterSecret.Use use, KeySalt salt) {
    return secret.valid().stream().map(each -> each.key(use, salt.text())).toList();
  }

  /// Returns the CA that currently issues this server's certificates. While the secret is being
  /// rotated, this CA is cross-signed by the CA of the previous secret.
  public ClusterAuthority authority() {
    List<ClusterAuthority> all = authorities(salt());
    return all.size() == 1 ? all.getFirst() : all.getFirst().replacing(all.getLast());
  }

  private List<ClusterAuthority> authorities(KeySalt salt) {
    return keys(ClusterSecret.Use.AUTHORITY, salt).stream()
        .map(key -> ClusterAuthority.of(clusterName, salt, key))
        .toList();
  }

  @Override
  public List<OperatorKey> forOperators() {
    String salt = salt().text();
    return secret.valid().stream().map(each -> new OperatorKey(each, salt)).toList();
  }

  PeerKeys forPeers() {
    return new PeerKeys(
        this::salt,
        salt -> keys(ClusterSecret.Use.PEERS, salt),
        salt -> authorities(salt).stream().map(ClusterAuthority::fingerprint).toList());
  }

  /// Returns the settings for the links that server `self` opens with these keys.
  ///
  /// @param certificates empty if links are not encrypted
  public PeerLinks.Settings linkSettings(ServerId self, Optional<ServerCertificates> certificates) {
    return PeerLinks.Settings.of(
        self.value(),
        forPeers(),
        clusterName,
        new PeerEncryption(certificates),
        PEER_FRAME_BYTES_MAX,
        PEER_QUEUE_BYTES_MAX);
  }
}

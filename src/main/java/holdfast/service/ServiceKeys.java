package holdfast.service;

import holdfast.config.ClusterSecret;
import holdfast.config.OperatorKey;
import java.util.List;

/// The keys that the services need, derived from the cluster's secret. They change when the cluster
/// is founded, so they are asked for at each use.
public interface ServiceKeys {
  /// The key for `use` of the newest secret.
  byte[] key(ClusterSecret.Use use);

  /// One key for each valid secret, the newest first.
  List<byte[]> keys(ClusterSecret.Use use);

  /// The keys with which operators prove that they know a valid secret, the newest first.
  List<OperatorKey> forOperators();
}

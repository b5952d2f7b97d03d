package holdfast.service;

import holdfast.config.ClusterSecret;
import holdfast.config.OperatorKey;
import java.util.List;

/// The keys that the services need, derived from the cluster secret. They change when the cluster
/// is bootstrapped, so callers must not cache them.
public interface ServiceKeys {
  /// Returns the key for `use`, derived from the newest secret.
  byte[] key(ClusterSecret.Use use);

  /// Returns one key for each valid secret, newest first.
  List<byte[]> keys(ClusterSecret.Use use);

  /// Returns the keys with which operators prove that they know a valid secret, newest first.
  List<OperatorKey> forOperators();
}

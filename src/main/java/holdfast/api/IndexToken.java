package holdfast.api;

import java.util.Optional;

/// The `index` of a write as clients see it: opaque text that stands for the cluster and the
/// command's id.
public final class IndexToken {
  private static final char KIND = 'i';

  private IndexToken() {}

  public static String text(String clusterId, long id) {
    return ClusterToken.text(KIND, clusterId, id);
  }

  /// The id that `text` was made of. Empty if the token is of another cluster than `clusterId`, or
  /// no token.
  public static Optional<Long> idIn(String clusterId, String text) {
    return ClusterToken.read(KIND, text, 1)
        .filter(token -> token.belongsTo(clusterId))
        .map(token -> token.numbers().getFirst());
  }

  /// The id that `text` was made of, whatever the cluster.
  static Optional<Long> id(String text) {
    return ClusterToken.read(KIND, text, 1).map(token -> token.numbers().getFirst());
  }

  /// Checks that a server may have given out `text`.
  ///
  /// @throws InvalidRequestException if not
  public static void check(String field, String text) {
    if (ClusterToken.read(KIND, text, 1).isEmpty()) {
      throw new InvalidRequestException("`" + field + "` is not an index that a server gave out");
    }
  }
}

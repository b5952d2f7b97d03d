package holdfast.api;

import java.util.Optional;

/// The `index` field in the response to a write: an opaque token that encodes the cluster and the
/// command's id.
public final class IndexToken {
  private static final char KIND = 'i';

  private IndexToken() {}

  public static String text(String clusterId, long id) {
    return ClusterToken.text(KIND, clusterId, id);
  }

  /// Returns the command id that `text` encodes, or empty if the token is malformed or belongs to
  /// another cluster.
  public static Optional<Long> idIn(String clusterId, String text) {
    return ClusterToken.read(KIND, text, 1)
        .filter(token -> token.belongsTo(clusterId))
        .map(token -> token.numbers().getFirst());
  }

  /// Returns the command id that `text` encodes, without checking the cluster.
  static Optional<Long> id(String text) {
    return ClusterToken.read(KIND, text, 1).map(token -> token.numbers().getFirst());
  }

  /// Returns the later one of two tokens of the same cluster.
  public static String later(String one, String other) {
    return id(one).orElse(0L) > id(other).orElse(0L) ? one : other;
  }

  /// Returns the tag of the cluster that issued `text`, or empty if the token is malformed.
  public static Optional<String> clusterTag(String text) {
    return ClusterToken.read(KIND, text, 1).map(ClusterToken::tag);
  }

  /// Checks the syntax of a token.
  ///
  /// @throws InvalidRequestException if it is malformed
  public static void check(String field, String text) {
    if (ClusterToken.read(KIND, text, 1).isEmpty()) {
      throw new InvalidRequestException(
          "`" + field + "` is invalid: use an index that a server returned");
    }
  }
}

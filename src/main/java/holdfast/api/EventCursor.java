package holdfast.api;

import java.util.Optional;

/// A position in the event stream. Clients see it as an opaque token that is valid on every server.
/// It encodes the cluster, a command's id, and the index of the event within that command.
public final class EventCursor {
  private static final char KIND = 'c';

  private EventCursor() {}

  /// The position after event number `part` of the command `id`. Id 0 precedes all events.
  ///
  /// @param id the packed timeline and log index, at least 0
  /// @param part the event's index within the command, from 0
  public record Position(long id, int part) implements Comparable<Position> {
    @Override
    public int compareTo(Position other) {
      int byId = Long.compare(id, other.id);
      return byId != 0 ? byId : Integer.compare(part, other.part);
    }
  }

  public static String text(String clusterId, long id, int part) {
    return ClusterToken.text(KIND, clusterId, id, part);
  }

  /// Returns the position that `text` encodes, or empty if the cursor is malformed or belongs to
  /// another cluster. In that case the client cannot resume, and must reload.
  public static Optional<Position> positionIn(String clusterId, String text) {
    return read(text).filter(token -> token.belongsTo(clusterId)).map(_ -> position(text));
  }

  /// Returns whether `cursor` is after `other`. Both must belong to the same cluster.
  public static boolean isAfter(String cursor, String other) {
    return position(cursor).compareTo(position(other)) > 0;
  }

  /// Returns whether the event at `cursor` was caused by a given write. `index` is the token from
  /// the response to that write.
  public static boolean isCausedBy(String cursor, String index) {
    Optional<Long> command = read(cursor).map(token -> token.numbers().getFirst());
    return command.isPresent() && command.equals(IndexToken.id(index));
  }

  private static Position position(String text) {
    return read(text)
        .map(token -> new Position(token.numbers().get(0), token.numbers().get(1).intValue()))
        .orElse(new Position(0, 0));
  }

  /// Returns the tag of the cluster that issued `text`, or empty if the cursor is malformed.
  public static Optional<String> clusterTag(String text) {
    return read(text).map(ClusterToken::tag);
  }

  /// Returns whether `text` has the syntax of a cursor.
  public static boolean isValid(String text) {
    return read(text).isPresent();
  }

  /// Checks the syntax of a cursor.
  ///
  /// @throws InvalidRequestException if it is malformed
  public static void check(String text) {
    if (!isValid(text)) {
      throw new InvalidRequestException("`cursor` is invalid: use a cursor that a server returned");
    }
  }

  private static Optional<ClusterToken> read(String text) {
    return ClusterToken.read(KIND, text, 2)
        .filter(token -> token.numbers().get(1) <= Integer.MAX_VALUE);
  }
}

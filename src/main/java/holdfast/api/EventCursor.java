package holdfast.api;

import java.util.Optional;

/// A place in the stream of events, as clients see it: opaque text, the same on every server.
/// Stands for the cluster, a command's id, and the number of the event among that command's events.
public final class EventCursor {
  private static final char KIND = 'c';

  private EventCursor() {}

  /// After the event `part` of the command `id`; id 0 is the beginning of time.
  ///
  /// @param id packed timeline and log index, at least 0
  /// @param part from 0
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

  /// The position that `text` was made of. Empty if the cursor is of another cluster than
  /// `clusterId`, or no cursor: the client cannot resume and must reload.
  public static Optional<Position> positionIn(String clusterId, String text) {
    return read(text).filter(token -> token.belongsTo(clusterId)).map(_ -> position(text));
  }

  /// Whether the event of `cursor` comes after that of `other`, of the same cluster.
  public static boolean isAfter(String cursor, String other) {
    return position(cursor).compareTo(position(other)) > 0;
  }

  /// Whether the event of `cursor` was caused by the write with this `index`.
  public static boolean isCausedBy(String cursor, String index) {
    Optional<Long> command = read(cursor).map(token -> token.numbers().getFirst());
    return command.isPresent() && command.equals(IndexToken.id(index));
  }

  private static Position position(String text) {
    return read(text)
        .map(token -> new Position(token.numbers().get(0), token.numbers().get(1).intValue()))
        .orElse(new Position(0, 0));
  }

  /// Checks that a server may have given out `text`.
  ///
  /// @throws InvalidRequestException if not
  public static void check(String text) {
    if (read(text).isEmpty()) {
      throw new InvalidRequestException("`cursor` is not one that a server gave out");
    }
  }

  private static Optional<ClusterToken> read(String text) {
    return ClusterToken.read(KIND, text, 2)
        .filter(token -> token.numbers().get(1) <= Integer.MAX_VALUE);
  }
}

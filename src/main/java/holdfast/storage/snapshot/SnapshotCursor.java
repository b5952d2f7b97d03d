package holdfast.storage.snapshot;

import holdfast.chat.model.EntryId;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongFunction;

/// How far a copy of the state has got. The receiver stores it as text, which only senders read.
///
/// Rows are sent in the order of the commands that made them. Their ids ascend in log order, so one
/// id says what has arrived.
///
/// @param sender the member key of the server that sent the last part
/// @param term its term then
/// @param schema the version of the copy's tables; a sender with another version starts over
/// @param begunId the sender's last applied command when the copy began: the copy has every change
///   of a message up to it
/// @param id the copy has the rows of all commands up to this one
/// @param readIndex the applied index at which the last part was read
/// @param digest the running digest at `readIndex`, hex
/// @param withLog whether the copy includes log entries
/// @param chunk how much of the sender's `SnapshotTail` has arrived
public record SnapshotCursor(
    String sender,
    long term,
    int schema,
    long begunId,
    long id,
    long readIndex,
    String digest,
    boolean withLog,
    int chunk) {
  /// Before the first part.
  public static final SnapshotCursor START = new SnapshotCursor("", 0, 0, 0, 0, 0, "", false, 0);

  private static final int FIELDS = 9;

  /// Reads a cursor. Text that is none counts as the beginning.
  public static SnapshotCursor parse(String text) {
    String[] fields = text.split(" ", -1);
    try {
      return fields.length == FIELDS
          ? new SnapshotCursor(
              fields[0],
              Long.parseLong(fields[1]),
              Integer.parseInt(fields[2]),
              Long.parseLong(fields[3]),
              Long.parseLong(fields[4]),
              Long.parseLong(fields[5]),
              fields[6],
              Boolean.parseBoolean(fields[7]),
              Integer.parseInt(fields[8]))
          : START;
    } catch (NumberFormatException e) {
      return START;
    }
  }

  SnapshotCursor atId(long newId) {
    return new SnapshotCursor(
        sender, term, schema, begunId, newId, readIndex, digest, withLog, chunk);
  }

  SnapshotCursor atChunk(int newChunk) {
    return new SnapshotCursor(
        sender, term, schema, begunId, id, readIndex, digest, withLog, newChunk);
  }

  @Override
  public String toString() {
    return "%s %d %d %d %d %d %s %s %d"
        .formatted(sender, term, schema, begunId, id, readIndex, digest, withLog, chunk);
  }

  /// Whether a primary can continue the copy: it sent the last part itself, or had the same running
  /// digest at that index. A copy with rows of another history, or of a server whose tables differ,
  /// begins anew (DESIGN, rule 19).
  ///
  /// @param self the primary's member key
  public boolean canBeContinuedBy(
      String self, long inTerm, LongFunction<Optional<byte[]>> digestAt) {
    return (sender.equals(self) && term == inTerm)
        || digestAt.apply(readIndex).map(HexFormat.of()::formatHex).equals(Optional.of(digest));
  }

  /// Whether a primary in this term will have applied everything that the copy has, although it has
  /// not yet. In another timeline it may never.
  public boolean isAheadOf(long appliedIndex, long inTerm) {
    return readIndex > appliedIndex
        && EntryId.timelineOfTerm(term) == EntryId.timelineOfTerm(inTerm);
  }
}

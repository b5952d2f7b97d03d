package holdfast.storage.snapshot;

import holdfast.chat.model.EntryId;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongFunction;

/// The progress of a snapshot transfer. The receiver stores the cursor as opaque text; only senders
/// parse it.
///
/// Rows are sent in the order of the commands that created them. Command ids ascend in log order,
/// so a single id describes what has arrived.
///
/// @param sender the member key of the server that sent the last part
/// @param term the sender's term at that time
/// @param schema the schema version of the copy; a sender with a different schema version starts
///   over
/// @param begunId the id of the sender's last applied command when the copy began. The copy already
///   reflects all message changes up to that command, so only later changes cause a message to be
///   sent again
/// @param id the copy contains the rows of all commands up to this id
/// @param readIndex the applied index at which the last part was read
/// @param digest the running digest at `readIndex`, in hex
/// @param withLog whether the copy includes log entries
/// @param chunk identifies the last `SnapshotTail` chunk received, or 0 outside the tail
/// @param cleared the copy has no row up to this id that was cleared; see `ClearedPrefix`
public record SnapshotCursor(
    String sender,
    long term,
    int schema,
    long begunId,
    long id,
    long readIndex,
    String digest,
    boolean withLog,
    int chunk,
    long cleared) {
  /// The cursor before the first part.
  public static final SnapshotCursor START = new SnapshotCursor("", 0, 0, 0, 0, 0, "", false, 0, 0);

  /// The number of fields without `cleared`. That one is left out while it is 0, so that servers of
  /// different releases can resume each other's transfers.
  private static final int FIELDS = 9;

  /// Parses a cursor. Returns `START` if the text is not a valid cursor.
  public static SnapshotCursor parse(String text) {
    String[] fields = text.split(" ", -1);
    try {
      return fields.length == FIELDS || fields.length == FIELDS + 1
          ? new SnapshotCursor(
              fields[0],
              Long.parseLong(fields[1]),
              Integer.parseInt(fields[2]),
              Long.parseLong(fields[3]),
              Long.parseLong(fields[4]),
              Long.parseLong(fields[5]),
              fields[6],
              Boolean.parseBoolean(fields[7]),
              Integer.parseInt(fields[8]),
              fields.length > FIELDS ? Long.parseLong(fields[FIELDS]) : 0)
          : START;
    } catch (NumberFormatException e) {
      return START;
    }
  }

  SnapshotCursor atId(long newId) {
    return new SnapshotCursor(
        sender, term, schema, begunId, newId, readIndex, digest, withLog, chunk, cleared);
  }

  SnapshotCursor atChunk(int newChunk) {
    return new SnapshotCursor(
        sender, term, schema, begunId, id, readIndex, digest, withLog, newChunk, cleared);
  }

  @Override
  public String toString() {
    return "%s %d %d %d %d %d %s %s %d"
            .formatted(sender, term, schema, begunId, id, readIndex, digest, withLog, chunk)
        + (cleared == 0 ? "" : " " + cleared);
  }

  /// Returns whether a primary can resume this snapshot transfer. It can if it sent the most recent
  /// part itself, in its current term. It also can if its own running digest at `readIndex` equals
  /// the cursor's `digest`. Otherwise the received rows may come from another history, or from a
  /// server whose tables differ, and the transfer must start over (DESIGN, rule 19).
  ///
  /// @param self the primary's member key
  public boolean canBeResumedBy(String self, long inTerm, LongFunction<Optional<byte[]>> digestAt) {
    return (sender.equals(self) && term == inTerm)
        || digestAt.apply(readIndex).map(HexFormat.of()::formatHex).equals(Optional.of(digest));
  }

  /// Returns whether the copy is ahead of the primary's `appliedIndex` in the same timeline, so
  /// that the primary will eventually catch up with it. Returns false for a primary in another
  /// timeline, which may never catch up.
  public boolean isAheadOf(long appliedIndex, long inTerm) {
    return readIndex > appliedIndex
        && EntryId.timelineOfTerm(term) == EntryId.timelineOfTerm(inTerm);
  }
}

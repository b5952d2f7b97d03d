package holdfast.storage.snapshot;

import holdfast.chat.model.EntryId;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongFunction;

/// Snapshots of the state: read in parts for members that are too far behind, and built from parts,
/// to be installed at the next start. For one sending and one receiving thread. All methods may
/// throw DiskFullException and DiskFailedException, which concern the snapshot only.
public interface SnapshotStore {
  /// Reads this server's applied state in parts. For one thread at a time.
  interface Source extends AutoCloseable {
    /// The part that follows `reached`, the receiver's answer to the last one. Empty if this server
    /// has not yet applied everything that the receiver has rows of.
    ///
    /// @param continues whether the receiver's rows fit this server's history; else the copy begins
    ///   anew
    /// @param bytes how large it should be, roughly, before it is compressed
    Optional<SnapshotPart> next(String reached, boolean continues, long bytes);

    /// The same, of the size that suits a disk.
    default Optional<SnapshotPart> next(String reached, boolean continues) {
      return next(reached, continues, Long.MAX_VALUE);
    }

    /// The last command in the copy, once its last part has been read: the receiver will need the
    /// log after it.
    Optional<LogPosition> position();

    @Override
    void close();
  }

  /// Begins to read the state.
  ///
  /// @param term the primary's term, for `SnapshotCursor`
  /// @param withLog whether to include the log up to the last applied command. Members of other
  ///   timelines need it, and members that may found one
  Source source(long term, boolean withLog);

  /// The index of the last command in the snapshot that was installed last; 0 if there was none.
  long installed();

  /// How far the arriving snapshot has got; empty: it has not begun.
  String reached() throws IOException;

  /// Adds the next part of the arriving snapshot. Returns whether it is complete.
  boolean add(SnapshotPart part) throws IOException, StoreException;

  /// Verifies the complete snapshot and builds its index. Does not install it yet. May take long.
  ///
  /// @throws StoreException if it is damaged, of another cluster or of an earlier timeline, or of a
  ///   later one without a common log entry
  LogPosition prepare(Optional<String> clusterId) throws IOException, StoreException;

  /// Makes the next start of this directory install the prepared snapshot.
  void installAtNextStart() throws IOException;

  /// Deletes the arriving snapshot.
  void drop() throws IOException;

  /// Closes the arriving snapshot, which can be continued later.
  void pause();

  /// Deletes what is kept for copies if the log may need its room. Called regularly by the
  /// receiving thread.
  ///
  /// @throws DiskFullException if an arriving snapshot was deleted; the message says how much room
  ///   is missing
  void yieldRoom() throws IOException;

  /// How far a copy of the state has got. The receiver stores it as text, which only senders read.
  ///
  /// Rows are sent in the order of the commands that made them. Their ids ascend in log order, so
  /// one id says what has arrived.
  ///
  /// @param sender the member key of the server that sent the last part
  /// @param term its term then
  /// @param schema the version of the tables
  /// @param begunId the sender's last applied command when the copy began: the copy has every
  ///   change of a message up to it
  /// @param id the copy has the rows of all commands up to this one
  /// @param readIndex the applied index at which the last part was read
  /// @param digest the running digest at `readIndex`, hex
  /// @param withLog whether the copy includes log entries
  /// @param chunk how much of the sender's `SnapshotTail` has arrived
  record SnapshotCursor(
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

    /// Whether a primary can continue the copy: it sent the last part itself, or had the same
    /// running digest at that index. A copy with rows of another history, or of a server whose
    /// tables differ, begins anew (DESIGN, rule 19).
    ///
    /// @param self the primary's member key
    public boolean canBeContinuedBy(
        String self, long inTerm, LongFunction<Optional<byte[]>> digestAt) {
      return schema == Schema.MAIN.version()
          && ((sender.equals(self) && term == inTerm)
              || digestAt
                  .apply(readIndex)
                  .map(HexFormat.of()::formatHex)
                  .equals(Optional.of(digest)));
    }

    /// Whether a primary in this term will have applied everything that the copy has, although it
    /// has not yet. In another timeline it may never.
    public boolean isAheadOf(long appliedIndex, long inTerm) {
      return readIndex > appliedIndex
          && EntryId.timelineOfTerm(term) == EntryId.timelineOfTerm(inTerm);
    }
  }
}

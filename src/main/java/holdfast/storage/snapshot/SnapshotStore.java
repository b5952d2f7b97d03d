package holdfast.storage.snapshot;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.util.Optional;

/// Snapshots of the state: read in parts for members that are too far behind, and built from parts,
/// to be installed at the next start. For one sending and one receiving thread. All methods may
/// throw DiskFullException and DiskFailedException, which concern the snapshot only.
public interface SnapshotStore {
  /// Reads this server's applied state in parts. For one thread at a time.
  interface Source extends AutoCloseable {
    /// The part that follows `reached`, the receiver's answer to the last one. Empty if this server
    /// has not yet applied everything that the receiver has rows of. Pauses while people write.
    ///
    /// @param continues whether the receiver's rows fit this server's history; else the copy begins
    ///   anew
    /// @param bytes how large it should be, roughly, before it is compressed
    Optional<SnapshotPart> next(String reached, boolean continues, long bytes);

    /// Returns the next part, limited only by the size that suits a disk.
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
}

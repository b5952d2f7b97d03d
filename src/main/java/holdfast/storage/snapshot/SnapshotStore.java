package holdfast.storage.snapshot;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.util.Optional;

/// Sends and receives snapshots. A snapshot is read in parts for a member that is too far behind.
/// The receiver assembles the parts, and installs the result at its next startup. Supports one
/// sending and one receiving thread.
///
/// All methods may throw DiskFullException and DiskFailedException, which affect only the snapshot.
public interface SnapshotStore {
  /// The size of an ordinary part. It is small enough for a frame of the client protocol.
  long PART_BYTES = 128 << 10;

  /// Reads this server's applied state in parts. Not thread-safe.
  interface Source extends AutoCloseable {
    /// Returns the next part for a receiver whose cursor is `reached`, or empty if the receiver is
    /// ahead of this server's applied state. If clients are writing, the call may sleep briefly to
    /// leave them disk and CPU time.
    ///
    /// @param continues whether the receiver's rows match this server's history; if not, the
    ///   snapshot starts over
    /// @param bytes the approximate size of the part before compression. Even the largest part is
    ///   below 1 MiB in base64
    Optional<SnapshotPart> next(String reached, boolean continues, long bytes);

    /// Returns the next part, with the ordinary size.
    default Optional<SnapshotPart> next(String reached, boolean continues) {
      return next(reached, continues, PART_BYTES);
    }

    /// Returns the position of the snapshot, once its last part has been read. The receiver will
    /// need the log entries after it.
    Optional<LogPosition> position();

    @Override
    void close();
  }

  /// Opens a source that reads this server's applied state as a snapshot.
  ///
  /// @param term the primary's term, for `SnapshotCursor`
  /// @param withLog whether to include the log up to the last applied command. The receiver needs
  ///   the log if any member is in another timeline or may start a new timeline
  Source source(long term, boolean withLog);

  /// Returns the cursor of the incoming snapshot, or an empty string if it has not begun.
  String reached() throws IOException;

  /// Adds the next part of the incoming snapshot. Returns whether the snapshot is complete.
  boolean add(SnapshotPart part) throws IOException, StoreException;

  /// Verifies the complete snapshot and builds its index, which may take a long time. Does not
  /// install it.
  ///
  /// @throws StoreException if the snapshot is corrupt, or is from another cluster, from an earlier
  ///   timeline, or from a later timeline that shares no log entry with this server
  LogPosition prepare(Optional<String> clusterId) throws IOException, StoreException;

  /// Schedules the prepared snapshot for installation at the next startup.
  void installAtNextStart() throws IOException;

  /// Deletes the incoming snapshot.
  void drop() throws IOException;

  /// Closes the incoming snapshot, which can be resumed later.
  void pause();

  /// Deletes temporary snapshot data if the disk is so full that the server's log could run out of
  /// space. The receiving thread calls this regularly.
  ///
  /// @throws DiskFullException if an incoming snapshot was deleted; the message says how much space
  ///   is needed
  void releaseSpace() throws IOException;
}

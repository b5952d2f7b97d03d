package holdfast.replication.log;

import java.util.List;

/// Reads entries that the core no longer has in memory. Called on the replica thread only.
public interface LogReader {
  /// Reads consecutive entries starting at `fromIndex`, which is on disk and not compacted. Returns
  /// at most `entriesMax` entries and `bytesMax` bytes of commands, but at least one entry. The
  /// exception is a first entry that is corrupt but already applied: the result is then empty, and
  /// the server later removes the corrupt entry by compaction.
  List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax);
}

package holdfast.replication.log;

import java.util.List;

/// Reads entries that the core no longer has in memory. Called on the replica thread only.
public interface LogReader {
  /// Reads consecutive entries starting at `fromIndex`, which must be on disk and not compacted.
  /// Returns at most `entriesMax` entries and `bytesMax` bytes of commands. Returns at least one
  /// entry, unless the first entry is corrupt and has already been applied. The server later
  /// removes such an entry by compaction.
  List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax);
}

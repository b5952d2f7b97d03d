package holdfast.replication.log;

import java.util.List;

/// Reads entries that the core no longer has in memory. Called on the replica thread only.
public interface LogReader {
  /// Reads consecutive entries starting at `fromIndex`, which is on disk and not compacted. Returns
  /// at most `entriesMax` entries and `bytesMax` bytes of commands, but at least one entry. As an
  /// exception, returns no entry if the first one is already applied and is corrupt. The server
  /// then compacts it.
  List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax);
}

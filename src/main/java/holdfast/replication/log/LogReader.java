package holdfast.replication.log;

import java.util.List;

/// Reads entries that the core no longer has in memory. Called on the replica thread only.
public interface LogReader {
  /// Reads entries from `fromIndex`, in order and without gaps: at most `entriesMax`, and at most
  /// `bytesMax` bytes of commands, but always at least one. They are on disk and not compacted.
  /// Only entries that are applied and damaged give none; the server then compacts them.
  List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax);
}

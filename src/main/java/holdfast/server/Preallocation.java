package holdfast.server;

/// The sizes of the files that a server preallocates by filling them with zeros. Preallocation is
/// used because fsync is slow on a growing file. Tests that start many servers use smaller sizes.
///
/// @param logFileBytesMax the maximum size of a log file; files are smaller if `log.keep` is small
/// @param walBytes the initial size of the database's write-ahead log
public record Preallocation(int logFileBytesMax, long walBytes) {
  /// The sizes used in production. One file of the replicated log holds about a second of writes at
  /// full speed. SQLite's write-ahead log is preallocated slightly beyond the size at which it is
  /// reset, so it normally never grows.
  public static final Preallocation DEFAULT = new Preallocation(8 << 20, 40L << 20);
}

package holdfast.server;

/// The sizes of the files that a server fills with zeros in advance, because fsync is slow on a
/// growing file. Tests that start many servers use smaller sizes.
///
/// @param logFileBytesMax the size of a log file, unless `log.keep` requires a smaller one
/// @param walBytes the initial size of the database's write-ahead log
public record Preallocation(int logFileBytesMax, long walBytes) {
  /// A log file holds about a second of writes at full speed. The write-ahead log is slightly
  /// longer than the length at which it is reset.
  public static final Preallocation DEFAULT = new Preallocation(8 << 20, 40L << 20);
}

package holdfast.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits client connections so that file descriptors are left for the database and the other
/// servers.
final class FileDescriptorLimit {
  private static final Logger log = LoggerFactory.getLogger(FileDescriptorLimit.class);

  /// Descriptors reserved for databases and their readers, the log, snapshots, links to other
  /// servers, and connections being rejected.
  static final int RESERVED = 512;

  private static final Path LIMITS = Path.of("/proc/self/limits");
  private static final Pattern SOFT = Pattern.compile("Max open files\\s+(\\d{1,9})\\s.*");

  private FileDescriptorLimit() {}

  /// Returns the allowed number of client connections. This is normally `wanted`. If the process's
  /// file descriptor limit is too low for that, logs a warning and returns a smaller number.
  static int connectionsMax(int wanted) {
    int limit = limit().orElse(Integer.MAX_VALUE);
    int most = Math.min(wanted, availableToClients(limit));
    if (most < wanted) {
      log.warn(
          "accepting at most {} client connections instead of {}: this process may open only {} files; raise"
              + " `ulimit -n`",
          most,
          wanted,
          limit);
    }
    return most;
  }

  /// Returns the number of file descriptors available to clients: `limit` minus `RESERVED`, but at
  /// least half of `limit`. If `limit` is below about 600, few descriptors are left for the server
  /// itself. Connections beyond the connection limit can then briefly use up the remaining
  /// descriptors, because each connection holds a descriptor until it has been rejected.
  static int availableToClients(int limit) {
    return Math.max(limit / 2, limit - RESERVED);
  }

  private static OptionalInt limit() {
    if (!Files.isReadable(LIMITS)) {
      return OptionalInt.empty();
    }
    try {
      return softLimit(Files.readAllLines(LIMITS));
    } catch (IOException e) {
      log.debug("cannot read {}: {}", LIMITS, e.getMessage());
      return OptionalInt.empty();
    }
  }

  /// Parses the soft limit from /proc/self/limits. Returns empty if it is unlimited.
  static OptionalInt softLimit(List<String> lines) {
    return lines.stream()
        .map(SOFT::matcher)
        .filter(Matcher::matches)
        .mapToInt(line -> Integer.parseInt(line.group(1)))
        .findFirst();
  }
}

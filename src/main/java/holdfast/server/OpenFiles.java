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
final class OpenFiles {
  private static final Logger log = LoggerFactory.getLogger(OpenFiles.class);

  /// Descriptors reserved for databases and their readers, the log, snapshots, links to other
  /// servers, and connections being rejected.
  static final int RESERVED = 512;

  private static final Path LIMITS = Path.of("/proc/self/limits");
  private static final Pattern SOFT = Pattern.compile("Max open files\\s+(\\d{1,9})\\s.*");

  private OpenFiles() {}

  /// Returns the allowed number of client connections: `wanted`, or fewer if the process may not
  /// open enough files, which is logged.
  static int connectionsMax(int wanted) {
    int limit = limit().orElse(Integer.MAX_VALUE);
    int most = Math.min(wanted, besidesReserved(limit));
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

  /// Where there are so few that the reserve would leave clients less, half; below some 600 those
  /// that are turned away may then take what a server needs, for as long as they take to leave.
  static int besidesReserved(int limit) {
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

  /// Parses the soft limit from /proc/self/limits; empty: unlimited.
  static OptionalInt softLimit(List<String> lines) {
    return lines.stream()
        .map(SOFT::matcher)
        .filter(Matcher::matches)
        .mapToInt(line -> Integer.parseInt(line.group(1)))
        .findFirst();
  }
}

package holdfast.node.status;

import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// A warning in STATUS.
///
/// @param server the server to name in front of the text, if any
public record Warning(Optional<ServerId> server, String text) {
  /// Returns this server's own warning about `condition`.
  static Warning own(Condition condition) {
    return condition instanceof Condition.PortClosed(ServerId server, String reason)
        ? new Warning(Optional.of(server), reason)
        : new Warning(Optional.empty(), condition.text());
  }

  /// Returns the line with which the WARNINGS frame reports `condition` to other servers.
  public static String lineForPeers(Condition condition) {
    return condition instanceof Condition.Unattributed
        ? prefix(condition.server()) + condition.text()
        : condition.text();
  }

  /// Reads a line of a WARNINGS frame. It begins with the sender's name if the text lacks one.
  static Warning fromPeer(ServerId peer, String line) {
    return line.startsWith(prefix(peer))
        ? new Warning(Optional.of(peer), line.substring(prefix(peer).length()))
        : new Warning(Optional.empty(), line);
  }

  private static String prefix(ServerId server) {
    return "server " + server + ": ";
  }

  /// Formats the `warning` field of STATUS, which has one line per text regardless of how many
  /// servers report it. Returns empty if there are no warnings.
  static Optional<String> join(List<Warning> warnings) {
    Map<String, List<Warning>> byText = new LinkedHashMap<>();
    warnings.stream()
        .distinct()
        .forEach(one -> byText.computeIfAbsent(one.text, _ -> new ArrayList<>()).add(one));
    return byText.values().stream().map(Warning::merge).reduce((all, line) -> all + "\n" + line);
  }

  /// Merges warnings with the same text into one line: the last one, followed by the servers of the
  /// others.
  private static String merge(List<Warning> equal) {
    Warning last = equal.getLast();
    String others =
        equal.subList(0, equal.size() - 1).stream()
            .flatMap(one -> one.server.stream())
            .map(server -> "server " + server)
            .collect(Collectors.joining(", "));
    return last.server.map(Warning::prefix).orElse("")
        + last.text
        + (others.isEmpty() ? "" : " (also on " + others + ")");
  }
}

package holdfast.node.status;

import holdfast.api.StatusCondition;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// A warning in STATUS.
///
/// @param server the server to name in front of the text, if any
/// @param condition the same warning with its code
public record Warning(Optional<ServerId> server, String text, StatusCondition condition) {
  /// Returns this server's own warning about `condition`.
  static Warning own(Condition condition) {
    StatusCondition reported = condition.reported();
    return condition instanceof Condition.PortClosed(ServerId server, String reason)
        ? new Warning(Optional.of(server), reason, reported)
        : new Warning(Optional.empty(), reported.message(), reported);
  }

  /// Returns the frame that reports `conditions` to other servers.
  static PeerFrame.Warnings frame(long term, List<Condition> conditions) {
    return new PeerFrame.Warnings(
        term,
        conditions.stream().map(Warning::lineForPeers).toList(),
        conditions.stream().map(Condition::reported).toList());
  }

  private static String lineForPeers(Condition condition) {
    return condition instanceof Condition.Unattributed
        ? prefix(condition.server()) + condition.text()
        : condition.text();
  }

  /// Reads a WARNINGS frame. A line begins with the sender's name if its text lacks one.
  static List<Warning> fromPeer(ServerId peer, PeerFrame.Warnings frame) {
    List<Warning> warnings = new ArrayList<>();
    for (int i = 0; i < Math.min(frame.warnings().size(), frame.conditions().size()); i++) {
      String line = frame.warnings().get(i);
      StatusCondition condition = frame.conditions().get(i);
      warnings.add(
          line.startsWith(prefix(peer))
              ? new Warning(Optional.of(peer), line.substring(prefix(peer).length()), condition)
              : new Warning(Optional.empty(), line, condition));
    }
    return warnings;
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

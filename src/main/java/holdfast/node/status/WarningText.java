package holdfast.node.status;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Formats the `warning` field of STATUS, which has one line per warning regardless of how many
/// servers report it.
///
/// Warnings travel between servers, and to clients, as text. The form `[server N: ]body[ (also on
/// …)]` is therefore a wire format, which older releases also write and parse. The body is opaque.
public final class WarningText {
  /// Matches a warning line. The line has an optional prefix that names the reporting server, a
  /// body, and an optional suffix that lists other servers with the same warning.
  private static final Pattern LINE =
      Pattern.compile("(?s)(?:(?<server>server \\d+): )?(?<body>.*?)(?: \\(also on [^()]*\\))?");

  private WarningText() {}

  /// Returns the line that other servers show for `condition`.
  public static String forPeers(Condition condition) {
    return condition instanceof Condition.Unattributed
        ? "server %s: %s".formatted(condition.server(), condition.text())
        : condition.text();
  }

  /// Joins the warnings of all servers, or returns empty if there are none.
  static Optional<String> of(List<String> warnings) {
    Map<String, List<String>> byBody = new LinkedHashMap<>();
    warnings.stream()
        .distinct()
        .forEach(one -> byBody.computeIfAbsent(body(one), _ -> new ArrayList<>()).add(one));
    return Optional.of(
            byBody.values().stream().map(WarningText::merge).collect(Collectors.joining("\n")))
        .filter(text -> !text.isEmpty());
  }

  /// Merges the warning lines in `equal`, which all have the same body, into one line. If one of
  /// them is this server's own warning, it must come last, and it may lack the `server N:` prefix.
  private static String merge(List<String> equal) {
    String others =
        equal.subList(0, equal.size() - 1).stream()
            .flatMap(one -> Optional.ofNullable(parts(one).group("server")).stream())
            .collect(Collectors.joining(", "));
    return equal.getLast() + (others.isEmpty() ? "" : " (also on " + others + ")");
  }

  /// Returns a line without the names of the servers that report it.
  public static String body(String line) {
    return parts(line).group("body");
  }

  private static Matcher parts(String line) {
    Matcher parts = LINE.matcher(line);
    Check.that(parts.matches(), "cannot parse a warning line, although LINE should match any text");
    return parts;
  }
}

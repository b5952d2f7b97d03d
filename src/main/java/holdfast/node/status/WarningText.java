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

/// The `warning` of STATUS: one line per warning, however many servers report it.
public final class WarningText {
  /// A warning, after the name of the server that reports it and before those of the others.
  private static final Pattern LINE =
      Pattern.compile("(?s)(?:(?<server>server \\d+): )?(?<body>.*?)(?: \\(also on [^()]*\\))?");

  private WarningText() {}

  /// Returns the line that other servers show for `condition`.
  public static String forPeers(Condition condition) {
    return condition instanceof Condition.Unattributed
        ? "server %s: %s".formatted(condition.server(), condition.text())
        : condition.text();
  }

  /// Joins the warnings of all servers. Empty if there are none.
  static Optional<String> of(List<String> warnings) {
    Map<String, List<String>> byBody = new LinkedHashMap<>();
    warnings.stream()
        .distinct()
        .forEach(one -> byBody.computeIfAbsent(body(one), _ -> new ArrayList<>()).add(one));
    return Optional.of(
            byBody.values().stream().map(WarningText::merge).collect(Collectors.joining("\n")))
        .filter(text -> !text.isEmpty());
  }

  /// A server's own warning comes last, and may lack its name.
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
    Check.that(parts.matches(), "every text is a line");
    return parts;
  }
}

package peers;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The result of one run: a flat JSON object of numbers, strings and lists of numbers, on one line.
final class Report {
  private final StringBuilder json = new StringBuilder();

  void put(String name, Object value) {
    json.append(json.isEmpty() ? "" : ",").append(quoted(name)).append(':');
    if (value instanceof Number || value instanceof List<?>) {
      json.append(value);
    } else {
      json.append(quoted(String.valueOf(value)));
    }
  }

  private static String quoted(String text) {
    String escaped = text.replace("\\", "\\\\").replace("\"", "\\\"");
    return '"' + escaped.replaceAll("\\p{Cntrl}", " ") + '"';
  }

  @Override
  public String toString() {
    return "{" + json + "}";
  }

  /// Returns the number under `name` in a line written by this class, or NaN.
  static double number(String line, String name) {
    Matcher found = Pattern.compile(Pattern.quote(quoted(name)) + ":(-?[0-9.E]+)").matcher(line);
    return found.find() ? Double.parseDouble(found.group(1)) : Double.NaN;
  }

  /// Returns the string under `name` in a line written by this class, or an empty string.
  static String text(String line, String name) {
    Matcher found = Pattern.compile(Pattern.quote(quoted(name)) + ":\"([^\"]*)").matcher(line);
    return found.find() ? found.group(1) : "";
  }

  /// Returns the list under `name` in a line written by this class.
  static List<Long> longs(String line, String name) {
    Matcher found = Pattern.compile(Pattern.quote(quoted(name)) + ":\\[([0-9, ]*)]").matcher(line);
    if (!found.find() || found.group(1).isBlank()) {
      return List.of();
    }
    return List.of(found.group(1).split(", *", -1)).stream().map(Long::valueOf).toList();
  }
}

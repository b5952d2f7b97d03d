package holdfast.config;

import java.util.Optional;

/// A `key=value` line of a config file, without the white space around its parts.
record ConfigLine(String key, String value) {
  /// Returns whether `line` is blank or a comment.
  static boolean isIgnored(String line) {
    String text = line.strip();
    return text.isEmpty() || text.startsWith("#") || text.startsWith("!");
  }

  /// Returns the setting in `line`, or empty if the line is ignored or malformed.
  static Optional<ConfigLine> parse(String line) {
    String[] parts = line.split("=", 2);
    return isIgnored(line) || parts.length < 2 || parts[0].isBlank()
        ? Optional.empty()
        : Optional.of(new ConfigLine(parts[0].strip(), parts[1].strip()));
  }
}

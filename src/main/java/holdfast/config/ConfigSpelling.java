package holdfast.config;

import holdfast.config.ConfigKey.Kind;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Keeps a setting from being misread, whatever its source. The usual words for off become `off`. A
/// value that would be taken literally although it was meant otherwise is rejected, never cut: data
/// in an unintended directory would seem lost once the operator corrected the setting.
final class ConfigSpelling {
  private static final String OFF_WORDS = "off|no|false|none|never|disabled?|null";
  private static final String ON_WORDS = "on|yes|true|enabled?";
  private static final Pattern OFF = Pattern.compile("(?i)" + OFF_WORDS);
  private static final Pattern ON = Pattern.compile("(?i)" + ON_WORDS);

  /// Matches a word for on or off, alone or before a remark or punctuation.
  private static final Pattern SWITCH_WORD =
      Pattern.compile("(?is)(" + OFF_WORDS + "|" + ON_WORDS + ")([\\h#;,(].*|\\.)?");

  private static final Pattern COMMENT = Pattern.compile("^[#;]|[\\h\\v]([#;]|//)|;\\h");
  private static final Pattern QUOTE = Pattern.compile("[\"'`\\p{Pi}\\p{Pf}„]");
  private static final Pattern UNEXPANDED = Pattern.compile("^[~$]|\\$\\{|/\\$[A-Z]|^%\\w+%");
  private static final Pattern URL = Pattern.compile("[A-Za-z][\\w+]*://");
  private static final Pattern INVISIBLE_ENDS =
      Pattern.compile("^[\\h\\v\\p{Cf}]++|(?<![\\h\\v\\p{Cf}])[\\h\\v\\p{Cf}]++\\z");

  private static final Set<Kind> WITH_OFF =
      Set.of(
          Kind.FILE_OR_OFF,
          Kind.ADDRESS_OR_OFF,
          Kind.PORT_OR_OFF,
          Kind.DURATION_OR_OFF,
          Kind.ORDER);

  private ConfigSpelling() {}

  /// Returns `entry` as the parser of its kind expects it. A secret is returned as it is.
  static ConfigValue canonical(ConfigValue entry) throws ConfigException {
    Optional<ConfigKey> setting = ConfigKey.named(entry.key());
    if (setting.equals(Optional.of(ConfigKey.CLUSTER_SECRET))) {
      return entry;
    }
    String value = INVISIBLE_ENDS.matcher(entry.value()).replaceAll("");
    if (COMMENT.matcher(value).find()) {
      throw entry.invalid("a comment needs a line of its own");
    }
    return new ConfigValue(
        entry.key(),
        setting.isPresent() ? canonical(entry, setting.get(), value) : value,
        entry.where());
  }

  private static String canonical(ConfigValue entry, ConfigKey setting, String value)
      throws ConfigException {
    Kind kind = setting.kind();
    boolean isOff = OFF.matcher(value).matches();
    if (WITH_OFF.contains(kind) && (isOff || (kind == Kind.FILE_OR_OFF && value.equals("0")))) {
      return "off";
    }
    switch (kind) {
      case SWITCH -> {
        return isOff ? "no" : ON.matcher(value).matches() ? "yes" : value;
      }
      case FILE, FILE_OR_OFF -> checkPath(entry, setting, value);
      case ADDRESS_OR_OFF, LISTEN_ADDRESS -> {
        if (SWITCH_WORD.matcher(value).matches()) {
          throw entry.invalid("must be " + setting.allowed());
        }
      }
      case TEXT, ALLOW_LIST -> {
        if (isQuoted(value) || UNEXPANDED.matcher(value).find()) {
          throw entry.invalid("$ and quotes are not expanded; write the value itself");
        }
      }
      default -> {} // The parsers of the other kinds accept no free text.
    }
    return value;
  }

  /// Returns true if `text` begins with a quotation mark.
  static boolean isQuoted(String text) {
    return QUOTE.matcher(text).lookingAt();
  }

  private static void checkPath(ConfigValue entry, ConfigKey setting, String path)
      throws ConfigException {
    if (path.isEmpty()) {
      throw entry.invalid("must be " + setting.allowed());
    }
    if (!path.equals(entry.value())) {
      throw entry.invalid("the path begins or ends with a space or an invisible character");
    }
    if (path.startsWith("./")) {
      return;
    }
    String literally = path.startsWith("/") ? "" : ", or ./" + path + " to use the name literally";
    if (isQuoted(path) || UNEXPANDED.matcher(path).find()) {
      throw entry.invalid(
          "~, $ and quotes are not expanded in paths; write the full path" + literally);
    }
    // A directory is created under any name, whereas a missing file is reported.
    boolean isDirectory = setting == ConfigKey.DATA_DIR || setting == ConfigKey.BACKUP_DIR;
    if ((isDirectory && SWITCH_WORD.matcher(path).matches())
        || URL.matcher(path).lookingAt()
        || path.startsWith("=")) {
      throw entry.invalid("must be " + setting.allowed() + "; write a full path" + literally);
    }
  }
}

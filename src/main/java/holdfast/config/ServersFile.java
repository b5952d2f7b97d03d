package holdfast.config;

import holdfast.replication.log.Member;
import holdfast.util.DurableFiles;
import holdfast.util.RootSafe;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Edits a config file, preserving comments and other settings. The file is maintained by the
/// operator, so it must never change unnoticed. Use this class only in commands that print what
/// they have changed.
public final class ServersFile {
  private ServersFile() {}

  /// Replaces settings in `file`, following the rules of [#with].
  ///
  /// @throws ConfigException if the result is not a valid configuration
  public static void replace(Path file, Predicate<String> replaced, Map<String, String> settings)
      throws IOException, ConfigException {
    write(file, with(read(file), replaced, settings));
  }

  /// Reads `file` in order to edit it.
  ///
  /// @throws IOException if [RootSafe#resolve] rejects a link in its path
  public static String read(Path file) throws IOException {
    return TextFile.read(RootSafe.resolve(file), LinkOption.NOFOLLOW_LINKS);
  }

  /// Returns a copy of the config text `before` in which some settings are replaced. Lines whose
  /// key matches `replaced` are removed. The new `settings` are inserted at the position of the
  /// first removed line or, if no line was removed, after the last `server.N` line.
  public static String with(
      String before, Predicate<String> replaced, Map<String, String> settings) {
    List<String> lines = new ArrayList<>();
    int at = -1;
    int afterServers = -1;
    for (String line : before.lines().toList()) {
      Optional<String> key = ConfigLine.parse(line).map(ConfigLine::key);
      if (key.filter(replaced).isPresent()) {
        at = at < 0 ? lines.size() : at;
      } else {
        lines.add(line);
        afterServers = key.orElse("").startsWith("server.") ? lines.size() : afterServers;
      }
    }
    List<String> added =
        settings.entrySet().stream()
            .sorted(Comparator.comparing(ServersFile::order))
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .toList();
    int place = at < 0 ? afterServers : at;
    lines.addAll(place < 0 ? lines.size() : place, added);
    return String.join("\n", lines) + "\n";
  }

  /// Returns a copy of the config text `before` that lists exactly these servers.
  public static String withServers(String before, List<Member> servers) {
    return with(
        before,
        ConfigReader.SERVER_KEY.asMatchPredicate(),
        servers.stream()
            .collect(Collectors.toMap(one -> "server." + one.id(), MemberReader::text)));
  }

  /// Returns `text` with default settings appended. For each key in `keys` that is missing from
  /// `text`, the line with that key is copied from `defaults`.
  public static String withDefaults(String text, String defaults, List<String> keys) {
    List<String> added =
        keys.stream()
            .filter(key -> lineOf(key, text).isEmpty())
            .flatMap(key -> lineOf(key, defaults).stream())
            .toList();
    return added.isEmpty() ? text : text.stripTrailing() + "\n" + String.join("\n", added) + "\n";
  }

  /// Returns the value of `key` in the config text.
  static Optional<String> valueOf(String key, String text) {
    return lineOf(key, text).flatMap(ConfigLine::parse).map(ConfigLine::value);
  }

  private static Optional<String> lineOf(String key, String text) {
    return text.lines()
        .filter(
            line -> ConfigLine.parse(line).filter(setting -> setting.key().equals(key)).isPresent())
        .findFirst();
  }

  /// Validates `text` and replaces the file atomically and durably.
  ///
  /// @throws ConfigException if `text` is not a valid configuration; the file is then unchanged
  public static void write(Path file, String text) throws IOException, ConfigException {
    // If `file` is a symbolic link, replace the link's target, so that the link itself is
    // preserved.
    Path target = RootSafe.resolve(file);
    DurableFiles.Draft draft = new DurableFiles.Draft(target);
    try (draft) {
      RootSafe.createLike(target, draft.path(), text.getBytes(StandardCharsets.UTF_8));
      ServerConfig.loadForClient(draft.path(), Map.of(), List.of());
      draft.commit();
    } catch (ConfigException e) {
      // Report the real file name instead of the temporary one.
      throw new ConfigException(
          "the edited config file would be invalid: "
              + e.getMessage().replace(draft.path().toString(), file.toString()));
    }
  }

  /// Returns a sort key that puts other settings first, then servers by number.
  private static String order(Map.Entry<String, String> entry) {
    String key = entry.getKey();
    return ConfigReader.SERVER_KEY.matcher(key).matches()
        ? "server.%04d".formatted(Integer.parseInt(key.substring(key.indexOf('.') + 1)))
        : " " + key;
  }
}

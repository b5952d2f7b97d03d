package holdfast.config;

import holdfast.util.FileOwner;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Collects settings from the config file, `local.properties`, the environment and `--set`, in
/// increasing order of precedence. Rejects unknown keys. `ServerConfig` validates the values.
final class ConfigReader {
  /// Matches `server.` followed by a server number.
  static final Pattern SERVER_KEY = Pattern.compile("server\\.([1-9]\\d{0,3})");

  private static final Pattern SERVER_VARIABLE = Pattern.compile("HOLDFAST_SERVER_(\\d+)");
  private static final String PREFIX = "HOLDFAST_";

  /// Variables that Kubernetes and Docker create for a service whose name begins with `holdfast`,
  /// such as `HOLDFAST_TLS_SERVICE_HOST`.
  private static final Pattern SERVICE_VARIABLE =
      Pattern.compile(
          "HOLDFAST(_.+)?_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)");

  /// Matches the value of the `HOLDFAST_…_PORT` variable that Kubernetes and Docker create for a
  /// service.
  private static final Pattern SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");

  /// Environment variables that Holdfast uses, but that do not correspond to configuration keys.
  private static final List<String> OTHER_VARIABLES = List.of("HOLDFAST_LOG", "HOLDFAST_JAVA_OPTS");

  private ConfigReader() {}

  /// Returns all settings that are present, in the order in which they first appear.
  static Map<String, ConfigValue> read(
      Path file, Map<String, String> environment, List<String> sets) throws ConfigException {
    return read(file, text(file), environment, sets);
  }

  /// Returns the settings as if `file` contained `text`.
  static Map<String, ConfigValue> read(
      Path file, String text, Map<String, String> environment, List<String> sets)
      throws ConfigException {
    Map<String, ConfigValue> given = fromFile(file, text, false);
    Path local = localFile(file);
    if (Files.exists(local)) {
      given.putAll(fromFile(local, text(local), true));
    }
    // Sorted, so that the same error is always reported first if there are several.
    for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
      Optional<ConfigValue> value = fromVariable(variable.getKey(), variable.getValue());
      value.ifPresent(v -> given.put(v.key(), v));
    }
    for (String set : sets) {
      ConfigValue value = fromSet(set);
      given.put(value.key(), value);
    }
    return given;
  }

  /// Returns the path of this machine's `local.properties`. If `file` is a symbolic link, the path
  /// is next to the link's target.
  static Path localFile(Path file) {
    try {
      return (Files.isSymbolicLink(file) ? file.toRealPath() : file)
          .resolveSibling(LocalServer.FILE);
    } catch (IOException e) {
      return file.resolveSibling(LocalServer.FILE);
    }
  }

  /// @param isLocal true for this machine's `local.properties`, and false for the shared config
  ///   file
  private static Map<String, ConfigValue> fromFile(Path file, String text, boolean isLocal)
      throws ConfigException {
    Map<String, ConfigValue> given = new LinkedHashMap<>();
    int number = 0;
    for (String raw : text.lines().toList()) {
      number++;
      if (ConfigLine.isIgnored(raw)) {
        continue;
      }
      String where = file + ":" + number;
      ConfigLine line =
          ConfigLine.parse(raw)
              .orElseThrow(
                  () -> new ConfigException(where + ": expected key=value: " + raw.strip()));
      ConfigValue value = requireKnown(new ConfigValue(line.key(), line.value(), where));
      if (ConfigKey.isLocal(value.key()) != isLocal) {
        throw value.invalidWithoutValue(
            isLocal
                ? "this key is not allowed in this file, which is only for local.server and local.address; move this line to the file that all machines share"
                : "this key applies to one machine only, but all machines share this file; move the line to "
                    + localFile(file));
      }
      if (value.value().endsWith("\\")) {
        throw value.invalidWithoutValue(
            "a value must be on one line; it cannot be continued with '\\'");
      }
      ConfigValue before = given.putIfAbsent(value.key(), value);
      if (before != null) {
        throw value.invalidWithoutValue(
            "set twice, first in line " + before.where().substring(file.toString().length() + 1));
      }
    }
    return given;
  }

  static String text(Path file) throws ConfigException {
    try {
      return TextFile.read(file);
    } catch (NoSuchFileException e) {
      throw new ConfigException(
          file + ": no such file; specify the config file with --config FILE");
    } catch (TextFile.NotTextException e) {
      throw new ConfigException(file + ": " + e.getMessage());
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be read: " + FileOwner.describe(e));
    }
  }

  private static Optional<ConfigValue> fromVariable(String name, String value)
      throws ConfigException {
    if (!name.startsWith(PREFIX)
        || OTHER_VARIABLES.contains(name)
        || SERVICE_VARIABLE.matcher(name).matches()
        || SERVICE_ADDRESS.matcher(value).matches()) {
      return Optional.empty();
    }
    String where = "environment variable " + name;
    Matcher server = SERVER_VARIABLE.matcher(name);
    if (server.matches()) {
      return Optional.of(requireKnown(new ConfigValue("server." + server.group(1), value, where)));
    }
    Optional<String> setting =
        Arrays.stream(ConfigKey.values())
            .map(ConfigKey::key)
            .filter(key -> ConfigKey.variable(key).equals(name))
            .findFirst();
    if (setting.isPresent()) {
      return Optional.of(new ConfigValue(setting.get(), value, where));
    }
    String key = name.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '.');
    Optional<String> nearest = ConfigKey.nearest(key);
    if (nearest.isPresent()) {
      throw new ConfigException(
          where + ": no such key; did you mean " + ConfigKey.variable(nearest.get()) + "?");
    }
    return Optional.empty();
  }

  private static ConfigValue fromSet(String set) throws ConfigException {
    int equals = set.indexOf('=');
    if (equals < 1) {
      throw new ConfigException("--set " + set + ": must be --set key=value");
    }
    return requireKnown(
        new ConfigValue(
            set.substring(0, equals).strip(), set.substring(equals + 1).strip(), "--set"));
  }

  private static ConfigValue requireKnown(ConfigValue entry) throws ConfigException {
    String key = entry.key();
    if (ConfigKey.named(key).isPresent() || SERVER_KEY.matcher(key).matches()) {
      return entry;
    }
    if (key.equals("registration") || key.equals("guests")) {
      throw entry.invalidWithoutValue(
          "no such key: the sign-up and guest policy is stored in the cluster, not in this file;"
              + " change it with `registration`, which needs no restart");
    }
    if (key.startsWith("server")) {
      throw entry.invalidWithoutValue(
          "no such key; declare a server as server.N=HOST:CLIENT_PORT:PEER_PORT with N from 1 to 4095"
              + " without leading zeros");
    }
    throw entry.invalidWithoutValue(
        ConfigKey.nearest(key)
            .map(nearest -> "no such key; did you mean " + nearest + "?")
            .orElse(
                "no such key; the known keys are server.N"
                    + Arrays.stream(ConfigKey.values())
                        .map(setting -> ", " + setting.key())
                        .collect(Collectors.joining())));
  }
}

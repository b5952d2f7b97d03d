package holdfast.config;

/// A key's value and its source: `servers.properties:12`, an environment variable, `--set`, or `by
/// default`.
public record ConfigValue(String key, String value, String where) {
  /// Returns an exception that rejects this value.
  ConfigException invalid(String why) {
    return new ConfigException(where + ": " + key + "=" + value + ": " + why);
  }

  /// Returns an exception that rejects this value without revealing it.
  ConfigException invalidWithoutValue(String why) {
    return new ConfigException(where + ": " + key + ": " + why);
  }
}

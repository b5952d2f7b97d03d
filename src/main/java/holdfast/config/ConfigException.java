package holdfast.config;

/// Thrown for an invalid configuration. The message names the source (file and line, environment
/// variable, or `--set`), the key, the problem and the allowed values. A command that fails with
/// this exception exits with status 2.
public final class ConfigException extends Exception {
  private static final long serialVersionUID = 1L;

  public ConfigException(String message) {
    super(message);
  }
}

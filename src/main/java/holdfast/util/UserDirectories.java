package holdfast.util;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// Locates the user's directories according to the XDG Base Directory Specification. The results
/// never depend on the working directory.
public final class UserDirectories {
  /// Debian's conventional home directory for a user who has none. It is not writable.
  private static final Path NO_HOME = Path.of("/nonexistent");

  private UserDirectories() {}

  /// Returns the home directory, or `/nonexistent` if there is none. Java reports `?` for a user
  /// without `HOME` and without an entry in `/etc/passwd`, as in many containers.
  public static Path home() {
    return absolute(System.getProperty("user.home")).orElse(NO_HOME);
  }

  /// Returns Holdfast's directory in `$XDG_CONFIG_HOME`, by default in `~/.config`.
  public static Path config(Map<String, String> environment) {
    return directory(environment.getOrDefault("XDG_CONFIG_HOME", ""), ".config");
  }

  /// Returns Holdfast's directory in `$XDG_STATE_HOME`, by default in `~/.local/state`.
  public static Path state(Map<String, String> environment) {
    return directory(environment.getOrDefault("XDG_STATE_HOME", ""), ".local/state");
  }

  private static Path directory(String configured, String inHome) {
    return absolute(configured).orElseGet(() -> home().resolve(inHome)).resolve("holdfast");
  }

  private static Optional<Path> absolute(String path) {
    return Optional.of(Path.of(path)).filter(Path::isAbsolute);
  }
}

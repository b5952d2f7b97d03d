package holdfast.util;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/// Finds optional programs that some tests need. If a program is missing, its tests are skipped.
/// With `CI=true` they fail instead, so that CI never silently loses a check.
public final class Programs {
  private Programs() {}

  /// Returns the path of the program `name`, or throws [#missing].
  public static Path require(String name) {
    return find(name).orElseThrow(() -> missing(name + " is not on the PATH"));
  }

  /// Looks for a program on the PATH.
  public static Optional<Path> find(String name) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .map(directory -> Path.of(directory, name))
        .filter(path -> Files.isRegularFile(path) && Files.isExecutable(path))
        .findFirst();
  }

  /// Returns an exception that skips the test, or fails it if `CI=true`.
  public static RuntimeException missing(String reason) {
    return "true".equals(System.getenv("CI"))
        ? new IllegalStateException(reason + " (with CI=true, tests fail instead of being skipped)")
        : new TestAbortedException(reason);
  }
}

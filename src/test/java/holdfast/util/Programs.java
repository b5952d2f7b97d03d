package holdfast.util;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/// Programs that some tests need and a newcomer need not install. Without one, its tests are
/// skipped. With `CI=true` they fail instead, so that no check vanishes from the gate.
public final class Programs {
  private Programs() {}

  /// Returns the path of the program `name`, or throws [#missing].
  public static Path require(String name) {
    return find(name).orElseThrow(() -> missing(name + " is not on the PATH"));
  }

  /// Looks for a program on the PATH.
  public static Optional<Path> find(String name) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .map(folder -> Path.of(folder, name))
        .filter(path -> Files.isRegularFile(path) && Files.isExecutable(path))
        .findFirst();
  }

  /// Returns what to throw: it skips the test, or fails it with `CI=true`.
  public static RuntimeException missing(String reason) {
    return "true".equals(System.getenv("CI"))
        ? new IllegalStateException(reason + ", and with CI=true no test is skipped for that")
        : new TestAbortedException(reason);
  }
}

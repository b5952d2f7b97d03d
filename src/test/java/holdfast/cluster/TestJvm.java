package holdfast.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Builds the command line that runs the jar in these tests. It uses JVM options for short-lived
/// processes, and the build's start-up cache, which halves the CPU time of a start.
public final class TestJvm {
  /// The cache works only if the object layout and native access options match the launcher's.
  private static final List<String> OPTIONS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Xmx256m",
          "-XX:MetaspaceSize=96m",
          // Precompiling the hot methods of the training run would take a tenth of the start-up
          // time.
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-AOTReplayTraining",
          "-XX:-UsePerfData",
          "-XX:+UseCompactObjectHeaders",
          "--enable-native-access=ALL-UNNAMED");

  /// The jar of the current version.
  public static final Path JAR = Path.of(System.getProperty("holdfast.jar"));

  /// The options that enable the start-up cache. The JVM ignores an incompatible cache.
  static final List<String> CACHE =
      List.of("-XX:AOTCache=" + JAR.resolveSibling("holdfast.aot"), "-Xlog:aot=off");

  private TestJvm() {}

  /// Returns the command line without the program's arguments.
  public static List<String> command(String... options) {
    return commandOf(JAR, options);
  }

  /// Returns the command line for `jar`, which may be another version.
  static List<String> commandOf(Path jar, String... options) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(OPTIONS);
    if (jar.equals(JAR)) {
      command.addAll(CACHE);
    }
    command.addAll(List.of(options));
    command.addAll(List.of("-jar", jar.toString()));
    return command;
  }
}

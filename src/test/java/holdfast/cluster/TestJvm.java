package holdfast.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The command line that runs the jar in these tests: JVM options for a short life, and the
/// start-up cache of the build, which halves the processor time of a start.
public final class TestJvm {
  /// The cache fits only a JVM with the launcher's layout of objects and native access.
  private static final List<String> OPTIONS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Xmx256m",
          "-XX:MetaspaceSize=96m",
          // Compiling the rehearsal's hot methods in advance takes a tenth of a start.
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-AOTReplayTraining",
          "-XX:-UsePerfData",
          "-XX:+UseCompactObjectHeaders",
          "--enable-native-access=ALL-UNNAMED");

  /// The present version.
  public static final Path JAR = Path.of(System.getProperty("holdfast.jar"));

  /// The options that use the start-up cache. A JVM goes on without one that does not fit.
  static final List<String> CACHE =
      List.of("-XX:AOTCache=" + JAR.resolveSibling("holdfast.aot"), "-Xlog:aot=off");

  private TestJvm() {}

  /// Returns the command up to the program's own arguments.
  public static List<String> command(String... options) {
    return commandOf(JAR, options);
  }

  /// Returns the command for `jar`, which may be of another version.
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

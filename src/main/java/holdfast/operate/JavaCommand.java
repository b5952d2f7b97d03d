package holdfast.operate;

import holdfast.util.ProgramLocation;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Builds the command line for a new process of this program, with the same Java binary, JVM flags
/// and jar as the current process. Because the flags are inherited, the launcher
/// (src/main/launcher) is the only place that defines a server's JVM flags.
public final class JavaCommand {
  /// Prefixes of the JVM flags that are not passed on, because two JVMs cannot share them. An
  /// example is a debugger port.
  private static final List<String> NOT_INHERITED =
      List.of("-agentlib:", "-agentpath:", "-javaagent:", "-Xdebug", "-Xrunjdwp");

  private JavaCommand() {}

  /// Returns the command line with these arguments.
  public static List<String> with(List<String> arguments) {
    return with(List.of(), arguments);
  }

  /// Returns the command line with these arguments and additional JVM flags.
  public static List<String> with(List<String> flags, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    for (String flag : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
      if (NOT_INHERITED.stream().noneMatch(flag::startsWith)) {
        command.add(flag);
      }
    }
    command.addAll(flags);
    Path own = ProgramLocation.path();
    if (Files.isRegularFile(own)) {
      command.addAll(List.of("-jar", own.toString()));
    } else {
      // Tests run from a directory of compiled classes.
      command.addAll(List.of("-cp", System.getProperty("java.class.path"), "holdfast.Holdfast"));
    }
    command.addAll(arguments);
    return command;
  }
}

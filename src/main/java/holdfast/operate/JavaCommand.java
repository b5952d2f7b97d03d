package holdfast.operate;

import holdfast.util.ProgramLocation;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Builds the command line that starts this program again with the same Java binary, JVM flags and
/// jar. The launcher (src/main/launcher) is thus the only place that defines a server's JVM flags.
public final class JavaCommand {
  /// Flags that cannot be used by two JVMs, such as debugger ports.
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

package holdfast.operate;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.util.ProgramLocation;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The build and the options with which a server is started.
///
/// @param java the command line, up to the program's arguments
/// @param jar the program, which `java` names too
/// @param sets the values of `--set`
/// @param environment empty for that of the process that starts the server
public record Launch(
    List<String> java,
    String jar,
    String configFile,
    List<String> sets,
    Map<String, String> environment) {
  /// Returns the build and the options of this process.
  public static Launch of(ServerConfig config, List<String> sets, Map<String, String> environment) {
    String jar = ProgramLocation.path().toString();
    String file = config.file().toAbsolutePath().toString();
    return new Launch(JavaCommand.with(List.of()), jar, file, sets, environment);
  }

  /// Checks that this user can run the build, which root may have chosen.
  public void checkReadable() throws IOException {
    for (String file : List.of(java.getFirst(), jar, configFile)) {
      if (!new File(file).canRead()) {
        throw new IOException("no server was stopped: the supervisor's user cannot read " + file);
      }
    }
  }

  /// Marks the build as recently used. `setup_distributed.sh` deletes an old copy that no process
  /// runs.
  public void keepBuild() {
    boolean _ = new File(jar).getParentFile().setLastModified(System.currentTimeMillis());
  }

  ProcessBuilder builder(ServerId id, Path log) {
    List<String> command = new ArrayList<>(java);
    command.add(1, LogFile.flag(log));
    command.addAll(List.of("server", id.toString(), "--config", configFile));
    sets.forEach(set -> command.addAll(List.of("--set", set)));
    ProcessBuilder builder = new ProcessBuilder(command);
    if (!environment.isEmpty()) {
      builder.environment().clear();
      builder.environment().putAll(environment);
    }
    return builder;
  }
}

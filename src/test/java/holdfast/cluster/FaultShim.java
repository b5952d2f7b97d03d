package holdfast.cluster;

import holdfast.util.Processes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Injects faults into server processes with a preloaded library (`faults.c`): slow, blocked or
/// full disks, and wrong clocks. Needs Linux and a C compiler.
final class FaultShim {
  private final Path directory;
  private final Path library;

  /// The current faults of each server. Key 0 stands for CLI commands.
  private final Map<Integer, String> current = new TreeMap<>();

  private Duration clockAdvance = Duration.ZERO;

  private FaultShim(Path directory, Path library) {
    this.directory = directory;
    this.library = library;
  }

  /// Compiles the library in `directory`. Returns empty if there is no C compiler.
  static Optional<FaultShim> compile(Path directory) throws IOException, InterruptedException {
    Path source = directory.resolve("faults.c");
    Path library = directory.resolve("faults.so");
    try (InputStream text = FaultShim.class.getResourceAsStream("faults.c")) {
      Files.copy(text, source, StandardCopyOption.REPLACE_EXISTING);
    }
    try {
      Process compiler =
          Processes.start(
              new ProcessBuilder(
                      "gcc",
                      "-O1",
                      "-shared",
                      "-fPIC",
                      "-o",
                      library.toString(),
                      source.toString(),
                      "-ldl")
                  .inheritIO());
      return compiler.waitFor() == 0
          ? Optional.of(new FaultShim(directory, library))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Path faults(int server) {
    return directory.resolve("faults-" + server);
  }

  /// Returns the environment variables for a server's process.
  Map<String, String> environment(int server) throws IOException {
    if (!current.containsKey(server)) {
      set(server, "");
    }
    return Map.of("LD_PRELOAD", library.toString(), "FAULTS", faults(server).toString());
  }

  /// Sets the faults of `server`, such as "sync 200" or "clock 172800", replacing any earlier
  /// faults.
  void set(int server, String faults) throws IOException {
    current.put(server, faults);
    Path next = directory.resolve("faults-next-" + server);
    Files.writeString(next, faults + " later " + clockAdvance.toSeconds());
    Files.move(
        next, faults(server), StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }

  /// Advances all wall clocks, as if the machines had been suspended for `time`. Monotonic clocks
  /// are not affected.
  void advanceClocks(Duration time) throws IOException {
    clockAdvance = clockAdvance.plus(time);
    for (Map.Entry<Integer, String> one : current.entrySet()) {
      set(one.getKey(), one.getValue());
    }
  }
}

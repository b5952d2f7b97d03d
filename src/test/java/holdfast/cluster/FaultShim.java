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
  private final Path folder;
  private final Path library;

  /// The current faults of each server. Key 0 stands for CLI commands.
  private final Map<Integer, String> present = new TreeMap<>();

  private Duration later = Duration.ZERO;

  private FaultShim(Path folder, Path library) {
    this.folder = folder;
    this.library = library;
  }

  /// Compiles the library in `directory`. Returns empty if there is no C compiler.
  static Optional<FaultShim> compile(Path folder) throws IOException, InterruptedException {
    Path source = folder.resolve("faults.c");
    Path library = folder.resolve("faults.so");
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
          ? Optional.of(new FaultShim(folder, library))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Path faults(int server) {
    return folder.resolve("faults-" + server);
  }

  /// Returns the environment variables for a server's process.
  Map<String, String> environment(int server) throws IOException {
    if (!present.containsKey(server)) {
      set(server, "");
    }
    return Map.of("LD_PRELOAD", library.toString(), "FAULTS", faults(server).toString());
  }

  /// Sets the faults of `server`, such as "sync 200" or "clock 172800", replacing any earlier
  /// faults.
  void set(int server, String faults) throws IOException {
    present.put(server, faults);
    Path next = folder.resolve("faults-next-" + server);
    Files.writeString(next, faults + " later " + later.toSeconds());
    Files.move(
        next, faults(server), StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }

  /// Advances all wall clocks, as if the machines had been suspended for `time`. Monotonic clocks
  /// are not affected.
  void pass(Duration time) throws IOException {
    later = later.plus(time);
    for (Map.Entry<Integer, String> one : present.entrySet()) {
      set(one.getKey(), one.getValue());
    }
  }
}

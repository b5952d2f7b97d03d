package peers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The server processes of one system.
final class Processes {
  private static final int STOP_SECONDS_MAX = 20;

  /// The unit of the times in `/proc`.
  private static final Duration TICK = Duration.ofMillis(10);

  private final List<Process> started = new ArrayList<>();

  /// Starts a process in the directory of `log`, which receives its output.
  Process start(ProcessBuilder builder, Path log) throws IOException {
    Process process =
        builder
            .directory(log.getParent().toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    started.add(process);
    return process;
  }

  /// Returns the CPU time of these processes and their descendants, including those that have
  /// exited.
  Duration cpuTime() {
    return TICK.multipliedBy(withDescendants().mapToLong(Processes::ticks).sum());
  }

  void pause() {
    signal("STOP", withDescendants());
  }

  void resume() {
    signal("CONT", withDescendants());
  }

  private Stream<ProcessHandle> withDescendants() {
    return started.stream()
        .flatMap(process -> Stream.concat(Stream.of(process.toHandle()), process.descendants()));
  }

  /// Ignores the status of `kill`, because a listed process may have exited since.
  private static void signal(String name, Stream<ProcessHandle> processes) {
    String pids = processes.map(process -> " " + process.pid()).collect(Collectors.joining());
    try {
      new ProcessBuilder("sh", "-c", "kill -s " + name + pids).start().onExit().join();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long ticks(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
      String[] afterName = stat.substring(stat.lastIndexOf(") ") + 2).split(" ", -1);
      // utime, stime, cutime and cstime.
      return Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum();
    } catch (IOException _) {
      return 0; // It has exited, and its time has moved to its parent.
    }
  }

  /// Asks all processes that this program has started to exit, and kills those that do not. A
  /// killed PostgreSQL would leave its shared memory behind.
  static void stopAll() {
    signal("CONT", ProcessHandle.current().descendants());
    List<ProcessHandle> children = ProcessHandle.current().children().toList();
    children.forEach(ProcessHandle::destroy);
    CompletableFuture.allOf(
            children.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, STOP_SECONDS_MAX, TimeUnit.SECONDS)
        .join();
    killAll();
  }

  /// Kills all processes that this program has started, and waits until they have exited.
  static void killAll() {
    List<ProcessHandle> children = ProcessHandle.current().children().toList();
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    children.forEach(child -> child.onExit().join());
  }
}

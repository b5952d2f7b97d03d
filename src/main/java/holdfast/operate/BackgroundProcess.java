package holdfast.operate;

import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.restore.NewDirectories;
import holdfast.transport.ServerSockets;
import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// Starts servers as background processes that outlive the command, and stops them: gracefully, or
/// by force after a timeout. Their output goes to `server-N/server.log`. Commands use
/// [LocalServers], because a supervisor may own the process.
public final class BackgroundProcess {
  /// Maximum number of bytes read from the end of a log to explain why a server exited.
  private static final int TAIL_BYTES_MAX = 16 << 10;

  /// How long to wait for a server to shut down before killing it. This is longer than a server
  /// needs to hand over the primary role and complete pending requests.
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

  /// A server that was just started.
  ///
  /// @param logStart the byte offset in the log at which the output of this run starts
  public record Started(ServerId id, long pid, Path log, long logStart, Exit exit) {
    /// Returns the last lines written by this run.
    public List<String> lastLines(int count) throws IOException {
      List<String> lines = tail(log, logStart);
      return lines.subList(Math.max(0, lines.size() - count), lines.size());
    }
  }

  /// Reads the exit status of a process.
  public interface Exit {
    /// Returns empty while the process runs.
    Optional<Integer> status() throws IOException;
  }

  private BackgroundProcess() {}

  static Path log(ServerConfig config, ServerId id) {
    return config.directory(id).resolve("server.log");
  }

  /// Returns the last lines of a log, without reading before the offset `start`.
  static List<String> tail(Path log, long start) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
      // If the log is shorter than `start`, it has been rotated.
      long begin = file.length() < start ? 0 : start;
      long from = Math.max(begin, file.length() - TAIL_BYTES_MAX);
      byte[] tail = new byte[Math.toIntExact(file.length() - from)];
      file.seek(from);
      file.readFully(tail);
      return new String(tail, StandardCharsets.UTF_8).lines().toList();
    }
  }

  /// Checks that the ports of `member` are free before it is started. If a server of another
  /// cluster were using them, its status responses would be mistaken for those of `member`.
  ///
  /// @throws java.net.BindException with a message for the operator
  public static void checkPorts(Member member) throws IOException {
    ServerSockets.open(member.host(), member.clientPort()).close();
    ServerSockets.open(member.host(), member.peerPort()).close();
  }

  /// Checks that this user may start server `id` again, before it is stopped.
  ///
  /// @throws IOException with a message for the operator
  public static void checkRestart(ServerConfig config, ServerId id) throws IOException {
    // Stopping the server deletes its pid file, even if another user owns it.
    Optional<String> problem =
        FileOwner.accessProblem(config.directory(id), PidFile.of(config, id).path());
    if (problem.isPresent()) {
      throw new IOException("no server was stopped: " + problem.get());
    }
  }

  /// Starts server `id` of the configuration file.
  public static Started start(ServerConfig config, ServerId id, Launch launch) throws IOException {
    Optional<String> problem = FileOwner.accessProblem(config.directory(id));
    if (problem.isPresent()) {
      throw new IOException(
          Systemd.manages(config.file())
              ? "systemd runs it: use " + Systemd.startCommand(config, List.of(id))
              : problem.get());
    }
    // Install a restored data directory, if there is one waiting to be installed. Installing
    // renames the old directory, so it must happen before the log file in that directory is opened.
    NewDirectories.install(config.directory(id), Instant.now());
    OwnerOnly.createDirectories(config.directory(id));
    Path log = log(config, id);
    OwnerOnly.createFile(log);
    long logStart;
    try (FileChannel file = FileChannel.open(log, StandardOpenOption.APPEND)) {
      logStart = file.size();
    }
    ProcessBuilder builder = launch.builder(id, log);
    // Run the server in a new session with `setsid`, so that neither Ctrl-C nor closing the
    // terminal stops it.
    onPath("setsid").ifPresent(setsid -> builder.command().addFirst(setsid.toString()));
    Process process =
        builder
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    PidFile.of(config, id).write(process.toHandle());
    Exit exit = () -> process.isAlive() ? Optional.empty() : Optional.of(process.exitValue());
    return new Started(id, process.pid(), log, logStart, exit);
  }

  private static Optional<Path> onPath(String program) {
    String path = System.getenv().getOrDefault("PATH", "");
    return Arrays.stream(path.split(File.pathSeparator, -1))
        .filter(entry -> !entry.isEmpty())
        .map(entry -> Path.of(entry, program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /// Stops all `running` servers concurrently. Returns true if none had to be killed.
  public static boolean stop(
      ServerConfig config, Map<ServerId, ProcessHandle> running, Consumer<String> printer)
      throws IOException, InterruptedException {
    running.values().forEach(ProcessHandle::destroy);
    boolean isGraceful = true;
    long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
    for (Map.Entry<ServerId, ProcessHandle> server : running.entrySet()) {
      ProcessHandle process = server.getValue();
      if (!awaitExit(process, Duration.ofNanos(Math.max(0, deadline - System.nanoTime())))) {
        printer.accept(
            "warning: server %s did not shut down within %d s; killing it. Acknowledged writes are on disk"
                .formatted(server.getKey(), STOP_TIMEOUT.toSeconds()));
        process.destroyForcibly();
        isGraceful = false;
        if (!awaitExit(process, KILL_TIMEOUT)) {
          printer.accept(
              "server %s (pid %d) could not be killed".formatted(server.getKey(), process.pid()));
          continue;
        }
      }
      PidFile.of(config, server.getKey()).delete();
      printer.accept("server " + server.getKey() + " stopped");
    }
    return isGraceful;
  }

  private static boolean awaitExit(ProcessHandle process, Duration timeout)
      throws InterruptedException {
    return Poll.until(timeout, () -> Optional.of(process).filter(it -> !ProcessState.isRunning(it)))
        .isPresent();
  }
}

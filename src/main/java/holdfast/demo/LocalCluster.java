package holdfast.demo;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.JavaCommand;
import holdfast.operate.Poll;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.Directories;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// A cluster of real server processes on this machine, with a temporary directory and free ports.
/// Closing it kills all servers and deletes the directory.
public final class LocalCluster implements AutoCloseable {
  /// The lowest port for servers. All server ports are below the range of ephemeral ports.
  /// Otherwise a client that connects to a stopped server could be assigned the server's port as
  /// its own source port, and would connect to itself.
  private static final int PORT_MIN = 20_000;

  private static final int PORT_MAX = 30_000;
  private static final int PORT_TRIES_MAX = 10_000;
  private static final long KILL_SECONDS_MAX = 10;
  private static final String HOST = "127.0.0.1";

  private final Path directory;
  private final ServerConfig config;
  private final List<String> sets;
  private final List<Member> members;
  private final Map<ServerId, Process> processes = new TreeMap<>();

  private boolean keepsFiles;
  private boolean closed;

  private LocalCluster(Path directory, ServerConfig config, List<String> sets) {
    this.directory = directory;
    this.config = config;
    this.members = new CopyOnWriteArrayList<>(config.servers());
    this.sets = List.copyOf(sets);
  }

  /// Creates the configuration for `servers` servers without starting them. `sets` overrides
  /// settings. The temporary directory is created in `parent`, which is created if necessary.
  public static LocalCluster create(int servers, List<String> sets, Path parent)
      throws IOException, ConfigException {
    Path directory = Files.createTempDirectory(Files.createDirectories(parent), "holdfast-");
    List<Integer> ports = freePorts(2 * servers);
    // The default HTTP and web ports could collide with another server's ports.
    StringBuilder text = new StringBuilder("http.address=off\nweb.address=off\nbackup.dir=off\n");
    for (int i = 0; i < servers; i++) {
      text.append(
          "server.%d=%s:%d:%d\n".formatted(i + 1, HOST, ports.get(2 * i), ports.get(2 * i + 1)));
    }
    Path file = Files.writeString(directory.resolve("servers.properties"), text);
    return new LocalCluster(directory, ServerConfig.load(file, Map.of(), sets), sets);
  }

  /// Returns ports of 127.0.0.1 that are free now.
  public static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> held = new ArrayList<>();
    Set<Integer> ports = new HashSet<>();
    try {
      for (int tries = 0; ports.size() < count; tries++) {
        if (tries == PORT_TRIES_MAX) {
          throw new IOException("no free ports between " + PORT_MIN + " and " + PORT_MAX);
        }
        int port = ThreadLocalRandom.current().nextInt(PORT_MIN, PORT_MAX);
        try {
          held.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
          ports.add(port);
        } catch (IOException e) {
          // The port is in use; try another one.
        }
      }
    } finally {
      for (ServerSocket socket : held) {
        socket.close();
      }
    }
    return List.copyOf(ports);
  }

  public Path directory() {
    return directory;
  }

  public ServerConfig config() {
    return config;
  }

  public List<Member> members() {
    return List.copyOf(members);
  }

  /// Assigns the next id and free ports to a server that the caller will add to the cluster.
  Member newMember() throws IOException {
    ServerId id = new ServerId(members.getLast().id().value() + 1);
    List<Integer> ports = freePorts(2);
    Member added = new Member(id, HOST, ports.get(0), ports.get(1), true, Optional.empty());
    if (members.stream().anyMatch(added::collidesWith)) {
      return newMember(); // The ports of a stopped member are free, too.
    }
    members.add(added);
    return added;
  }

  /// Kills server `id`, deletes its data, and forgets it.
  synchronized void destroy(ServerId id) throws IOException, InterruptedException {
    processes.remove(id).destroyForcibly().waitFor();
    members.removeIf(member -> member.id().equals(id));
    Directories.deleteRecursively(config.directory(id));
  }

  /// Runs an operator's command, such as `remove 3`, without a terminal.
  ///
  /// @throws DrillException with the command's output, if it fails
  void run(String command) throws IOException, InterruptedException, DrillException {
    Path output = directory.resolve(command.replaceAll("\\W+", "-") + ".log");
    if (launch(command, config.file(), List.of(), output).waitFor() != 0) {
      throw new DrillException("`%s` failed: %s".formatted(command, Files.readString(output)));
    }
  }

  /// Returns the members whose process is running.
  public synchronized List<Member> running() {
    return members().stream()
        .filter(m -> processes.containsKey(m.id()) && processes.get(m.id()).isAlive())
        .toList();
  }

  /// Starts server `id`. Its output goes to `server-N.log` in the cluster's directory.
  public void start(ServerId id) throws IOException {
    start(id, config.file(), List.of());
  }

  /// Starts server `id` with another configuration file and additional JVM flags.
  public synchronized void start(ServerId id, Path file, List<String> flags) throws IOException {
    processes.put(id, launch("server " + id, file, flags, log(id)));
  }

  private synchronized Process launch(String command, Path file, List<String> flags, Path output)
      throws IOException {
    if (closed) {
      throw new IOException("the cluster is closed");
    }
    List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.addAll(List.of("--config", file.toString()));
    sets.forEach(set -> arguments.addAll(List.of("--set", set)));
    ProcessBuilder builder = new ProcessBuilder(JavaCommand.with(flags, arguments));
    // Remove the environment variables that configure the user's real servers, so that they do not
    // affect this temporary cluster.
    builder
        .environment()
        .keySet()
        .removeIf(n -> n.startsWith("HOLDFAST_") && !n.equals("HOLDFAST_LOG"));
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
    Process process = builder.start();
    process.getOutputStream().close();
    return process;
  }

  /// Kills server `id` with SIGKILL. Returns the System.nanoTime just before the signal.
  public synchronized long kill(ServerId id) {
    long instant = System.nanoTime();
    processes.get(id).destroyForcibly();
    return instant;
  }

  /// Freezes server `id` with SIGSTOP: it stops responding, but its sockets stay open. Returns the
  /// System.nanoTime just before the signal.
  public synchronized long pause(ServerId id) throws IOException, InterruptedException {
    long instant = System.nanoTime();
    signal("STOP", processes.get(id));
    // Signals are delivered asynchronously. Linux shows when the process has stopped.
    Path stat = Path.of("/proc", Long.toString(processes.get(id).pid()), "stat");
    var _ =
        Poll.until(
                Duration.ofSeconds(KILL_SECONDS_MAX),
                () ->
                    !Files.exists(stat) || Files.readString(stat).contains(") T ")
                        ? Optional.of(id)
                        : Optional.empty())
            .orElseThrow(() -> new IOException("server " + id + " did not stop at SIGSTOP"));
    return instant;
  }

  /// Resumes a frozen server.
  public synchronized void resume(ServerId id) throws IOException, InterruptedException {
    signal("CONT", processes.get(id));
  }

  private static void signal(String name, Process process)
      throws IOException, InterruptedException {
    // Uses the shell's built-in command, because a minimal system has no `kill` program.
    List<String> command = List.of("sh", "-c", "kill -" + name + " " + process.pid());
    int status = new ProcessBuilder(command).inheritIO().start().waitFor();
    if (status != 0) {
      throw new IOException(String.join(" ", command) + " failed");
    }
  }

  /// Returns the log file of server `id`.
  public Path log(ServerId id) {
    return directory.resolve("server-" + id + ".log");
  }

  /// Returns the database file of each server.
  public SortedMap<ServerId, Path> databases() {
    SortedMap<ServerId, Path> files = new TreeMap<>();
    for (Member member : members()) {
      files.put(member.id(), config.directory(member.id()).resolve("holdfast.db"));
    }
    return files;
  }

  /// Registers a hook that closes the cluster on Ctrl-C or SIGTERM. Closing the result removes the
  /// hook.
  public ProcessEnd.Hook closeOnSignal(Narrator narrator) {
    return ProcessEnd.onShutdown(
        "interruption",
        () -> {
          narrator.say("interrupted: stopping the servers");
          narrator.mute();
          try {
            close();
          } catch (IOException e) {
            // The servers have exited, and a leftover directory is harmless.
          }
        });
  }

  /// Keeps the directory when the cluster is closed.
  public synchronized void keepFiles() {
    keepsFiles = true;
  }

  @Override
  public synchronized void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    processes.values().forEach(Process::destroyForcibly);
    try {
      for (Process process : processes.values()) {
        process.waitFor(KILL_SECONDS_MAX, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!keepsFiles) {
      Directories.deleteRecursively(directory);
    }
  }
}

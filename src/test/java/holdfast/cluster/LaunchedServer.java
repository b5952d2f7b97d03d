package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ClusterSecret;
import holdfast.operate.OperatorClient;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.transport.tls.ServerTrust;
import holdfast.util.Processes;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Runs a single server with the launcher's JVM flags, and other Java processes alongside it.
public final class LaunchedServer implements AutoCloseable {
  private static final Path LAUNCHER = Path.of("src/main/launcher/holdfast");
  private static final String SECRET = "a secret of this test that nobody can guess";

  private final Path directory;
  private final List<Process> processes = new ArrayList<>();
  private final InetAddress address = reachableAddress();
  private final List<Integer> ports = FreePorts.take(4);
  private final Path config;
  private final Process server;

  /// Starts a server with the smallest heap that the launcher configures.
  public LaunchedServer(Path directory) throws IOException, InterruptedException {
    this(directory, "-Xmx240m");
  }

  LaunchedServer(Path directory, String heapFlag, String... settings)
      throws IOException, InterruptedException {
    this.directory = directory;
    config =
        Files.writeString(
            directory.resolve("servers.properties"),
            "server.1=%s:%d:%d\ncluster.secret=%s\nhttp.address=off\nweb.address=127.0.0.1:%d\n"
                    .formatted(
                        address.getHostAddress(), clientPort(), peerPort(), SECRET, webPort())
                + "irc.port=%d\n".formatted(ircPort())
                + String.join("\n", settings));
    List<String> arguments = new ArrayList<>(flags());
    arguments.add(heapFlag);
    arguments.addAll(TestJvm.CACHE);
    arguments.addAll(
        List.of("-jar", TestJvm.JAR.toString(), "server", "1", "--config", config.toString()));
    server = java(arguments);
    ServerProcesses.await(
        "a primary",
        () -> {
          try (RawClient client = connect()) {
            return client.ok("HELLO", "{}").path("role").asString().equals("PRIMARY");
          }
        });
  }

  /// Returns a non-loopback address if there is one. A server on the loopback interface does not
  /// use TLS.
  private static InetAddress reachableAddress() throws IOException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(one -> one instanceof Inet4Address && !one.isLoopbackAddress())
        .findFirst()
        .orElse(InetAddress.getLoopbackAddress());
  }

  private static List<String> flags() throws IOException {
    Matcher tuning =
        Pattern.compile("(?m)^JVM_TUNING=\"(.*)\"$").matcher(Files.readString(LAUNCHER));
    assertTrue(tuning.find());
    List<String> flags = new ArrayList<>(List.of(tuning.group(1).split(" ", -1)));
    flags.add("-XX:+ExitOnOutOfMemoryError");
    return flags;
  }

  /// Starts a main class from the tests' class path.
  Process java(List<String> flags, String main, String... arguments) throws IOException {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of("-cp", System.getProperty("java.class.path"), main));
    all.addAll(Arrays.asList(arguments));
    return java(all);
  }

  private Process java(List<String> arguments) throws IOException {
    List<String> command =
        new ArrayList<>(List.of(javaHome("java"), "--enable-native-access=ALL-UNNAMED"));
    command.addAll(arguments);
    Process process =
        Processes.start(
            new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log(processes.size()).toFile()));
    processes.add(process);
    return process;
  }

  private static String javaHome(String program) {
    return Path.of(System.getProperty("java.home"), "bin", program).toString();
  }

  private Path log(int process) {
    return directory.resolve("process-" + process + ".log");
  }

  public boolean encrypts() {
    return !address.isLoopbackAddress();
  }

  public String host() {
    return address.getHostAddress();
  }

  public int clientPort() {
    return ports.getFirst();
  }

  public int peerPort() {
    return ports.get(1);
  }

  /// Returns the web port, which is bound to the loopback interface.
  int webPort() {
    return ports.getLast();
  }

  int ircPort() {
    return ports.get(2);
  }

  /// Runs an operator's command, which must succeed.
  void command(String... words) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1"));
    arguments.addAll(TestJvm.CACHE);
    arguments.addAll(List.of("-jar", TestJvm.JAR.toString()));
    arguments.addAll(List.of(words));
    arguments.addAll(List.of("--config", config.toString()));
    int status = java(arguments).waitFor();
    assertEquals(0, status, Files.readString(log(processes.size() - 1)));
  }

  /// Returns the CPU time that the server has used.
  Duration cpuTime() {
    return server.info().totalCpuDuration().orElseThrow();
  }

  /// Returns a trust policy that authenticates the server by its cluster secret.
  public static ServerTrust trust() {
    return OperatorClient.trust("holdfast", new ClusterSecret(SECRET));
  }

  public RawClient connect() throws IOException {
    return RawClient.connect(address, clientPort());
  }

  public boolean isAlive() {
    return server.isAlive();
  }

  public String logText() throws IOException {
    return Files.readString(log(0));
  }

  /// Returns the size of all live objects on the server's heap, after a garbage collection.
  public long heapBytes() throws IOException {
    Process histogram =
        Processes.start(
            new ProcessBuilder(javaHome("jcmd"), Long.toString(server.pid()), "GC.class_histogram")
                .redirectErrorStream(true));
    String text = new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    Matcher total = Pattern.compile("(?m)^Total +\\d+ +(\\d+)").matcher(text);
    assertTrue(total.find(), text);
    return Long.parseLong(total.group(1));
  }

  @Override
  public void close() throws IOException {
    processes.forEach(Process::destroyForcibly);
    try {
      for (Process process : processes) {
        process.waitFor();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

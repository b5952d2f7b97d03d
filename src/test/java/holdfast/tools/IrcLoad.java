package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.config.ConfigException;
import holdfast.demo.ClusterDrill;
import holdfast.demo.DrillException;
import holdfast.demo.Narrator;
import holdfast.replication.log.Member;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/// The check behind test-scripts/irc-load.sh. Measures the write latency of a JSON client,
/// alternately with and without load on the IRC ports. The load is a thousand clients that sign in
/// and chat, and then unauthenticated floods.
public final class IrcLoad implements AutoCloseable {
  private static final int SERVERS = 3;

  /// The kinds of `holdfast.tools.Flood` that apply to an IRC port.
  private static final List<String> FLOODS =
      List.of("NOISE", "LINES", "DEAF", "IDLE", "HANDSHAKES");

  private static final int PAIRS = 3;
  private static final int LINES_PER_SECOND = 10;

  /// Duration of one measurement, with or without load.
  private static final Duration MEASUREMENT = Duration.ofSeconds(4);

  /// Time for a load to ramp up or down.
  private static final Duration RAMP = Duration.ofSeconds(2);

  private static final Duration WRITE_INTERVAL = Duration.ofMillis(10);

  private final ClusterDrill drill;
  private final Narrator narrator;
  private final List<String> sets;
  private final ChatClient writer;
  private final List<Process> processes = new ArrayList<>();
  private int writes;

  private IrcLoad(ClusterDrill drill, Narrator narrator, List<String> sets) {
    this.drill = drill;
    this.narrator = narrator;
    this.sets = sets;
    Member first = drill.cluster().members().getFirst();
    this.writer =
        ChatClient.open(
            ClientSettings.of(List.of(new HostPort(first.host(), first.clientPort())), "check"));
  }

  /// `[CLIENTS] [--set KEY=VALUE]...`
  public static void main(String[] arguments) throws Exception {
    CheckProgram.run(
        arguments, 1_000, "", 0, (clients, _, sets, narrator) -> run(clients, sets, narrator));
  }

  private static boolean run(int clients, List<String> sets, Narrator narrator)
      throws IOException, ConfigException, InterruptedException, DrillException {
    List<String> all = new ArrayList<>(IrcUsers.servers(SERVERS));
    all.addAll(sets);
    try (ClusterDrill drill = ClusterDrill.of(SERVERS, all);
        var _ = drill.cluster().closeOnSignal(narrator);
        IrcLoad load = new IrcLoad(drill, narrator, all)) {
      drill.startAll();
      drill.awaitAllUp();
      load.measure(clients);
      boolean isAlive = drill.cluster().running().size() == SERVERS;
      if (isAlive) {
        narrator.good("All servers are still running.");
      } else {
        narrator.bad("FAILED: a server has exited; see " + drill.cluster().directory());
        drill.cluster().keepFiles();
      }
      return isAlive;
    } catch (DrillException e) {
      narrator.bad("FAILED: " + e.getMessage());
      return false;
    }
  }

  private interface Load {
    void change() throws IOException, InterruptedException;
  }

  private void measure(int clients) throws IOException, InterruptedException {
    ChatClient.await(writer.register("writer", IrcUsers.PASSWORD));
    ChatClient.await(writer.login("writer", IrcUsers.PASSWORD));
    write(MEASUREMENT);
    narrator.chapter("Write latency of a JSON client (median, p99, max), without and with load");
    long[] before = write(MEASUREMENT);
    Process crowd = crowd(clients);
    BufferedReader output =
        new BufferedReader(new InputStreamReader(crowd.getInputStream(), UTF_8));
    output.readLine();
    List<Long> meanwhile = new ArrayList<>();
    while (!output.ready() && crowd.isAlive()) {
      Arrays.stream(write(RAMP)).forEach(meanwhile::add);
    }
    report(
        clients + " clients sign in",
        before,
        meanwhile.stream().mapToLong(Long::longValue).sorted().toArray());
    String signedIn = output.readLine();
    List<String> reports = new ArrayList<>();
    pairs(
        "the clients chat",
        () -> command(crowd, LINES_PER_SECOND),
        () -> {
          command(crowd, 0);
          reports.add(output.readLine());
        });
    for (String flood : FLOODS) {
      pairs("flood: " + flood, () -> flood(flood), () -> processes.getLast().destroyForcibly());
    }
    narrator.chapter("The IRC clients");
    narrator.say(signedIn);
    reports.forEach(narrator::say);
  }

  /// Measures alternately without and with a load.
  private void pairs(String what, Load begin, Load end) throws IOException, InterruptedException {
    List<Long> without = new ArrayList<>();
    List<Long> with = new ArrayList<>();
    for (int i = 0; i < PAIRS; i++) {
      Arrays.stream(write(MEASUREMENT)).forEach(without::add);
      begin.change();
      write(RAMP);
      Arrays.stream(write(MEASUREMENT)).forEach(with::add);
      end.change();
      write(RAMP);
    }
    report(
        what,
        without.stream().mapToLong(Long::longValue).sorted().toArray(),
        with.stream().mapToLong(Long::longValue).sorted().toArray());
  }

  private void report(String what, long[] without, long[] with) {
    narrator.say(
        String.format(Locale.ROOT, "%-22s %s    %s", what, summary(without), summary(with)));
  }

  private static String summary(long[] sorted) {
    return String.format(
        Locale.ROOT,
        "%4d %4d %4d ms",
        IrcCrowd.millis(sorted, 0.5),
        IrcCrowd.millis(sorted, 0.99),
        IrcCrowd.millis(sorted, 1));
  }

  /// Writes for `length`. Returns the sorted latencies in nanoseconds.
  private long[] write(Duration length) throws InterruptedException {
    List<Long> nanos = new ArrayList<>();
    long end = System.nanoTime() + length.toNanos();
    while (System.nanoTime() - end < 0) {
      long startNanos = System.nanoTime();
      String text = "write " + ++writes;
      ChatClient.await(writer.send("@writer", text));
      nanos.add(System.nanoTime() - startNanos);
      Thread.sleep(WRITE_INTERVAL);
    }
    return nanos.stream().mapToLong(Long::longValue).sorted().toArray();
  }

  // ---- other processes

  private Process crowd(int clients) throws IOException {
    List<String> arguments = new ArrayList<>();
    arguments.add(Integer.toString(clients));
    arguments.add(drill.cluster().config().file().toString());
    arguments.addAll(sets);
    return java(IrcCrowd.class.getName(), arguments);
  }

  private static void command(Process crowd, int linesPerSecond) throws IOException {
    crowd.getOutputStream().write((linesPerSecond + "\n").getBytes(UTF_8));
    crowd.getOutputStream().flush();
  }

  /// Attacks the server that the JSON client is connected to.
  private void flood(String kind) throws IOException {
    Member first = drill.cluster().members().getFirst();
    String port = Integer.toString(drill.cluster().config().ircPort(first).orElseThrow());
    java("holdfast.tools.Flood", List.of(kind, first.host(), port));
  }

  private Process java(String main, List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx1g", "-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main));
    command.addAll(arguments);
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    processes.add(process);
    return process;
  }

  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
    writer.close();
  }
}

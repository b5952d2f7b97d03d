package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.Histories;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.demo.FaultProxy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Runs real servers at three sites over realistic links: slow, distant, lossy or flapping. Checks
/// that only crashes and outages cause elections, and that every server has every acknowledged
/// message exactly once.
///
/// Arguments: the cases to run, by default all. Exits with status 1 if a case fails or times out.
public final class BadLinks {
  private static final int SERVERS = 3;
  private static final String ROOM = "#lines";
  private static final long MEGABIT = 1_000_000 / 8;
  private static final long FAST_LINK = 100 * MEGABIT;

  /// How long a writer waits before switching servers: longer than an election between distant
  /// servers.
  private static final int WRITER_TIMEOUT_MS = 8_000;

  /// Enough writers to saturate a 10 Mbit/s link.
  private static final int LONG_WRITERS = 24;

  private static final int LONG_CHARACTERS = 7_900;
  private static final long STALL_EVERY_MS = 10;

  /// A stall this long excuses an election. It is only half the shortest election timeout, because
  /// the servers stall at different times than this process.
  private static final long STALL_MS_MAX = 300;

  private static final int LOAD_SECONDS = 30;
  private static final int FAR_SECONDS = 60;
  private static final int CRASHES = 3;
  private static final long ELECTIONS_PER_CRASH = 2;
  private static final int SETTLE_SECONDS = 8;
  private static final int FLAPS = 6;
  private static final int FLAP_SECONDS = 3;

  /// Round-trip times between Frankfurt, Virginia and Tokyo.
  private static final long[][] CITIES_MS = {{0, 90, 230}, {90, 0, 160}, {230, 160, 0}};

  /// Timeout for each case, including start-up and the final comparison.
  private static final long CASE_MINUTES_MAX = 4;

  /// A test case.
  private interface Case {
    /// Runs the case and returns the number of elections that it is allowed to cause.
    long run(BadLinks links) throws Exception;
  }

  private static final Map<String, Case> CASES = new LinkedHashMap<>();

  static {
    CASES.put("narrow", BadLinks::narrow);
    CASES.put("far", BadLinks::far);
    CASES.put("backup-flaps", links -> links.flap(false));
    CASES.put("primary-flaps", links -> links.flap(true));
    CASES.put("cities", BadLinks::cities);
  }

  private final ServerProcesses servers;

  /// Maps each writer to its server.
  private final Map<Writer, Integer> writers = new LinkedHashMap<>();

  private final Stalls stalls = new Stalls();
  private String description = "";
  private int primary;
  private long term;

  private BadLinks(ServerProcesses servers) {
    this.servers = servers;
  }

  public static void main(String[] arguments) throws InterruptedException {
    List<String> names =
        arguments.length > 0 ? Arrays.asList(arguments) : List.copyOf(CASES.keySet());
    System.out.println(
        "| links between the servers | elections | messages | longest wait of a writer, by server | longest stall of the machine |");
    System.out.println("|---|---|---|---|---|");
    boolean passed = true;
    for (String name : names) {
      passed &= passes(name);
    }
    System.exit(passed ? 0 : 1);
  }

  /// Runs a case on its own thread, so that the timeout applies even if the case hangs.
  private static boolean passes(String name) throws InterruptedException {
    boolean[] passed = {false};
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try (ServerProcesses servers = ServerProcesses.createWithProxies(SERVERS)) {
                new BadLinks(servers).run(CASES.get(name));
                servers.passed();
                passed[0] = true;
              } catch (Exception | AssertionError e) {
                System.out.println("FAILED, " + name + ": " + e);
              }
            });
    thread.join(TimeUnit.MINUTES.toMillis(CASE_MINUTES_MAX));
    if (thread.isAlive()) {
      System.out.println("FAILED, " + name + ": timed out after " + CASE_MINUTES_MAX + " minutes");
    }
    return passed[0];
  }

  private void run(Case one) throws Exception {
    try {
      long allowed = one.run(this);
      for (Writer writer : writers.keySet()) {
        writer.stop();
      }
      long stalledMs = stalls.longestMs();
      long elections = servers.term(servers.awaitPrimary()) - term;
      Histories.check(servers, servers.all(), writers.keySet(), ROOM);
      System.out.printf(
          Locale.ROOT,
          "| %s | %d | %d | %s | %d ms |%n",
          description,
          elections,
          messages(),
          longestWaits(),
          stalledMs);
      if (elections > allowed) {
        // Extra elections are inconclusive if the machine stalled.
        assertTrue(
            stalledMs >= STALL_MS_MAX || serverReportedStall(),
            elections + " elections, at most " + allowed + " expected");
        System.out.println(
            "at most %d elections were expected, but the machine stalled: retry on an idle machine"
                .formatted(allowed));
      }
    } finally {
      writers.keySet().forEach(Writer::close);
      stalls.close();
    }
  }

  /// Returns whether any server has logged that its process stalled for a second or more.
  private boolean serverReportedStall() throws IOException {
    for (int server : servers.all()) {
      if (servers.logText(server).contains("this server stalled")) {
        return true;
      }
    }
    return false;
  }

  private int messages() {
    return writers.keySet().stream().mapToInt(writer -> writer.acknowledged().size()).sum();
  }

  private String longestWaits() {
    Map<Integer, Long> longest = new TreeMap<>();
    writers.forEach((writer, at) -> longest.merge(at, writer.longestGapMs(), Math::max));
    return longest.entrySet().stream()
        .map(entry ->
            "%.1f s%s"
                .formatted(
                    entry.getValue() / 1e3, entry.getKey() == primary ? " (the primary)" : ""))
        .collect(Collectors.joining(", "));
  }

  /// Measures how long this process stalls on a busy machine, which also stalls all simulated
  /// links. A stall longer than the election timeout can cause an election.
  private static final class Stalls implements AutoCloseable {
    private final Thread thread = Thread.ofPlatform().daemon().start(this::measure);
    private volatile long longestNanos;

    private void measure() {
      try {
        while (true) {
          long startNanos = System.nanoTime();
          TimeUnit.MILLISECONDS.sleep(STALL_EVERY_MS);
          longestNanos = Math.max(longestNanos, System.nanoTime() - startNanos);
        }
      } catch (InterruptedException e) {
        // The case has finished.
      }
    }

    long longestMs() {
      return TimeUnit.NANOSECONDS.toMillis(longestNanos) - STALL_EVERY_MS;
    }

    void reset() {
      longestNanos = 0;
    }

    @Override
    public void close() {
      thread.interrupt();
    }
  }

  // ---- links and writers

  private interface Distance {
    long roundTripMs(int one, int other);
  }

  /// Configures the links between the servers, and starts all servers.
  private void start(String name, long bytesPerSecond, double lossPercent, Distance distance)
      throws IOException, InterruptedException {
    description = name;
    for (int one : servers.all()) {
      for (int other : servers.allBut(one)) {
        long oneWayMs = distance.roundTripMs(one, other) / 2;
        servers
            .proxy(one, other)
            .routeOver(
                new FaultProxy.Link(bytesPerSecond, oneWayMs, lossPercent),
                new FaultProxy.Link(bytesPerSecond, oneWayMs, lossPercent));
      }
    }
    servers.startAll();
    primary = servers.awaitPrimary();
  }

  /// Starts `count` writers at a server.
  ///
  /// @param failOver whether they switch to another server if this one does not respond
  private void startWriters(int server, int count, boolean failOver, String padding)
      throws InterruptedException {
    List<Integer> ports = failOver ? servers.clientPorts() : List.of(servers.clientPort(server));
    int first = failOver ? server - 1 : 0;
    List<Writer> started = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = "writer" + writers.size();
      Writer writer = Writer.start(name, ROOM, ports, first, WRITER_TIMEOUT_MS, padding);
      writers.put(writer, server);
      started.add(writer);
    }
    for (Writer writer : started) {
      writer.awaitReady();
    }
  }

  /// Waits for the cluster to stabilize, and then starts counting elections.
  private void settle() throws InterruptedException {
    TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
    primary = servers.awaitPrimary();
    term = servers.term(primary);
    stalls.reset();
  }

  // ---- the cases

  private long narrow() throws IOException, InterruptedException {
    start("10 Mbit/s, 80 ms; 24 users write 8,000 characters each", 10 * MEGABIT, 0, (_, _) -> 80);
    for (int server : servers.all()) {
      startWriters(server, LONG_WRITERS / SERVERS, false, "x".repeat(LONG_CHARACTERS));
    }
    settle();
    TimeUnit.SECONDS.sleep(LOAD_SECONDS);
    return 0;
  }

  private long far() throws IOException, InterruptedException {
    start("300 ms, 1 % loss", FAST_LINK, 1, (_, _) -> 300);
    for (int server : servers.all()) {
      startWriters(server, 1, false, "");
    }
    settle();
    TimeUnit.SECONDS.sleep(FAR_SECONDS);
    return 0;
  }

  /// Repeatedly takes one server's link down for 3 s. Its existing connections then stay stalled,
  /// since TCP's back-off would outlast the time that the link is up.
  private long flap(boolean ofPrimary) throws IOException, InterruptedException {
    String whose = ofPrimary ? "the primary" : "a backup";
    start("80 ms; link of %s 3 s down, 3 s up".formatted(whose), FAST_LINK, 0, (_, _) -> 80);
    for (int server : servers.all()) {
      startWriters(server, 1, false, "");
    }
    settle();
    int flapping = ofPrimary ? primary : servers.allBut(primary).getFirst();
    List<FaultProxy> links = new ArrayList<>();
    for (int other : servers.allBut(flapping)) {
      links.add(servers.proxy(flapping, other));
      links.add(servers.proxy(other, flapping));
    }
    for (int i = 0; i < FLAPS; i++) {
      links.forEach(link -> link.silence(true, true));
      TimeUnit.SECONDS.sleep(FLAP_SECONDS);
      links.forEach(FaultProxy::stall);
      links.forEach(link -> link.silence(false, false));
      TimeUnit.SECONDS.sleep(FLAP_SECONDS);
    }
    return ofPrimary ? ELECTIONS_PER_CRASH : 0;
  }

  private long cities() throws IOException, InterruptedException {
    start(
        "Frankfurt, Virginia, Tokyo; the primary is killed 3 times",
        FAST_LINK,
        0,
        BadLinks::cityMs);
    for (int server : servers.all()) {
      startWriters(server, 1, true, "");
    }
    settle();
    for (int crash = 0; crash < CRASHES; crash++) {
      int dead = servers.awaitPrimary();
      servers.kill(dead);
      servers.awaitPrimary(servers.allBut(dead));
      servers.start(dead);
      servers.awaitPrimary();
      TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
    }
    return CRASHES * ELECTIONS_PER_CRASH;
  }

  private static long cityMs(int one, int other) {
    return CITIES_MS[one - 1][other - 1];
  }
}

package peers;

import static peers.Cluster.require;
import static peers.Compare.median;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/// Compares the rates at which chat systems store and deliver direct messages. All systems are
/// started and warmed up once, and then take turns. The others are paused meanwhile, so that their
/// background work, such as indexing or vacuuming, cannot slow down the one that is measured.
final class CompareChat {
  static final List<String> SYSTEMS = List.of("holdfast", "ejabberd");

  private static final int PAIRS = 100;
  private static final int WARM_UP_SECONDS = 30;

  /// The unmeasured start of each turn, in which the servers recover from their pause.
  private static final int SETTLE_SECONDS = 2;

  /// Has 150 bytes with its id, none of which JSON or XML must escape.
  private static final String BEFORE_ID =
      "The build of the release branch has passed, and the packages are ready for review."
          + " Please try the upgrade before lunch, and answer ticket ";

  /// Delivered messages per second, and the CPU time per message in microseconds.
  private record Turn(long rate, double serverMicros, double driverMicros) {}

  private record Contender(String name, ChatSystem system, Load load, List<Turn> turns) {}

  private CompareChat() {}

  static void compare(Path data, int rounds, int seconds, List<String> names) throws Exception {
    List<ChatSystem> systems = names.stream().map(CompareChat::system).toList();
    require(
        systems.stream().map(Object::getClass).distinct().count() == systems.size(),
        "name one Holdfast and one ejabberd at most: their ports are fixed");
    List<Contender> contenders = new ArrayList<>();
    for (ChatSystem system : systems) {
      Path directory = Files.createTempDirectory(data, "chat-");
      Load load = new Load(system.startPairs(directory, PAIRS), id -> BEFORE_ID + id);
      Contender contender =
          new Contender(names.get(contenders.size()), system, load, new ArrayList<>());
      contenders.add(contender);
      print("warm-up", contender, takeTurn(contender, WARM_UP_SECONDS));
    }
    for (int round = 1; round <= rounds; round++) {
      for (Contender contender : contenders) {
        contender.turns.add(takeTurn(contender, seconds));
        print("round " + round, contender, contender.turns.getLast());
      }
    }
    printTable(contenders);
    for (Contender contender : contenders) {
      contender.system.processes().resume();
      long delivered = contender.load.writes();
      List<Long> stored = contender.system.storedMessages();
      String counts = "%s: %d delivered, %s stored".formatted(contender.name, delivered, stored);
      require(stored.stream().allMatch(count -> count == delivered), counts);
      System.out.println(counts);
      contender.load.close();
    }
  }

  private static ChatSystem system(String name) {
    return name.equals("ejabberd") ? new Ejabberd() : Compare.holdfast(name, SYSTEMS);
  }

  private static Turn takeTurn(Contender contender, int seconds) throws Exception {
    Processes processes = contender.system.processes();
    processes.resume();
    contender.load.run(PAIRS, SETTLE_SECONDS);
    long writesBefore = contender.load.writes();
    Duration serversBefore = processes.cpuTime();
    Duration driverBefore = driverCpuTime();
    long rate = contender.load.run(PAIRS, seconds);
    Duration driver = driverCpuTime().minus(driverBefore);
    Duration servers = processes.cpuTime().minus(serversBefore);
    long messages = contender.load.writes() - writesBefore;
    processes.pause();
    return new Turn(rate, servers.toNanos() / 1e3 / messages, driver.toNanos() / 1e3 / messages);
  }

  private static Duration driverCpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  private static void print(String label, Contender contender, Turn turn) {
    System.out.printf(
        Locale.ROOT,
        "%s, %s: %d/s; CPU time per message: servers %.0f us, driver %.0f us%n",
        label, contender.name, turn.rate, turn.serverMicros, turn.driverMicros);
  }

  private static void printTable(List<Contender> contenders) {
    System.out.printf(
        "%n| system | delivered per second | servers' CPU, us per message | driver's |%n");
    System.out.println("|---|---|---|---|");
    for (Contender contender : contenders) {
      System.out.printf(
          "| %s | %s | %s | %s |%n",
          contender.name,
          summary("%.0f", values(contender, Turn::rate)),
          summary("%.0f", values(contender, Turn::serverMicros)),
          summary("%.0f", values(contender, Turn::driverMicros)));
    }
    System.out.printf("%nMedians and ranges. Ratios are taken within a round.%n");
    Contender first = contenders.getFirst();
    for (Contender other : contenders.subList(1, contenders.size())) {
      System.out.printf(
          "Rate of %s / %s: %s%n", first.name, other.name, ratio(first, other, Turn::rate));
      System.out.printf(
          "Servers' CPU time per message of %s / %s, without the drivers: %s%n",
          other.name, first.name, ratio(other, first, Turn::serverMicros));
    }
  }

  private static List<Double> values(Contender contender, ToDoubleFunction<Turn> figure) {
    return contender.turns.stream().map(figure::applyAsDouble).toList();
  }

  private static String ratio(
      Contender dividend, Contender divisor, ToDoubleFunction<Turn> figure) {
    List<Double> above = values(dividend, figure);
    List<Double> below = values(divisor, figure);
    return summary(
        "%.2f",
        IntStream.range(0, above.size()).mapToObj(i -> above.get(i) / below.get(i)).toList());
  }

  /// Formats the median and the range of `values`.
  private static String summary(String format, List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    return String.format(
        Locale.ROOT,
        format + " (" + format + " to " + format + ")",
        median(sorted.stream()), sorted.getFirst(), sorted.getLast());
  }
}

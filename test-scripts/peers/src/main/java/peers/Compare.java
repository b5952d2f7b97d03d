package peers;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures each system once per round, on new servers and again after a warm-up, and prints the
/// medians as a Markdown table. The systems alternate, because a machine's speed drifts.
///
/// Arguments: `stores`, or `chat` for [CompareChat]; an empty directory; the number of rounds; the
/// seconds per load; and the systems.
public final class Compare {
  private static final List<String> SYSTEMS = List.of("holdfast", "redis", "etcd", "jraft");

  /// Followed by the directory of another built checkout, this names that checkout's Holdfast.
  private static final String CHECKOUT = "holdfast=";

  /// The numbers of outstanding writes, in the order in which they are measured.
  private static final List<Integer> LOADS = List.of(64, 256, 1);

  /// Duration of the unmeasured run before each load.
  private static final int SETTLE_SECONDS = 2;

  /// The unmeasured run between the measurements of new and of warm servers.
  private static final int WARM_UP_SECONDS = 25;

  private static final int WARM_UP_LOAD = 256;

  private enum Age {
    NEW,
    WARM
  }

  private record Row(Age age, int outstanding) {
    static final Comparator<Row> ORDER =
        Comparator.comparing(Row::age).thenComparing(Row::outstanding);

    String label() {
      return age.name().toLowerCase(Locale.ROOT) + ", " + outstanding;
    }
  }

  private Compare() {}

  public static void main(String[] arguments) {
    Runtime.getRuntime().addShutdownHook(new Thread(Processes::stopAll));
    try {
      Path data = Path.of(arguments[1]);
      int rounds = Integer.parseInt(arguments[2]);
      int seconds = Integer.parseInt(arguments[3]);
      List<String> named = List.of(arguments).subList(4, arguments.length);
      if (arguments[0].equals("chat")) {
        CompareChat.compare(data, rounds, seconds, named.isEmpty() ? CompareChat.SYSTEMS : named);
      } else {
        compare(data, rounds, seconds, named.isEmpty() ? SYSTEMS : named);
      }
    } catch (Throwable e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0); // The client libraries leave threads running.
  }

  private static void compare(Path data, int rounds, int seconds, List<String> systems)
      throws Exception {
    // For each row and system, the rates in the order of the rounds.
    Map<Row, Map<String, List<Long>>> rates = new TreeMap<>(Row.ORDER);
    for (int round = 1; round <= rounds; round++) {
      for (String name : systems) {
        Path directory = Files.createTempDirectory(data, "cluster-");
        for (Map.Entry<Row, Long> rate : measure(cluster(name), directory, seconds).entrySet()) {
          System.out.printf(
              "round %d, %s, %s: %d/s%n", round, name, rate.getKey().label(), rate.getValue());
          rates
              .computeIfAbsent(rate.getKey(), _ -> new LinkedHashMap<>())
              .computeIfAbsent(name, _ -> new ArrayList<>())
              .add(rate.getValue());
        }
      }
    }
    System.out.printf("%n| servers, outstanding | %s |%n", String.join(" | ", systems));
    System.out.println("|---".repeat(systems.size() + 1) + "|");
    rates.forEach((row, bySystem) ->
        System.out.printf("| %s | %s |%n", row.label(), cells(List.copyOf(bySystem.values()))));
    System.out.printf(
        "%nIn brackets: the rate of %s divided by this one in the same round, as a median.%n",
        systems.getFirst());
  }

  private static Map<Row, Long> measure(Cluster cluster, Path directory, int seconds)
      throws Exception {
    Map<Row, Long> rates = new LinkedHashMap<>();
    try (Load load = new Load(cluster.start(directory))) {
      for (Age age : Age.values()) {
        if (age == Age.WARM) {
          load.run(WARM_UP_LOAD, WARM_UP_SECONDS);
        }
        for (int outstanding : LOADS) {
          load.run(outstanding, SETTLE_SECONDS);
          rates.put(new Row(age, outstanding), load.run(outstanding, seconds));
        }
      }
    } finally {
      Processes.killAll();
    }
    return rates;
  }

  /// Formats the median rate of each system, and from the second on the first one's ratio to it.
  private static String cells(List<List<Long>> systems) {
    List<Long> first = systems.getFirst();
    StringJoiner cells = new StringJoiner(" | ").add(median(first.stream()).toString());
    for (List<Long> rates : systems.subList(1, systems.size())) {
      Stream<Double> ratios =
          IntStream.range(0, rates.size()).mapToObj(i -> 1.0 * first.get(i) / rates.get(i));
      cells.add(String.format(Locale.ROOT, "%d (%.2f)", median(rates.stream()), median(ratios)));
    }
    return cells.toString();
  }

  private static Cluster cluster(String name) {
    return switch (name) {
      case "redis" -> new Redis();
      case "etcd" -> new Etcd();
      case "jraft" -> new JRaft();
      default -> holdfast(name, SYSTEMS);
    };
  }

  /// Returns the Holdfast that `name` denotes. For another name, the error lists `systems`.
  static Holdfast holdfast(String name, List<String> systems) {
    if (name.startsWith(CHECKOUT)) {
      return new Holdfast(Path.of(name.substring(CHECKOUT.length())));
    }
    Cluster.require(name.equals("holdfast"), name + " is not one of " + systems);
    return new Holdfast(Path.of("."));
  }

  static <T extends Comparable<T>> T median(Stream<T> values) {
    List<T> sorted = values.sorted().toList();
    return sorted.get(sorted.size() / 2);
  }
}

package peers;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Measures each system once per round, and prints the medians as a Markdown table. The systems
/// alternate, because a machine's speed drifts.
///
/// Arguments: an empty directory, the number of rounds, the seconds per load, and the systems.
public final class Compare {
  private static final List<String> SYSTEMS = List.of("holdfast", "redis", "etcd", "jraft");

  /// The numbers of outstanding writes, in the order in which they are measured.
  private static final List<Integer> LOADS = List.of(64, 256, 1);

  /// Duration of the unmeasured run before each load, except the first. That one is as long as the
  /// measured run.
  private static final int SETTLE_SECONDS = 2;

  private Compare() {}

  public static void main(String[] arguments) {
    Runtime.getRuntime().addShutdownHook(new Thread(Cluster::killAll));
    try {
      List<String> named = List.of(arguments).subList(3, arguments.length);
      compare(
          Path.of(arguments[0]),
          Integer.parseInt(arguments[1]),
          Integer.parseInt(arguments[2]),
          named.isEmpty() ? SYSTEMS : named);
    } catch (Throwable e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0); // The client libraries leave threads running.
  }

  private static void compare(Path data, int rounds, int seconds, List<String> systems)
      throws Exception {
    Map<Integer, Map<String, List<Long>>> rates = new TreeMap<>();
    for (int round = 1; round <= rounds; round++) {
      for (String name : systems) {
        Cluster cluster = cluster(name);
        Path directory = Files.createDirectory(data.resolve(name + "-" + round));
        try (Load load = new Load(cluster.start(directory))) {
          for (int outstanding : LOADS) {
            load.run(outstanding, outstanding == LOADS.getFirst() ? seconds : SETTLE_SECONDS);
            long rate = load.run(outstanding, seconds);
            System.out.printf(
                "round %d, %s, %d outstanding: %d/s%n", round, name, outstanding, rate);
            rates
                .computeIfAbsent(outstanding, _ -> new LinkedHashMap<>())
                .computeIfAbsent(name, _ -> new ArrayList<>())
                .add(rate);
          }
        } finally {
          Cluster.killAll();
        }
      }
    }
    System.out.printf("%n| outstanding | %s |%n", String.join(" | ", systems));
    System.out.println("|---".repeat(systems.size() + 1) + "|");
    rates.forEach((outstanding, bySystem) -> {
      List<String> medians = bySystem.values().stream().map(Compare::median).toList();
      System.out.printf("| %d | %s |%n", outstanding, String.join(" | ", medians));
    });
  }

  private static Cluster cluster(String name) {
    return switch (name) {
      case "holdfast" -> new Holdfast();
      case "redis" -> new Redis();
      case "etcd" -> new Etcd();
      case "jraft" -> new JRaft();
      default -> throw new IllegalArgumentException(name + " is not one of " + SYSTEMS);
    };
  }

  private static String median(List<Long> rates) {
    return rates.stream().sorted().toList().get(rates.size() / 2).toString();
  }
}

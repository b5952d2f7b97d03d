package holdfast.simulation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

/// Checks whether the simulation also detects the mutants. Arguments: `FROM COUNT [--survivors |
/// --files] [NAME…]`. Prints the first seeds that detect each mutant, with the violations. With
/// `--survivors`, the seeds are 4 × FROM, 4 × FROM + 4 and so on. Exits with status 1 if a mutant
/// is not detected.
public final class MutantSearch {
  private static final int SEEDS_SHOWN = 2;

  private MutantSearch() {}

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    System.setProperty("holdfast.log", "OFF");
    long from = Long.parseLong(arguments[0]);
    long count = Long.parseLong(arguments[1]);
    List<String> rest = List.of(arguments).subList(2, arguments.length);
    LongUnaryOperator seeds =
        switch (rest.isEmpty() ? "" : rest.getFirst()) {
          case "--survivors" -> number -> number * Simulation.SURVIVORS_EVERY;
          case "--files" -> Simulation::onFiles;
          default -> number -> number;
        };
    List<String> named = rest.stream().filter(word -> !word.startsWith("--")).toList();
    List<String> names = named.isEmpty() ? Mutant.names() : named;
    boolean allCaught = true;
    for (String name : names) {
      LongFunction<String> simulation = Mutant.load(name).simulation();
      List<Long> catching = new ArrayList<>();
      Map<String, Integer> violations = new TreeMap<>();
      long number = from;
      for (; number < from + count && catching.size() < SEEDS_SHOWN; number++) {
        long seed = seeds.applyAsLong(number);
        String broken = simulation.apply(seed);
        if (!broken.isEmpty()) {
          catching.add(seed);
          violations.merge(broken.replaceAll("[0-9]+", "N"), 1, Integer::sum);
        }
      }
      allCaught &= !catching.isEmpty();
      System.out.println(name + ": caught by " + catching + " of " + (number - from) + " seeds");
      violations.entrySet().stream()
          .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
          .limit(SEEDS_SHOWN)
          .forEach(entry -> System.out.println("  " + entry.getValue() + " x " + entry.getKey()));
    }
    System.exit(allCaught ? 0 : 1);
  }
}

package holdfast.simulation;

import holdfast.util.Check;
import java.util.function.LongFunction;

/// Runs a seed, and returns the violation, or an empty string if there is none. It is public and
/// uses only JDK types in its signature, so that it can be called across class loaders.
public final class SeedChecker implements LongFunction<String> {
  @Override
  public String apply(long seed) {
    try {
      Simulation.run(seed, new Trace(false));
      return "";
    } catch (ViolationException | Check.InvariantException e) {
      return String.valueOf(e.getMessage());
    } catch (RuntimeException e) {
      return e.toString();
    }
  }
}

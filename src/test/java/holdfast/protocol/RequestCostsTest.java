package holdfast.protocol;

import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ClientRequest;
import holdfast.api.RequestTypes;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/// Tests that [RequestCosts] measures what it claims to. It does not judge the times.
final class RequestCostsTest {
  @Test
  void everyRequestOfAUserIsMeasured() {
    Set<String> missing =
        RequestTypes.names().stream()
            .filter(name ->
                !ClientRequest.Operator.class.isAssignableFrom(
                    RequestTypes.find(name).orElseThrow()))
            .collect(toCollection(TreeSet::new));
    Stream.concat(CostScenarios.all().stream(), CostScenarios.last().stream())
        .flatMap(scenario -> scenario.steps().stream())
        .forEach(step -> missing.remove(step.type()));
    assertEquals(Set.of(), missing, "add the worst case of each to CostScenarios");
  }

  /// Runs alone, because it waits until the threads of all servers in this JVM are idle.
  @Test
  @Tag("nightly")
  @ResourceLock(Resources.GLOBAL)
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void everyMeasuredRequestHasItsIntendedOutcome(@TempDir Path directory) throws Exception {
    assertEquals(Map.of(), RequestCosts.measure(directory, 1).unexpected());
  }
}

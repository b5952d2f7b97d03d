package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Cases;
import holdfast.util.Check;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Verifies that the tests can fail: each mutant must fail the test that its patch names.
final class MutantsTest {
  private static final Mutant ORIGINAL = Mutant.none();

  /// The exceptions that signal a violated invariant, in the product or the simulation. Other
  /// exceptions do not count as detecting a mutant.
  private static final Set<String> OWN_ASSERTIONS =
      Set.of(Check.InvariantException.class.getName(), ViolationException.class.getName());

  static List<String> mutants() throws IOException {
    return Mutant.names();
  }

  static List<String> sampledMutants() throws IOException {
    return Cases.sample(mutants());
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("sampledMutants")
  void eachMutantFailsItsTest(String name) throws IOException {
    Mutant.TestMethod test = Mutant.test(name);
    assertEquals(List.of(), ORIGINAL.failures(test), test + " fails without the mutant");
    List<Throwable> failures = Mutant.load(name).failures(test);
    assertTrue(
        failures.stream().anyMatch(MutantsTest::isAssertion),
        () -> "no assertion of %s detects %s; its failures: %s".formatted(test, name, failures));
  }

  /// Compares names, because a mutant has its own classes.
  private static boolean isAssertion(Throwable failure) {
    return failure instanceof AssertionError
        || OWN_ASSERTIONS.contains(failure.getClass().getName());
  }

  @ParameterizedTest
  @MethodSource("mutants")
  void eachPatchAppliesAndNamesAnExistingTest(String name) throws IOException {
    assertNotEquals("", Mutant.source(name).text());
    assertNotNull(Mutant.test(name).method(MutantsTest.class.getClassLoader()));
  }
}

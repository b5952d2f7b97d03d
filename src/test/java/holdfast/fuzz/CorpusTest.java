package holdfast.fuzz;

import static holdfast.fuzz.FuzzTarget.SMALL_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Replays the corpus of every fuzz target, without Jazzer.
class CorpusTest {
  static Stream<String> targets() {
    return FuzzTargets.ALL.stream().map(FuzzTarget::name);
  }

  @ParameterizedTest
  @MethodSource("targets")
  void inputsAreParsedOrRejected(String name) throws IOException {
    replay(FuzzTargets.named(name).orElseThrow().small());
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("targets")
  void inputsOfMaximumSizeHaveLinearCost(String name) throws IOException {
    replay(FuzzTargets.named(name).orElseThrow());
  }

  private static void replay(FuzzTarget target) throws IOException {
    List<byte[]> inputs = Corpus.of(target);
    assertFalse(inputs.isEmpty());
    assertAll(target.name(), inputs.stream().map(input -> run(target, input)));
  }

  private static Executable run(FuzzTarget target, byte[] input) {
    return () -> {
      try {
        target.run(input, CostLimit.PLAIN);
      } catch (Exception | AssertionError e) {
        throw new AssertionError(Corpus.line(input) + ": " + e, e);
      }
    };
  }

  @Test
  void markedPartsShareTheMaximumSize() {
    byte[] input = "[«a»|«№,»]".getBytes(UTF_8);
    assertEquals("[aaaaaa|1,2,3,]", new String(Repetition.expand(input, input.length + 12), UTF_8));
  }

  @Test
  void quadraticAllocationExceedsTheLimit() {
    FuzzTarget.Parser quadratic =
        input -> assertFalse("a".repeat(input.length * input.length).isEmpty());
    FuzzTarget target = new FuzzTarget("quadratic", SMALL_BYTES, 100, quadratic);
    assertThrows(AssertionError.class, () -> target.run(new byte[SMALL_BYTES], CostLimit.PLAIN));
  }
}

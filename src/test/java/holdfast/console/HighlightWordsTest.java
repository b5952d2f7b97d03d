package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HighlightWordsTest {
  @ParameterizedTest
  @ValueSource(strings = {"cake", "Cake!", "(cake)", "pancake and cake", "有cake吗"})
  void aWholeWordMatchesInAnyCase(String text) {
    assertTrue(HighlightWords.matches(text, List.of("tea", "cake")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"pancake", "cakes", "cake2", ""})
  void partOfAWordDoesNotMatch(String text) {
    assertFalse(HighlightWords.matches(text, List.of("tea", "cake")));
  }
}

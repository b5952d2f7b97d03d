package holdfast.importexport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class TextsTest {
  private static final String CHARACTERS = "a é\n\t\r\0\u001f\u007f\u0085\u00a0\ud83d\udd25";

  @Test
  void resolvingRemovesExactlyTheCharactersThatAMessageMustNotContain() {
    Random random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder text = new StringBuilder();
      random
          .ints(random.nextInt(8), 0, CHARACTERS.length())
          .forEach(at -> text.append(CHARACTERS.charAt(at)));
      assertEquals(
          text.toString().replaceAll("[\\p{Cc}\\p{Cs}&&[^\\n\\t]]", ""),
          Texts.resolve(text.toString(), (_, _) -> Optional.empty()));
    }
  }

  @Test
  void codeAndLinksAreNotProse() {
    assertEquals("b b", Texts.inProse("a a", TextsTest::convert));
    assertEquals("b `a` b", Texts.inProse("a `a` a", TextsTest::convert));
    assertEquals("b http://a b", Texts.inProse("a http://a a", TextsTest::convert));
  }

  private static String convert(String prose) {
    return prose.replace('a', 'b');
  }
}

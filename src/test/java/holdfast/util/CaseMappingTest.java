package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Locale;
import org.junit.jupiter.api.Test;

/// The search index of earlier versions was written with the methods of `String`.
class CaseMappingTest {
  private static final int BLOCK_CODE_POINTS = 101;

  /// The planes above have no letters with case.
  private static final int CODE_POINTS = 0x20000;

  @Test
  void everyCharacterIsMappedAsByString() {
    for (int first = 0; first < CODE_POINTS; first += BLOCK_CODE_POINTS) {
      // The odd length puts surrogate pairs across the border of a chunk.
      StringBuilder block = new StringBuilder("a");
      for (int i = 0; i < BLOCK_CODE_POINTS; i++) {
        block.appendCodePoint(first + i);
      }
      String text = block.toString();
      assertEquals(text.toUpperCase(Locale.ROOT), CaseMapping.upper(text));
      assertEquals(text.toLowerCase(Locale.ROOT), CaseMapping.lower(text));
    }
  }

  @Test
  void finalSigmaIsAnOrdinarySigma() {
    assertEquals("οδοσ", CaseMapping.lower("ΟΔΟΣ"));
  }
}

package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Locale;
import org.junit.jupiter.api.Test;

/// Compares `CaseMapping` with the methods of `String`, which earlier versions used for the search
/// index.
class CaseMappingTest {
  private static final int BLOCK_CODE_POINTS = 101;

  /// Higher planes have no letters with case.
  private static final int CODE_POINTS = 0x20000;

  @Test
  void everyCharacterIsMappedAsStringMapsIt() {
    for (int first = 0; first < CODE_POINTS; first += BLOCK_CODE_POINTS) {
      // The odd length makes surrogate pairs straddle chunk boundaries.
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

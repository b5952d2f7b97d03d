package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Search queries and the texts that match them.
final class SearchQueryTest {
  private static boolean fits(String query, String text) {
    return SearchQuery.parse(query).orElseThrow().matches(SearchWords.of(text));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "octopus | An OCTOPUS!",
        "uber | über alles",
        "ÜBER | u\u0308ber",
        "alles an | an allem, alles",
        "oct* | an octopus",
        "don't | don't",
        "don't | they don t",
        "\"two words\" | these two words",
        "\"two words | these two words",
        "\"two wor\"* word* | two wor words",
        "long-lived | a long-lived thing",
        "long-li* | a long-lived thing",
        "京 | 東京",
        "東京 | 私は東京にいる",
        "🐙 | hi 🐙!",
        "ｆｕｌｌ | full",
        "42 | 42.",
        "creme | crème brûlée",
        "crème | CREME",
        "еще | ещё",
        "ещё | еще",
        "замок | за́мок",
        "καλημερα | καλημέρα",
        "שלום | שָׁלוֹם",
        "كتب | كَتَبَ",
        "мо* | мой",
        "か\u3099 | がき",
        "कु* | कुल",
        "कुल | कुल मिलाकर",
        "हिन्दी | हिन्दी में",
        "ที่ | อยู่ที่นี่",
        "한* | 한국",
        "STRASSE | Straße",
        "straße | STRASSE",
        "lodz | Łódź",
        "kobenhavn | København",
        "aeroskobing | Ærøskøbing",
        "thor | Þór",
        "IĞDIR | ığdır",
        "σοφοσ* | ΣΟΦΟΣ",
        "τω | τῷ",
        "soft | so\u00ADft",
        "donau | do\u200Bnau",
        "п'ять | пʼять",
        "don't | don’t",
        "hawai'i | Hawaiʻi",
        "“two words” | these two words",
        "„two wor“ | two wor words",
        "42 | ٤٢",
        "كتاب | كتـــاب",
        "کی | كي",
      })
  void thisTextMatches(String query, String text) {
    assertTrue(fits(query, text));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "octopus | octopuses",
        "octopus squid | an octopus",
        "pus* | octopus",
        "\"words two\" | these two words",
        "“words two” | these two words",
        "don't | don it t",
        "京東 | 東京",
        "かき | かぎ",
        "ハス | バス",
        "कल | कुल",
        "мои | мой",
        "мои* | мой",
        "іжак | їжак",
        "มา | ม้า",
      })
  void thisTextDoesNotMatch(String query, String text) {
    assertEquals(false, fits(query, text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", " ", "\"", "\"\"", "*", "* * *", "!?-", "\u0301", "( ) AND", "\"\"\"\"\""})
  void textWithoutWordsIsNotAQuery(String text) {
    assertEquals(text.contains("AND"), SearchQuery.parse(text).isPresent());
  }

  @ParameterizedTest
  @CsvSource({"crème, creme", "кой, кои", "कुल, कल", "が, か", "한, \u1112\u1161\u11ab"})
  void theIndexHasLettersWithoutMarks(String word, String indexed) {
    assertEquals(
        List.of(indexed), SearchWords.of(word).stream().map(SearchWords::indexed).toList());
  }

  @Test
  void theNumberOfTermsIsLimited() {
    assertTrue(SearchQuery.parse("a ".repeat(SearchQuery.TERMS_MAX)).isPresent());
    assertEquals(Optional.empty(), SearchQuery.parse("a ".repeat(SearchQuery.TERMS_MAX + 1)));
  }

  @Test
  void aVeryLongWordIsTruncated() {
    String word = "x".repeat(5_000);
    assertEquals(List.of("x".repeat(SearchWords.WORD_MAX)), SearchWords.of(word));
    assertTrue(fits(word, word + "y"));
    String halves = "x".repeat(SearchWords.WORD_MAX - 1) + "\ud801\udc37";
    assertEquals(List.of("x".repeat(SearchWords.WORD_MAX - 1)), SearchWords.of(halves));
  }

  /// Normalization sorts combining marks, so 8,000 of them in one message would take 100 ms.
  @Test
  void atMostThirtyConsecutiveMarksAreKept() {
    String nukta = "\u093C";
    String virama = "\u094D";
    assertEquals(
        List.of("\u0915" + nukta.repeat(15) + virama.repeat(15), "next"),
        SearchWords.of("\u0915" + (virama + nukta).repeat(4_000) + " next"));
  }
}

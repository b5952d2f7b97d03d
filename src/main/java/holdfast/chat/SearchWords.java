package holdfast.chat;

import holdfast.util.CaseMapping;
import java.text.Normalizer;
import java.text.Normalizer.Form;
import java.util.ArrayList;
import java.util.List;

/// Splits text into words for search. Words consist of letters and digits of any script. They are
/// case-folded, and spelling differences that do not matter to readers are removed, so STRASSE
/// matches Straße and lodz matches Łódź. In scripts without spaces, each character is a word, and
/// so is each pictograph.
///
/// The full-text index holds these words, so any change here needs a step in `SchemaSteps` that
/// empties the index.
public final class SearchWords {
  /// The maximum length of a word in UTF-16 units, not counting combining marks. Longer words are
  /// truncated.
  static final int WORD_MAX = 64;

  /// The maximum number of consecutive combining marks that are kept; no language needs more. The
  /// limit is needed because normalization sorts consecutive marks, which takes quadratic time (see
  /// stream-safe text in UAX #15).
  static final int MARKS_MAX = 30;

  private static final int ASCII_END = 0x80;

  /// The accented Cyrillic letters that are commonly written without their accent.
  private static final String CYRILLIC_ACCENTED = "\u0451\u0450\u045D";

  // Letters that look like an apostrophe, used in Ukrainian and Hawaiian.
  private static final char APOSTROPHE = '\u02BC';
  private static final char OKINA = '\u02BB';

  // The half-width Katakana sound marks, which are the only letters that normalization turns into
  // combining marks.
  private static final char HALFWIDTH_VOICED = '\uFF9E';
  private static final char HALFWIDTH_SEMI_VOICED = '\uFF9F';

  // Arabic letters that are used interchangeably, and the tatweel, which only stretches a word.
  private static final char TATWEEL = '\u0640';
  private static final char ALEF = '\u0627';
  private static final char ALEF_WASLA = '\u0671';
  private static final char YEH = '\u064A';
  private static final char ALEF_MAKSURA = '\u0649';
  private static final char FARSI_YEH = '\u06CC';
  private static final char HEH = '\u0647';
  private static final char TEH_MARBUTA = '\u0629';
  private static final char KAF = '\u0643';
  private static final char KEHEH = '\u06A9';

  private SearchWords() {}

  /// Returns the words of `text`, in order.
  public static List<String> of(String text) {
    List<String> words = new ArrayList<>();
    String plain = folded(text);
    int begin = -1;
    int at = 0;
    while (at < plain.length()) {
      int c = plain.codePointAt(at);
      int next = at + Character.charCount(c);
      if (isWordByItself(c)) {
        add(plain, begin, at, words);
        begin = -1;
        while (next < plain.length() && isMark(plain.codePointAt(next))) {
          next += Character.charCount(plain.codePointAt(next));
        }
        words.add(plain.substring(at, next));
      } else if (isWordCharacter(c) || (begin >= 0 && isMark(c))) {
        begin = begin < 0 ? at : begin;
      } else {
        add(plain, begin, at, words);
        begin = -1;
      }
      at = next;
    }
    add(plain, begin, at, words);
    return words;
  }

  /// Returns the form in which the full-text index stores a word: without any combining marks.
  /// Different words can have the same indexed form, so each match from the index must be verified
  /// against the result of [#of].
  public static String indexed(String word) {
    if (isAscii(word)) {
      return word;
    }
    StringBuilder letters = new StringBuilder();
    Normalizer.normalize(limitMarks(word), Form.NFKD)
        .codePoints()
        .filter(c -> !isMark(c))
        .forEach(letters::appendCodePoint);
    return letters.toString();
  }

  /// Returns the first `characters` characters of a word, or the whole word if it is shorter.
  public static String prefix(String word, int characters) {
    return word.codePointCount(0, word.length()) <= characters
        ? word
        : word.substring(0, word.offsetByCodePoints(0, characters));
  }

  private static void add(String plain, int begin, int end, List<String> words) {
    if (begin < 0) {
      return;
    }
    int counted = 0;
    int cut = begin;
    while (cut < end) {
      int c = plain.codePointAt(cut);
      counted += isMark(c) ? 0 : Character.charCount(c);
      if (counted > WORD_MAX) {
        break;
      }
      cut += Character.charCount(c);
    }
    words.add(plain.substring(begin, cut));
  }

  /// Normalizes a text for comparison: converts it to lower case, and removes the accents that do
  /// not matter to readers of its script.
  public static String folded(String text) {
    String lower = CaseMapping.lower(text);
    if (isAscii(lower)) {
      return lower;
    }
    StringBuilder plain = new StringBuilder();
    Normalizer.normalize(limitMarks(lower), Form.NFKD)
        .codePoints()
        .forEach(c -> {
          if (isMark(c)) {
            addMark(c, plain);
          } else if (Character.getType(c) != Character.FORMAT) {
            addCharacter(c, plain);
          }
        });
    // Some letters are equal only in upper case: ß and ss, ı and i, ς and σ.
    return CaseMapping.lower(CaseMapping.upper(plain.toString()));
  }

  /// Appends a character to `plain`. Letters that Unicode normalization does not simplify, such as
  /// `æ` and `ł`, are replaced by their usual substitutes, `ae` and `l`.
  private static void addCharacter(int c, StringBuilder plain) {
    if (c < ASCII_END) {
      plain.append((char) c);
    } else if (Character.isDigit(c)) {
      plain.append(Character.digit(c, 10));
    } else {
      switch (c) {
        case 'æ' -> plain.append("ae");
        case 'œ' -> plain.append("oe");
        case 'þ' -> plain.append("th");
        case 'ɓ' -> plain.append('b');
        case 'đ', 'ð', 'ɖ', 'ɗ' -> plain.append('d');
        case 'ə', 'ɛ' -> plain.append('e');
        case 'ħ' -> plain.append('h');
        case 'ɨ' -> plain.append('i');
        case 'ƙ' -> plain.append('k');
        case 'ł' -> plain.append('l');
        case 'ŋ' -> plain.append('n');
        case 'ø', 'ɔ' -> plain.append('o');
        case 'ŧ' -> plain.append('t');
        case 'ʉ' -> plain.append('u');
        case 'ƴ' -> plain.append('y');
        case APOSTROPHE, OKINA -> plain.append('\'');
        case TATWEEL -> {}
        case ALEF_WASLA -> plain.append(ALEF);
        case ALEF_MAKSURA, FARSI_YEH -> plain.append(YEH);
        case TEH_MARBUTA -> plain.append(HEH);
        case KEHEH -> plain.append(KAF);
        default -> plain.appendCodePoint(c);
      }
    }
  }

  private static String limitMarks(String text) {
    int inARow = 0;
    int at = 0;
    while (at < text.length() && inARow <= MARKS_MAX) {
      int c = text.codePointAt(at);
      inARow = isAnyMark(c) ? inARow + 1 : 0;
      at += Character.charCount(c);
    }
    if (inARow <= MARKS_MAX) {
      return text;
    }
    StringBuilder limited = new StringBuilder();
    int marks = 0;
    for (int c : text.codePoints().toArray()) {
      marks = isAnyMark(c) ? marks + 1 : 0;
      if (marks <= MARKS_MAX) {
        limited.appendCodePoint(c);
      }
    }
    return limited.toString();
  }

  /// Appends a combining mark to `plain`. The mark is dropped if the preceding letter belongs to a
  /// script in which searches ignore marks, such as Latin.
  private static void addMark(int mark, StringBuilder plain) {
    if (plain.isEmpty()) {
      return;
    }
    int letter = plain.codePointBefore(plain.length());
    switch (Character.UnicodeScript.of(letter)) {
      case LATIN, GREEK, HEBREW, ARABIC, SYRIAC, COMMON, INHERITED, UNKNOWN -> {}
      // Keep the mark only if it combines with the letter to form a different letter. For example,
      // и becomes й, and か becomes が.
      case CYRILLIC, HIRAGANA, KATAKANA -> {
        String both =
            Normalizer.normalize(Character.toString(letter) + Character.toString(mark), Form.NFC);
        if (both.length() == 1 && !CYRILLIC_ACCENTED.contains(both)) {
          plain.setLength(plain.length() - 1);
          plain.append(both);
        }
      }
      default -> plain.appendCodePoint(mark);
    }
  }

  /// Returns whether the text is pure ASCII. Uses a loop instead of a stream, because it runs for
  /// every message.
  private static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) >= ASCII_END) {
        return false;
      }
    }
    return true;
  }

  private static boolean isMark(int c) {
    int type = Character.getType(c);
    return type == Character.NON_SPACING_MARK || type == Character.ENCLOSING_MARK;
  }

  private static boolean isAnyMark(int c) {
    return c >= ASCII_END
        && (isMark(c)
            || Character.getType(c) == Character.COMBINING_SPACING_MARK
            || c == HALFWIDTH_VOICED
            || c == HALFWIDTH_SEMI_VOICED);
  }

  private static boolean isWordCharacter(int c) {
    return Character.isLetterOrDigit(c) || Character.getType(c) == Character.COMBINING_SPACING_MARK;
  }

  private static boolean isWordByItself(int c) {
    if (c < ASCII_END) {
      return false;
    }
    return Character.getType(c) == Character.OTHER_SYMBOL
        || (Character.isLetter(c)
            && switch (Character.UnicodeScript.of(c)) {
              case HAN, HIRAGANA, KATAKANA, THAI, LAO, KHMER, MYANMAR -> true;
              default -> false;
            });
  }
}

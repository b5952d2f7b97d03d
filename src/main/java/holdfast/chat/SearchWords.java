package holdfast.chat;

import holdfast.util.CaseMapping;
import java.text.Normalizer;
import java.text.Normalizer.Form;
import java.util.ArrayList;
import java.util.List;

/// Splits a text into words for the search: letters and digits of any script, without case and
/// without differences that readers of the script ignore (STRASSE is Straße, lodz is Łódź). The
/// full-text index holds these words: a change here needs a step in `SchemaSteps` that empties it.
/// Characters of scripts without spaces between words, and pictographs, are words of their own.
public final class SearchWords {
  /// The maximum length of a word in UTF-16 units, not counting its marks; longer words are cut.
  static final int WORD_MAX = 64;

  /// Marks in a row that are looked at; no language needs more. Normalization sorts them, which
  /// takes time in proportion to the square of their number (UAX #15, stream-safe text).
  static final int MARKS_MAX = 30;

  private static final int ASCII_END = 0x80;

  /// The Cyrillic letters with a mark that are also written without it.
  private static final String CYRILLIC_ACCENTED = "\u0451\u0450\u045D";

  // Letters that look like an apostrophe: in Ukrainian, in Hawaiian.
  private static final char APOSTROPHE = '\u02BC';
  private static final char OKINA = '\u02BB';

  // Sound marks of Katakana: the only letters that normalization turns into marks.
  private static final char HALFWIDTH_VOICED = '\uFF9E';
  private static final char HALFWIDTH_SEMI_VOICED = '\uFF9F';

  // Arabic letters that are written for each other; a tatweel only stretches a word.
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

  /// The words of `text`, in order.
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

  /// The form of a word in the full-text index: its letters without any marks. Several words can
  /// share one form, so matches of the index must be checked with `of`.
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

  /// The first `characters` characters of a word, or all of it.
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

  /// The text in the form that comparisons use: small letters, without accents that readers of the
  /// script ignore. Other characters stay.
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
    // Some letters are equal only as capitals: ß and ss, ı and i, ς and σ.
    return CaseMapping.lower(CaseMapping.upper(plain.toString()));
  }

  /// Adds a character, or what people type for it if Unicode does not decompose it.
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

  /// Adds a mark to the last letter of `plain`, unless readers of its script ignore it.
  private static void addMark(int mark, StringBuilder plain) {
    if (plain.isEmpty()) {
      return;
    }
    int letter = plain.codePointBefore(plain.length());
    switch (Character.UnicodeScript.of(letter)) {
      case LATIN, GREEK, HEBREW, ARABIC, SYRIAC, COMMON, INHERITED, UNKNOWN -> {}
      // A mark that makes another letter has a combined character: и and й, か and が.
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

  /// A loop instead of a stream, because it runs for every message.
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
    Character.UnicodeScript script = Character.UnicodeScript.of(c);
    return Character.getType(c) == Character.OTHER_SYMBOL
        || (Character.isLetter(c)
            && switch (script) {
              case HAN, HIRAGANA, KATAKANA, THAI, LAO, KHMER, MYANMAR -> true;
              default -> false;
            });
  }
}

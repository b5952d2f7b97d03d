package holdfast.api;

/// What texts from clients may hold. Lengths count Unicode code points.
final class TextRules {
  private TextRules() {}

  /// Text of several lines: no control characters but tab and newline, no lone surrogates.
  static void checkText(String field, String text, int min, int max) {
    checkLength(field, text, min, max);
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isISOControl(c) && c != '\n' && c != '\t') {
        throw new InvalidRequestException(
            "`" + field + "` has a control character other than tab and newline");
      }
    }
    checkSurrogates(field, text);
  }

  /// Text of one line: no control characters, no lone surrogates.
  static void checkLine(String field, String text, int min, int max) {
    checkLength(field, text, min, max);
    for (int i = 0; i < text.length(); i++) {
      if (Character.isISOControl(text.charAt(i))) {
        throw new InvalidRequestException("`" + field + "` has a control character");
      }
    }
    checkSurrogates(field, text);
  }

  /// Any characters; no lone surrogates, since those have no bytes to hash.
  static void checkSecret(String field, String text, int min, int max) {
    checkLength(field, text, min, max);
    checkSurrogates(field, text);
  }

  /// Whether the character shows nothing: white space of any kind, no-break spaces included.
  static boolean isSpace(int codePoint) {
    return Character.isWhitespace(codePoint) || Character.isSpaceChar(codePoint);
  }

  /// Whether the character alone shows nothing: white space, and what only acts on its neighbours,
  /// such as the zero-width space or a variation selector.
  static boolean isInvisible(int codePoint) {
    return isSpace(codePoint)
        || Character.getType(codePoint) == Character.FORMAT
        || (codePoint >= 0x180B && codePoint <= 0x180F)
        || (codePoint >= 0xFE00 && codePoint <= 0xFE0F)
        || (codePoint >= 0xE0000 && codePoint <= 0xE0FFF)
        || switch (codePoint) {
          // Grapheme joiner; fillers of Hangul, Khmer and Braille.
          case 0x034F, 0x115F, 0x1160, 0x17B4, 0x17B5, 0x2800, 0x3164, 0xFFA0 -> true;
          default -> false;
        };
  }

  private static void checkLength(String field, String text, int min, int max) {
    int length = text.codePointCount(0, text.length());
    if (length < min || length > max) {
      throw new InvalidRequestException(
          "`" + field + "` must have " + min + " to " + max + " characters; it has " + length);
    }
  }

  private static void checkSurrogates(String field, String text) {
    int i = 0;
    while (i < text.length()) {
      int codePoint = text.codePointAt(i);
      if (codePoint <= Character.MAX_VALUE && Character.isSurrogate((char) codePoint)) {
        throw new InvalidRequestException("`" + field + "` has half a character: a lone surrogate");
      }
      i += Character.charCount(codePoint);
    }
  }
}

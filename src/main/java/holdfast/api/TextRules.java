package holdfast.api;

/// Validates the characters and lengths of texts from clients. Lengths are in Unicode code points.
final class TextRules {
  private TextRules() {}

  /// Validates multi-line text: it must have no control characters except tab and newline, and no
  /// unpaired surrogates.
  static void checkText(String field, String text, int min, int max) {
    checkLength(field, text, min, max);
    boolean hasSurrogates = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      hasSurrogates |= Character.isSurrogate(c);
      if (Character.isISOControl(c) && c != '\n' && c != '\t') {
        throw new InvalidRequestException(
            "`" + field + "` contains a control character other than tab or newline");
      }
    }
    if (hasSurrogates) {
      checkSurrogates(field, text);
    }
  }

  /// Validates single-line text: it must have no control characters and no unpaired surrogates.
  static void checkLine(String field, String text, int min, int max) {
    checkLength(field, text, min, max);
    for (int i = 0; i < text.length(); i++) {
      if (Character.isISOControl(text.charAt(i))) {
        throw new InvalidRequestException("`" + field + "` contains a control character");
      }
    }
    checkSurrogates(field, text);
  }

  /// Validates a secret. Any character is allowed except unpaired surrogates, which have no UTF-8
  /// encoding to hash.
  static void checkSecret(String field, String text, int min, int max) {
    checkLength(field, text, min, max);
    checkSurrogates(field, text);
  }

  /// Returns whether the character is white space of any kind, including no-break spaces.
  static boolean isSpace(int codePoint) {
    return Character.isWhitespace(codePoint) || Character.isSpaceChar(codePoint);
  }

  /// Returns whether the character is invisible by itself: white space, or a character that only
  /// affects its neighbours, such as the zero-width space or a variation selector.
  static boolean isInvisible(int codePoint) {
    return isSpace(codePoint)
        || Character.getType(codePoint) == Character.FORMAT
        || (codePoint >= 0x180B && codePoint <= 0x180F)
        || (codePoint >= 0xFE00 && codePoint <= 0xFE0F)
        || (codePoint >= 0xE0000 && codePoint <= 0xE0FFF)
        || switch (codePoint) {
          // The combining grapheme joiner, and the blank characters of Hangul, Khmer and Braille.
          case 0x034F, 0x115F, 0x1160, 0x17B4, 0x17B5, 0x2800, 0x3164, 0xFFA0 -> true;
          default -> false;
        };
  }

  /// Returns whether every character of `text` is invisible.
  static boolean isBlank(String text) {
    int i = 0;
    while (i < text.length() && isInvisible(text.codePointAt(i))) {
      i = text.offsetByCodePoints(i, 1);
    }
    return i == text.length();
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
        throw new InvalidRequestException(
            "`" + field + "` is not valid Unicode: it contains a lone surrogate");
      }
      i += Character.charCount(codePoint);
    }
  }
}

package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/// JSON text read in one pass and without a parser, as long as it is exactly what `JsonWriter`
/// makes, called for call: fields in a known order, no white space, and no escapes in strings.
/// Nearly all that servers read from each other and from their logs they have written themselves.
///
/// After the first thing that is not as expected, `fits` says no for good, and what is read from
/// then on means nothing, though it is within the limits asked for: the general parser is to read
/// the text instead, from its beginning. So nobody has to look after each step.
public final class CanonicalJson {
  private static final String SHORT_ESCAPES = "\"\\ntr";
  private static final byte[] NOTHING = {};

  private final byte[] json;
  private int at;
  private boolean comma;
  private boolean fits = true;

  public CanonicalJson(byte[] json) {
    this.json = json;
  }

  /// Whether everything was as expected so far.
  public boolean fits() {
    return fits;
  }

  /// Whether everything was as expected, and nothing is left.
  public boolean fitsToTheEnd() {
    return fits && at == json.length;
  }

  public CanonicalJson open() {
    return start('{');
  }

  public CanonicalJson close() {
    return end('}');
  }

  public CanonicalJson openList() {
    return start('[');
  }

  public CanonicalJson closeList() {
    return end(']');
  }

  /// The field `name` comes next; its value after it.
  public CanonicalJson name(String name) {
    fits &= hasName(name);
    return this;
  }

  /// Whether the field `name` comes next; if so, its value does now.
  boolean hasName(String name) {
    int quote = comma ? at + 1 : at;
    int end = quote + name.length() + 3;
    if (end > json.length
        || (comma && json[at] != ',')
        || json[quote] != '"'
        || json[end - 2] != '"'
        || json[end - 1] != ':'
        || !isAt(quote + 1, name)) {
      return false;
    }
    at = end;
    comma = false;
    return true;
  }

  /// The string `text`, of ASCII, comes next.
  CanonicalJson value(String text) {
    separate();
    pass('"');
    passWord(text);
    return end('"');
  }

  /// An integer from `min`, which is not negative, to `max`.
  public long integer(long min, long max) {
    separate();
    int start = at;
    long value = 0;
    while (at < json.length && json[at] >= '0' && json[at] <= '9') {
      int digit = json[at++] - '0';
      fits &= value <= (Long.MAX_VALUE - digit) / 10;
      value = value * 10 + digit;
    }
    fits &= value >= min && value <= max && at > start && (json[start] != '0' || at == start + 1);
    comma = true;
    return fits ? value : min;
  }

  /// A string in which nothing is escaped.
  public String text() {
    separate();
    pass('"');
    int start = at;
    int bits = 0;
    while (at < json.length && json[at] != '"') {
      byte b = json[at++];
      fits &= b != '\\' && (b < 0 || b >= ' ');
      bits |= b;
    }
    int end = at;
    end('"');
    fits &= bits >= 0 || Utf8.firstBad(json, start, end) < 0;
    return fits ? new String(json, start, end - start, UTF_8) : "";
  }

  /// Whether another object comes next.
  public boolean hasOpening() {
    int bracket = comma ? at + 1 : at;
    return bracket < json.length && json[bracket] == '{';
  }

  /// A whole object, as it stands. Its values are strings, integers, true, false and lists of
  /// integers.
  public byte[] object() {
    open();
    int start = at - 1;
    while (fits && at < json.length && json[at] != '}') {
      separate();
      int name = at;
      passString();
      // The parser refuses longer ones, so it has to see them.
      fits &= at - name <= Json.NAME_BYTES_MAX;
      pass(':');
      passValue();
      comma = true;
    }
    close();
    return fits ? Arrays.copyOfRange(json, start, at) : NOTHING;
  }

  private void passValue() {
    comma = false;
    switch (at < json.length ? json[at] : 0) {
      case '"' -> passString();
      case 't' -> passWord("true");
      case 'f' -> passWord("false");
      case '[' -> {
        openList();
        while (fits && at < json.length && json[at] != ']') {
          integer(0, Long.MAX_VALUE);
        }
        closeList();
      }
      default -> integer(0, Long.MAX_VALUE);
    }
  }

  private void passWord(String word) {
    int end = at + word.length();
    fits &= end <= json.length && isAt(at, word);
    at = end;
  }

  /// A string in which quotes, backslashes and ends of lines may be escaped.
  private void passString() {
    pass('"');
    while (at < json.length && json[at] != '"') {
      byte b = json[at++];
      if (b == '\\') {
        fits &= at < json.length && SHORT_ESCAPES.indexOf(json[at]) >= 0;
        at++;
      }
      fits &= b < 0 || b >= ' ';
    }
    pass('"');
  }

  private CanonicalJson start(char bracket) {
    separate();
    pass(bracket);
    comma = false;
    return this;
  }

  private CanonicalJson end(char bracket) {
    pass(bracket);
    comma = true;
    return this;
  }

  private void separate() {
    if (comma) {
      pass(',');
    }
  }

  private void pass(char c) {
    fits &= at < json.length && json[at] == c;
    at++;
  }

  private boolean isAt(int start, String text) {
    for (int i = 0; i < text.length(); i++) {
      if (json[start + i] != text.charAt(i)) {
        return false;
      }
    }
    return true;
  }
}

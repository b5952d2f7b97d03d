package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// A line from a client.
///
/// @param tags by name, unescaped
/// @param command in upper case; empty in an empty line
/// @param params at most 15 in practice; the last one may have spaces
record ClientLine(Map<String, String> tags, String command, List<String> params) {
  /// Other tags are dropped: a line may be kept, and a map of thousands takes 30 times their bytes.
  private static final Set<String> KNOWN_TAGS =
      Set.of(
          "label",
          "batch",
          "draft/multiline-concat",
          "+reply",
          "+draft/reply",
          "+draft/react",
          "+draft/unreact",
          "+typing");

  /// Bytes of a line without its tags and without CR LF.
  static final int BYTES_MAX = 510;

  /// Bytes of a client's tags, with the `@` and the space behind them.
  static final int TAGS_BYTES_MAX = 4_096;

  /// Holdfast writes `/me waves` for what IRC has as an ACTION.
  static final String ME = "/me ";

  static final String ACTION = "\u0001ACTION ";

  /// Colours, bold and the like.
  private static final Pattern FORMATTING =
      Pattern.compile(
          "\u0003(\\d{1,2}(,\\d{1,2})?)?|\u0004([0-9a-fA-F]{6}(,[0-9a-fA-F]{6})?)?|[\u0002\u000f\u0011\u0016\u001d\u001e\u001f]");

  /// Why a line cannot be read.
  enum Fault {
    TOO_LONG,
    NOT_UTF_8
  }

  /// Why this line cannot be read; empty if it can.
  static Optional<Fault> fault(byte[] line) {
    int tags = 0;
    if (line.length > 0 && line[0] == '@') {
      while (tags < line.length && line[tags] != ' ') {
        tags++;
      }
      tags = Math.min(tags + 1, line.length);
    }
    if (tags > TAGS_BYTES_MAX || line.length - tags > BYTES_MAX) {
      return Optional.of(Fault.TOO_LONG);
    }
    try {
      UTF_8.newDecoder().decode(ByteBuffer.wrap(line));
      return Optional.empty();
    } catch (CharacterCodingException e) {
      return Optional.of(Fault.NOT_UTF_8);
    }
  }

  /// Reads a line. A source in front of the command is ignored.
  static ClientLine parse(String text) {
    String rest = text;
    Map<String, String> tags = Map.of();
    if (rest.startsWith("@")) {
      tags = parseTags(word(rest).substring(1));
      rest = behindWord(rest);
    }
    rest = rest.stripLeading();
    if (rest.startsWith(":")) {
      rest = behindWord(rest);
    }
    String command = word(rest).toUpperCase(Locale.ROOT);
    rest = behindWord(rest);
    List<String> params = new ArrayList<>();
    while (!rest.isEmpty()) {
      if (rest.startsWith(":")) {
        params.add(rest.substring(1));
        break;
      }
      if (command.equals("PASS")) {
        // irssi sends a password with spaces without the colon before it.
        params.add(rest);
        break;
      }
      params.add(word(rest));
      rest = behindWord(rest);
    }
    return new ClientLine(tags, command, List.copyOf(params));
  }

  /// `name=value;name`, with escaped values.
  private static Map<String, String> parseTags(String text) {
    Map<String, String> tags = new LinkedHashMap<>();
    for (String tag : text.split(";", -1)) {
      int equals = tag.indexOf('=');
      String name = equals < 0 ? tag : tag.substring(0, equals);
      if (KNOWN_TAGS.contains(name)) {
        tags.put(name, equals < 0 ? "" : unescape(tag.substring(equals + 1)));
      }
    }
    return tags;
  }

  private static String unescape(String value) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c != '\\') {
        text.append(c);
      } else if (++i < value.length()) {
        text.append(
            switch (value.charAt(i)) {
              case ':' -> ';';
              case 's' -> ' ';
              case 'r' -> '\r';
              case 'n' -> '\n';
              default -> value.charAt(i);
            });
      }
    }
    return text.toString();
  }

  private static String word(String text) {
    int space = text.indexOf(' ');
    return space < 0 ? text : text.substring(0, space);
  }

  private static String behindWord(String text) {
    int at = text.indexOf(' ');
    if (at < 0) {
      return "";
    }
    while (at < text.length() && text.charAt(at) == ' ') {
      at++;
    }
    return text.substring(at);
  }

  Optional<String> tag(String name) {
    return Optional.ofNullable(tags.get(name));
  }

  /// The text of a client's PRIVMSG or NOTICE as the cluster keeps it, without formatting. Empty
  /// for what programs say to each other (CTCP).
  static Optional<String> text(String text) {
    String plain = text;
    if (plain.startsWith("\u0001")) {
      if (!plain.startsWith(ACTION)) {
        return Optional.empty();
      }
      plain = ME + plain.substring(ACTION.length()).replace("\u0001", "");
    }
    return Optional.of(FORMATTING.matcher(plain).replaceAll("").replace("\u0001", ""));
  }

  /// The reason that a client gives for something; empty if nothing is left without formatting.
  static Optional<String> reason(String text) {
    return text(text).map(String::strip).filter(plain -> !plain.isEmpty());
  }

  /// A parameter, from 0; empty if it is missing or has no characters.
  Optional<String> param(int index) {
    return index < params.size() && !params.get(index).isEmpty()
        ? Optional.of(params.get(index))
        : Optional.empty();
  }

  /// The parts of a parameter with commas, at most `max`; none if it is missing.
  List<String> list(int index, int max) {
    return param(index)
        .map(text ->
            List.of(text.split(",")).stream().filter(part -> !part.isEmpty()).limit(max).toList())
        .orElse(List.of());
  }
}

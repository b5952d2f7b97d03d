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

/// A parsed line from a client.
///
/// @param tags the unescaped tag values by name
/// @param command the command in upper case, or an empty string for an empty line
/// @param params the parameters, at most 15 in practice; only the last may contain spaces
record ClientLine(Map<String, String> tags, String command, List<String> params) {
  /// The tags that are kept when a line is parsed. All others are dropped to save memory: a parsed
  /// line may be retained, and a map of thousands of tags takes 30 times as much memory as their
  /// text.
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

  /// Maximum bytes of a line, excluding its tags and CR LF.
  static final int BYTES_MAX = 510;

  /// Maximum bytes of a client's tags, including the leading `@` and the trailing space.
  static final int TAGS_BYTES_MAX = 4_096;

  /// Holdfast stores an IRC ACTION as a message with this prefix: `/me waves`.
  static final String ME = "/me ";

  static final String ACTION = "\u0001ACTION ";

  /// Matches formatting codes such as colours and bold.
  private static final Pattern FORMATTING =
      Pattern.compile(
          "\u0003(\\d{1,2}(,\\d{1,2})?)?|\u0004([0-9a-fA-F]{6}(,[0-9a-fA-F]{6})?)?|[\u0002\u000f\u0011\u0016\u001d\u001e\u001f]");

  /// The reasons why a line cannot be parsed.
  enum Fault {
    TOO_LONG,
    NOT_UTF_8
  }

  /// Returns why this line cannot be parsed, or empty if it can.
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

  /// Parses a line. A source prefix before the command is ignored.
  static ClientLine parse(String text) {
    String rest = text;
    Map<String, String> tags = Map.of();
    if (rest.startsWith("@")) {
      tags = parseTags(word(rest).substring(1));
      rest = afterWord(rest);
    }
    rest = rest.stripLeading();
    if (rest.startsWith(":")) {
      rest = afterWord(rest);
    }
    String command = word(rest).toUpperCase(Locale.ROOT);
    rest = afterWord(rest);
    List<String> params = new ArrayList<>();
    while (!rest.isEmpty()) {
      if (rest.startsWith(":")) {
        params.add(rest.substring(1));
        break;
      }
      if (command.equals("PASS")) {
        // irssi omits the colon before a password that contains spaces.
        params.add(rest);
        break;
      }
      params.add(word(rest));
      rest = afterWord(rest);
    }
    return new ClientLine(tags, command, List.copyOf(params));
  }

  /// Parses tags of the form `name=value;name`, and unescapes their values.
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

  private static String afterWord(String text) {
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

  /// Converts the text of a PRIVMSG or NOTICE to the form that the cluster stores, without
  /// formatting codes. Returns empty for CTCP messages other than ACTION.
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

  /// Returns a client-supplied reason without formatting codes, or empty if nothing remains.
  static Optional<String> reason(String text) {
    return text(text).map(String::strip).filter(plain -> !plain.isEmpty());
  }

  /// Returns the parameter at a zero-based index, or empty if it is missing or empty.
  Optional<String> param(int index) {
    return index < params.size() && !params.get(index).isEmpty()
        ? Optional.of(params.get(index))
        : Optional.empty();
  }

  /// Splits a comma-separated parameter. A missing parameter has no parts.
  List<String> list(int index) {
    return param(index)
        .map(text -> List.of(text.split(",")).stream().filter(part -> !part.isEmpty()).toList())
        .orElse(List.of());
  }
}

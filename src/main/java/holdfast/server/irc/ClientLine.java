package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// A line from a client.
///
/// @param tags by name, unescaped
/// @param command in upper case; empty in an empty line
/// @param params at most 15 in practice; the last one may have spaces
public record ClientLine(Map<String, String> tags, String command, List<String> params) {
  /// Bytes of a line without its tags and without CR LF.
  public static final int BYTES_MAX = 510;

  /// A line without anything in it.
  public static final ClientLine EMPTY = new ClientLine(Map.of(), "", List.of());

  /// Bytes of a client's tags, with the `@` and the space behind them.
  static final int TAGS_BYTES_MAX = 4_096;

  /// Why a line cannot be read.
  public enum Fault {
    TOO_LONG,
    NOT_UTF_8
  }

  /// Why this line cannot be read; empty if it can.
  public static Optional<Fault> fault(byte[] line) {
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
  public static ClientLine parse(String text) {
    String rest = text;
    Map<String, String> tags = Map.of();
    if (rest.startsWith("@")) {
      tags = MessageTags.parse(word(rest).substring(1));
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
      params.add(word(rest));
      rest = behindWord(rest);
    }
    return new ClientLine(tags, command, List.copyOf(params));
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

  /// A parameter, from 0; empty if it is missing or has no characters.
  public Optional<String> param(int index) {
    return index < params.size() && !params.get(index).isEmpty()
        ? Optional.of(params.get(index))
        : Optional.empty();
  }

  /// The parts of a parameter with commas, at most `max`; none if it is missing.
  public List<String> list(int index, int max) {
    return param(index)
        .map(text ->
            List.of(text.split(",")).stream().filter(part -> !part.isEmpty()).limit(max).toList())
        .orElse(List.of());
  }
}

package holdfast.server.irc;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Texts of messages, which may be longer than a line of IRC.
public final class MessageText {
  /// Lines of its own that a message keeps; what follows is joined. A message may have thousands,
  /// and each costs much more on IRC than its text.
  static final int LINES_MAX = Capability.MULTILINE_LINES_MAX;

  /// Holdfast writes `/me waves` for what IRC has as an ACTION.
  private static final String ME = "/me ";

  private static final String ACTION = "\u0001ACTION ";

  /// Colours, bold and the like.
  private static final Pattern FORMATTING =
      Pattern.compile(
          "\u0003(\\d{1,2}(,\\d{1,2})?)?|\u0004([0-9a-fA-F]{6}(,[0-9a-fA-F]{6})?)?|[\u0002\u000f\u0011\u0016\u001d\u001e\u001f]");

  private MessageText() {}

  /// The text of a client's PRIVMSG or NOTICE as the cluster keeps it, without formatting. Empty
  /// for what programs say to each other (CTCP).
  public static Optional<String> received(String text) {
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
  public static Optional<String> reason(String text) {
    return received(text).map(String::strip).filter(plain -> !plain.isEmpty());
  }

  /// The lines that show `text`, each of at most `bytesMax` bytes.
  ///
  /// @param withBlank blank lines, too, which a PRIVMSG by itself cannot have
  public static List<String> lines(String text, int bytesMax, boolean withBlank) {
    boolean isAction = text.startsWith(ME) && !text.substring(ME.length()).isBlank();
    List<String> lines = new ArrayList<>();
    for (String part : text.split("\n", LINES_MAX)) {
      String line = part.replace('\n', ' ');
      if (!line.isBlank()) {
        if (isAction && lines.isEmpty()) {
          List<String> parts = split(line.substring(ME.length()), bytesMax - ACTION.length() - 1);
          lines.add(ACTION + parts.getFirst() + "\u0001");
          lines.addAll(parts.subList(1, parts.size()));
        } else {
          lines.addAll(split(line, bytesMax));
        }
      } else if (withBlank) {
        lines.add("");
      }
    }
    return lines;
  }

  /// Cuts at spaces, or else between two characters.
  private static List<String> split(String line, int bytesMax) {
    List<String> parts = new ArrayList<>();
    int from = 0;
    int end = endWithin(line, from, bytesMax);
    while (end < line.length()) {
      int space = end;
      while (space > from && line.charAt(space) != ' ') {
        space--;
      }
      if (space > from) {
        parts.add(line.substring(from, space));
        from = space + 1;
      } else {
        parts.add(line.substring(from, end));
        from = end;
      }
      end = endWithin(line, from, bytesMax);
    }
    parts.add(line.substring(from));
    return parts;
  }

  private static int endWithin(String line, int from, int bytesMax) {
    int bytes = 0;
    int at = from;
    while (at < line.length()) {
      int codePoint = line.codePointAt(at);
      bytes += codePoint < 0x80 ? 1 : codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 4;
      if (bytes > bytesMax) {
        return at;
      }
      at += Character.charCount(codePoint);
    }
    return at;
  }
}

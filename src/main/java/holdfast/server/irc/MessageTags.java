package holdfast.server.irc;

import java.util.LinkedHashMap;
import java.util.Map;

/// The syntax of message tags (IRCv3): `name=value;name`, with escaped values.
final class MessageTags {
  private MessageTags() {}

  static Map<String, String> parse(String text) {
    Map<String, String> tags = new LinkedHashMap<>();
    for (String tag : text.split(";", -1)) {
      int equals = tag.indexOf('=');
      if (!tag.isEmpty() && equals != 0) {
        tags.put(
            equals < 0 ? tag : tag.substring(0, equals),
            equals < 0 ? "" : unescape(tag.substring(equals + 1)));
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

  static String escape(String value) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < value.length(); i++) {
      switch (value.charAt(i)) {
        case ';' -> text.append("\\:");
        case ' ' -> text.append("\\s");
        case '\\' -> text.append("\\\\");
        case '\r' -> text.append("\\r");
        case '\n' -> text.append("\\n");
        default -> text.append(value.charAt(i));
      }
    }
    return text.toString();
  }
}

package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.gateway.irc.IrcClient.Capability;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/// A line to a client.
///
/// @param tags by name, not yet escaped; each client gets those that it asked for
/// @param source who or what says it; empty: nobody
/// @param params the last one may have spaces
record ServerLine(Map<String, String> tags, String source, String command, List<String> params) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /// Commands whose last parameter is a text or a list, which always gets its colon.
  private static final Set<String> WITH_TEXT =
      Set.of(
          "PRIVMSG", "NOTICE", "TOPIC", "KICK", "ERROR", "PING", "PONG", "CAP", "302", "303", "322",
          "332", "353", "372", "730", "731", "732");

  /// Numeric replies, each with its usual text, which is empty where the line has another.
  enum Numeric {
    WELCOME(1, ""),
    YOUR_HOST(2, ""),
    CREATED(3, ""),
    MY_INFO(4, ""),
    SUPPORT(5, "are supported by this server"),
    USER_MODE(221, ""),
    LUSERS_CLIENTS(251, ""),
    LUSERS_OPERATORS(252, "operators online"),
    LUSERS_UNKNOWN(253, "unknown connections"),
    LUSERS_CHANNELS(254, "channels formed"),
    LUSERS_ME(255, ""),
    LUSERS_LOCAL(265, ""),
    LUSERS_GLOBAL(266, ""),
    AWAY(301, ""),
    USERHOST(302, ""),
    ISON(303, ""),
    NO_LONGER_AWAY(305, "You are no longer marked as being away"),
    NOW_AWAY(306, "You have been marked as being away"),
    WHOIS_USER(311, ""),
    WHOIS_SERVER(312, ""),
    END_OF_WHO(315, "End of /WHO list"),
    WHOIS_IDLE(317, "seconds idle, signon time"),
    END_OF_WHOIS(318, "End of /WHOIS list"),
    WHOIS_CHANNELS(319, ""),
    LIST_START(321, "Users  Name"),
    LIST(322, ""),
    END_OF_LIST(323, "End of /LIST"),
    CHANNEL_MODE(324, ""),
    WHOIS_ACCOUNT(330, "is logged in as"),
    NO_TOPIC(331, "No topic is set"),
    TOPIC(332, ""),
    INVITING(341, ""),
    VERSION(351, ""),
    WHO(352, ""),
    NAMES(353, ""),
    WHOX(354, ""),
    END_OF_NAMES(366, "End of /NAMES list"),
    BAN(367, ""),
    END_OF_BANS(368, "End of channel ban list"),
    END_OF_WHOWAS(369, "End of WHOWAS"),
    INFO(371, ""),
    MOTD(372, ""),
    END_OF_INFO(374, "End of /INFO list"),
    MOTD_START(375, ""),
    END_OF_MOTD(376, "End of /MOTD command"),
    TIME(391, ""),
    UNKNOWN_ERROR(400, ""),
    NO_SUCH_NICK(401, "No such nick"),
    NO_SUCH_CHANNEL(403, "No such channel"),
    CANNOT_SEND(404, ""),
    TOO_MANY_CHANNELS(405, ""),
    WAS_NO_SUCH_NICK(406, "There was no such nickname"),
    INVALID_CAP_COMMAND(410, "Invalid CAP command"),
    NO_RECIPIENT(411, "No recipient given"),
    NO_TEXT(412, "No text to send"),
    TOO_LONG(417, "Input line was too long"),
    UNKNOWN_COMMAND(421, "Unknown command"),
    NO_NICK_GIVEN(431, "No nickname given"),
    BAD_NICK(432, "Names have letters a to z, digits, and _ . -"),
    NICK_IN_USE(433, "Nickname is already in use"),
    NOT_IN_CHANNEL(441, "They aren't on that channel"),
    NOT_ON_CHANNEL(442, "You're not on that channel"),
    ALREADY_ON_CHANNEL(443, "is already on channel"),
    NOT_REGISTERED(451, "You have not registered"),
    MORE_PARAMS(461, "Not enough parameters"),
    ALREADY_REGISTERED(462, "You may not reregister"),
    BAD_PASSWORD(464, ""),
    UNKNOWN_MODE(472, "is not a mode of this server"),
    INVITE_ONLY(473, "Cannot join channel (+i): ask to be invited"),
    BANNED(474, "Cannot join channel (+b): you are banned"),
    NOT_OPERATOR(482, ""),
    UNKNOWN_USER_MODE(501, "Unknown mode"),
    OTHER_USER(502, "Cannot change the mode of other users"),
    HELP_NOT_FOUND(524, "No such command"),
    HELP_START(704, ""),
    HELP_TEXT(705, ""),
    END_OF_HELP(706, ""),
    MONITOR_ONLINE(730, ""),
    MONITOR_OFFLINE(731, ""),
    MONITOR_LIST(732, ""),
    END_OF_MONITOR_LIST(733, "End of MONITOR list"),
    MONITOR_LIST_FULL(734, "Monitor list is full"),
    LOGGED_IN(900, ""),
    SASL_DONE(903, "SASL authentication successful"),
    SASL_FAILED(904, ""),
    SASL_TOO_LONG(905, "SASL message too long"),
    SASL_ABORTED(906, "SASL authentication aborted"),
    SASL_ALREADY(907, "You have already authenticated using SASL"),
    SASL_MECHANISMS(908, "are available SASL mechanisms");

    private final String code;
    private final String text;

    Numeric(int code, String text) {
      this.code = "%03d".formatted(code);
      this.text = text;
    }

    /// Three digits.
    String code() {
      return code;
    }

    String text() {
      return text;
    }
  }

  ServerLine {
    // In the order given, which is the same for all clients.
    tags = Collections.unmodifiableMap(new LinkedHashMap<>(tags));
    params = List.copyOf(params);
  }

  ServerLine(String source, String command, String... params) {
    this(Map.of(), source, command, List.of(params));
  }

  /// The last line to a client.
  static ServerLine closing(String why) {
    return new ServerLine("", "ERROR", "Closing link: " + why);
  }

  /// The time as in `server-time`.
  static String time(long epochMs) {
    return TIME.format(Instant.ofEpochMilli(epochMs));
  }

  /// This line with one more tag, in front of the others.
  ServerLine with(String tag, String value) {
    Map<String, String> more = new LinkedHashMap<>();
    more.put(tag, value);
    more.putAll(tags);
    return new ServerLine(more, source, command, params);
  }

  /// This line with these tags instead of its own.
  ServerLine tagged(Map<String, String> others) {
    return new ServerLine(others, source, command, params);
  }

  static byte[] encode(List<ServerLine> lines, Set<Capability> capabilities) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    lines.forEach(line -> all.writeBytes(line.encode(capabilities)));
    return all.toByteArray();
  }

  /// The line's bytes for a client with these capabilities.
  byte[] encode(Set<Capability> capabilities) {
    StringBuilder line = new StringBuilder();
    tags.forEach((name, value) -> {
      if (isFor(name, capabilities)) {
        line.append(line.isEmpty() ? '@' : ';').append(name);
        if (!value.isEmpty()) {
          line.append('=').append(escape(value));
        }
      }
    });
    if (!line.isEmpty()) {
      line.append(' ');
    }
    return line.append(body()).append("\r\n").toString().getBytes(UTF_8);
  }

  private static String escape(String value) {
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

  private String body() {
    StringBuilder line = new StringBuilder();
    if (!source.isEmpty()) {
      line.append(':').append(source).append(' ');
    }
    line.append(command);
    for (int i = 0; i < params.size(); i++) {
      boolean isLast = i == params.size() - 1;
      String param = isLast ? params.get(i) : inner(params.get(i));
      line.append(' ');
      if (isLast
          && (param.isEmpty()
              || param.startsWith(":")
              || param.indexOf(' ') >= 0
              || WITH_TEXT.contains(command))) {
        line.append(':');
      }
      line.append(param);
    }
    return line.toString().replace('\r', ' ').replace('\n', ' ').replace('\0', ' ');
  }

  /// A parameter that another one follows, as a word: clients send anything, and get it back in
  /// errors.
  private static String inner(String param) {
    String word = param.replace(' ', '_');
    return word.isEmpty() ? "*" : word.startsWith(":") ? "_" + word.substring(1) : word;
  }

  private static boolean isFor(String tag, Set<Capability> capabilities) {
    return switch (tag) {
      case "time" -> capabilities.contains(Capability.SERVER_TIME);
      case "batch" -> capabilities.contains(Capability.BATCH);
      case "label" -> capabilities.contains(Capability.LABELED_RESPONSE);
      case "account" -> capabilities.contains(Capability.ACCOUNT_TAG);
      default -> capabilities.contains(Capability.MESSAGE_TAGS);
    };
  }

  // ---- texts that are longer than a line

  /// The lines that show `text`, each of at most `bytesMax` bytes.
  ///
  /// @param withBlank blank lines, too, which a PRIVMSG by itself cannot have
  static List<String> wrap(String text, int bytesMax, boolean withBlank) {
    boolean isAction =
        text.startsWith(ClientLine.ME) && !text.substring(ClientLine.ME.length()).isBlank();
    List<String> lines = new ArrayList<>();
    // Further lines are joined: a message may have thousands, and each costs much more than its
    // text.
    for (String part : text.split("\n", Capability.MULTILINE_LINES_MAX)) {
      String line = part.replace('\n', ' ');
      if (!line.isBlank()) {
        if (isAction && lines.isEmpty()) {
          List<String> parts =
              split(
                  line.substring(ClientLine.ME.length()),
                  bytesMax - ClientLine.ACTION.length() - 1);
          lines.add(ClientLine.ACTION + parts.getFirst() + "\u0001");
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

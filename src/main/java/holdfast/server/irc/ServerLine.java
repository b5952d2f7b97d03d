package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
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
public record ServerLine(
    Map<String, String> tags, String source, String command, List<String> params) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /// Commands whose last parameter is a text or a list, which always gets its colon.
  private static final Set<String> WITH_TEXT =
      Set.of(
          "PRIVMSG", "NOTICE", "TOPIC", "KICK", "ERROR", "PING", "PONG", "CAP", "302", "303", "322",
          "332", "353", "372", "730", "731", "732");

  public ServerLine {
    // In the order given, which is the same for all clients.
    tags = Collections.unmodifiableMap(new LinkedHashMap<>(tags));
    params = List.copyOf(params);
  }

  public ServerLine(String source, String command, String... params) {
    this(Map.of(), source, command, List.of(params));
  }

  /// The time as in `server-time`.
  public static String time(long epochMs) {
    return TIME.format(Instant.ofEpochMilli(epochMs));
  }

  /// This line with one more tag, in front of the others.
  public ServerLine with(String tag, String value) {
    Map<String, String> more = new LinkedHashMap<>();
    more.put(tag, value);
    more.putAll(tags);
    return new ServerLine(more, source, command, params);
  }

  /// This line with these tags instead of its own.
  public ServerLine tagged(Map<String, String> others) {
    return new ServerLine(others, source, command, params);
  }

  /// The line's bytes for a client with these capabilities.
  public byte[] encode(Set<Capability> capabilities) {
    StringBuilder line = new StringBuilder();
    tags.forEach((name, value) -> {
      if (isFor(name, capabilities)) {
        line.append(line.isEmpty() ? '@' : ';').append(name);
        if (!value.isEmpty()) {
          line.append('=').append(MessageTags.escape(value));
        }
      }
    });
    if (!line.isEmpty()) {
      line.append(' ');
    }
    return line.append(body()).append("\r\n").toString().getBytes(UTF_8);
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
}

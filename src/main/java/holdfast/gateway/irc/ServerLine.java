package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;

/// A line to a client.
///
/// @param tags the unescaped tag values by name; each client gets only the tags that it has
///   requested
/// @param source the source prefix, or an empty string for none
/// @param params the parameters; only the last may contain spaces
record ServerLine(Map<String, String> tags, String source, String command, List<String> params) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /// Commands whose last parameter is text or a list, and is always sent with a leading colon.
  private static final Set<String> WITH_TEXT =
      Set.of(
          "PRIVMSG", "NOTICE", "TOPIC", "KICK", "ERROR", "PING", "PONG", "CAP", "302", "303", "322",
          "332", "353", "372", "730", "731", "732");

  /// The buffer of `write`. It is small, because a client that does not read keeps it in use.
  private static final int WRITE_BUFFER_BYTES = 4 << 10;

  ServerLine {
    // Preserve the order of the tags, so that it is the same for all clients.
    tags = Collections.unmodifiableMap(new LinkedHashMap<>(tags));
    params = List.copyOf(params);
  }

  ServerLine(String source, String command, String... params) {
    this(Map.of(), source, command, List.of(params));
  }

  /// Returns the ERROR line that ends a connection.
  static ServerLine closing(String why) {
    return new ServerLine("", "ERROR", "Closing link: " + why);
  }

  /// Formats a time for `server-time`.
  static String time(long epochMs) {
    return TIME.format(Instant.ofEpochMilli(epochMs));
  }

  /// Returns a copy of this line with an additional first tag.
  ServerLine with(String tag, String value) {
    Map<String, String> more = new LinkedHashMap<>();
    more.put(tag, value);
    more.putAll(tags);
    return new ServerLine(more, source, command, params);
  }

  /// Returns a copy of this line with its tags replaced.
  ServerLine tagged(Map<String, String> others) {
    return new ServerLine(others, source, command, params);
  }

  static byte[] encode(List<ServerLine> lines) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    lines.forEach(line -> all.writeBytes(line.encode()));
    return all.toByteArray();
  }

  /// Encodes the line with all its tags; see `write`.
  byte[] encode() {
    StringBuilder line = new StringBuilder();
    tags.forEach((name, value) -> {
      line.append(line.isEmpty() ? '@' : ';').append(name);
      if (!value.isEmpty()) {
        line.append('=').append(escape(value));
      }
    });
    if (!line.isEmpty()) {
      line.append(' ');
    }
    return line.append(body()).append("\r\n").toString().getBytes(UTF_8);
  }

  private static String escape(String value) {
    String text = value.replace("\\", "\\\\").replace(";", "\\:").replace(" ", "\\s");
    return text.replace("\r", "\\r").replace("\n", "\\n");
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

  /// Turns a parameter other than the last into a single valid word. This is needed because error
  /// replies echo client input, which may contain anything.
  private static String inner(String param) {
    String word = param.replace(' ', '_');
    return word.isEmpty() ? "*" : word.startsWith(":") ? "_" + word.substring(1) : word;
  }

  /// Writes encoded lines without the tags that a client with these capabilities has not requested.
  /// Removing tags only here lets clients share an event's bytes.
  static void write(byte[] lines, Set<Capability> capabilities, OutputStream socket)
      throws IOException {
    OutputStream out = new BufferedOutputStream(socket, WRITE_BUFFER_BYTES);
    // Most lines of a long message have the same tags, which are then filtered only once.
    byte[] tags = {};
    byte[] requested = {};
    for (int at = 0; at < lines.length; ) {
      int body = lines[at] == '@' ? after(lines, at, ' ') : at;
      if (!Arrays.equals(lines, at, body, tags, 0, tags.length)) {
        tags = Arrays.copyOfRange(lines, at, body);
        requested = filterTags(new String(tags, UTF_8), capabilities).getBytes(UTF_8);
      }
      at = after(lines, body, '\n');
      out.write(requested);
      out.write(lines, body, at - body);
    }
    out.flush();
  }

  /// Returns the index after the next `delimiter`.
  private static int after(byte[] lines, int from, char delimiter) {
    int at = from;
    while (lines[at] != delimiter) {
      at++;
    }
    return at + 1;
  }

  /// Filters the start of a line, which is either empty or has the form `@tag;tag=value `.
  private static String filterTags(String tags, Set<Capability> capabilities) {
    StringJoiner kept = new StringJoiner(";", "@", " ").setEmptyValue("");
    if (!tags.isEmpty()) {
      for (String tag : tags.substring(1, tags.length() - 1).split(";", -1)) {
        if (isFor(tag.split("=", 2)[0], capabilities)) {
          kept.add(tag);
        }
      }
    }
    return kept.toString();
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

  /// Splits `text` into lines of at most `bytesMax` bytes.
  ///
  /// @param withBlank whether to keep blank lines, which are valid only in a multiline batch
  static List<String> wrap(String text, int bytesMax, boolean withBlank) {
    boolean isAction =
        text.startsWith(ClientLine.ME) && !text.substring(ClientLine.ME.length()).isBlank();
    List<String> lines = new ArrayList<>();
    // Split the text into at most `MULTILINE_LINES_MAX` parts, and replace any further newlines
    // with spaces. A message may have thousands of lines, and each IRC line has a large overhead.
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

  /// Splits a line at spaces or, if there are none, between code points.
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

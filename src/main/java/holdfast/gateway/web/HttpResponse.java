package holdfast.gateway.web;

import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/// An answer over HTTP.
///
/// @param headers besides those that every answer has
public record HttpResponse(int status, Map<String, String> headers, byte[] body) {
  private static final byte[] NOTHING = {};
  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ENGLISH);

  private static final Map<Integer, String> REASONS =
      Map.ofEntries(
          Map.entry(101, "Switching Protocols"),
          Map.entry(200, "OK"),
          Map.entry(304, "Not Modified"),
          Map.entry(307, "Temporary Redirect"),
          Map.entry(400, "Bad Request"),
          Map.entry(403, "Forbidden"),
          Map.entry(404, "Not Found"),
          Map.entry(405, "Method Not Allowed"),
          Map.entry(408, "Request Timeout"),
          Map.entry(413, "Content Too Large"),
          Map.entry(421, "Misdirected Request"),
          Map.entry(426, "Upgrade Required"),
          Map.entry(431, "Request Header Fields Too Large"),
          Map.entry(503, "Service Unavailable"));

  /// The answer to other methods than GET and HEAD.
  public static final HttpResponse ONLY_READ =
      text(405, "only GET and HEAD").with("Allow", "GET, HEAD");

  public static final HttpResponse HEAD_TOO_LONG =
      text(431, "a request may have at most %d bytes".formatted(WebInput.HEAD_BYTES_MAX));

  /// A sentence for people.
  public static HttpResponse text(int status, String sentence) {
    return new HttpResponse(status, Map.of(), (sentence + "\n").getBytes(StandardCharsets.UTF_8))
        .with("Content-Type", "text/plain; charset=utf-8")
        .with("Cache-Control", "no-store");
  }

  static HttpResponse empty(int status) {
    return new HttpResponse(status, Map.of(), NOTHING);
  }

  public HttpResponse with(String name, String value) {
    Map<String, String> more = new LinkedHashMap<>(headers);
    more.put(name, value);
    return new HttpResponse(status, more, body);
  }

  /// Returns the response to a HEAD request: the headers and the body's length.
  public HttpResponse withoutBody() {
    return new HttpResponse(status, headers, NOTHING).with("Content-Length", "" + body.length);
  }

  /// The bytes before the body.
  byte[] head() {
    StringBuilder text = new StringBuilder(256);
    text.append("HTTP/1.1 ").append(status).append(' ').append(REASONS.get(status)).append("\r\n");
    headers.forEach((name, value) -> text.append(name).append(": ").append(value).append("\r\n"));
    if (status != 101) {
      text.append("Date: ").append(DATE.format(ZonedDateTime.now(ZoneOffset.UTC))).append("\r\n");
      if (status != 304 && !headers.containsKey("Content-Length")) {
        text.append("Content-Length: ").append(body.length).append("\r\n");
      }
    }
    return text.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  /// Head and body.
  public byte[] bytes() {
    byte[] head = head();
    byte[] all = Arrays.copyOf(head, head.length + body.length);
    System.arraycopy(body, 0, all, head.length, body.length);
    return all;
  }
}

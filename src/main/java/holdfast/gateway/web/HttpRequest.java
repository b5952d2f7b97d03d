package holdfast.gateway.web;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The head of an HTTP request.
///
/// @param path of the address, without what follows a `?`
/// @param headers by their names in lower case
/// @param isKeptAlive further requests may follow on the connection
public record HttpRequest(
    String method, String path, Map<String, String> headers, boolean isKeptAlive) {
  /// Possessive, as `HEADER` is: they read each character once, whatever comes.
  static final Pattern LINE =
      Pattern.compile("([A-Z]{1,16}+) (/[!-~&&[^?#]]*+)(?:\\?[!-~]*+)?+ HTTP/1\\.([01])");

  static final Pattern HEADER =
      Pattern.compile("([-!#$%&'*+.^_`|~0-9A-Za-z]++):([ -~\\t\\x80-\\xff]*+)");

  private static final int HEADERS_MAX = 100;

  /// Memory of a header beyond its characters: two strings and a map entry.
  private static final int HEADER_OVERHEAD_BYTES = 144;

  /// Begins the path of a webhook; its secret follows.
  private static final String WEBHOOKS = "/hooks/";

  /// The request is refused with this status and sentence.
  public static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;
    private final int status;

    RefusedException(int status, String sentence) {
      super(sentence);
      this.status = status;
    }

    public int status() {
      return status;
    }
  }

  /// Reads a head without its last, empty line.
  ///
  /// @throws RefusedException if it is not valid, or announces a body for anything but a webhook
  public static HttpRequest parse(byte[] head) throws RefusedException {
    String[] lines = new String(head, StandardCharsets.ISO_8859_1).split("\r\n", -1);
    Matcher first = LINE.matcher(lines[0]);
    if (!first.matches()) {
      throw new RefusedException(400, "this is no request of HTTP/1.1");
    }
    if (lines.length > HEADERS_MAX + 1) {
      throw new RefusedException(
          431, "a request may have at most %d headers".formatted(HEADERS_MAX));
    }
    Map<String, String> headers = new HashMap<>();
    for (int i = 1; i < lines.length; i++) {
      Matcher header = HEADER.matcher(lines[i]);
      if (!header.matches()) {
        throw new RefusedException(400, "line %d of the request is no header".formatted(i + 1));
      }
      String name = header.group(1).toLowerCase(Locale.ROOT);
      String before = headers.putIfAbsent(name, header.group(2).strip());
      if (before != null) {
        if (name.equals("host") || name.equals("origin")) {
          throw new RefusedException(400, "the header " + name + " stands twice");
        }
        headers.put(name, before + ", " + header.group(2).strip());
      }
    }
    boolean isNew = first.group(3).equals("1");
    if (isNew && !headers.containsKey("host")) {
      throw new RefusedException(400, "the header host is missing");
    }
    HttpRequest request = new HttpRequest(first.group(1), first.group(2), headers, isNew);
    if (!request.host().isEmpty() && HostCheck.name(request.host()).isEmpty()) {
      throw new RefusedException(400, "the header host is not a host name or an IP address");
    }
    boolean hasBody =
        headers.containsKey("transfer-encoding")
            || !headers.getOrDefault("content-length", "0").equals("0");
    if (hasBody && request.webhookSecret().isEmpty()) {
      throw new RefusedException(413, "requests have no body here");
    }
    return request.has("connection", "close")
        ? new HttpRequest(request.method, request.path, headers, false)
        : request;
  }

  /// Estimates the memory that this object holds.
  int heapBytes() {
    int bytes = path.length();
    for (Map.Entry<String, String> header : headers.entrySet()) {
      bytes += HEADER_OVERHEAD_BYTES + header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /// The secret in the path, if this is a POST to a webhook.
  Optional<String> webhookSecret() {
    return method.equals("POST") && path.startsWith(WEBHOOKS)
        ? Optional.of(path.substring(WEBHOOKS.length()))
        : Optional.empty();
  }

  /// Whether it only reads: GET or HEAD.
  public boolean isRead() {
    return method.equals("GET") || method.equals("HEAD");
  }

  /// What the client calls this server: a valid host, perhaps with a port. Empty in HTTP/1.0.
  public String host() {
    return headers.getOrDefault("host", "");
  }

  /// Whether a header that is a list has this element, in any case, with or without parameters.
  boolean has(String name, String element) {
    for (String part : headers.getOrDefault(name, "").split(",", -1)) {
      int parameters = part.indexOf(';');
      String value = parameters < 0 ? part : part.substring(0, parameters);
      if (value.strip().equalsIgnoreCase(element)) {
        return true;
      }
    }
    return false;
  }
}

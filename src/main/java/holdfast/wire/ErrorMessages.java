package holdfast.wire;

import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.service.Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/// Builds the user-facing message for a failed request. The templates are in `errors.json`, which
/// the web client also loads. The web client's `errors.js` documents the placeholders, and fills
/// them in by the same rules as this class.
public final class ErrorMessages {
  private static final String FILE = "/holdfast/web/core/errors.json";
  private static final Pattern FIELD = Pattern.compile("`([a-z][a-z_]*)`");
  private static final Pattern VALUE = Pattern.compile("\\{(\\w+)\\|(.+)}");

  /// Matches the names of requests and fields, which mean nothing to users.
  private static final Pattern PROTOCOL_WORD =
      Pattern.compile("[A-Z]{4}|request_id|_ms\\b|\\btoken\\b|\\bseqs?\\b");

  private static final Duration MINUTES_FROM = Duration.ofSeconds(90);

  private static final Map<String, String> TEMPLATES = read();

  private ErrorMessages() {}

  private static Map<String, String> read() {
    try (InputStream file = ErrorMessages.class.getResourceAsStream(FILE)) {
      return JsonMapper.shared().readValue(file, new TypeReference<Map<String, String>>() {});
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the message for a rejected request.
  public static String of(Response.Rejected rejected) {
    return of(
        rejected.code(), rejected.message(), Duration.ofMillis(rejected.retryAfterMs().orElse(0)));
  }

  /// Returns the message for a request that violates the protocol.
  public static String of(InvalidRequestException e) {
    return of(ErrorCode.BAD_REQUEST, e.getMessage(), Duration.ZERO);
  }

  /// Returns the message for an error.
  ///
  /// @param message the message from the protocol, which may be too technical for users
  /// @param wait the time until a retry may succeed, or zero if unknown
  public static String of(ErrorCode code, String message, Duration wait) {
    String detail =
        FIELD
            .matcher(message)
            .replaceAll(field -> "the " + nameOf(field.group(1)))
            .replace("`", "");
    Matcher value = VALUE.matcher(TEMPLATES.get(code.name()));
    String text =
        value.replaceFirst(match -> {
          String known =
              match.group(1).equals("wait")
                  ? duration(wait)
                  : PROTOCOL_WORD.matcher(detail).find() ? "" : detail;
          return Matcher.quoteReplacement(known.isEmpty() ? match.group(2) : known);
        });
    String end = text.endsWith(".") ? "" : ".";
    return text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1) + end;
  }

  private static String nameOf(String field) {
    return switch (field) {
      case "seq" -> "number";
      case "username" -> "name";
      case "new" -> "new password";
      case "old" -> "current password";
      case "to" -> "recipient";
      case "face" -> "picture";
      default -> field.replace('_', ' ');
    };
  }

  private static String duration(Duration wait) {
    if (wait.isZero()) {
      return "";
    }
    return wait.compareTo(MINUTES_FROM) > 0
        ? wait.plusSeconds(59).toMinutes() + " minutes"
        : wait.plusMillis(999).toSeconds() + " s";
  }
}

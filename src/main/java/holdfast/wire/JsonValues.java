package holdfast.wire;

import holdfast.api.InvalidRequestException;
import holdfast.chat.model.Digest;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.sym.PropertyNameMatcher;
import tools.jackson.core.util.Named;

/// Reads the value at a parser's current token, without coercion: 7 is not a string, and 1.0 is not
/// an integer. If a value is invalid, each method throws an `InvalidRequestException` whose message
/// includes the field name.
public final class JsonValues {
  private static final int SERVER_ID_DIGITS_MAX = Integer.toString(ServerId.MAX).length();
  private static final int DIGEST_CHARACTERS = 22;

  /// The field names that are read for every chat message. The parser recognizes them without
  /// allocating a string, which it otherwise does for every name because it has no symbol table
  /// (see `IsolatedJsonFactory`). The list affects only speed: other names are read as usual.
  private static final PropertyNameMatcher COMMON_NAMES =
      new JsonFactory()
          .constructNameMatcher(
              Stream.of(
                      "type",
                      "id",
                      "request_id",
                      "since",
                      "ack",
                      "payload",
                      "to",
                      "text",
                      "term",
                      "server_id",
                      "session",
                      "number",
                      "command",
                      "prev_log_index",
                      "prev_log_term",
                      "commit_index",
                      "entries",
                      "index",
                      "match_index",
                      "v",
                      "time",
                      "account",
                      "digest",
                      "room",
                      "seq",
                      "original_time",
                      "direct")
                  .map(Named::fromString)
                  .toList(),
              /* alreadyInterned= */ true);

  private JsonValues() {}

  /// Advances to the value of the object's next field, and returns false at the object's end. The
  /// field's name is `parser.currentName()`. Skips fields that are `null`, which count as absent.
  public static boolean nextField(JsonParser parser) {
    while (true) {
      parser.nextNameMatch(COMMON_NAMES);
      if (!parser.hasToken(JsonToken.PROPERTY_NAME)) {
        return false;
      }
      if (parser.nextToken() != JsonToken.VALUE_NULL) {
        return true;
      }
    }
  }

  /// Returns `value`, the value of a required field. Throws an exception if it is `null`, which
  /// means that the field was absent.
  public static <T> T required(String field, T value) {
    if (value == null) {
      throw new InvalidRequestException("`" + field + "` is missing");
    }
    return value;
  }

  /// Checks that the current token starts an object.
  public static void expectObject(JsonParser parser) {
    if (!parser.isExpectedStartObjectToken()) {
      throw mustBe("an object", parser);
    }
  }

  /// Reads a string.
  public static String string(JsonParser parser) {
    if (!parser.hasToken(JsonToken.VALUE_STRING)) {
      throw mustBe("a string", parser);
    }
    return parser.getString();
  }

  static boolean bool(JsonParser parser) {
    if (!parser.currentToken().isBoolean()) {
      throw mustBe("true or false", parser);
    }
    return parser.getBooleanValue();
  }

  /// Reads an integer from 0 to `max`. Holdfast's protocols have no negative numbers in their
  /// payloads.
  public static long count(JsonParser parser, long max) {
    long value = isLong(parser) ? parser.getLongValue() : -1;
    if (value < 0 || value > max) {
      throw mustBe(
          max == Long.MAX_VALUE ? "an integer of 0 or more" : "an integer from 0 to " + max,
          parser);
    }
    return value;
  }

  static long count(JsonParser parser) {
    return count(parser, Long.MAX_VALUE);
  }

  static boolean isLong(JsonParser parser) {
    return parser.hasToken(JsonToken.VALUE_NUMBER_INT)
        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
  }

  /// Reads an array, using `item` to read each element.
  public static <T> List<T> list(JsonParser parser, Function<JsonParser, T> item) {
    if (!parser.isExpectedStartArrayToken()) {
      throw mustBe("an array", parser);
    }
    List<T> items = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      items.add(item.apply(parser));
    }
    return items;
  }

  /// Reads a server's id.
  public static ServerId serverId(JsonParser parser) {
    return serverId(string(parser))
        .orElseThrow(() -> mustBe("a decimal number as a string", parser));
  }

  /// Parses a server id in canonical decimal form, or returns empty if `text` is not one.
  static Optional<ServerId> serverId(String text) {
    if (text.isEmpty() || text.length() > SERVER_ID_DIGITS_MAX || text.charAt(0) == '0') {
      return Optional.empty();
    }
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < '0' || text.charAt(i) > '9') {
        return Optional.empty();
      }
    }
    return Optional.of(Integer.parseInt(text)).filter(id -> id <= ServerId.MAX).map(ServerId::new);
  }

  static Digest digest(JsonParser parser) {
    return decode(Base64.getUrlDecoder(), string(parser))
        .filter(bytes -> parser.getStringLength() == DIGEST_CHARACTERS)
        .filter(bytes -> bytes.length == Digest.BYTES)
        .map(Digest::fromBytes)
        .orElseThrow(() -> mustBe("16 bytes in base64url", parser));
  }

  static byte[] bytes(JsonParser parser) {
    return decode(Base64.getDecoder(), string(parser)).orElseThrow(() -> mustBe("base64", parser));
  }

  static Optional<byte[]> decode(Base64.Decoder decoder, String text) {
    try {
      return Optional.of(decoder.decode(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static String base64Url(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /// Returns an exception which says that the current field must be `kind`, such as "a string".
  public static InvalidRequestException mustBe(String kind, JsonParser parser) {
    TokenStreamContext context = parser.streamReadContext();
    if (parser.isExpectedStartObjectToken() || parser.isExpectedStartArrayToken()) {
      context = context.getParent();
    }
    boolean isItem = context.inArray();
    while (context.inArray()) {
      context = context.getParent();
    }
    return mustBe(kind, context.currentName(), isItem);
  }

  static InvalidRequestException mustBe(String kind, String field, boolean isItem) {
    return new InvalidRequestException(
        (isItem ? "each item of `" : "`") + field + "` must be " + kind);
  }
}

package holdfast.service.webhook.format;

import holdfast.util.IsolatedJsonFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/// A lenient view of a sender's JSON: a value that is missing or has another type reads as empty. A
/// path is a list of field names separated by dots, such as `user.name`.
record Json(JsonNode node) {
  private static final int DEPTH_MAX = 64;
  private static final int TOKENS_MAX = 50_000;
  private static final int ESCAPE_CHARACTERS_MAX = 6;

  /// How far before a cut the parser may report the unfinished number or keyword.
  private static final int TOKEN_CHARACTERS_MAX = 32;

  /// The JSON parser. It accepts unescaped newlines in strings, because scripts that build JSON by
  /// hand often do not escape them.
  private static final JsonMapper MAPPER =
      JsonMapper.builder(
              new IsolatedJsonFactory(
                  JsonFactory.builder()
                      .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
                      .streamReadConstraints(
                          StreamReadConstraints.builder()
                              .maxNestingDepth(DEPTH_MAX)
                              .maxTokenCount(TOKENS_MAX)
                              .build())))
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  /// Parses one value, an array of values or JSON lines. Returns empty if the text is not valid
  /// JSON or exceeds the limits.
  static Optional<List<Json>> parse(String text) {
    try (var values =
        MAPPER.readerFor(JsonNode.class).<JsonNode>readValues(MAPPER.createParser(text))) {
      return Optional.of(values.readAll().stream().map(Json::new).flatMap(Json::each).toList());
    } catch (JacksonException | NumberFormatException e) {
      // An exponent that is too large for BigDecimal causes a NumberFormatException, which Jackson
      // does not wrap.
      return Optional.empty();
    }
  }

  /// Completes the start of a longer JSON text: ends an open string with an ellipsis, drops any
  /// other unfinished token, and closes the open arrays and objects. Returns `start` if it is not
  /// JSON.
  static String completed(String start) {
    int end = start.length();
    int escape = start.lastIndexOf('\\');
    if (escape >= 0 && escape >= end - ESCAPE_CHARACTERS_MAX) {
      for (end = escape; end > 0 && start.charAt(end - 1) == '\\'; ) {
        end--;
      }
    }
    String text = start.substring(0, end) + "…\"";
    StringBuilder closers = new StringBuilder();
    int valid = 0;
    try (JsonParser parser = MAPPER.createParser(text.toCharArray())) {
      // Leave room for the closing tokens.
      for (int i = 0; i < TOKENS_MAX - 2 * DEPTH_MAX && parser.nextToken() != null; i++) {
        JsonToken token = parser.currentToken();
        parser.finishToken();
        if (token.isStructStart()) {
          closers.append(token == JsonToken.START_OBJECT ? '}' : ']');
        } else if (token.isStructEnd()) {
          closers.setLength(closers.length() - 1);
        }
        if (token != JsonToken.PROPERTY_NAME) {
          valid = (int) parser.currentLocation().getCharOffset();
        }
      }
    } catch (JacksonException e) {
      if (e.getLocation() == null || e.getLocation().getCharOffset() < end - TOKEN_CHARACTERS_MAX) {
        return start;
      }
    }
    return text.substring(0, valid) + closers.reverse();
  }

  /// Creates an object from the fields of a form.
  static Json of(Map<String, String> fields) {
    ObjectNode object = MAPPER.createObjectNode();
    fields.forEach(object::put);
    return new Json(object);
  }

  Json at(String path) {
    JsonNode found = node;
    int start = 0;
    for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', start)) {
      found = found.path(path.substring(start, dot));
      start = dot + 1;
    }
    return new Json(found.path(path.substring(start)));
  }

  /// Returns the first object at one of the paths.
  Json object(String... paths) {
    return Stream.of(paths)
        .map(this::at)
        .filter(Json::isObject)
        .findFirst()
        .orElse(new Json(MissingNode.getInstance()));
  }

  boolean isObject() {
    return node.isObject();
  }

  /// Returns a string, number or boolean as text, without white space around it.
  String value() {
    return rawValue().strip();
  }

  String rawValue() {
    return node.isValueNode() && !node.isNull() ? node.asString() : "";
  }

  /// Returns the first non-empty value at one of the paths.
  String text(String... paths) {
    for (String path : paths) {
      String value = at(path).value();
      if (!value.isEmpty()) {
        return value;
      }
    }
    return "";
  }

  boolean is(String path) {
    return text(path).equals("true");
  }

  /// Returns the elements of the array at a path.
  Stream<Json> items(String path) {
    Json array = at(path);
    return array.node.isArray() ? array.each() : Stream.empty();
  }

  /// Returns the elements of an array, or just this value if it is not an array.
  Stream<Json> each() {
    return node.isArray() ? node.valueStream().map(Json::new) : Stream.of(this);
  }

  /// Returns the fields of an object in their order.
  Stream<Map.Entry<String, Json>> fields() {
    return node.propertyStream()
        .map(field -> Map.entry(field.getKey(), new Json(field.getValue())));
  }
}

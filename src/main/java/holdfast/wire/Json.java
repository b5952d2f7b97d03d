package holdfast.wire;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.Nulls;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import holdfast.util.IsolatedJsonFactory;
import holdfast.util.RecordShape;
import java.io.ByteArrayOutputStream;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.InputCoercionException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.InjectableValues;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.exc.InvalidNullException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;

/// Reads and writes records as JSON with jackson-databind, and enforces the limits that apply to
/// all frames. One input cannot affect how another is parsed; see [IsolatedJsonFactory].
/// Thread-safe.
///
/// A record has one field per component, in snake_case. Unknown fields are ignored, `null` counts
/// as absent, and no value is coerced. A field is required, except in these cases:
///
/// - The component is an `Optional`. An empty value is omitted, or written as `null` if the
///   component has `@JsonInclude(ALWAYS)`.
/// - It has `@JsonInclude(NON_DEFAULT)` or `@JsonInclude(NON_EMPTY)`. The default is `false`, 0 or
///   an empty list, and is omitted when writing.
/// - It has an explicit default, such as `@JsonProperty(defaultValue = "50")`, or
///   `@JsonSetter(nulls = AS_EMPTY)` for an empty string.
public final class Json {
  /// The largest integer that every JSON parser represents exactly.
  public static final long INTEGER_MAX = (1L << 53) - 1;

  /// The maximum nesting depth of objects and arrays, including the frame itself.
  private static final int DEPTH_MAX = 32;

  /// The maximum length of a field name, in bytes.
  private static final int NAME_BYTES_MAX = 1_024;

  /// The maximum number of digits in a number, including fraction and exponent.
  private static final int DIGITS_MAX = 100;

  private static final JsonMapper MAPPER = mapper();

  /// Creates the parsers for untrusted input.
  private static final ObjectReader STRICT =
      MAPPER.reader().with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

  private static final ClassValue<ObjectReader> READERS =
      new ClassValue<>() {
        @Override
        protected ObjectReader computeValue(Class<?> type) {
          return MAPPER.readerFor(type);
        }
      };

  private Json() {}

  private static JsonMapper mapper() {
    JsonFactoryBuilder settings =
        JsonFactory.builder()
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxNestingDepth(DEPTH_MAX)
                    .maxNameLength(NAME_BYTES_MAX)
                    .maxNumberLength(DIGITS_MAX)
                    .build())
            .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE);
    return JsonMapper.builder(new IsolatedJsonFactory(settings))
        .addModule(new WireModule())
        .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
        .changeDefaultVisibility(
            visible -> visible.withScalarConstructorVisibility(Visibility.NONE))
        .changeDefaultPropertyInclusion(
            include -> include.withValueInclusion(JsonInclude.Include.NON_ABSENT))
        .changeDefaultNullHandling(nulls -> nulls.withContentNulls(Nulls.FAIL))
        .withCoercionConfigDefaults(coercion -> {
          for (CoercionInputShape shape : CoercionInputShape.values()) {
            coercion.setCoercion(shape, CoercionAction.Fail);
          }
        })
        // A request's header is not part of its JSON payload, so inject a default header.
        // `RequestPayloads` replaces it with the real header.
        .injectableValues(
            new InjectableValues.Std().addValue(RequestHeader.class, RequestHeader.PLAIN))
        .enable(MapperFeature.INFER_RECORD_GETTERS_FROM_COMPONENTS_ONLY)
        .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .disable(
            DeserializationFeature.FAIL_ON_TRAILING_TOKENS, DeserializationFeature.WRAP_EXCEPTIONS)
        .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
        .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
        .build();
  }

  /// Builds the reader and the writer of each record in advance. Otherwise the first use of a
  /// record takes milliseconds, and the first use of this class much longer.
  public static void prepare(Collection<? extends Class<?>> records) {
    for (Class<?> type : records) {
      prepareReader(type);
      ObjectWriter _ = MAPPER.writerFor(type);
    }
  }

  static void prepareReader(Class<?> type) {
    ObjectReader _ = READERS.get(type);
  }

  // ---- writing

  /// Returns a record as a compact JSON object, or a string in quotes.
  public static byte[] write(Object value) {
    return MAPPER.writeValueAsBytes(value);
  }

  /// Encodes a frame, followed by a newline. The `type` field comes first, and the callback `rest`
  /// writes the remaining fields.
  public static byte[] frame(String type, Consumer<JsonGenerator> rest) {
    // The generator has its own buffer, so the stream usually grows only once, to the right size.
    ByteArrayOutputStream line = new ByteArrayOutputStream(0);
    try (JsonGenerator json = MAPPER.createGenerator(line)) {
      rest.accept(json.writeStartObject().writeStringProperty("type", type));
      json.writeEndObject().writeRaw('\n');
    }
    return line.toByteArray();
  }

  /// Writes a field whose value is already encoded, copying its bytes unchanged. The bytes go
  /// directly to the output stream, because the generator accepts raw values only as strings, which
  /// would require decoding and re-encoding them.
  public static void writeRaw(String name, byte[] value, JsonGenerator frame) {
    frame.writeName(name).writeRawValue("").flush();
    ((ByteArrayOutputStream) frame.streamWriteOutputTarget()).writeBytes(value);
  }

  // ---- reading

  /// Reads an object. The parser is on its opening brace, and must be left on the closing one.
  public interface ObjectParser<T> {
    T parse(JsonParser parser) throws FrameException;
  }

  /// Reads a record from a JSON object. The object must come from a server, or must have been
  /// checked by [Envelope].
  ///
  /// @throws FrameException if a field is missing or has the wrong type, or the record's
  ///   constructor rejects a value
  public static <T> T read(Class<T> type, byte[] json) throws FrameException {
    return parse(json, parser -> bind(type, parser));
  }

  /// Parses one JSON object without detecting duplicate fields. The object must come from a server,
  /// or must have been checked by [Envelope].
  public static <T> T parse(byte[] json, ObjectParser<T> objectParser) throws FrameException {
    checkStart(json, json.length);
    return parse(MAPPER.createParser(json), objectParser);
  }

  /// Parses the first `length` bytes as one JSON object. Rejects duplicate fields, and objects with
  /// too many fields.
  static <T> T parseUntrusted(byte[] json, int length, ObjectParser<T> objectParser)
      throws FrameException {
    checkStart(json, length);
    return parse(new FieldLimitParser(STRICT.createParser(json, 0, length)), objectParser);
  }

  /// Checks that the input begins with `{`. Without this check, Jackson would accept a byte order
  /// mark, and encodings other than UTF-8.
  private static void checkStart(byte[] json, int length) throws FrameException {
    int start = 0;
    while (start < length && (json[start] == ' ' || json[start] == '\t')) {
      start++;
    }
    if (start + 1 >= length || json[start] != '{' || json[start + 1] == 0) {
      throw FrameException.badFrame("the line is not a JSON object");
    }
  }

  private static <T> T parse(JsonParser parser, ObjectParser<T> objectParser)
      throws FrameException {
    try (parser) {
      parser.nextToken();
      T value = read(parser, objectParser);
      if (parser.nextToken() != null) {
        throw FrameException.badFrame("the line has extra data after the JSON object");
      }
      return value;
    } catch (StreamReadException | StreamConstraintsException e) {
      throw malformed(e);
    }
  }

  /// Reads the object that begins at the current token.
  ///
  /// @throws FrameException BAD_REQUEST if it is well-formed but invalid. The parser is then
  ///   somewhere inside the object; see [#skipTo]
  static <T> T read(JsonParser parser, ObjectParser<T> objectParser) throws FrameException {
    try {
      return objectParser.parse(parser);
    } catch (InvalidRequestException e) {
      throw FrameException.badRequest(e.getMessage());
    } catch (MismatchedInputException e) {
      throw FrameException.badRequest(mismatch(e, parser).getMessage());
    } catch (ValueInstantiationException e) {
      throw FrameException.badRequest(rejection(e));
    } catch (InputCoercionException e) {
      throw FrameException.badRequest(
          JsonValues.mustBe("a number within the range of its type", parser).getMessage());
    } catch (DatabindException e) {
      // Jackson's deserializer for string lists wraps an item's exception, so unwrap it.
      if (e.getCause() instanceof InvalidRequestException invalid) {
        throw FrameException.badRequest(invalid.getMessage());
      }
      throw e;
    }
  }

  /// Skips tokens until the parser is at most `depth` objects and arrays deep.
  static void skipTo(int depth, JsonParser parser) {
    while (parser.streamReadContext().getNestingDepth() > depth) {
      parser.nextToken();
    }
  }

  /// Binds the object that begins at the current token. Must be called from an [ObjectParser].
  public static <T> T bind(Class<T> type, JsonParser parser) {
    JsonValues.expectObject(parser);
    return READERS.get(type).readValue(parser);
  }

  /// Binds an object to a record that has `@JacksonInject` components.
  public static <T> T bind(Class<T> type, JsonParser parser, Map<String, Object> injected) {
    JsonValues.expectObject(parser);
    return READERS.get(type).with(new InjectableValues.Std(injected)).readValue(parser);
  }

  // ---- errors. Jackson's own messages are not used, because they quote the input, which may
  // contain a password.

  private static InvalidRequestException mismatch(MismatchedInputException e, JsonParser parser) {
    Class<?> type = e.getTargetType() == null ? Object.class : e.getTargetType();
    String kind;
    if (e instanceof InvalidNullException) {
      kind = "a value other than null";
    } else if (type.isEnum()) {
      kind = "a value that this release supports";
    } else {
      kind = Collection.class.isAssignableFrom(type) ? "an array" : "an object";
    }
    List<JacksonException.Reference> path = e.getPath();
    return path.reversed().stream()
        .filter(step -> step.getPropertyName() != null)
        .findFirst()
        .map(step -> JsonValues.mustBe(kind, step.getPropertyName(), !step.equals(path.getLast())))
        .orElseGet(() -> JsonValues.mustBe(kind, parser));
  }

  /// Returns the reason why a record's constructor rejected its arguments.
  private static String rejection(ValueInstantiationException e) {
    return switch (e.getCause()) {
      case Error error -> throw error;
      case InvalidRequestException invalid -> invalid.getMessage();
      case Throwable other ->
          "invalid "
              + RecordShape.of(e.getType().getRawClass()).typeName()
              + ": "
              + other.getMessage();
    };
  }

  private static FrameException malformed(JacksonException e) {
    if (e instanceof FieldLimitParser.TooManyFieldsException) {
      return FrameException.badFrame(e.getOriginalMessage());
    }
    String fault =
        e.getOriginalMessage().startsWith("Duplicate")
            ? "an object has a duplicate field"
            : "the line is not valid JSON, or exceeds a limit";
    TokenStreamLocation location = e.getLocation();
    long offset = location == null ? -1 : location.getByteOffset();
    return FrameException.badFrame(offset < 0 ? fault : fault + " at byte " + offset);
  }
}

package holdfast.wire;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.Nulls;
import holdfast.api.InvalidRequestException;
import holdfast.util.IsolatedJsonFactory;
import holdfast.util.RecordShape;
import java.io.ByteArrayOutputStream;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.SerializableString;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.io.CharacterEscapes;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonFactoryBuilder;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;

/// Reads and writes records as JSON, with jackson-databind and the limits that hold for all frames.
/// [RecordBinding] says how a record's components become fields. Parsers share no state that input
/// can change; see [IsolatedJsonFactory]. Thread-safe.
public final class Json {
  /// The largest integer that every JSON reader holds exactly.
  public static final long INTEGER_MAX = (1L << 53) - 1;

  /// Levels of objects and arrays, the frame itself counted.
  private static final int DEPTH_MAX = 32;

  /// Bytes of a field's name; a longer one is in no protocol.
  private static final int NAME_BYTES_MAX = 1_024;

  /// Digits of a number, its fraction and exponent included; more are in no protocol.
  private static final int DIGITS_MAX = 100;

  /// Bytes of a small frame; larger ones grow.
  private static final int FRAME_BYTES = 384;

  private static final JsonMapper MAPPER = mapper();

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
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
            .characterEscapes(new Escapes());
    return JsonMapper.builder(new IsolatedJsonFactory(settings))
        .annotationIntrospector(new RecordBinding())
        .addModule(ScalarTypes.module())
        .changeDefaultVisibility(visible -> visible.with(JsonAutoDetect.Visibility.NONE))
        .changeDefaultNullHandling(nulls -> nulls.withContentNulls(Nulls.FAIL))
        .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .disable(
            DeserializationFeature.FAIL_ON_TRAILING_TOKENS, DeserializationFeature.WRAP_EXCEPTIONS)
        .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
        .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
        .build();
  }

  /// Builds the reader and the writer of each record now. Otherwise its first use takes
  /// milliseconds, and the very first use of this class much longer.
  public static void prepare(Collection<? extends Class<?>> records) {
    for (Class<?> type : records) {
      ObjectReader _ = READERS.get(type);
      ObjectWriter _ = MAPPER.writerFor(type);
    }
  }

  // ---- writing

  /// Returns a record as a compact JSON object, or a string in quotes.
  public static byte[] write(Object value) {
    return MAPPER.writeValueAsBytes(value);
  }

  /// Returns a frame with its newline: `type`, the fields that `head` writes, and `payload`.
  public static byte[] frame(String type, Consumer<JsonGenerator> head, Object payload) {
    ByteArrayOutputStream line = new ByteArrayOutputStream(FRAME_BYTES);
    try (JsonGenerator json = MAPPER.createGenerator(line)) {
      json.writeStartObject().writeStringProperty("type", type);
      head.accept(json);
      json.writePOJOProperty("payload", payload).writeEndObject().writeRaw('\n');
    }
    return line.toByteArray();
  }

  // ---- reading

  /// Reads a record from a JSON object. Unknown fields are ignored.
  ///
  /// @throws FrameException if a field is missing or of another kind, or the record refuses it
  public static <T> T read(Class<T> type, byte[] json) throws FrameException {
    return read(type, json, Optional.empty());
  }

  /// Reads a record whose component `InEnvelope` is `enveloped`.
  static <T> T read(Class<T> type, byte[] json, Optional<?> enveloped) throws FrameException {
    return parse(json, json.length, parser -> bind(type, parser, new Source(json, enveloped)));
  }

  /// What a record is read from, besides its fields.
  ///
  /// @param json the text that the parser reads
  /// @param enveloped the value of the component that is `InEnvelope`
  record Source(byte[] json, Optional<?> enveloped) {}

  /// Reads a value from a parser.
  interface Reading<T> {
    T from(JsonParser parser) throws FrameException;
  }

  /// Parses the first `length` bytes as one JSON object and nothing else. `reading` begins on the
  /// opening brace, and must consume the closing one.
  static <T> T parse(byte[] json, int length, Reading<T> reading) throws FrameException {
    // Checked here, since the parser would take a byte order mark, and guess other encodings.
    int start = 0;
    while (start < length && (json[start] == ' ' || json[start] == '\t')) {
      start++;
    }
    if (start + 1 >= length || json[start] != '{' || json[start + 1] == 0) {
      throw FrameException.badFrame("the line is not a JSON object");
    }
    try (JsonParser parser = MAPPER.createParser(json, 0, length)) {
      parser.nextToken();
      T value = reading.from(parser);
      if (parser.nextToken() != null) {
        throw FrameException.badFrame("there is more on the line than one JSON object");
      }
      return value;
    } catch (StreamReadException | StreamConstraintsException e) {
      throw broken(e);
    }
  }

  /// Reads a record from the object that the parser is in, up to its closing brace.
  static <T> T bind(Class<T> type, JsonParser parser, Source source) throws FrameException {
    try {
      return READERS.get(type).withAttribute(Source.class, source).readValue(parser);
    } catch (InvalidRequestException e) {
      throw FrameException.badRequest(e.getMessage());
    } catch (ValueInstantiationException e) {
      throw refused(type, e.getCause());
    }
  }

  /// Describes why a record's constructor has refused its values.
  private static FrameException refused(Class<?> type, Throwable cause) {
    return switch (cause) {
      case Error error -> throw error;
      case InvalidRequestException invalid -> FrameException.badRequest(invalid.getMessage());
      default ->
          FrameException.badRequest(
              "no " + RecordShape.of(type).typeName() + ": " + cause.getMessage());
    };
  }

  /// Describes text that is not JSON. Says where, never what: it may be a password.
  private static FrameException broken(JacksonException e) {
    String fault =
        e.getOriginalMessage().startsWith("Duplicate")
            ? "a field stands twice in one object"
            : "the line is not one JSON object within the limits";
    TokenStreamLocation location = e.getLocation();
    long offset = location == null ? -1 : location.getByteOffset();
    return FrameException.badFrame(offset < 0 ? fault : fault + ", see byte " + offset);
  }

  /// Writes backspace and form feed with four digits, as all released versions do.
  private static final class Escapes extends CharacterEscapes {
    private static final long serialVersionUID = 1L;

    private final int[] ascii = standardAsciiEscapesForJSON();

    Escapes() {
      ascii['\b'] = ESCAPE_STANDARD;
      ascii['\f'] = ESCAPE_STANDARD;
    }

    @Override
    public int[] getEscapeCodesForAscii() {
      return ascii;
    }

    @Override
    public SerializableString getEscapeSequence(int character) {
      return null;
    }
  }
}

package holdfast.wire;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RoomRoles;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RoomRole;
import holdfast.replication.log.ServerId;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.module.SimpleModule;

/// The types that are one JSON string, number or boolean. They are read strictly, whereas Jackson
/// would take 7 for a string and 1.5 for an integer. Numbers are never negative. Bytes are base64.
final class ScalarTypes {
  private static final String INTEGER = "an integer of 0 or more";
  private static final int SERVER_ID_DIGITS_MAX = Integer.toString(ServerId.MAX).length();
  private static final int DIGEST_CHARACTERS = 22;
  private static final Base64.Encoder BASE64_URL = Base64.getUrlEncoder().withoutPadding();

  /// The deserializers of Java's own types, by their classes.
  private static final Map<Class<?>, Scalar<?>> PLAIN = plain();

  private static final List<Text<?>> TEXTS =
      List.of(
          new Text<>(Digest.class, "16 bytes in base64url", ScalarTypes::text, ScalarTypes::digest),
          new Text<>(
              ServerId.class,
              "a decimal number as a string",
              ServerId::toString,
              ScalarTypes::serverId),
          new Text<>(RoomRole.class, "a role", RoomRoles::text, RoomRoles::of),
          new Text<>(
              Registration.class, "a kind of registration", Registration::text, Registration::of),
          new Text<>(
              AckLevel.class, "majority, all or primary", ScalarTypes::text, ScalarTypes::ack));

  private ScalarTypes() {}

  private static Map<Class<?>, Scalar<?>> plain() {
    Scalar<String> text = new Scalar<>("a string", ScalarTypes::string);
    Scalar<Boolean> flag =
        new Scalar<>(
            "true or false",
            parser ->
                parser.currentToken().isBoolean()
                    ? Optional.of(parser.getBooleanValue())
                    : Optional.empty());
    Scalar<Long> large = new Scalar<>(INTEGER, parser -> count(parser, Long.MAX_VALUE));
    Scalar<Integer> small =
        new Scalar<>(INTEGER, parser -> count(parser, Integer.MAX_VALUE).map(Long::intValue));
    Scalar<OptionalInt> optional =
        new Scalar<>(INTEGER, small.read.andThen(number -> number.map(OptionalInt::of)));
    Scalar<byte[]> bytes =
        new Scalar<>(
            "base64",
            parser -> string(parser).flatMap(base64 -> bytes(Base64.getDecoder(), base64)));
    return Map.of(
        byte[].class, bytes,
        String.class, text,
        boolean.class, flag,
        Boolean.class, flag,
        long.class, large,
        Long.class, large,
        int.class, small,
        Integer.class, small,
        OptionalInt.class, optional);
  }

  /// Returns the module that registers all of them.
  static SimpleModule module() {
    SimpleModule module = new SimpleModule("scalars");
    module.setDeserializers(new SimpleDeserializers(new HashMap<>(PLAIN)));
    module.addSerializer(byte[].class, new Base64Serializer());
    TEXTS.forEach(text -> text.addTo(module));
    return module;
  }

  /// Says what a value of this type must be, for an error message.
  static String describe(JavaType type) {
    if (type.isCollectionLikeType()) {
      return "an array, and each item " + describe(type.getContentType());
    }
    return Optional.ofNullable(PLAIN.get(type.getRawClass()))
        .map(scalar -> scalar.kind)
        .or(() ->
            TEXTS.stream()
                .filter(text -> type.hasRawClass(text.type()))
                .map(Text::kind)
                .findFirst())
        .orElse(type.isEnumType() ? "a name that this version knows" : "an object");
  }

  private static Optional<String> string(JsonParser parser) {
    return parser.hasToken(JsonToken.VALUE_STRING)
        ? Optional.of(parser.getString())
        : Optional.empty();
  }

  /// The current token, if it is an integer that fits into a long.
  static Optional<Long> integer(JsonParser parser) {
    return parser.hasToken(JsonToken.VALUE_NUMBER_INT)
            && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER
        ? Optional.of(parser.getLongValue())
        : Optional.empty();
  }

  private static Optional<Long> count(JsonParser parser, long max) {
    return integer(parser).filter(number -> number >= 0 && number <= max);
  }

  /// Reads a server's id from its only decimal form.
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

  static String text(AckLevel ack) {
    return ack.name().toLowerCase(Locale.ROOT);
  }

  static Optional<AckLevel> ack(String text) {
    return switch (text) {
      case "majority" -> Optional.of(AckLevel.MAJORITY);
      case "all" -> Optional.of(AckLevel.ALL);
      case "primary" -> Optional.of(AckLevel.PRIMARY);
      default -> Optional.empty();
    };
  }

  static String text(Digest digest) {
    return base64Url(digest.toBytes());
  }

  static String base64Url(byte[] bytes) {
    return BASE64_URL.encodeToString(bytes);
  }

  private static Optional<Digest> digest(String text) {
    return bytes(Base64.getUrlDecoder(), text)
        .filter(bytes -> text.length() == DIGEST_CHARACTERS && bytes.length == Digest.BYTES)
        .map(Digest::fromBytes);
  }

  static Optional<byte[]> bytes(Base64.Decoder decoder, String text) {
    try {
      return Optional.of(decoder.decode(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /// A type that is written as a string.
  ///
  /// @param read returns empty for a string that is not such a value
  private record Text<T>(
      Class<T> type, String kind, Function<T, String> write, Function<String, Optional<T>> read) {
    void addTo(SimpleModule module) {
      module.addDeserializer(type, new Scalar<>(kind, parser -> string(parser).flatMap(read)));
      module.addSerializer(
          type,
          new ValueSerializer<T>() {
            @Override
            public void serialize(T value, JsonGenerator json, SerializationContext context) {
              json.writeString(write.apply(value));
            }
          });
    }
  }

  /// Snapshots and files are megabytes, and the JDK's encoder is much faster than Jackson's.
  private static final class Base64Serializer extends ValueSerializer<byte[]> {
    @Override
    public void serialize(byte[] bytes, JsonGenerator json, SerializationContext context) {
      byte[] text = Base64.getEncoder().encode(bytes);
      json.writeRawUTF8String(text, 0, text.length);
    }
  }

  /// Reads the current token, or fails if `read` returns empty.
  private static final class Scalar<T> extends ValueDeserializer<T> {
    private final String kind;
    private final Function<JsonParser, Optional<T>> read;

    Scalar(String kind, Function<JsonParser, Optional<T>> read) {
      this.kind = kind;
      this.read = read;
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) {
      Optional<T> value = read.apply(parser);
      return value.isPresent() ? value.get() : context.reportInputMismatch(this, kind);
    }
  }
}

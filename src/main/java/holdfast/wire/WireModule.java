package holdfast.wire;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.chat.Command;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.ServerId;
import holdfast.util.Max;
import holdfast.util.RecordShape;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.NullValueProvider;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.AccessPattern;
import tools.jackson.databind.util.NameTransformer;

/// The Jackson module with the custom serializers and deserializers of the protocols.
final class WireModule extends SimpleModule {
  private static final long serialVersionUID = 1L;

  WireModule() {
    super("holdfast");
    setDeserializerModifier(new AbsentFields());

    addDeserializer(String.class, new StringReader());
    addDeserializer(boolean.class, new Reader<>(JsonValues::bool));
    addDeserializer(Boolean.class, new Reader<>(JsonValues::bool));
    addDeserializer(long.class, new Count<>(Long.MAX_VALUE, value -> value));
    addDeserializer(Long.class, new Count<>(Long.MAX_VALUE, value -> value));
    addDeserializer(int.class, new Count<>(Integer.MAX_VALUE, value -> (int) value));
    addDeserializer(Integer.class, new Count<>(Integer.MAX_VALUE, value -> (int) value));
    addDeserializer(ServerId.class, new Reader<>(JsonValues::serverId));
    addSerializer(ServerId.class, new Writer<>((id, json) -> json.writeString(id.toString())));
    addDeserializer(Digest.class, new Reader<>(JsonValues::digest));
    addSerializer(Digest.class, new Writer<>(CommandFields::write));
    addDeserializer(byte[].class, new Reader<>(JsonValues::bytes));
    addSerializer(byte[].class, new Writer<>(WireModule::writeBase64));

    addDeserializer(RequestKey.class, new Reader<>(json -> CommandFields.of(json).request()));
    addSerializer(RequestKey.class, new UnwrappedWriter<>(CommandFields::write));
    addDeserializer(
        ConversationId.class, new Reader<>(json -> CommandFields.of(json).conversation()));
    addSerializer(ConversationId.class, new UnwrappedWriter<>(CommandFields::write));

    addSerializer(ClientRequest.Send.class, new Writer<>(MessageCodecs::writeRequest));
    addDeserializer(Audience.class, new Reader<>(MessageCodecs::readAudience));
    addSerializer(Command.Send.class, new Writer<>(MessageCodecs::writeCommand));
    addSerializer(OkPayload.Sent.class, new Writer<>(MessageCodecs::writeResponse));
    addSerializer(ServerEvent.Message.class, new Writer<>(MessageCodecs::writeEvent));
  }

  /// Writes bytes as base64 with the JDK's encoder, which is much faster than Jackson's. Speed
  /// matters because snapshots and files can be many megabytes.
  private static void writeBase64(byte[] bytes, JsonGenerator json) {
    byte[] text = Base64.getEncoder().encode(bytes);
    json.writeRawUTF8String(text, 0, text.length);
  }

  private static class Writer<T> extends ValueSerializer<T> {
    private final BiConsumer<T, JsonGenerator> write;

    Writer(BiConsumer<T, JsonGenerator> write) {
      this.write = write;
    }

    @Override
    public void serialize(T value, JsonGenerator json, SerializationContext context) {
      write.accept(value, json);
    }
  }

  /// Writes fields into the enclosing object. The component must be `@JsonUnwrapped`.
  private static final class UnwrappedWriter<T> extends Writer<T> {
    UnwrappedWriter(BiConsumer<T, JsonGenerator> write) {
      super(write);
    }

    @Override
    public boolean isUnwrappingSerializer() {
      return true;
    }
  }

  private static class Reader<T> extends ValueDeserializer<T> {
    private final Function<JsonParser, T> read;

    Reader(Function<JsonParser, T> read) {
      this.read = read;
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) {
      return read.apply(parser);
    }

    /// Returns a new instance, which signals to Jackson that `@JsonUnwrapped` is supported.
    @Override
    public ValueDeserializer<T> unwrappingDeserializer(
        DeserializationContext context, NameTransformer names) {
      return new Reader<>(read);
    }
  }

  /// A strict string deserializer. Jackson's own string deserializer is not used, because it
  /// accepts the nested array `[["a"]]` as a list of strings even with coercion disabled.
  private static final class StringReader extends Reader<String> {
    StringReader() {
      super(JsonValues::string);
    }

    @Override
    public String getEmptyValue(DeserializationContext context) {
      return "";
    }
  }

  /// Reads an integer from 0 to the component's [Max], or to the maximum of its type.
  private static final class Count<T> extends ValueDeserializer<T> {
    private final long max;
    private final LongFunction<T> box;

    Count(long max, LongFunction<T> box) {
      this.max = max;
      this.box = box;
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) {
      Max bound = property == null ? null : property.getAnnotation(Max.class);
      return bound == null ? this : new Count<>(bound.value(), box);
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) {
      return box.apply(JsonValues.count(parser, max));
    }
  }

  /// Supplies the default value of a field that is absent or `null`, and fails if the field has no
  /// default. This is needed because Jackson itself does not apply `@JsonProperty(defaultValue)`.
  private static final class AbsentFields extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier description,
        BeanDeserializerBuilder builder) {
      if (!description.isRecordType()) {
        return builder;
      }
      List<RecordShape.Component> components =
          RecordShape.of(description.getBeanClass()).components();
      List<SettableBeanProperty> properties = new ArrayList<>();
      builder.getProperties().forEachRemaining(properties::add);
      for (SettableBeanProperty property : properties) {
        RecordShape.Component component = components.get(property.getCreatorIndex());
        boolean isUnwrappedOptional =
            property.getType().hasRawClass(Optional.class)
                && property.getAnnotation(JsonUnwrapped.class) != null;
        builder.addOrReplaceProperty(
            isUnwrappedOptional
                ? property.withValueDeserializer(
                    new UnwrappedOptional(property.getType().containedType(0)))
                : property.withNullProvider(new DefaultValue(component)),
            /* allowOverride= */ true);
      }
      return builder;
    }
  }

  private record DefaultValue(RecordShape.Component component) implements NullValueProvider {
    @Override
    public Object getNullValue(DeserializationContext context) {
      return JsonValues.required(component.name(), component.absent().orElse(null));
    }

    @Override
    public AccessPattern getNullAccessPattern() {
      return AccessPattern.DYNAMIC;
    }
  }

  /// Reads an `Optional` record whose fields are unwrapped into the enclosing object. The result is
  /// present if the object contains the record's first field.
  private static final class UnwrappedOptional extends ValueDeserializer<Optional<?>> {
    private final JavaType content;

    UnwrappedOptional(JavaType content) {
      this.content = content;
    }

    @Override
    public ValueDeserializer<Optional<?>> unwrappingDeserializer(
        DeserializationContext context, NameTransformer names) {
      return new UnwrappedOptional(content);
    }

    @Override
    public void collectAllPropertyNamesTo(Set<String> names) {
      collectNames(content.getRawClass(), names);
    }

    private static void collectNames(Class<?> type, Set<String> names) {
      for (RecordShape.Component component : RecordShape.of(type).components()) {
        if (component.accessor().isAnnotationPresent(JsonUnwrapped.class)) {
          collectNames(component.accessor().getReturnType(), names);
        } else {
          names.add(component.name());
        }
      }
    }

    @Override
    public Optional<?> deserialize(JsonParser parser, DeserializationContext context) {
      JsonNode fields = context.readTree(parser);
      String first = RecordShape.of(content.getRawClass()).components().getFirst().name();
      return fields.hasNonNull(first)
          ? Optional.of(context.readTreeAsValue(fields, content))
          : Optional.empty();
    }
  }
}

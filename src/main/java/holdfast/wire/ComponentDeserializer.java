package holdfast.wire;

import holdfast.api.InvalidRequestException;
import holdfast.util.As;
import holdfast.util.RecordShape;
import holdfast.util.RecordShape.Component;
import java.util.Arrays;
import java.util.Optional;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.util.NameTransformer;

/// Reads one component of a record: supplies its value if the field is absent or `null`, and names
/// the field if it is wrong. Jackson's deserializer of the component's type does the rest.
final class ComponentDeserializer extends ValueDeserializer<Object> {
  private final Component component;
  private final boolean isOptional;
  private final boolean isFlat;

  /// The type that is read, without its Optional; set with `content` by `createContextual`.
  private final JavaType type;

  private final ValueDeserializer<Object> content;

  ComponentDeserializer(Component component) {
    this(component, null, null);
  }

  private ComponentDeserializer(
      Component component, JavaType type, ValueDeserializer<Object> content) {
    this.component = component;
    this.isOptional = component.accessor().getReturnType() == Optional.class;
    this.isFlat = RecordBinding.isFlat(component);
    this.type = type;
    this.content = content;
  }

  @Override
  public ValueDeserializer<?> createContextual(
      DeserializationContext context, BeanProperty property) {
    JavaType declared =
        CommandFields.standIn(component).map(context::constructType).orElse(property.getType());
    JavaType read = isOptional ? declared.containedType(0) : declared;
    return new ComponentDeserializer(
        component, read, context.findContextualValueDeserializer(read, property));
  }

  /// Jackson then collects the fields that the enclosing record does not know, and passes them as
  /// an object. It does so only if this returns another instance.
  @Override
  public ValueDeserializer<Object> unwrappingDeserializer(
      DeserializationContext context, NameTransformer names) {
    return new ComponentDeserializer(component, type, content);
  }

  @Override
  public Object deserialize(JsonParser parser, DeserializationContext context) {
    if (component.isInEnvelope()) {
      parser.skipChildren();
      return getNullValue(context);
    }
    if (isFlat) {
      return isOptional ? optionalFlat(parser, context) : flat(parser, context);
    }
    if (component.form() == As.Form.RAW) {
      return raw(parser, context);
    }
    Object value;
    try {
      value = content.deserialize(parser, context);
    } catch (MismatchedInputException e) {
      throw wrongKind();
    }
    if (value == null || (value instanceof Number number && number.longValue() > component.max())) {
      throw wrongKind();
    }
    return isOptional ? Optional.of(value) : value;
  }

  private Object flat(JsonParser parser, DeserializationContext context) {
    Object value = content.deserialize(parser, context);
    return value instanceof CommandFields.StandIn fields ? fields.value() : value;
  }

  private Optional<?> optionalFlat(JsonParser parser, DeserializationContext context) {
    JsonNode fields = context.readTree(parser);
    String first = RecordShape.of(type.getRawClass()).components().getFirst().name();
    return fields.hasNonNull(first)
        ? Optional.of(context.readTreeAsValue(fields, type))
        : Optional.empty();
  }

  private byte[] raw(JsonParser parser, DeserializationContext context) {
    if (!parser.isExpectedStartObjectToken()) {
      throw wrongKind();
    }
    int start = (int) parser.currentTokenLocation().getByteOffset();
    int end = (int) parser.skipChildren().currentLocation().getByteOffset();
    return Arrays.copyOfRange(source(context).json(), start, end);
  }

  /// Returns the value of a field that is absent or `null`.
  @Override
  public Object getNullValue(DeserializationContext context) {
    Optional<?> value = component.isInEnvelope() ? source(context).enveloped() : component.absent();
    if (value.isEmpty()) {
      throw new InvalidRequestException("`" + component.name() + "` is missing");
    }
    return value.get();
  }

  private static Json.Source source(DeserializationContext context) {
    return (Json.Source) context.getAttribute(Json.Source.class);
  }

  private InvalidRequestException wrongKind() {
    String kind;
    if (component.form() == As.Form.RAW) {
      kind = "an object";
    } else if (component.max() < Long.MAX_VALUE) {
      kind = "an integer from 0 to " + component.max();
    } else {
      kind = ScalarTypes.describe(type);
    }
    return new InvalidRequestException("`" + component.name() + "` must be " + kind);
  }
}

package holdfast.wire;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import holdfast.util.As;
import holdfast.util.RecordShape;
import holdfast.util.RecordShape.Component;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.OptionalInt;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedConstructor;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.util.NameTransformer;

/// Tells Jackson what `As` and `InEnvelope` mean. A record has one field for each component, in
/// their order, named in snake_case. An empty Optional is left out.
///
/// Jackson asks about a component's accessor when it writes, and about the parameter of the
/// canonical constructor when it reads. In its interface `null` means "nothing special".
final class RecordBinding extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  private static Optional<Component> componentOf(Annotated member) {
    return switch (member) {
      case AnnotatedMethod method when method.getDeclaringClass().isRecord() ->
          RecordShape.of(method.getDeclaringClass()).components().stream()
              .filter(component -> component.accessor().equals(method.getAnnotated()))
              .findFirst();
      case AnnotatedParameter parameter when isCanonical(parameter.getOwner()) ->
          Optional.of(
              RecordShape.of(parameter.getDeclaringClass()).components().get(parameter.getIndex()));
      default -> Optional.empty();
    };
  }

  private static boolean isCanonical(Annotated member) {
    return member instanceof AnnotatedConstructor found
        && found.getDeclaringClass().isRecord()
        && found.getAnnotated().equals(RecordShape.of(found.getDeclaringClass()).constructor());
  }

  /// Whether the component is several fields of the enclosing object.
  static boolean isFlat(Component component) {
    return component.form() == As.Form.FLAT || CommandFields.standIn(component).isPresent();
  }

  @Override
  public NameTransformer findUnwrappingNameTransformer(
      MapperConfig<?> config, AnnotatedMember member) {
    return componentOf(member).filter(RecordBinding::isFlat).isPresent()
        ? NameTransformer.NOP
        : null;
  }

  // ---- reading

  @Override
  public JsonCreator.Mode findCreatorAnnotation(MapperConfig<?> config, Annotated member) {
    return isCanonical(member) ? JsonCreator.Mode.PROPERTIES : null;
  }

  @Override
  public PropertyName findNameForDeserialization(MapperConfig<?> config, Annotated member) {
    return componentOf(member)
        .filter(component -> member instanceof AnnotatedParameter && !isFlat(component))
        .map(component -> PropertyName.construct(component.name()))
        .orElse(null);
  }

  @Override
  public Object findDeserializer(MapperConfig<?> config, Annotated member) {
    return componentOf(member).map(ComponentDeserializer::new).orElse(null);
  }

  // ---- writing

  @Override
  public PropertyName findNameForSerialization(MapperConfig<?> config, Annotated member) {
    return componentOf(member)
        .filter(component -> !component.isInEnvelope())
        .map(component -> PropertyName.construct(component.name()))
        .orElse(null);
  }

  @Override
  public String[] findSerializationPropertyOrder(MapperConfig<?> config, AnnotatedClass type) {
    return type.getRawType().isRecord()
        ? RecordShape.of(type.getRawType()).components().stream()
            .map(Component::name)
            .toArray(String[]::new)
        : null;
  }

  @Override
  public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated member) {
    return componentOf(member)
        .map(component -> JsonInclude.Value.construct(inclusion(component), Include.ALWAYS))
        .orElse(JsonInclude.Value.empty());
  }

  private static Include inclusion(Component component) {
    Class<?> type = component.accessor().getReturnType();
    if (component.form() == As.Form.UNLESS_ZERO && type.isPrimitive()) {
      return Include.NON_DEFAULT;
    }
    if (type == Optional.class) {
      return component.form() == As.Form.NULLABLE ? Include.ALWAYS : Include.NON_ABSENT;
    }
    return component.form() == As.Form.UNLESS_ZERO || type == OptionalInt.class
        ? Include.NON_EMPTY
        : Include.ALWAYS;
  }

  @Override
  public Object findSerializer(MapperConfig<?> config, Annotated member) {
    return componentOf(member).flatMap(RecordBinding::serializer).orElse(null);
  }

  private static Optional<ValueSerializer<?>> serializer(Component component) {
    if (component.form() == As.Form.RAW) {
      return Optional.of(new RawSerializer());
    }
    if (component.form() == As.Form.NULLABLE && component.type() == String.class) {
      return Optional.of(new NullIfEmptySerializer());
    }
    return CommandFields.standIn(component).map(_ -> new CommandFields.Serializer());
  }

  private static final class NullIfEmptySerializer extends ValueSerializer<String> {
    @Override
    public void serialize(String text, JsonGenerator json, SerializationContext context) {
      json.writeString(text.isEmpty() ? null : text);
    }
  }

  private static final class RawSerializer extends ValueSerializer<byte[]> {
    /// The generator takes raw values only as text, which would decode and encode every command.
    @Override
    public void serialize(byte[] bytes, JsonGenerator json, SerializationContext context) {
      json.writeRawValue("").flush();
      try {
        ((OutputStream) json.streamWriteOutputTarget()).write(bytes);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}

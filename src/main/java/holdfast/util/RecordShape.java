package holdfast.util;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/// A record as data: its name in the protocol, its components as fields (see [As]), and its
/// constructor. What a frame or a command looks like is said by its record alone.
public final class RecordShape {
  private static final ClassValue<RecordShape> SHAPES =
      new ClassValue<>() {
        @Override
        protected RecordShape computeValue(Class<?> type) {
          return new RecordShape(type);
        }
      };

  private final String typeName;
  private final int since;
  private final Constructor<?> constructor;
  private final List<Component> components;

  /// A component of a record.
  ///
  /// @param name of the field
  /// @param absent the value if there is no such field; empty: there must be one
  /// @param max see [As]
  /// @param secret see [As]
  /// @param since see [Since]; 0: as long as the record
  /// @param isInEnvelope see [InEnvelope]
  public record Component(
      String name,
      As.Form form,
      Type type,
      Optional<Object> absent,
      long max,
      boolean secret,
      int since,
      boolean isInEnvelope,
      Method accessor) {
    /// The component's value in `source`.
    public Object of(Object source) {
      try {
        return accessor.invoke(source);
      } catch (ReflectiveOperationException e) {
        throw failed(e);
      }
    }

    /// Whether a field with this value is left out, or written as `null`.
    public boolean isLeftOut(Object value) {
      boolean isOptional = value instanceof Optional<?> || value instanceof OptionalInt;
      return (isOptional || form == As.Form.NULLABLE || form == As.Form.UNLESS_ZERO)
          && absent.equals(Optional.of(value));
    }
  }

  private RecordShape(Class<?> type) {
    RecordComponent[] all = type.getRecordComponents();
    try {
      constructor =
          type.getDeclaredConstructor(
              Arrays.stream(all).map(RecordComponent::getType).toArray(Class<?>[]::new));
    } catch (NoSuchMethodException e) {
      throw failed(e);
    }
    Optional<String> inEnvelope = inEnvelope(type);
    components = Arrays.stream(all).map(one -> component(one, inEnvelope)).toList();
    since = since(type);
    typeName = snakeCase(type.getSimpleName()).toUpperCase(Locale.ROOT);
  }

  private static Optional<String> inEnvelope(Class<?> type) {
    return Optional.ofNullable(type.getAnnotation(InEnvelope.class))
        .map(InEnvelope::value)
        .or(() ->
            Arrays.stream(type.getInterfaces())
                .flatMap(above -> inEnvelope(above).stream())
                .findFirst());
  }

  private static int since(AnnotatedElement element) {
    Since since = element.getAnnotation(Since.class);
    return since == null ? 0 : since.value();
  }

  /// The version that introduced a component's value: a constant may be newer than its type. 0: as
  /// long as the component.
  public static int sinceOf(Object value) {
    if (!(value instanceof Enum<?> constant)) {
      return 0;
    }
    try {
      return since(constant.getDeclaringClass().getField(constant.name()));
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException("a constant has a field: " + constant, e);
    }
  }

  private static Component component(RecordComponent component, Optional<String> inEnvelope) {
    Optional<As> as = Optional.ofNullable(component.getAnnotation(As.class));
    As.Form form = as.map(As::value).orElse(As.Form.PLAIN);
    return new Component(
        as.map(As::name).filter(n -> !n.isEmpty()).orElseGet(() -> snakeCase(component.getName())),
        form,
        component.getGenericType(),
        absent(component.getType(), form, as.map(As::absent).orElse(As.REQUIRED)),
        as.map(As::max).orElse(Long.MAX_VALUE),
        as.map(As::secret).orElse(false),
        since(component),
        inEnvelope.equals(Optional.of(component.getName())),
        component.getAccessor());
  }

  private static Optional<Object> absent(Class<?> type, As.Form form, String given) {
    if (!given.equals(As.REQUIRED)) {
      return Optional.of(value(type, given));
    }
    if (type == Optional.class) {
      return Optional.of(Optional.empty());
    }
    if (type == OptionalInt.class) {
      return Optional.of(OptionalInt.empty());
    }
    if (form == As.Form.NULLABLE) {
      return Optional.of("");
    }
    if (form == As.Form.UNLESS_ZERO && type == List.class) {
      return Optional.of(List.of());
    }
    if (form == As.Form.UNLESS_ZERO) {
      return Optional.of(value(type, type == boolean.class ? "false" : "0"));
    }
    return Optional.empty();
  }

  private static Object value(Class<?> type, String text) {
    return switch (type.getName()) {
      case "int" -> Integer.valueOf(text);
      case "long" -> Long.valueOf(text);
      case "boolean" -> Boolean.valueOf(text);
      default -> text;
    };
  }

  /// The shape of a record.
  public static RecordShape of(Class<?> type) {
    return SHAPES.get(type);
  }

  /// All records below the sealed interface `common`, each once.
  public static <T> List<Class<? extends T>> records(Class<T> common) {
    Set<Class<? extends T>> found = new LinkedHashSet<>();
    for (Class<?> permitted : common.getPermittedSubclasses()) {
      Class<? extends T> type = permitted.asSubclass(common);
      if (type.isRecord()) {
        found.add(type);
      } else {
        found.addAll(records(type));
      }
    }
    return List.copyOf(found);
  }

  /// The records below the sealed interface `common` by their names in the protocol.
  public static <T> Map<String, Class<? extends T>> byTypeName(Class<T> common) {
    Map<String, Class<? extends T>> byName = new LinkedHashMap<>();
    records(common).forEach(type -> byName.put(of(type).typeName(), type));
    return byName;
  }

  /// The record's name in the protocol, like MESSAGE_EDITED for MessageEdited.
  public String typeName() {
    return typeName;
  }

  /// See [Since]; 0: it does not say.
  public int since() {
    return since;
  }

  /// The canonical constructor.
  public Constructor<?> constructor() {
    return constructor;
  }

  public List<Component> components() {
    return components;
  }

  /// Makes a record of its components' values, in their order. What its constructor throws comes
  /// out as it is.
  public Object create(Object... values) {
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw failed(e);
    }
  }

  private static RuntimeException failed(ReflectiveOperationException e) {
    if (e.getCause() instanceof Error error) {
      throw error;
    }
    return e.getCause() instanceof RuntimeException unchecked
        ? unchecked
        : new IllegalStateException("the record is not public", e);
  }

  /// Like `reply_to` for replyTo.
  private static String snakeCase(String name) {
    return name.replaceAll("(?<=.)([A-Z])", "_$1").toLowerCase(Locale.ROOT);
  }
}

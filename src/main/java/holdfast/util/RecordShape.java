package holdfast.util;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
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

  private static final MethodType CREATE = MethodType.methodType(Object.class, Object[].class);

  private final String typeName;
  private final int since;
  private final MethodHandle constructor;
  private final List<Component> components;

  /// A component of a record.
  ///
  /// @param name of the field
  /// @param absent the value if there is no such field; empty: there must be one
  /// @param secret see [As]
  /// @param since see [Since]; 0: as long as the record
  public record Component(
      String name,
      As.Form form,
      Type type,
      Optional<Object> absent,
      boolean secret,
      int since,
      MethodHandle accessor) {
    /// The component's value in `source`.
    public Object of(Object source) {
      try {
        return accessor.invokeExact(source);
      } catch (Throwable e) {
        throw failed(e);
      }
    }
  }

  private RecordShape(Class<?> type) {
    RecordComponent[] all = type.getRecordComponents();
    MethodType parameters =
        MethodType.methodType(
            void.class, Arrays.stream(all).map(RecordComponent::getType).toList());
    try {
      this.constructor =
          MethodHandles.publicLookup()
              .findConstructor(type, parameters)
              .asSpreader(Object[].class, all.length)
              .asType(CREATE);
      List<Component> found = new ArrayList<>();
      for (RecordComponent component : all) {
        found.add(component(component));
      }
      this.components = List.copyOf(found);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("a record of the protocol must be public: " + type, e);
    }
    this.since = since(type);
    this.typeName = snakeCase(type.getSimpleName()).toUpperCase(Locale.ROOT);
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

  private static Component component(RecordComponent component) throws IllegalAccessException {
    Optional<As> as = Optional.ofNullable(component.getAnnotation(As.class));
    As.Form form = as.map(As::value).orElse(As.Form.PLAIN);
    return new Component(
        as.map(As::name).filter(n -> !n.isEmpty()).orElseGet(() -> snakeCase(component.getName())),
        form,
        component.getGenericType(),
        absent(component.getType(), form, as.map(As::absent).orElse(As.REQUIRED)),
        as.map(As::secret).orElse(false),
        since(component),
        MethodHandles.publicLookup()
            .unreflect(component.getAccessor())
            .asType(MethodType.methodType(Object.class, Object.class)));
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
  ///
  /// @throws IllegalStateException if the record is not public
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

  /// The record's name in the protocol, like MESSAGE_EDITED for MessageEdited.
  public String typeName() {
    return typeName;
  }

  /// See [Since]; 0: it does not say.
  public int since() {
    return since;
  }

  public List<Component> components() {
    return components;
  }

  /// Makes a record of its components' values, in their order. What its constructor throws comes
  /// out as it is.
  public Object create(Object... values) {
    try {
      return constructor.invokeExact(values);
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  private static RuntimeException failed(Throwable e) {
    return switch (e) {
      case RuntimeException unchecked -> unchecked;
      case Error error -> throw error;
      default -> new IllegalStateException("records throw no checked exceptions", e);
    };
  }

  /// Like `reply_to` for replyTo.
  private static String snakeCase(String name) {
    return name.replaceAll("(?<=.)([A-Z])", "_$1").toLowerCase(Locale.ROOT);
  }
}

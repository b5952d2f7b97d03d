package holdfast.util;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/// Describes a record's name and components as they appear in the protocol. Payload digests,
/// command versions and the defaults of absent fields are derived from this description.
///
/// @param typeName the name on the wire, such as MESSAGE_EDITED for `MessageEdited`
/// @param constructor the canonical constructor
public record RecordShape(String typeName, List<Component> components, Constructor<?> constructor) {
  private static final Map<Class<?>, Object> EMPTY_VALUES =
      Map.ofEntries(
          Map.entry(boolean.class, false),
          Map.entry(int.class, 0),
          Map.entry(long.class, 0L),
          Map.entry(String.class, ""),
          Map.entry(List.class, List.of()),
          Map.entry(Optional.class, Optional.empty()),
          Map.entry(OptionalInt.class, OptionalInt.empty()));

  private static final ClassValue<RecordShape> SHAPES =
      new ClassValue<>() {
        @Override
        protected RecordShape computeValue(Class<?> type) {
          RecordComponent[] all = type.getRecordComponents();
          try {
            return new RecordShape(
                typeName(type),
                Arrays.stream(all).map(RecordShape::component).toList(),
                type.getDeclaredConstructor(
                    Arrays.stream(all).map(RecordComponent::getType).toArray(Class<?>[]::new)));
          } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
          }
        }
      };

  /// A component of a record.
  ///
  /// @param name the name of its JSON field
  /// @param absent the value to use if the field is absent, or empty if the field is required
  /// @param omitsEmpty whether `@JsonInclude` omits `false`, 0 or an empty list
  /// @param secret whether it is annotated with [Secret]
  /// @param since the command version in its [Since] annotation, or 0 if it has none
  public record Component(
      String name,
      Optional<Object> absent,
      boolean omitsEmpty,
      boolean secret,
      int since,
      Method accessor) {
    /// Returns the component's value in `source`.
    public Object of(Object source) {
      try {
        return accessor.invoke(source);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(e);
      }
    }

    /// Returns whether `value` equals the default value that is used when the field is absent.
    public boolean isDefault(Object value) {
      return absent.isPresent() && absent.get().equals(value);
    }
  }

  private static Component component(RecordComponent component) {
    Method accessor = component.getAccessor();
    Class<?> type = component.getType();
    Optional<JsonProperty> property =
        Optional.ofNullable(accessor.getAnnotation(JsonProperty.class));
    JsonInclude include = accessor.getAnnotation(JsonInclude.class);
    boolean omitsEmpty = include != null && include.value() != Include.ALWAYS;
    boolean defaultsToEmpty =
        omitsEmpty
            || accessor.isAnnotationPresent(JsonSetter.class)
            || type == Optional.class
            || type == OptionalInt.class;
    Since since = component.getAnnotation(Since.class);
    return new Component(
        property
            .map(JsonProperty::value)
            .filter(name -> !name.isEmpty())
            .orElseGet(() -> snakeCase(component.getName())),
        property
            .map(JsonProperty::defaultValue)
            .filter(text -> !text.isEmpty())
            .map(text -> parse(type, text))
            .or(() -> Optional.ofNullable(defaultsToEmpty ? EMPTY_VALUES.get(type) : null)),
        omitsEmpty,
        component.isAnnotationPresent(Secret.class),
        since == null ? 0 : since.value(),
        accessor);
  }

  private static Object parse(Class<?> type, String text) {
    return switch (type.getName()) {
      case "int" -> Integer.valueOf(text);
      case "long" -> Long.valueOf(text);
      case "boolean" -> Boolean.valueOf(text);
      default -> text;
    };
  }

  private static String typeName(Class<?> type) {
    return snakeCase(type.getSimpleName()).toUpperCase(Locale.ROOT);
  }

  private static String snakeCase(String name) {
    StringBuilder words = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      char letter = name.charAt(i);
      if (Character.isUpperCase(letter) && !words.isEmpty()) {
        words.append('_');
      }
      words.append(Character.toLowerCase(letter));
    }
    return words.toString();
  }

  /// Returns the shape of a record class.
  public static RecordShape of(Class<?> type) {
    return SHAPES.get(type);
  }

  /// Returns all records that implement the sealed interface `common`, without duplicates.
  public static <T> List<Class<? extends T>> records(Class<T> common) {
    Set<Class<? extends T>> found = new LinkedHashSet<>();
    for (Class<?> permitted : common.getPermittedSubclasses()) {
      Class<? extends T> type = permitted.asSubclass(common);
      found.addAll(type.isRecord() ? List.of(type) : records(type));
    }
    return List.copyOf(found);
  }

  /// Returns the records that implement the sealed interface `common`, by type name.
  public static <T> Map<String, Class<? extends T>> byTypeName(Class<T> common) {
    Map<String, Class<? extends T>> byName = new LinkedHashMap<>();
    records(common).forEach(type -> byName.put(typeName(type), type));
    return byName;
  }
}

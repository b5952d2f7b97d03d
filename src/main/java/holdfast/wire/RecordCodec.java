package holdfast.wire;

import holdfast.api.InvalidRequestException;
import holdfast.api.RoomRoles;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.replication.log.ServerId;
import holdfast.util.As;
import holdfast.util.RecordShape;
import holdfast.wire.CommandCodec.CommandFields;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/// Binds records to JSON objects by reflection: one field for each component, in their order, named
/// in snake_case. An empty Optional is left out; `As` says what else is different. Unknown fields
/// are ignored. Numbers are never negative. Bytes are base64.
///
/// Requests, commands, and the frames that are not hot; the others are written and read by hand.
public final class RecordCodec {
  private RecordCodec() {}

  /// A record's name in the protocol, like MESSAGE_EDITED for MessageEdited.
  public static String typeName(Class<?> type) {
    return RecordShape.of(type).typeName();
  }

  /// The records below the sealed interface `common` by their names in the protocol.
  static <T> Map<String, Class<? extends T>> byTypeName(Class<T> common) {
    return byTypeName(RecordShape.records(common));
  }

  /// The given records by their names in the protocol.
  public static <T> Map<String, Class<? extends T>> byTypeName(List<Class<? extends T>> types) {
    Map<String, Class<? extends T>> byName = new LinkedHashMap<>();
    types.forEach(type -> byName.put(typeName(type), type));
    return byName;
  }

  /// Appends the fields of `source` to an open object, but for the one called `without`.
  public static void write(JsonWriter json, Object source, String without) {
    for (RecordShape.Component component : RecordShape.of(source.getClass()).components()) {
      if (component.name().equals(without)) {
        continue;
      }
      Optional<?> value = present(component, source);
      if (component.form() == As.Form.FLAT) {
        value.ifPresent(inner -> write(json, inner, without));
      } else if (value.isPresent()) {
        field(json, component.name(), value.get());
      } else if (component.form() == As.Form.NULLABLE) {
        json.nullField(component.name());
      }
    }
  }

  private static void field(JsonWriter json, String name, Object value) {
    switch (value) {
      case RequestKey request -> CommandFields.write(json, request);
      case ConversationId conversation -> CommandFields.write(json, conversation);
      default -> value(json.name(name), value);
    }
  }

  /// The component's value in `source`; empty if it is left out.
  static Optional<?> present(RecordShape.Component component, Object source) {
    Object value = component.of(source);
    return switch (value) {
      case Optional<?> optional -> optional;
      case OptionalInt number ->
          number.isPresent() ? Optional.of(number.getAsInt()) : Optional.empty();
      default -> {
        boolean isLeftOut =
            (component.form() == As.Form.NULLABLE || component.form() == As.Form.UNLESS_ZERO)
                && component.absent().equals(Optional.of(value));
        yield isLeftOut ? Optional.empty() : Optional.of(value);
      }
    };
  }

  private static void value(JsonWriter json, Object value) {
    switch (value) {
      case String text -> json.value(text);
      case Boolean flag -> json.value(flag);
      case Integer number -> json.value(number);
      case Long number -> json.value(number);
      case RoomRole role -> json.value(RoomRoles.text(role));
      case Registration registration -> json.value(registration.text());
      case Enum<?> constant -> json.value(constant.name());
      case Digest digest -> json.value(CommandFields.text(digest));
      case byte[] bytes -> json.base64(bytes);
      case ServerId id -> json.value(id.toString());
      case List<?> items -> {
        json.openList();
        items.forEach(item -> value(json, item));
        json.closeList();
      }
      case Map<?, ?> entries -> {
        json.open();
        entries.forEach((name, item) -> value(json.textName((String) name), item));
        json.close();
      }
      default -> {
        write(json.open(), value, "");
        json.close();
      }
    }
  }

  /// Reads a record from the fields of an object.
  ///
  /// @throws FrameException if a field is missing or of another kind, or the record refuses it
  public static <T> T read(Class<T> type, JsonFields fields) throws FrameException {
    return read(type, fields, Optional.empty());
  }

  /// Reads a record whose first component is in no field: `first`, if given.
  static <T> T read(Class<T> type, JsonFields fields, Optional<?> first) throws FrameException {
    RecordShape shape = RecordShape.of(type);
    Object[] values = new Object[shape.components().size()];
    int given = 0;
    if (first.isPresent()) {
      values[given++] = first.get();
    }
    for (int i = given; i < values.length; i++) {
      values[i] = read(shape.components().get(i), fields);
    }
    try {
      return type.cast(shape.create(values));
    } catch (InvalidRequestException e) {
      throw FrameException.badRequest(e.getMessage());
    } catch (RuntimeException e) {
      throw FrameException.badRequest("no " + shape.typeName() + ": " + e.getMessage());
    }
  }

  private static Object read(RecordShape.Component component, JsonFields fields)
      throws FrameException {
    if (component.form() == As.Form.FLAT) {
      if (component.type() instanceof ParameterizedType optional) {
        Class<?> inner = (Class<?>) optional.getActualTypeArguments()[0];
        boolean isThere = fields.has(RecordShape.of(inner).components().getFirst().name());
        return isThere ? Optional.of(read(inner, fields)) : Optional.empty();
      }
      return read((Class<?>) component.type(), fields);
    }
    if (component.type() == RequestKey.class) {
      return CommandFields.request(fields);
    }
    if (component.type() == ConversationId.class) {
      return CommandFields.conversation(fields);
    }
    if (fields.has(component.name())) {
      return converted(component.name(), component.type(), fields.value(component.name()));
    }
    return component
        .absent()
        .orElseThrow(() -> FrameException.badRequest("`" + component.name() + "` is missing"));
  }

  private static Object converted(String name, Type type, Object value) throws FrameException {
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      Type inner = arguments[arguments.length - 1];
      if (generic.getRawType() == Optional.class) {
        return Optional.of(converted(name, inner, value));
      }
      if (generic.getRawType() == List.class && value instanceof List<?> items) {
        List<Object> list = new ArrayList<>();
        for (Object item : items) {
          list.add(converted(name, inner, item));
        }
        return list;
      }
      if (generic.getRawType() == Map.class && value instanceof JsonFields entries) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (String key : entries.names()) {
          map.put(key, converted(name, inner, entries.value(key)));
        }
        return map;
      }
    } else if (type instanceof Class<?> plain) {
      if (plain.isRecord() && value instanceof JsonFields inner) {
        return read(plain, inner);
      }
      if (plain == ServerId.class && value instanceof String text) {
        return JsonArrays.serverId(text);
      }
      if (plain == Digest.class && value instanceof String text) {
        return CommandFields.digest(name, text);
      }
      Optional<Object> scalar = scalar(plain, value);
      if (scalar.isPresent()) {
        return scalar.get();
      }
    }
    throw FrameException.badRequest("`" + name + "` must be " + kind(type));
  }

  private static String kind(Type type) {
    return switch (type.getTypeName()) {
      case "boolean" -> "true or false";
      case "int", "long", "java.lang.Long" -> "an integer of 0 or more";
      case "java.lang.String", "holdfast.replication.log.ServerId" -> "a string";
      default -> "of another kind";
    };
  }

  private static Optional<Object> decoded(String base64) {
    try {
      return Optional.of(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static Optional<Object> scalar(Class<?> type, Object value) {
    return switch (value) {
      case String text when type == String.class -> Optional.of(text);
      case String text when type == byte[].class -> decoded(text);
      case String text when type == RoomRole.class -> RoomRoles.of(text).map(Object.class::cast);
      case String text when type == Registration.class ->
          Registration.of(text).map(Object.class::cast);
      case String text when type.isEnum() ->
          Arrays.stream(type.getEnumConstants())
              .filter(constant -> ((Enum<?>) constant).name().equals(text))
              .map(Object.class::cast)
              .findFirst();
      case Boolean flag when type == boolean.class -> Optional.of(flag);
      case Long number when number >= 0 && (type == long.class || type == Long.class) ->
          Optional.of(number);
      case Long number when number >= 0 && number <= Integer.MAX_VALUE && type == int.class ->
          Optional.of(number.intValue());
      case Long number
          when number >= 0 && number <= Integer.MAX_VALUE && type == OptionalInt.class ->
          Optional.of(OptionalInt.of(number.intValue()));
      default -> Optional.empty();
    };
  }
}

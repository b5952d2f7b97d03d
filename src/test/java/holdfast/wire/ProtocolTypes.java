package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.api.SampleRequests;
import holdfast.api.ServerEvent;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;
import holdfast.util.RecordShape;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Generates TypeScript declarations from the protocol's records, by the rules of [Json].
///
/// The global namespace `Protocol` has the payloads by type name, such as `Requests['SEND']`,
/// `Responses['SEND']` and `Events['MESSAGE']`, and nested objects by their record's name, such as
/// `FileInfo`.
public final class ProtocolTypes {
  private static final Set<Class<?>> STRINGS = Set.of(String.class, byte[].class, ServerId.class);
  private static final Set<Class<?>> BOOLEANS = Set.of(boolean.class, Boolean.class);
  private static final Set<Class<?>> NUMBERS =
      Set.of(
          int.class, Integer.class, OptionalInt.class, long.class, Long.class, OptionalLong.class);

  private enum Sender {
    CLIENT,
    SERVER
  }

  private final Map<String, Class<?>> recordsByName = new HashMap<>();
  private final Map<String, String> nestedTypes = new TreeMap<>();

  private ProtocolTypes() {}

  /// Returns the text of a `.d.ts` file. `responses` gives the response types of a request type.
  public static String declare(Function<String, Set<Class<? extends OkPayload>>> responses) {
    return new ProtocolTypes().namespace(responses);
  }

  private String namespace(Function<String, Set<Class<? extends OkPayload>>> responses) {
    // The payload of a few requests is another record than the request.
    Map<String, Class<?>> payloads = new TreeMap<>();
    RequestTypes.names().forEach(name -> payloads.put(name, RequestTypes.find(name).orElseThrow()));
    SampleRequests.all()
        .forEach(
            sample -> payloads.put(RequestTypes.of(sample), RequestPayloads.of(sample).getClass()));

    List<String> lines = new ArrayList<>(List.of("declare namespace Protocol {"));
    lines.add("interface Requests {");
    payloads.forEach((name, type) -> lines.add(name + ": " + object(type, Sender.CLIENT) + ";"));
    lines.add("}\ninterface Responses {");
    for (String name : payloads.keySet()) {
      Stream<String> types = responses.apply(name).stream().map(one -> object(one, Sender.SERVER));
      lines.add(name + ": " + union(types) + ";");
    }
    lines.add("}\ninterface Events {");
    RecordShape.byTypeName(ServerEvent.class)
        .forEach((name, type) -> lines.add(name + ": " + object(type, Sender.SERVER) + ";"));
    lines.add("}");
    nestedTypes.forEach((name, type) -> lines.add("type " + name + " = " + type + ";"));
    lines.add("}\n");
    return String.join("\n", lines);
  }

  private String object(Class<?> type, Sender sender) {
    return "{ " + fields(type, sender, /* areOptional= */ false) + "}";
  }

  private String fields(Class<?> type, Sender sender, boolean areOptional) {
    StringBuilder fields = new StringBuilder();
    for (RecordShape.Component component : RecordShape.of(type).components()) {
      Method accessor = component.accessor();
      Class<?> raw = accessor.getReturnType();
      if (accessor.isAnnotationPresent(JsonUnwrapped.class)) {
        boolean isOptional = raw == Optional.class;
        Class<?> inner = isOptional ? (Class<?>) argument(accessor.getGenericReturnType(), 0) : raw;
        fields.append(fields(inner, sender, areOptional || isOptional));
      } else if (raw != RequestHeader.class) {
        boolean isNullable = sender == Sender.SERVER && isWrittenAsNull(component);
        boolean mayBeAbsent =
            sender == Sender.CLIENT
                ? component.absent().isPresent()
                : !isNullable && (component.omitsEmpty() || isOptional(raw));
        fields
            .append(component.name())
            .append(areOptional || mayBeAbsent ? "?: " : ": ")
            .append(typeOf(accessor.getGenericReturnType(), sender))
            .append(isNullable ? " | null; " : "; ");
      }
    }
    return fields.toString();
  }

  private static boolean isOptional(Class<?> type) {
    return type == Optional.class || type == OptionalInt.class || type == OptionalLong.class;
  }

  /// Returns whether a server writes `null` for an empty value, as for a deleted message's text.
  private static boolean isWrittenAsNull(RecordShape.Component component) {
    Method accessor = component.accessor();
    return !component.omitsEmpty()
        && (accessor.isAnnotationPresent(JsonInclude.class)
            || accessor.isAnnotationPresent(JsonSetter.class));
  }

  private String typeOf(Type type, Sender sender) {
    Class<?> raw =
        (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    if (STRINGS.contains(raw)) {
      return "string";
    } else if (NUMBERS.contains(raw)) {
      return "number";
    } else if (BOOLEANS.contains(raw)) {
      return "boolean";
    } else if (raw == Optional.class) {
      return typeOf(argument(type, 0), sender);
    } else if (raw == List.class || raw == Set.class) {
      return "Array<" + typeOf(argument(type, 0), sender) + ">";
    } else if (raw == Map.class) {
      return "Record<string, " + typeOf(argument(type, 1), sender) + ">";
    } else if (raw.isEnum()) {
      return union(
          Stream.of(raw.getEnumConstants()).map(one -> new String(Json.write(one), UTF_8)));
    }
    Check.that(raw.isRecord(), "add the TypeScript type of %s to ProtocolTypes", raw);
    String name = raw.getSimpleName();
    Class<?> known = recordsByName.putIfAbsent(name, raw);
    if (known == null) {
      nestedTypes.put(name, object(raw, sender));
    }
    // Of two records with one name, only the first is declared under it.
    return known == null || known == raw ? name : object(raw, sender);
  }

  private static Type argument(Type generic, int index) {
    return ((ParameterizedType) generic).getActualTypeArguments()[index];
  }

  private static String union(Stream<String> types) {
    return types.sorted().collect(Collectors.joining(" | "));
  }
}

package holdfast.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import holdfast.chat.model.Digest;
import holdfast.util.RecordShape;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The digest of what a write asks for, by which a repeat is told from another request under the
/// same request_id. Made of the request's components, so that the order of fields, defaults written
/// out and the case of names make no difference; without those that are `@Secret`.
///
/// Digests are stored and compared across versions. So a component that is added later must have
/// `Since`: it then counts only where it is given, also in a nested record.
public final class PayloadDigest {
  private static final byte[] ABSENT = {};

  private PayloadDigest() {}

  public static Digest of(ClientRequest request) {
    return ofRecord(request);
  }

  static Digest ofRecord(Object request) {
    RecordShape shape = RecordShape.of(request.getClass());
    List<byte[]> parts = new ArrayList<>();
    parts.add(shape.typeName().getBytes(UTF_8));
    if (request instanceof ClientRequest.SetPreference set) {
      // To remove a preference is something else than to set it to an empty text.
      parts.add(set.name().getBytes(UTF_8));
      parts.add(Boolean.toString(set.value().isPresent()).getBytes(UTF_8));
      parts.add(bytes(set.value()));
      return Digest.of(parts.toArray(byte[][]::new));
    }
    for (RecordShape.Component component : shape.components()) {
      Object value = component.of(request);
      boolean counts =
          !component.secret()
              && !(value instanceof RequestHeader)
              && !(component.omitsEmpty() && component.isDefault(value));
      if (counts && !isAddedAndAbsent(component, value)) {
        if (component.since() > 0) {
          parts.add(component.name().getBytes(UTF_8));
        }
        parts.add(bytes(value));
      }
    }
    return Digest.of(parts.toArray(byte[][]::new));
  }

  private static byte[] bytes(Object value) {
    return value instanceof Optional<?> optional
        ? optional.map(PayloadDigest::bytes).orElse(ABSENT)
        : text(value).getBytes(UTF_8);
  }

  private static boolean isAddedAndAbsent(RecordShape.Component component, Object value) {
    return component.since() > 0 && component.isDefault(value);
  }

  /// Returns what `toString` returned in version 1.0.0.
  private static String text(Object value) {
    return switch (value) {
      case List<?> items ->
          items.stream().map(PayloadDigest::text).collect(joining(", ", "[", "]"));
      case Optional<?> optional ->
          optional.map(item -> "Optional[" + text(item) + "]").orElse("Optional.empty");
      case Record fields ->
          RecordShape.of(fields.getClass()).components().stream()
              .filter(component -> !isAddedAndAbsent(component, component.of(fields)))
              .map(component -> component.name() + "=" + text(component.of(fields)))
              .collect(joining(", ", fields.getClass().getSimpleName() + "[", "]"));
      default -> value.toString();
    };
  }
}

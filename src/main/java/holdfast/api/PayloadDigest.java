package holdfast.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import holdfast.chat.model.Digest;
import holdfast.util.RecordShape;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Computes the digest of a write's content, which distinguishes a retry from a different request
/// with the same request_id. The digest is computed from the parsed record, so it does not depend
/// on the order of JSON fields, on whether default values were spelled out, or on the case of
/// names. It excludes `@Secret` components, and the assumptions of [ClientRequest.Assuming].
///
/// Digests are stored, so every release must compute the same digest for the same request. A new
/// component must therefore be annotated with `@Since`; it is then left out of the digest whenever
/// it has its default value. This also applies to nested records.
public final class PayloadDigest {
  private static final byte[] ABSENT = {};

  private PayloadDigest() {}

  public static Digest of(ClientRequest request) {
    return ofRecord(
        request instanceof ClientRequest.Assuming write ? write.withoutAssumptions() : request);
  }

  static Digest ofRecord(Object request) {
    RecordShape shape = RecordShape.of(request.getClass());
    List<byte[]> parts = new ArrayList<>();
    parts.add(shape.typeName().getBytes(UTF_8));
    if (request instanceof ClientRequest.SetPreference set) {
      // Removing a preference must differ from setting it to an empty string.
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

  /// Formats a value exactly as its `toString` method did in release 1.0.0, because stored digests
  /// depend on that format.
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

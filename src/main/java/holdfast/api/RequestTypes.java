package holdfast.api;

import holdfast.util.RecordShape;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Maps between request classes and their protocol names, such as JOIN_ROOM for
/// [ClientRequest.JoinRoom].
public final class RequestTypes {
  private static final Map<String, Class<? extends ClientRequest>> BY_NAME =
      RecordShape.byTypeName(ClientRequest.class);

  private RequestTypes() {}

  public static String of(ClientRequest request) {
    return RecordShape.of(request.getClass()).typeName();
  }

  /// Returns a copy of `request` with another header.
  public static ClientRequest with(ClientRequest request, RequestHeader header) {
    RecordShape shape = RecordShape.of(request.getClass());
    Object[] values =
        shape.components().stream()
            .map(component -> component.of(request))
            .map(value -> value instanceof RequestHeader ? header : value)
            .toArray();
    try {
      return (ClientRequest) shape.constructor().newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "cannot copy a " + shape.typeName() + " request to replace its header", e);
    }
  }

  /// Returns all names, in a fixed order.
  public static Set<String> names() {
    return BY_NAME.keySet();
  }

  /// Returns the request class with that name, or empty if this release does not know the name.
  public static Optional<Class<? extends ClientRequest>> find(String name) {
    return Optional.ofNullable(BY_NAME.get(name));
  }

  /// Returns whether the request with that name is rejected with NOT_LOGGED_IN on an
  /// unauthenticated connection.
  public static boolean needsLogin(String name) {
    return !ClientRequest.Open.class.isAssignableFrom(BY_NAME.get(name));
  }
}

package holdfast.api.service;

/// What a session asks of the protocol of its connection. Any thread calls it, often the replica
/// thread, so it must not block.
public interface ClientProtocol {
  /// Encodes an event, with `SharedEvent.in` if other clients get the same bytes. Empty: this
  /// client is not told.
  byte[] event(SharedEvent event);

  /// Encodes what concerns no request, such as the end of a login or the reason for closing.
  byte[] notice(Response.Rejected notice);

  /// Whether the client is told who comes and goes in its rooms (of moderate size), and not only
  /// among those with whom it has a direct conversation. Always the same for a connection.
  default boolean seesPresenceInRooms() {
    return false;
  }

  /// Whether the client has asked to be told when this account comes or goes. Only asked if
  /// `seesPresenceInRooms`.
  default boolean watches(String username) {
    return false;
  }

  /// Whether the client can sign in with its token after its connection has ended. If not, a
  /// guest's account is deleted then. Always the same for a connection.
  default boolean keepsToken() {
    return true;
  }
}

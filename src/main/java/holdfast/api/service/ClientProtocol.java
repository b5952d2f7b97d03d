package holdfast.api.service;

/// The callbacks through which a session uses the wire protocol of its connection. They may run on
/// any thread, often the replica thread, so they must not block.
public interface ClientProtocol {
  /// Encodes an event, or returns an empty array if this client should not receive it. Use
  /// [SharedEvent#encode] if other clients get the same bytes.
  byte[] event(SharedEvent event);

  /// Encodes an error that belongs to no request, such as a revoked login or the reason for closing
  /// the connection.
  byte[] notice(Response.Rejected notice);

  /// Returns whether the client receives presence events for the members of its rooms. Even if the
  /// result is true, such events are not sent for large rooms. Even if it is false, the client
  /// receives presence events for its partners in direct conversations. The result must be the same
  /// on every call.
  default boolean seesPresenceInRooms() {
    return false;
  }

  /// Returns whether the client has subscribed to the presence of this account. Called only if
  /// [#seesPresenceInRooms] is true.
  default boolean watches(String username) {
    return false;
  }

  /// Returns whether the client can sign in again with its token after a disconnect. If it cannot,
  /// a guest has no way to return, so the guest's account is deleted when the connection closes.
  /// The result must be the same on every call.
  default boolean keepsToken() {
    return true;
  }

  /// Encodes a frame that tells the client nothing new. Writing it reveals whether the client has
  /// gone, while its connection is not being read.
  ///
  /// @param cluster the current CLUSTER event
  default byte[] probe(SharedEvent cluster) {
    return event(cluster);
  }
}

package holdfast.api.service;

/// The interface through which clients of any wire protocol use the chat service. Implementations
/// are thread-safe.
public interface ChatService {
  /// Opens the session of a new connection. The session may call the methods of `protocol` even
  /// before this method returns.
  ChatSession open(ClientChannel channel, ClientProtocol protocol);
}

package holdfast.api.service;

/// The entry point to the chat for clients of any protocol. Implementations are thread-safe.
public interface ChatService {
  /// Opens the session of a new connection. The session may call the methods of `protocol` even
  /// before this method returns.
  ChatSession open(ClientChannel channel, ClientProtocol protocol);
}

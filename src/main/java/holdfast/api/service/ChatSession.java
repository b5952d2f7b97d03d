package holdfast.api.service;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import java.util.Optional;
import java.util.function.Function;

/// The session of one connection. It begins requests in the order in which they are submitted, and
/// answers each exactly once: writes in order, reads when they are ready.
///
/// Requests are submitted on the connection's own thread, which they may block. An answer is
/// encoded by the function that came with its request, on whatever thread has the answer, often the
/// replica thread. That function must not block or submit. It returns the bytes to send, or none.
public interface ChatSession {
  /// Submits a request. Its answer may come after this returns.
  ///
  /// @param bytes the length of the request as it was received, which counts as memory until the
  ///   answer; 0 for a request that the protocol makes itself
  void submit(ClientRequest request, int bytes, Function<Response, byte[]> encoder);

  /// Answers with an OK, in its turn, once the client has been sent every event of this server that
  /// its earlier requests caused. Otherwise like `submit`.
  void submitAfterEvents(int bytes, Function<Response, byte[]> encoder);

  /// Submits a POST_WEBHOOK whose text has not been received yet. `text` is called only after the
  /// secret and the rate limit are checked, on a thread that may block. Otherwise like `submit`.
  void submitPost(
      RequestHeader header, String secret, PostText text, Function<Response, byte[]> encoder);

  /// Receives the text of a webhook's post.
  interface PostText {
    /// Waits for the text, and returns it as a request.
    ///
    /// @throws RequestRejectedException BAD_REQUEST if it does not arrive, or is not valid for a
    ///   message
    ClientRequest.PostWebhook read() throws RequestRejectedException, InterruptedException;
  }

  /// Waits until enough requests are answered to read another one, or the connection is closing.
  void awaitReady();

  /// Refuses what is no valid request, in its turn. Otherwise like `submit`.
  ///
  /// @param needsLogin without a login the refusal is NOT_LOGGED_IN instead
  void reject(
      Response.Rejected rejection,
      boolean needsLogin,
      int bytes,
      Function<Response, byte[]> encoder);

  /// The address at which the logged-in account gets the file with this id. Empty without a login,
  /// or if no server has a web port. Does not block.
  Optional<String> fileLink(String file);

  /// The cluster time, ms since the epoch. Compare the times of messages and events with this,
  /// never with the local clock. It may trail the newest message by the delay of a heartbeat. Does
  /// not block.
  long clusterTime();

  /// The client sends no more: waits a bounded time for the open requests, then closes the
  /// connection.
  void end();

  /// Ends like `end`, for a client that broke the protocol's rules. `last` is sent at the end.
  void endWithError(Response.Rejected last, Function<Response, byte[]> encoder);

  /// The server needs the memory of this connection and closes it. Returns the last bytes to send.
  byte[] onEvicted();

  /// The connection is closed. The last call.
  ///
  /// @param reason for the log
  void onClosed(String reason);
}

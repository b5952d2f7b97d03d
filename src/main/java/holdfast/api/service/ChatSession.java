package holdfast.api.service;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import java.util.Optional;
import java.util.function.Function;

/// The session of one client connection. It starts requests in the order of their submission, and
/// responds to each exactly once, unless the connection closes first. Responses to writes keep that
/// order; responses to reads are sent as soon as they are ready. The session ends with the
/// channel's life cycle.
///
/// Requests must be submitted on the connection's own thread, and submitting may block. Each
/// request comes with an encoder, which converts the response to the bytes to send, or to an empty
/// array to send nothing. The encoder may run on any thread, often the replica thread, so it must
/// not block or submit requests.
public interface ChatSession {
  /// Submits a request. The response may be sent after this method returns.
  ///
  /// @param bytes the received length of the request, which counts against the connection's memory
  ///   until the response is sent; 0 for a request that the protocol generated itself
  void submit(ClientRequest request, int bytes, Function<Response, byte[]> encoder);

  /// Submits a barrier request. Its OK response is sent only after this server has sent the client
  /// all events caused by the client's earlier requests. The parameters are as in [#submit].
  void submitAfterEvents(int bytes, Function<Response, byte[]> encoder);

  /// Submits a POST_WEBHOOK request before its text has been received. The session first checks the
  /// secret and the rate limit, and only then calls `text.read()`. That call runs on a thread that
  /// is allowed to block.
  void submitPost(
      RequestHeader header, String secret, PostText text, Function<Response, byte[]> encoder);

  /// Receives the text of a webhook's post.
  interface PostText {
    /// Waits for the text, and returns it as a request.
    ///
    /// @throws RequestRejectedException with BAD_REQUEST if the text does not arrive, or is not a
    ///   valid message
    ClientRequest.PostWebhook read() throws RequestRejectedException, InterruptedException;
  }

  /// Blocks until the number of requests in flight is low enough for the caller to read the next
  /// request, or until the connection starts closing.
  void awaitReady();

  /// Rejects input that is not a valid request. The rejection is sent in order with the other
  /// responses, as if a request had been submitted.
  ///
  /// @param needsLogin whether an unauthenticated client gets NOT_LOGGED_IN instead of `rejection`
  void reject(
      Response.Rejected rejection,
      boolean needsLogin,
      int bytes,
      Function<Response, byte[]> encoder);

  /// Returns the URL from which the signed-in account can download the given file, or empty if the
  /// client is unauthenticated or no server has a web port. Does not block.
  Optional<String> fileLink(String file);

  /// Returns whether the signed-in account is external. Does not block.
  boolean isExternal();

  /// Returns the cluster time in ms since the epoch. Compare the times of messages and events with
  /// this value, never with the local clock. The value may lag behind the time of the newest
  /// message by one heartbeat interval. Does not block.
  long clusterTime();

  /// Signals the end of the client's input. Waits a bounded time for the requests in flight, then
  /// closes the connection.
  void end();

  /// Ends the session like [#end] after a protocol violation, and sends `last` as the final frame.
  void endWithError(Response.Rejected last, Function<Response, byte[]> encoder);

  /// Called when the server closes this connection to reclaim its memory. Returns the final bytes
  /// to send.
  byte[] onEvicted();
}

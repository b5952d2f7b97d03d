package holdfast.api.service;

import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import java.time.Duration;

/// The connection to one client, with its bounded send queue and its memory accounting.
/// Thread-safe; only [#awaitBelow] blocks.
public interface ClientChannel {
  /// Returns the client's address and port, for logging.
  String remote();

  /// Returns the client's address in the form used as the key for per-address limits.
  String origin();

  /// Returns whether the client came through the web port, perhaps by way of a reverse proxy.
  default boolean isWeb() {
    return false;
  }

  /// Queues a response for the next [#flush]. Returns false, and sends no part of the frame, if the
  /// queue would exceed its limit or the connection is closing.
  boolean send(byte[] frame);

  /// Queues an event like [#send]. See [Memory#addEvents] for the difference.
  default boolean sendEvent(byte[] frame) {
    return send(frame);
  }

  /// Queues a non-essential event, and returns whether it was queued. The frame is not queued in
  /// the cases described in [#send], or if memory is low and the connection has used up its quota.
  /// The caller can then drop the frame or offer it again later.
  default boolean offer(byte[] frame) {
    return sendEvent(frame);
  }

  /// Starts writing the queued frames, on another thread.
  void flush();

  /// Waits until at most `bytes` are queued, which applies back-pressure to the sender. Returns
  /// false if the timeout elapsed or the connection closed first.
  ///
  /// @throws InterruptedException if the waiting thread was interrupted
  boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException;

  /// Returns whether the connection is closed or closing. If so, nothing more can be sent, and
  /// further input should be ignored.
  default boolean isClosed() {
    return !lifeCycle().isOpen();
  }

  /// Returns whether the client has stopped waiting for its responses. Unlike [#isClosed], this
  /// method may read from the socket.
  default boolean isAbandoned() {
    return isClosed();
  }

  LifeCycle lifeCycle();

  /// Returns the quota that this connection uses now.
  Quota quota();

  /// Closes the connection gracefully, without blocking. The queued frames are sent, followed by
  /// `last`, which may exceed the queue's limit. Remaining input is then drained, so that a TCP
  /// reset cannot destroy the last frame. Sending and draining may each take up to `timeout`.
  void closeAfterFlush(byte[] last, Duration timeout);

  /// Closes the connection like [#closeAfterFlush], but discards the queued frames, so that a slow
  /// client receives `last` next.
  void discardAndClose(byte[] last, Duration timeout);

  /// Closes the connection as soon as nothing has been received for the duration `timeout`. Use
  /// this only if the client has promised to send data more often than that.
  void setIdleTimeout(Duration timeout);

  /// Closes the connection immediately, and discards the queued frames.
  void close();

  /// Returns the memory accounting of this connection.
  Memory memory();

  /// One connection's share of the server's memory budget for all connections. Unauthenticated
  /// connections have a lower limit, and are evicted first.
  interface Memory {
    /// Adds `bytes` to the memory in use. A negative value releases memory.
    void add(long bytes);

    /// Adds memory like [#add], but for events. Other users cause them, so they do not count
    /// towards the account's share.
    void addEvents(long bytes);

    /// Returns whether another request may be read while those in flight hold `bytes`.
    boolean allowsRequests(long bytes);

    /// Returns whether one of the connection's queues may grow to `bytes`. A queue may exceed the
    /// connection's quota only while the server has memory to spare.
    boolean allows(long bytes);

    /// Records that the client has signed in or proved that it knows a secret. All connections of
    /// one user share a quota.
    ///
    /// @param user the id of the account, or 0 for operators and servers
    void markAuthenticated(long user);

    /// Counts the connection as unauthenticated again.
    void markUnauthenticated();

    boolean isAuthenticated();
  }
}

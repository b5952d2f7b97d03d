package holdfast.api.service;

import java.time.Duration;

/// The connection to one client: a bounded queue of bytes to send, and the memory that the
/// connection holds. For any thread; only `awaitBelow` blocks.
public interface ClientChannel {
  /// The client's address and port, for logs.
  String remote();

  /// The client's address, by which limits count.
  String origin();

  /// Whether the client uses TLS.
  boolean isEncrypted();

  /// Queues a whole frame for the next `flush`. Returns false if the queue would exceed its bound
  /// or the connection is closing: then nothing of the frame is sent.
  boolean send(byte[] frame);

  /// Like `send`, for a frame that the caller can drop or send later. Also returns false while
  /// memory is short and the connection has its share.
  default boolean offer(byte[] frame) {
    return send(frame);
  }

  /// Starts writing the queued frames, on another thread.
  void flush();

  /// Waits until at most `bytes` are queued, for senders that pace themselves by the receiver.
  /// Returns false if the time passed or the connection closed first.
  ///
  /// @throws InterruptedException if the waiting thread was interrupted
  boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException;

  /// Whether it is closed or closing: nothing more can be sent, and what is read is of no interest.
  boolean isClosed();

  /// Sends what waits and one more frame, which is sent whatever the bound, and then closes, so
  /// that the last frame arrives. Takes at most `timeout` to send and the same again to read what
  /// still comes. Returns at once.
  void closeAfterFlush(byte[] last, Duration timeout);

  /// Closes like `closeAfterFlush`, for a receiver that takes too little: what waits is thrown
  /// away, so that the last frame is the next one it gets.
  void discardAndClose(byte[] last, Duration timeout);

  /// Closes the connection from now on when nothing has come for this long: the client has promised
  /// to send something more often.
  void setIdleTimeout(Duration timeout);

  /// Closes at once; what waits is lost.
  void close();

  /// The memory that this connection holds.
  Memory memory();

  /// The memory of one connection, in the budget that all connections share. Those that have not
  /// signed in get less, and are closed first.
  interface Memory {
    /// Holds `bytes` more; below 0: fewer.
    void add(long bytes);

    /// Whether the connection may hold `bytes` of one kind.
    boolean allows(long bytes);

    /// The client has signed in or proved a secret. What the connections of one user hold is
    /// counted together.
    ///
    /// @param user the id of the account; 0 for operators and servers
    void markAuthenticated(long user);

    boolean isAuthenticated();
  }
}

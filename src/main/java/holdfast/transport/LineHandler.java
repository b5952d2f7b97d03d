package holdfast.transport;

/// Receives what arrives on one connection. Called on the connection's own thread, except
/// `onEvicted`. While a call blocks, nothing more is read.
public interface LineHandler {
  /// Handles a line. No further one comes once the channel is closing.
  void onLine(byte[] line);

  /// A line is longer than allowed. Nothing more is read; the handler must close the channel.
  void onTooLarge();

  /// The other side has closed its sending side. The handler must close the channel.
  void onEnd();

  /// The other side is on another machine and does not encrypt. Nothing is read; the handler must
  /// close the channel.
  default void onPlainRefused() {
    onTooLarge();
  }

  /// The server needs this connection's memory and closes it. Returns the last frame to send.
  default byte[] onEvicted() {
    return new byte[0];
  }

  /// The connection is closed. The last call.
  ///
  /// @param why for the log, as the end of a sentence about the other side
  void onClosed(String why);

  /// Whether a last line without a newline counts. Not where half a line could be taken for a whole
  /// one.
  default boolean takesOpenLine() {
    return false;
  }

  /// Memory that the handler holds for as long as the connection exists, beyond what every
  /// connection needs. It counts in the budget of the port.
  default int ownBytes() {
    return 0;
  }
}

package holdfast.transport;

import java.io.IOException;
import java.io.OutputStream;

/// Handles the input of one connection. All methods except `onEvicted` and `write` are called on
/// the connection's thread. While a call blocks, nothing more is read.
public interface LineHandler {
  /// Handles a line. Not called once the channel is closing.
  void onLine(byte[] line);

  /// Called if a line exceeds the length limit. Nothing more is read; the handler must close the
  /// channel.
  void onTooLarge();

  /// Called when the client has half-closed the connection. The handler must close the channel.
  void onEnd();

  /// Called if a client on another machine connects without TLS. Nothing is read; the handler must
  /// close the channel.
  default void onPlainRejected() {
    onTooLarge();
  }

  /// Writes whole frames to the socket, on the connection's writing thread. A handler may adapt
  /// frames here that it shares with other connections, but must not change or copy the array.
  default void write(byte[] frames, OutputStream out) throws IOException {
    out.write(frames);
  }

  /// Called when the connection is evicted to free memory. Returns the last frame to send.
  default byte[] onEvicted() {
    return new byte[0];
  }

  /// Called last, once the connection is closed.
  ///
  /// @param why the reason, for the log
  default void onClosed(String why) {}

  /// Returns whether `onLine` is also called for a final line that has no newline. Must return
  /// false if a truncated line could be mistaken for a complete line.
  default boolean acceptsUnterminatedLine() {
    return false;
  }

  /// Returns the extra bytes that this handler holds for the lifetime of the connection. They are
  /// charged to the port's budget.
  default int overheadBytes() {
    return 0;
  }
}

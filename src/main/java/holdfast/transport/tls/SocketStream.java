package holdfast.transport.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;

/// The byte stream of one socket, encrypted or plain. Never blocks if the socket is non-blocking.
/// One thread reads; writes must not overlap.
public interface SocketStream extends ByteChannel {
  SocketChannel channel();

  /// Reads the available bytes; returns 0 if there are none, -1 at the end of the stream. Call it
  /// until it returns 0: the selector does not report bytes that are already decrypted.
  @Override
  int read(ByteBuffer target) throws IOException;

  /// Returns true once `write` accepts bytes: not before the TLS handshake is complete.
  boolean isWritable();

  /// Allows `write` in plain text before the other side has sent its first byte, if plain text is
  /// allowed. On the thread that reads.
  default void speakFirst() {}

  /// Returns true while a handshake task runs: `read` returns 0 until `onProgress`.
  boolean isBusy();

  /// Returns true if the stream uses TLS.
  boolean isEncrypted();

  /// Writes encrypted bytes that the socket has not accepted yet. Returns true if none are left.
  boolean flush() throws IOException;

  /// Half-closes the connection.
  void endOutput() throws IOException;

  /// Returns the memory that the stream itself takes: TLS state, and bytes that it has not passed
  /// on.
  default int heldBytes() {
    return 0;
  }

  /// Returns true if the TLS handshake takes too long. Asked about once a second.
  default boolean isOverdue(long nowNanos) {
    return false;
  }

  /// The socket is closed. For any thread.
  default void onClosed() {}

  /// Sets what is run when reading can continue although the selector reports nothing. Call it
  /// once, before the first read.
  void onProgress(Runnable go);

  @Override
  default boolean isOpen() {
    return channel().isOpen();
  }

  @Override
  default void close() throws IOException {
    channel().close();
  }

  /// A socket without encryption.
  record PlainStream(SocketChannel channel) implements SocketStream {
    @Override
    public int read(ByteBuffer target) throws IOException {
      return channel.read(target);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      return channel.write(source);
    }

    @Override
    public boolean isWritable() {
      return true;
    }

    @Override
    public boolean isBusy() {
      return false;
    }

    @Override
    public boolean isEncrypted() {
      return false;
    }

    @Override
    public boolean flush() {
      return true;
    }

    @Override
    public void endOutput() throws IOException {
      channel.shutdownOutput();
    }

    @Override
    public void onProgress(Runnable go) {}
  }
}

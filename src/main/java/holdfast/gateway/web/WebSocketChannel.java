package holdfast.gateway.web;

import holdfast.api.service.ClientChannel;
import java.time.Duration;
import java.util.Arrays;

/// A connection that ends with a close frame, as WebSocket demands.
final class WebSocketChannel implements ClientChannel {
  private final ClientChannel channel;

  /// Why the connection ends, unless the server ends it.
  private volatile WebSocketReader.Fault end =
      new WebSocketReader.Fault(WebSocketFrame.GOING_AWAY, "");

  WebSocketChannel(ClientChannel channel) {
    this.channel = channel;
  }

  /// Sets the reason that the last frame will give.
  void endsBy(WebSocketReader.Fault reason) {
    end = reason;
  }

  private byte[] withClose(byte[] last) {
    return joined(last, WebSocketFrame.close(end.code(), end.reason()));
  }

  static byte[] joined(byte[] first, byte[] second) {
    byte[] both = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    return both;
  }

  @Override
  public void closeAfterFlush(byte[] last, Duration limit) {
    channel.closeAfterFlush(withClose(last), limit);
  }

  @Override
  public void closeInsteadOfFlush(byte[] last, Duration limit) {
    channel.closeInsteadOfFlush(withClose(last), limit);
  }

  @Override
  public String remote() {
    return channel.remote();
  }

  @Override
  public String origin() {
    return channel.origin();
  }

  @Override
  public boolean isEncrypted() {
    return channel.isEncrypted();
  }

  @Override
  public boolean send(byte[] frame) {
    return channel.send(frame);
  }

  @Override
  public void flush() {
    channel.flush();
  }

  @Override
  public void flushLater() {
    channel.flushLater();
  }

  @Override
  public boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
    return channel.awaitBelow(bytes, timeout);
  }

  @Override
  public void resume() {
    channel.resume();
  }

  @Override
  public boolean isClosed() {
    return channel.isClosed();
  }

  @Override
  public void closeAfterSilence(Duration most) {
    channel.closeAfterSilence(most);
  }

  @Override
  public void close() {
    channel.close();
  }

  @Override
  public Memory memory() {
    return channel.memory();
  }
}

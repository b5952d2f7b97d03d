package holdfast.transport;

import holdfast.transport.tls.SocketStream;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;

/// An encrypted stream on which more has come than is ever read.
record EndlessStream(SocketChannel channel, List<Runnable> progress) implements SocketStream {
  @Override
  public int read(ByteBuffer target) {
    target.put((byte) '\n');
    return 1;
  }

  @Override
  public int write(ByteBuffer source) {
    return 0;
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
    return true;
  }

  @Override
  public boolean flush() {
    return true;
  }

  @Override
  public void endOutput() {}

  @Override
  public void onProgress(Runnable go) {
    progress.add(go);
  }
}

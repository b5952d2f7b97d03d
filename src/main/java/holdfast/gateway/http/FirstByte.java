package holdfast.gateway.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;

/// Waits for a connection's first byte, and passes it on to the protocol that is chosen then.
/// Jetty's own detector holds a buffer for each silent connection, and cannot wait for a handshake
/// slot.
final class FirstByte extends AbstractConnection implements Connection.UpgradeFrom {
  private final ByteBuffer first = BufferUtil.allocate(1);
  private final IntConsumer onByte;

  /// @param onByte upgrades the end point to the next protocol, now or later
  FirstByte(EndPoint endPoint, Executor executor, IntConsumer onByte) {
    super(endPoint, executor);
    this.onByte = onByte;
  }

  @Override
  public void onOpen() {
    super.onOpen();
    fillInterested();
  }

  @Override
  public void onFillable() {
    try {
      int count = getEndPoint().fill(first);
      if (count > 0) {
        onByte.accept(first.get(0));
      } else if (count == 0) {
        fillInterested();
      } else {
        close();
      }
    } catch (IOException e) {
      getEndPoint().close(e);
    }
  }

  @Override
  public ByteBuffer onUpgradeFrom() {
    return first;
  }
}

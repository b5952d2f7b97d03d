package holdfast.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.PeerInbox.PeerInput;
import holdfast.transport.tls.SocketStream;
import holdfast.transport.tls.SocketStream.PlainStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerInboxTest {
  private static final long WAIT_NANOS = Duration.ofMillis(50).toNanos();

  /// An encrypted socket that always has another line, which the selector does not report.
  private record EndlessStream(PlainStream socket) implements SocketStream {
    @Override
    public int read(ByteBuffer target) {
      target.put((byte) 'x').put((byte) '\n');
      return 2;
    }

    @Override
    public boolean isEncrypted() {
      return true;
    }

    @Override
    public SocketChannel channel() {
      return socket.channel();
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      return socket.write(source);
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
    public boolean flush() {
      return true;
    }

    @Override
    public void endOutput() throws IOException {
      socket.endOutput();
    }

    @Override
    public void onProgress(Runnable go) {}
  }

  private record Recorder(List<String> lines) implements PeerInbox.Receiver {
    @Override
    public void onBegin() {}

    @Override
    public void onFrame(byte[] line) {
      lines.add(new String(line, StandardCharsets.UTF_8));
    }

    @Override
    public void onEnd() {}
  }

  private static PeerInbox.Link link(int peer, SocketStream stream, List<String> lines) {
    return new PeerInbox.Link(
        peer, new PeerInput(stream, new byte[0], Short.MAX_VALUE), new Recorder(lines));
  }

  @Test
  void aBusyEncryptedLinkNeitherBlocksTheOthersNorSpinsAfterItsEnd() throws IOException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (PeerInbox inbox = new PeerInbox();
        ServerSocketChannel server = ServerSocketChannel.open().bind(anyPort);
        SocketChannel one = SocketChannel.open(server.getLocalAddress());
        SocketChannel two = SocketChannel.open(server.getLocalAddress());
        SocketChannel first = server.accept();
        SocketChannel second = server.accept()) {
      List<String> busy = new ArrayList<>();
      List<String> quiet = new ArrayList<>();
      inbox.add(link(1, new EndlessStream(new PlainStream(first)), busy));
      inbox.add(link(2, new PlainStream(second), quiet));
      one.write(ByteBuffer.wrap("ignored\n".getBytes(StandardCharsets.UTF_8)));
      two.write(ByteBuffer.wrap("hello\n".getBytes(StandardCharsets.UTF_8)));
      await()
          .until(() -> {
            inbox.await(WAIT_NANOS);
            inbox.receive();
            return !quiet.isEmpty();
          });
      assertEquals(List.of("hello"), quiet);
      assertTrue(busy.size() > 1, "received " + busy.size());

      inbox.drop(1);
      inbox.receive();
      long begun = System.nanoTime();
      inbox.await(WAIT_NANOS);
      assertTrue(System.nanoTime() - begun >= WAIT_NANOS, "it returned at once");
    }
  }
}

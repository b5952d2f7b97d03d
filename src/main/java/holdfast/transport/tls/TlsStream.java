package holdfast.transport.tls;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import tlschannel.BufferAllocator;
import tlschannel.ClientTlsChannel;
import tlschannel.NeedsReadException;
import tlschannel.NeedsTaskException;
import tlschannel.NeedsWriteException;
import tlschannel.ServerTlsChannel;
import tlschannel.TlsChannel;

/// TLS on a socket. The first reads perform the handshake. A blocking socket is used through
/// `input` and `output`; it may be switched to non-blocking mode afterwards.
public final class TlsStream implements SocketStream {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  /// The measured memory of a connection during the handshake, and afterwards.
  private static final int HANDSHAKE_BYTES = 16 << 10;

  private static final int ESTABLISHED_BYTES = 6 << 10;

  private final SocketChannel channel;
  private final TlsChannel tls;
  private final Raw raw;
  private final Optional<Executor> tasks;

  private volatile boolean isEstablished;
  private volatile boolean isBusy;
  private volatile boolean hasEndedOutput;

  /// Encrypted bytes are left that the socket has not accepted. Owned by the writer.
  private boolean hasRest;

  private Runnable go = () -> {};

  private TlsStream(
      SocketChannel channel,
      InputStream blocking,
      ByteBuffer begun,
      SSLEngine engine,
      Optional<Executor> tasks) {
    this.channel = channel;
    this.tasks = tasks;
    raw = new Raw(channel, blocking, begun);
    tls =
        engine.getUseClientMode()
            ? ClientTlsChannel.newBuilder(raw, engine)
                .withRunTasks(tasks.isEmpty())
                .withReleaseBuffers(tasks.isPresent())
                .withSessionInitCallback(_ -> isEstablished = true)
                .build()
            : ServerTlsChannel.newBuilder(raw, (SSLContext) null)
                .withEngineFactory(_ -> engine)
                .withRunTasks(tasks.isEmpty())
                .withReleaseBuffers(tasks.isPresent())
                .withPlainBufferAllocator(new SmallFirst())
                .withSessionInitCallback(_ -> isEstablished = true)
                .build();
  }

  /// The library keeps a buffer for decrypted bytes that a caller has no room for. Callers here
  /// have room, so it begins small and grows when needed.
  private static final class SmallFirst implements BufferAllocator {
    private static final int FIRST_BYTES = 64;

    private boolean isFirst = true;

    @Override
    public ByteBuffer allocate(int size) {
      int bytes = isFirst ? FIRST_BYTES : size;
      isFirst = false;
      return ByteBuffer.allocate(bytes);
    }

    @Override
    public void free(ByteBuffer buffer) {}
  }

  /// Creates the server side on a non-blocking socket.
  ///
  /// @param begun bytes that were already read from the socket
  /// @param tasks runs the computations of the handshake
  static TlsStream accept(
      SocketChannel channel, ByteBuffer begun, SSLEngine engine, Executor tasks) {
    return new TlsStream(channel, InputStream.nullInputStream(), begun, engine, Optional.of(tasks));
  }

  @Override
  public SocketChannel channel() {
    return channel;
  }

  /// For a blocking socket; respects its read timeout.
  public InputStream input() {
    return Channels.newInputStream(this);
  }

  /// For a blocking socket.
  public OutputStream output() {
    return Channels.newOutputStream(this);
  }

  /// Performs the handshake on a blocking socket.
  void handshake() throws IOException {
    try {
      tls.handshake();
    } catch (RuntimeException e) {
      throw invalid(e);
    }
  }

  /// The other side can make the library fail, which must end this connection only.
  private static IOException invalid(RuntimeException failure) {
    return new IOException("received invalid TLS records", failure);
  }

  /// Whether one of these authorities vouches for the server on the other side.
  ///
  /// @param fingerprints of the authorities with a salt
  public boolean isVouchedFor(Function<KeySalt, List<String>> fingerprints) throws IOException {
    handshake();
    List<X509Certificate> chain =
        Stream.of(tls.getSslEngine().getSession().getPeerCertificates())
            .map(X509Certificate.class::cast)
            .toList();
    List<String> shown = ClusterAuthority.of(chain);
    return !shown.isEmpty()
        && !Collections.disjoint(shown, fingerprints.apply(KeySalt.of(chain.get(1))));
  }

  /// Returns keying material that only the two ends of this connection know. A man in the middle
  /// has two connections with different material (RFC 9266).
  public byte[] binding(String label, int length) throws IOException {
    handshake();
    return ((ExtendedSSLSession) tls.getSslEngine().getSession())
        .exportKeyingMaterialData(label, new byte[0], length);
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    if (isBusy) {
      return 0;
    }
    if (hasEndedOutput) {
      // Closing a socket with unread input would discard its unsent output.
      return channel.read(target);
    }
    try {
      return tls.read(target);
    } catch (NeedsReadException e) {
      raw.isDrained = false;
      return 0;
    } catch (NeedsTaskException e) {
      compute(e.getTask());
      return 0;
    } catch (NeedsWriteException e) {
      // A new socket that does not accept a few hundred bytes of handshake.
      throw new IOException("the send buffer is full during the TLS handshake", e);
    } catch (RuntimeException e) {
      throw invalid(e);
    }
  }

  private void compute(Runnable task) {
    isBusy = true;
    tasks
        .orElseThrow()
        .execute(() -> {
          try {
            task.run();
          } finally {
            isBusy = false;
            go.run();
          }
        });
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    int before = source.remaining();
    try {
      tls.write(source);
      hasRest = false;
    } catch (NeedsWriteException e) {
      hasRest = true;
    } catch (RuntimeException e) {
      throw invalid(e);
    }
    return before - source.remaining();
  }

  @Override
  public boolean flush() throws IOException {
    if (hasRest) {
      write(NOTHING.duplicate());
    }
    return !hasRest;
  }

  @Override
  public boolean isWritable() {
    return isEstablished;
  }

  @Override
  public boolean isBusy() {
    return isBusy;
  }

  @Override
  public boolean isEncrypted() {
    return true;
  }

  @Override
  public int heldBytes() {
    return isEstablished ? ESTABLISHED_BYTES : HANDSHAKE_BYTES;
  }

  @Override
  public void endOutput() throws IOException {
    hasEndedOutput = true;
    try {
      tls.shutdown();
    } catch (IOException e) {
      // Without close_notify the other side still sees the end of the connection.
    }
    channel.shutdownOutput();
  }

  @Override
  public void onProgress(Runnable run) {
    go = run;
  }

  /// The encrypted bytes, from and to the socket.
  private static final class Raw implements ByteChannel {
    private final SocketChannel channel;
    private final InputStream blocking;

    /// Bytes that were already read from the socket.
    private ByteBuffer begun;

    /// The last read emptied the receive buffer; another would only cost a system call.
    private boolean isDrained;

    Raw(SocketChannel channel, InputStream blocking, ByteBuffer begun) {
      this.channel = channel;
      this.blocking = blocking;
      this.begun = begun;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
      int room = target.remaining();
      if (begun.hasRemaining()) {
        int count = Math.min(room, begun.remaining());
        target.put(begun.slice(begun.position(), count));
        begun.position(begun.position() + count);
        if (!begun.hasRemaining()) {
          begun = NOTHING;
        }
        return count;
      }
      if (channel.isBlocking()) {
        // Channels ignore the socket's read timeout; its input stream does not.
        int count = blocking.read(target.array(), target.arrayOffset() + target.position(), room);
        target.position(target.position() + Math.max(0, count));
        return count;
      }
      if (isDrained) {
        return 0;
      }
      int count = channel.read(target);
      isDrained = count >= 0 && count < room;
      return count;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      return channel.write(source);
    }

    @Override
    public boolean isOpen() {
      return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}

package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.BindException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A bound port that lets in up to a number of connections at once.
public final class Listener implements AutoCloseable {
  /// What to do with a connection; the handler closes it. Called on the listening thread, which
  /// must not be held up.
  public interface Handler {
    /// Serves a connection. It counts as open until `ended` is run, once.
    void accepted(SocketChannel channel, Runnable ended);

    /// Closes others for a connection that is one too many. Returns false if none can be closed:
    /// then the new one is rejected.
    default boolean makeRoom(SocketChannel channel) {
      return false;
    }

    /// Turns away one connection too many; `ended` as above.
    void rejected(SocketChannel channel, Runnable ended);
  }

  private static final Logger log = LoggerFactory.getLogger(Listener.class);

  /// Connections being turned away at once; more are closed without a word.
  private static final int REJECTIONS_MAX = 256;

  /// Pause after a failed accept (too many open files), in ms.
  private static final long ACCEPT_PAUSE_MS = 50;

  private final ServerSocketChannel server;
  private final Thread acceptor;
  private final String name;
  private final int connectionsMax;
  private final Handler handler;
  private final AtomicInteger open;
  private final AtomicInteger rejections = new AtomicInteger();

  /// Binds exactly this address and starts to accept.
  ///
  /// @param name begins the names of its threads
  /// @param port 0: any free one
  /// @throws BindException if it cannot be had; the message is a sentence for the operator
  /// @throws IOException if the host has no address
  public Listener(String name, String host, int port, int connectionsMax, Handler handler)
      throws IOException {
    this(name, host, port, false, connectionsMax, new AtomicInteger(), handler);
  }

  /// Binds like the constructor above, for ports that share one limit.
  ///
  /// @param isShared other processes of this user may have it, too: each connection goes to one
  /// @param open counts the connections of all of them
  public Listener(
      String name,
      String host,
      int port,
      boolean isShared,
      int connectionsMax,
      AtomicInteger open,
      Handler handler)
      throws IOException {
    this.name = name;
    this.connectionsMax = connectionsMax;
    this.open = open;
    this.handler = handler;
    server = bind(host, port, isShared);
    acceptor = ProcessEnd.vitalThread(name + "-listener").daemon(true).start(this::acceptLoop);
  }

  public int port() {
    return server.socket().getLocalPort();
  }

  /// Stops accepting; connections go on. When it returns, the port refuses.
  @Override
  public void close() {
    try {
      server.close();
    } catch (IOException e) {
      log.debug("closing {}: {}", name, e.getMessage());
    }
    try {
      // The kernel keeps the port open for as long as a thread is inside its accept call.
      acceptor.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Binds exactly this address; see the constructor.
  public static ServerSocketChannel bind(String host, int port) throws IOException {
    return bind(host, port, false);
  }

  private static ServerSocketChannel bind(String host, int port, boolean isShared)
      throws IOException {
    ServerSocketChannel server = ServerSocketChannel.open();
    ServerSockets.bind(server.socket(), host, port, isShared);
    return server;
  }

  private void acceptLoop() {
    long failures = 0;
    while (server.isOpen()) {
      try {
        SocketChannel accepted = server.accept();
        if (failures > 0) {
          log.info("{}: accepts connections again, {} tries later", name, failures);
          failures = 0;
        }
        dispatch(accepted);
      } catch (IOException e) {
        if (!server.isOpen()) {
          return;
        }
        if (failures == 0) {
          log.warn(
              "{}: new connections wait, since none can be accepted: {} (the limit of open files is `ulimit -n`)",
              name,
              e.getMessage());
        }
        failures++;
        pause();
      }
    }
  }

  private void dispatch(SocketChannel channel) {
    if (open.incrementAndGet() <= connectionsMax || handler.makeRoom(channel)) {
      run(channel, open, handler::accepted);
      return;
    }
    open.decrementAndGet();
    if (rejections.incrementAndGet() <= REJECTIONS_MAX) {
      run(channel, rejections, handler::rejected);
      return;
    }
    rejections.decrementAndGet();
    SecuredSocket.close(channel.socket());
  }

  private void run(
      SocketChannel channel, AtomicInteger count, BiConsumer<SocketChannel, Runnable> action) {
    try {
      action.accept(channel, count::decrementAndGet);
    } catch (RuntimeException | Error e) {
      log.error("{}: a connection ended by a bug", name, e);
      SecuredSocket.close(channel.socket());
      count.decrementAndGet();
    }
  }

  private static void pause() {
    try {
      Thread.sleep(ACCEPT_PAUSE_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.transport.LineReader;
import holdfast.wire.ClientCodec;
import holdfast.wire.ClientCodec.RequestFrame;
import holdfast.wire.FrameException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/// A server of a fake cluster, on a real socket. Each request goes to the test's script first.
/// Requests that the script does not handle get the protocol's normal response.
public final class FakeServer implements AutoCloseable {
  /// How many seconds a test waits for an expected event.
  static final long TIMEOUT_SECONDS = 20;

  /// Handles a request for a test. Returns false if the request should get the normal response.
  @FunctionalInterface
  public interface Script {
    boolean on(Peer peer, ClientRequest request);
  }

  private final FakeCluster world;
  private final String id;
  private final ServerSocket listener;
  private final List<Peer> peers = new CopyOnWriteArrayList<>();
  private final List<Thread> readers = new CopyOnWriteArrayList<>();
  private final BlockingQueue<ClientRequest> requests = new LinkedBlockingQueue<>();
  private volatile Script script = (_, _) -> false;
  private volatile boolean knowsPrimary = true;
  private volatile boolean refusing;

  FakeServer(FakeCluster world, String id) {
    this.world = world;
    this.id = id;
    try {
      listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofVirtual().start(this::accept);
  }

  public HostPort address() {
    return new HostPort("127.0.0.1", listener.getLocalPort());
  }

  public ServerAddress member() {
    return new ServerAddress(id, "127.0.0.1", listener.getLocalPort());
  }

  /// Sets the script for later requests.
  public void script(Script newScript) {
    script = newScript;
  }

  /// Stops responding, even to PING, but keeps reading.
  public void mute() {
    script = (_, _) -> true;
  }

  public void knowsNoPrimary() {
    knowsPrimary = false;
  }

  /// Loses or regains the primary. Without one, writes are rejected.
  public void hasPrimary(boolean has) {
    knowsPrimary = has;
    script((peer, request) -> {
      boolean rejects = !has && request instanceof ClientRequest.Write;
      if (rejects) {
        peer.fail(request, ErrorCode.NO_PRIMARY);
      }
      return rejects;
    });
  }

  /// Reports a primary, but responds to no write.
  public void hasPrimaryThatCannotCommit() {
    script((_, request) -> request instanceof ClientRequest.Write);
    knowsPrimary = true;
  }

  /// Stops accepting connections, like a server that is shutting down. Open ones continue.
  void stopAccepting() {
    refusing = true;
    stopListening();
  }

  /// Closes all connections and the listening socket.
  public void kill() {
    stopListening();
    peers.forEach(Peer::close);
  }

  private void stopListening() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Closes all connections, but accepts new ones.
  public void dropAll() {
    peers.forEach(Peer::close);
  }

  public List<Peer> peers() {
    return List.copyOf(peers);
  }

  /// Waits for the next request of that type and skips others.
  public <T extends ClientRequest> T next(Class<T> type) {
    return next(type, _ -> true);
  }

  <T extends ClientRequest> T next(Class<T> type, Predicate<T> fits) {
    try {
      while (true) {
        ClientRequest request = requests.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (request == null) {
          throw new AssertionError("server " + id + " got no " + type.getSimpleName());
        }
        if (type.isInstance(request) && fits.test(type.cast(request))) {
          return type.cast(request);
        }
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /// Waits until all clients have disconnected and their last requests have been handled.
  public void awaitDisconnections() {
    Awaitility.await().until(() -> readers.stream().noneMatch(Thread::isAlive));
  }

  /// Removes and returns the received requests of that type.
  public <T extends ClientRequest> List<T> all(Class<T> type) {
    List<ClientRequest> seen = new ArrayList<>();
    requests.drainTo(seen);
    return seen.stream().filter(type::isInstance).map(type::cast).toList();
  }

  @Override
  public void close() {
    kill();
  }

  private void accept() {
    try {
      while (true) {
        Peer peer = new Peer(listener.accept());
        peers.add(peer);
        readers.add(Thread.ofVirtual().start(peer::read));
      }
    } catch (IOException e) {
      if (!refusing) {
        peers.forEach(Peer::close);
      }
    }
  }

  /// A client's connection.
  public final class Peer {
    private final Socket socket;
    private volatile String account = "";

    /// Keyed by identity, because equal requests have different ids.
    private final Map<ClientRequest, Optional<String>> ids =
        Collections.synchronizedMap(new IdentityHashMap<>());

    Peer(Socket socket) {
      this.socket = socket;
    }

    /// Returns the account that is signed in, or an empty string after a logout.
    String account() {
      return account;
    }

    private void read() {
      try {
        LineReader lines = new LineReader(socket.getInputStream(), ClientCodec.LINE_BYTES_MAX);
        while (lines.read() instanceof LineReader.Line(byte[] bytes)) {
          RequestFrame frame = ClientCodec.parse(bytes);
          ClientRequest request = frame.request();
          ids.put(request, frame.id());
          requests.add(request);
          if (!script.on(this, request)) {
            respond(request);
          }
        }
      } catch (FrameException e) {
        throw new AssertionError("the client sent a bad frame", e);
      } catch (IOException e) {
        // The client has closed the connection.
      } finally {
        close();
      }
    }

    void close() {
      peers.remove(this);
      try {
        socket.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    public void ok(ClientRequest request, OkPayload payload) {
      write(ClientCodec.ok(ids.get(request), payload));
    }

    public void fail(ClientRequest request, ErrorCode code) {
      fail(request, code, OptionalLong.empty());
    }

    public void fail(ClientRequest request, ErrorCode code, OptionalLong retryAfterMs) {
      write(ClientCodec.error(ids.get(request), code, "as the test says", retryAfterMs));
    }

    /// Sends an error that belongs to no request.
    public void pushError(ErrorCode code) {
      write(ClientCodec.error(Optional.empty(), code, "as the test says", OptionalLong.empty()));
    }

    public void push(ServerEvent event) {
      write(ClientCodec.event(event));
    }

    synchronized void write(byte[] line) {
      try {
        socket.getOutputStream().write(line);
      } catch (IOException e) {
        close();
      }
    }

    /// Sends the protocol's normal response to a request.
    public void respond(ClientRequest request) {
      switch (request) {
        case ClientRequest.Hello hello -> ok(hello, world.hello(id, knowsPrimary));
        case ClientRequest.Ping ping ->
            ok(ping, new OkPayload.Pong(world.hello(id, knowsPrimary).index()));
        case ClientRequest.Login login -> world.login(this, login);
        case ClientRequest.Logout logout -> {
          account = "";
          ok(logout, new OkPayload.Empty());
        }
        case ClientRequest.Send send -> world.send(this, send);
        case ClientRequest other -> world.other(this, other);
      }
    }

    void loggedIn(String name) {
      account = name;
    }
  }
}

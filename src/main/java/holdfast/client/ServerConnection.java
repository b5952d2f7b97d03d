package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAddress;
import holdfast.transport.FrameWriter;
import holdfast.transport.LineReader;
import holdfast.transport.tls.SecuredSocket;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;

/// A connection to a server. A virtual thread reads it and posts frames to the client's loop, which
/// owns all other state.
final class ServerConnection {
  /// The `id`s of the HELLO, LOGIN and PING requests that the client sends on its own. The
  /// application's requests have higher ids.
  static final long HELLO_ID = 1;

  static final long LOGIN_ID = 2;
  static final long PING_ID = 3;

  /// How many round-trip times to wait for a response. This leaves time for TCP to retransmit a
  /// lost packet, which it does after one or two round trips.
  private static final int ROUND_TRIPS_MAX = 4;

  /// Maximum number of bytes queued for sending. It is large enough for the maximum number of
  /// requests in flight.
  private static final long QUEUE_BYTES_MAX = 1_024L * (ClientCodec.LINE_BYTES_MAX + 1);

  /// State of a connection, judged by the time since its last frame.
  enum Verdict {
    FINE,
    /// No frame has arrived for a while, so PING is due.
    PING,
    /// The server has not responded to PING.
    SILENT,
    /// The server sends frames, but a response is overdue.
    STUCK
  }

  private final KnownServer target;
  private final InputStream in;
  private final FrameWriter writer;
  private final Semaphore eventPermits;
  private final long openedAt;
  private final Map<Long, Long> outstanding = new LinkedHashMap<>();

  /// The send times of the PINGs in flight, oldest first. Several PINGs may be in flight to a
  /// distant server. If only the newest send time were kept, the response to an older PING would be
  /// measured against it, and the round-trip time would be underestimated.
  private final Deque<Long> pingsInFlight = new ArrayDeque<>();

  private Optional<ServerAddress> server = Optional.empty();
  private Optional<OkPayload.Hello> hello = Optional.empty();
  private Optional<Thread> reader = Optional.empty();
  private boolean pinged;
  private long pingedAt;
  private long lastFrameAt;

  /// The shortest measured round-trip time in nanoseconds, or 0 before the first response. The
  /// minimum is used because longer samples reflect the server's load and not the network.
  private long roundTrip;

  /// When the last line was read. The loop may not have handled it yet.
  private volatile long readAt;

  /// Whether the reading thread is blocked because the listener has fallen behind. No frames are
  /// read meanwhile, so silence does not mean that the server has failed.
  private volatile boolean stalled;

  ServerConnection(KnownServer target, SecuredSocket socket, Semaphore eventPermits)
      throws IOException {
    this.target = target;
    this.in = socket.in();
    socket.socket().setTcpNoDelay(true);
    socket.socket().setKeepAlive(true);
    this.writer =
        new FrameWriter(socket, QUEUE_BYTES_MAX, Thread.ofVirtual().name("client-writer")::start);
    this.eventPermits = eventPermits;
    this.openedAt = System.nanoTime();
    this.lastFrameAt = openedAt;
    this.readAt = openedAt;
  }

  /// Starts reading: frames and the end of the connection are posted to `loop`.
  void read(Consumer<ClientLoop.Event> loop) {
    reader =
        Optional.of(
            Thread.ofVirtual()
                .name("client-" + target.address() + "-reader")
                .start(
                    () -> loop.accept(new ClientLoop.Event.Disconnected(this, readToEnd(loop)))));
  }

  private String readToEnd(Consumer<ClientLoop.Event> loop) {
    try {
      LineReader lines = new LineReader(in, ClientCodec.LINE_BYTES_MAX);
      while (true) {
        LineReader.Result result = lines.read();
        readAt = System.nanoTime();
        switch (result) {
          case LineReader.Line(byte[] bytes) -> {
            ServerFrame frame = ClientCodec.parseServer(bytes);
            if (frame instanceof ServerFrame.Pushed) {
              takePermit();
            }
            loop.accept(new ClientLoop.Event.FrameReceived(this, frame));
          }
          case LineReader.TooLarge _ -> {
            return "the server sent a frame of more than " + ClientCodec.LINE_BYTES_MAX + " bytes";
          }
          case LineReader.End _ -> {
            return "the server closed the connection";
          }
        }
      }
    } catch (FrameException e) {
      return "the server sent an invalid frame: " + e.getMessage();
    } catch (IOException e) {
      return "the connection failed: " + e.getMessage();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "the client closed the connection";
    }
  }

  private void takePermit() throws InterruptedException {
    if (!eventPermits.tryAcquire()) {
      stalled = true;
      try {
        eventPermits.acquire();
      } finally {
        stalled = false;
      }
    }
  }

  KnownServer target() {
    return target;
  }

  /// Returns the server's address for use in messages. Its id is `?` until it has responded to
  /// HELLO.
  ServerAddress server() {
    return server.orElseGet(
        () -> new ServerAddress("?", target.address().host(), target.address().port()));
  }

  void onHello(ServerAddress address, OkPayload.Hello response) {
    server = Optional.of(address);
    hello = Optional.of(response);
  }

  /// Returns the server's first response to HELLO.
  Optional<OkPayload.Hello> hello() {
    return hello;
  }

  /// Returns the index of the last command that the server had applied when it responded to HELLO.
  Optional<String> applied() {
    return hello.flatMap(OkPayload.Hello::index);
  }

  boolean knowsPrimary() {
    return hello.flatMap(OkPayload.Hello::primary).isPresent();
  }

  boolean olderThan(long age, long now) {
    return now - openedAt >= age;
  }

  /// Returns the number of requests in flight.
  int outstanding() {
    return outstanding.size();
  }

  /// Sends the request with that `id`. Returns false if the connection is closed or its queue is
  /// full.
  boolean send(long id, byte[] line, long now) {
    outstanding.put(id, now);
    boolean isQueued = writer.send(line);
    writer.flush();
    return isQueued;
  }

  /// Sends a HELLO, LOGIN or PING that the client makes on its own, not for the application.
  boolean send(long id, Function<RequestHeader, ClientRequest> request, long now) {
    return send(
        id,
        ClientCodec.request(Optional.of(Long.toString(id)), request.apply(RequestHeader.PLAIN)),
        now);
  }

  /// Sends PING. If other requests are in flight, the verdict becomes `SILENT` when this PING times
  /// out. On an idle connection, the verdict becomes `SILENT` only after a second PING has timed
  /// out too.
  boolean ping(long now) {
    pinged = !outstanding.isEmpty();
    pingedAt = now;
    pingsInFlight.add(now);
    return send(PING_ID, ClientRequest.Ping::new, now);
  }

  /// Marks the request that `frame` responds to as no longer in flight. Returns the request's `id`,
  /// or 0 if the frame is not a response.
  long onResponse(ServerFrame frame) {
    Optional<String> id =
        switch (frame) {
          case ServerFrame.Ok ok -> ok.id();
          case ServerFrame.Error error -> error.id();
          case ServerFrame.Pushed _, ServerFrame.Unknown _ -> Optional.empty();
        };
    try {
      long number = Long.parseLong(id.orElse("0"));
      forget(number);
      return number;
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  /// Marks a request as no longer in flight.
  void forget(long id) {
    Long sentAt = outstanding.remove(id);
    // Servers respond to PING and HELLO immediately and in order, so their response times are
    // samples of the round-trip time.
    Long sampleStart = id == PING_ID ? pingsInFlight.poll() : id == HELLO_ID ? sentAt : null;
    if (sampleStart != null) {
      long took = System.nanoTime() - sampleStart;
      roundTrip = roundTrip == 0 ? took : Math.min(roundTrip, took);
    }
  }

  /// Returns the timeout in nanoseconds for a request that needs no processing time: `minimum`, or
  /// longer if the round-trip time requires it.
  long timeoutNanos(Duration minimum) {
    return Math.max(minimum.toNanos(), ROUND_TRIPS_MAX * roundTrip);
  }

  void markAlive(long now) {
    lastFrameAt = now;
    pinged = false;
  }

  /// Returns when the oldest request in flight was sent or, if there is none, when the last frame
  /// arrived.
  long waitingSince() {
    return outstanding.isEmpty() ? lastFrameAt : outstanding.values().iterator().next();
  }

  /// Assesses the connection by how long it has been silent.
  Verdict verdict(ClientTimeouts timeouts, long now) {
    if (stalled) {
      markAlive(now);
      return Verdict.FINE;
    }
    if (readAt - lastFrameAt > 0) {
      markAlive(readAt);
    }
    if (untilVerdict(timeouts, now) > 0) {
      return Verdict.FINE;
    }
    if (pinged) {
      return Verdict.SILENT;
    }
    boolean stuck =
        !outstanding.isEmpty() && now - waitingSince() >= timeouts.responseTimeout().toNanos();
    return stuck ? Verdict.STUCK : Verdict.PING;
  }

  /// Returns the nanoseconds until the verdict can change, at least 0.
  long untilVerdict(ClientTimeouts timeouts, long now) {
    if (stalled) {
      return timeouts.pingAfter().toNanos();
    }
    long due;
    if (pinged) {
      due =
          pingedAt
              + timeoutNanos(roundTrip == 0 ? timeouts.helloTimeout() : timeouts.pingTimeout());
    } else if (outstanding.isEmpty()) {
      due = lastFrameAt + timeouts.idlePing().toNanos();
    } else {
      long oldest = waitingSince();
      long quietSince = oldest - lastFrameAt > 0 ? oldest : lastFrameAt;
      due = quietSince + timeouts.pingAfter().toNanos();
      long stuck = oldest + timeouts.responseTimeout().toNanos();
      due = stuck - due < 0 ? stuck : due;
    }
    return Math.max(0, due - now);
  }

  /// Closes the socket, and interrupts the reading thread in case it is waiting for the listener or
  /// the client's loop.
  void close() {
    writer.close();
    reader.ifPresent(Thread::interrupt);
  }
}

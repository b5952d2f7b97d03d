package holdfast.gateway.http;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.websocket.core.FrameHandler;
import org.eclipse.jetty.websocket.core.server.Handshaker;

/// One HTTP request and its response. A handler completes it with `respond`, `respondText`,
/// `reject` or `upgrade`, none of which blocks, or streams a body with `write` and `end`. If the
/// handler fails, or does not start its response in time, the exchange sends an error response
/// itself.
public final class Exchange {
  private static final String TEXT = "text/plain; charset=utf-8";

  private static final Handshaker HANDSHAKER = Handshaker.newInstance();

  private final Request request;
  private final Response response;
  private final Callback callback;
  private final EndPoint transport;
  private final ClientEndPoint connection;
  private final boolean isHttp2;
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CompletableFuture<Void> failed = new CompletableFuture<>();

  /// The id of the HTTP/2 stream, or 0.
  private final int stream;

  private final Optional<Http2Body> http2Body;

  // Guarded by `this`.
  private Sender sender = Sender.NONE;
  private boolean isEnded;

  /// Who writes the response. Changes from `NONE` exactly once, before the first write.
  private enum Sender {
    NONE,
    HANDLER,

    /// The `Exchange` itself has sent an error response. Any response from the handler is ignored.
    EXCHANGE
  }

  /// Thrown to reject a request's body with an HTTP status and a message.
  public static final class BodyException extends Exception {
    private static final long serialVersionUID = 1L;
    private final int status;

    private BodyException(int status, String message) {
      super(message);
      this.status = status;
    }

    public int status() {
      return status;
    }
  }

  Exchange(Request request, Response response, Callback callback) {
    this.request = request;
    this.response = response;
    this.callback = callback;
    transport = request.getConnectionMetaData().getConnection().getEndPoint();
    connection = ClientEndPoint.of(request.getConnectionMetaData().getConnection());
    isHttp2 = connection.isHttp2();
    stream = isHttp2 ? Integer.parseInt(request.getId()) : 0;
    connection.beginRequest();
    putSecurityHeaders();
    request.addFailureListener(_ -> onFailure());
    // For a POST, `Http2Factory` gets here before any of the body is parsed.
    http2Body =
        connection
            .backlog()
            .filter(_ -> method().equals("POST") && request.getLength() != 0)
            .map(backlog -> backlog.beginBody(stream));
    request.addIdleTimeoutListener(_ -> onIdleTimeout());
  }

  private void onFailure() {
    // Flow control no longer bounds the copy, because Jetty discards further data.
    connection.backlog().ifPresent(backlog -> backlog.endBody(stream));
    failed.complete(null);
  }

  private void putSecurityHeaders() {
    response.getHeaders().put("X-Content-Type-Options", "nosniff");
    response.getHeaders().put("Referrer-Policy", "no-referrer");
  }

  // ---- the request

  public ClientEndPoint connection() {
    return connection;
  }

  public String method() {
    return request.getMethod();
  }

  /// Returns whether the method is GET or HEAD.
  public boolean isRead() {
    return method().equals("GET") || method().equals("HEAD");
  }

  /// Returns the raw path, without the query.
  public String path() {
    return Optional.ofNullable(request.getHttpURI().getPath()).orElse("");
  }

  /// Returns the host that the client requested, possibly with a port. May be empty in HTTP/1.0.
  public String host() {
    return isHttp2
        ? Optional.ofNullable(request.getHttpURI().getAuthority()).orElse("")
        : header("Host").orElse("");
  }

  /// Returns a header by its case-insensitive name. Repeated headers are joined with commas.
  public Optional<String> header(String name) {
    List<String> values = request.getHeaders().getValuesList(name);
    return values.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", values));
  }

  int headerCount() {
    return request.getHeaders().size();
  }

  /// Returns whether a comma-separated header contains `element`, ignoring case and parameters.
  public boolean has(String name, String element) {
    return Arrays.stream(header(name).orElse("").split(",", -1))
        .anyMatch(part -> part.split(";", 2)[0].strip().equalsIgnoreCase(element));
  }

  /// Returns whether the headers announce a body.
  public boolean announcesBody() {
    return request.getLength() > 0 || header("Transfer-Encoding").isPresent();
  }

  /// Checks the announced length of the body, without reading any of it.
  ///
  /// @throws BodyException if it exceeds `bytesMax`
  public void checkBodyLength(int bytesMax) throws BodyException {
    checkLength(request.getLength(), bytesMax);
  }

  private static void checkLength(long bytes, int bytesMax) throws BodyException {
    if (bytes > bytesMax) {
      throw new BodyException(
          413, "the request body exceeds the limit of %d bytes".formatted(bytesMax));
    }
  }

  /// The start of a request body, or all of it.
  @SuppressWarnings("ArrayRecordComponent")
  public record Body(byte[] bytes, boolean isCut) {}

  /// Returns true if the whole body of an HTTP/2 request has arrived. It can then be read even
  /// after the request was aborted.
  public boolean keepsWholeBody() {
    return http2Body.filter(body -> body.isComplete(request.getLength())).isPresent();
  }

  /// Waits for the whole body. Keeps its first `keptBytesMax` bytes, and charges their memory as
  /// they arrive. If only the part to be discarded is too slow, returns without it.
  ///
  /// @throws BodyException if the body is too long, too slow, malformed or truncated, or if the
  ///   exchange has ended
  public Body readBody(int keptBytesMax, int bytesMax, Duration timeMax)
      throws BodyException, InterruptedException {
    BodyReader reader = new BodyReader(keptBytesMax, bytesMax);
    try {
      request.demand(reader);
      return reader.result.get(timeMax.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      return reader
          .start()
          .orElseThrow(() ->
              new BodyException(
                  408, "the body did not arrive within %d s".formatted(timeMax.toSeconds())));
    } catch (ExecutionException e) {
      throw (BodyException) e.getCause();
    } catch (IllegalStateException e) {
      // Jetty rejects any use of a request that has ended, which can happen while its handler
      // waits.
      if (ended.getCount() > 0) {
        throw e;
      }
      throw new BodyException(408, "the request ended before its body was read");
    } finally {
      reader.close();
    }
  }

  /// Collects a request body on the threads of the [ReadScheduler], so that no virtual thread has
  /// to decrypt or parse it.
  private final class BodyReader implements Runnable {
    private final int keptBytesMax;
    private final int bytesMax;
    private final CompletableFuture<Body> result = new CompletableFuture<>();

    /// Guarded by `this`.
    private ByteArrayOutputStream body = new ByteArrayOutputStream();

    /// Includes the discarded bytes. Guarded by `this`.
    private long readBytes;

    BodyReader(int keptBytesMax, int bytesMax) {
      this.keptBytesMax = keptBytesMax;
      this.bytesMax = bytesMax;
    }

    @Override
    public void run() {
      if (readAvailable()) {
        request.demand(this);
      }
    }

    /// Returns true if more of the body is to come.
    private synchronized boolean readAvailable() {
      while (!result.isDone()) {
        Content.Chunk chunk = request.read();
        if (chunk == null) {
          return true;
        }
        try {
          append(chunk);
        } catch (BodyException e) {
          result.completeExceptionally(e);
        } finally {
          chunk.release();
        }
      }
      return false;
    }

    private void append(Content.Chunk chunk) throws BodyException {
      if (chunk.isLast() && keepsWholeBody()) {
        // After a reset, Jetty has discarded the data before this chunk.
        keep(http2Body.orElseThrow().unread());
      } else if (Content.Chunk.isFailure(chunk) || (chunk.isLast() && http2Body.isPresent())) {
        throw new BodyException(400, "the body is malformed or incomplete");
      } else {
        keep(BufferUtil.toArray(chunk.getByteBuffer()));
        http2Body.ifPresent(copy ->
            connection.backlog().orElseThrow().onRead(stream, copy.onRead(chunk.remaining())));
      }
      if (chunk.isLast()) {
        result.complete(new Body(body.toByteArray(), readBytes > body.size()));
      }
    }

    private void keep(byte[] bytes) throws BodyException {
      readBytes += bytes.length;
      checkLength(readBytes, bytesMax);
      int count = Math.min(bytes.length, keptBytesMax - body.size());
      body.write(bytes, 0, count);
      // Charge twice the size to the memory budget, because the buffer grows by doubling.
      connection.memory().add(2L * count);
    }

    /// Returns the body if all that is kept of it has arrived.
    synchronized Optional<Body> start() {
      return readBytes > body.size()
          ? Optional.of(new Body(body.toByteArray(), true))
          : Optional.empty();
    }

    synchronized void close() {
      result.cancel(false);
      connection.memory().add(-2L * body.size());
      body = new ByteArrayOutputStream(0);
    }
  }

  /// Returns whether the client has stopped waiting for the response. Never blocks.
  ///
  /// Jetty does not read an HTTP/1 connection during a request, so it does not notice a disconnect.
  /// This method therefore reads from the socket itself, and discards what it reads. Call it only
  /// after the body has been read, and only if the response will close the connection.
  public synchronized boolean isAbandoned() {
    if (isEnded || failed.isDone() || !connection.isOpen()) {
      return true;
    }
    try {
      connection.allowRead();
      return !isHttp2 && transport.fill(BufferUtil.allocate(1)) < 0;
    } catch (IOException e) {
      return true;
    }
  }

  /// Runs `action` if the request fails, or its connection closes. The action must not block. On
  /// HTTP/1, the response must close the connection, which keeps the action until then.
  public void whenAborted(Runnable action) {
    CompletableFuture<Void> _ = failed.thenRun(action);
    if (!isHttp2) {
      connection.whenClosed(action);
    }
  }

  // ---- the response

  /// Sets a header of the response.
  public synchronized Exchange with(String name, String value) {
    if (sender == Sender.NONE) {
      response.getHeaders().put(name, value);
    }
    return this;
  }

  /// Makes this the last request of an HTTP/1 connection.
  public Exchange closing() {
    return isHttp2 ? this : with("Connection", "close");
  }

  /// Sets the `Upgrade` header of a 426 response, except on HTTP/2, which forbids it.
  public Exchange offeringUpgrade(String protocol) {
    return isHttp2 ? this : with("Upgrade", protocol);
  }

  /// Sends the response. Jetty leaves out the body for HEAD.
  public void respond(int status, byte[] body) {
    begin(status, body.length);
    if (claimForHandler()) {
      sendLast(ByteBuffer.wrap(body));
    }
  }

  /// Responds with a plain-text message.
  public void respondText(int status, String message) {
    with("Content-Type", TEXT)
        .with("Cache-Control", "no-store")
        .respond(status, (message + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /// Responds with a plain-text message, and closes the connection if it uses HTTP/1.
  public void reject(int status, String message) {
    closing().respondText(status, message);
  }

  /// Rejects the request if it has a body, or a method other than GET or HEAD. Returns true if it
  /// was rejected.
  public boolean rejectUnlessRead() {
    if (announcesBody()) {
      reject(413, "this endpoint does not accept a request body");
      return true;
    }
    if (!isRead()) {
      with("Allow", "GET, HEAD").reject(405, "only GET and HEAD are allowed");
      return true;
    }
    return false;
  }

  /// Sets the status and the content length of a response whose body is sent with `write`.
  public synchronized void begin(int status, long length) {
    if (sender == Sender.NONE) {
      response.setStatus(status);
      response.getHeaders().put(HttpHeader.CONTENT_LENGTH, length);
    }
  }

  /// Writes part of the body, and waits until the socket has accepted it.
  ///
  /// @throws IOException if the client has disconnected, or the write takes longer than `limit`
  public void write(ByteBuffer part, Duration limit) throws IOException, InterruptedException {
    if (!claimForHandler()) {
      throw new IOException("the request has timed out");
    }
    try {
      send(false, part).get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the client has disconnected or stopped reading", e);
    }
  }

  /// Ends a response that was started with `begin`.
  public void end() {
    if (claimForHandler()) {
      sendLast(BufferUtil.EMPTY_BUFFER);
    }
  }

  /// Claims the response for the handler. Returns false if the exchange has already sent an error
  /// instead.
  private synchronized boolean claimForHandler() {
    if (sender == Sender.NONE) {
      sender = Sender.HANDLER;
    }
    return sender == Sender.HANDLER;
  }

  /// Completes the response with an explicit last write, even if there are no bytes left to send.
  /// Otherwise, Jetty 12.1 would do the last write itself, in a race with the thread that returns
  /// from `Handler.handle`. The stream could then be completed twice, and the second completion
  /// would discard the connection's next request.
  private void sendLast(ByteBuffer bytes) {
    CompletableFuture<Void> _ =
        send(true, bytes).whenComplete((_, failure) -> finish(Optional.ofNullable(failure)));
  }

  private CompletableFuture<Void> send(boolean isLast, ByteBuffer bytes) {
    Callback.Completable sent = new Callback.Completable();
    response.write(isLast, bytes, sent);
    return sent;
  }

  /// Turns the connection into a WebSocket without extensions. The caller has checked the headers.
  public void upgrade(FrameHandler handler) {
    if (!claimForHandler()) {
      return;
    }
    // Remove these headers, which the WebSocket session would otherwise parse and retain.
    HttpFields headers =
        HttpFields.build(request.getHeaders())
            .remove(HttpHeader.SEC_WEBSOCKET_EXTENSIONS)
            .remove(HttpHeader.SEC_WEBSOCKET_SUBPROTOCOL);
    HttpURI address = HttpURI.from(path());
    Request reduced =
        new Request.Wrapper(request) {
          @Override
          public HttpFields getHeaders() {
            return headers;
          }

          @Override
          public HttpURI getHttpURI() {
            return address;
          }
        };
    boolean isUpgraded =
        HANDSHAKER.upgradeRequest(
            (_, _, _) -> handler,
            reduced,
            response,
            Callback.from(() -> finish(Optional.empty()), this::fail),
            connection.jetty().webSockets(),
            session -> session.setIdleTimeout(Duration.ZERO));
    if (!isUpgraded) {
      sendError(400, "this is not a valid WebSocket handshake");
    }
  }

  /// Waits until the response is sent or has failed.
  public void awaitEnd() throws InterruptedException {
    ended.await();
  }

  /// Responds with status 500 for an unchecked exception, and 503 for any other cause. If the
  /// handler's response has already started, aborts it instead.
  void fail(Throwable cause) {
    if (claimForExchange()) {
      if (cause instanceof RuntimeException || cause instanceof Error) {
        sendError(500, "internal error; see the server log");
      } else {
        sendError(503, "the request failed; try again, or use another server");
      }
    } else if (claimForHandler()) {
      finish(Optional.of(cause));
    }
  }

  /// Sends an error if the handler has not started its response. Always returns false, which tells
  /// Jetty not to fail the request itself.
  private boolean onIdleTimeout() {
    if (claimForExchange()) {
      sendError(503, "timed out; try again, or use another server");
    }
    return false;
  }

  /// Claims the response for an error. Returns false if a response has already started.
  private synchronized boolean claimForExchange() {
    if (sender != Sender.NONE) {
      return false;
    }
    sender = Sender.EXCHANGE;
    return true;
  }

  /// Sends an error response, discarding any status and headers that the handler has set. The
  /// caller must have claimed the response.
  private void sendError(int status, String message) {
    response.reset();
    response.setStatus(status);
    putSecurityHeaders();
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, TEXT);
    response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
    if (!isHttp2) {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
    }
    sendLast(StandardCharsets.UTF_8.encode(message + "\n"));
  }

  private void finish(Optional<Throwable> failure) {
    synchronized (this) {
      if (isEnded) {
        return;
      }
      isEnded = true;
    }
    connection.backlog().ifPresent(backlog -> backlog.endBody(stream));
    connection.endRequest();
    ended.countDown();
    if (failure.isEmpty()) {
      callback.succeeded();
      return;
    }
    if (!isHttp2) {
      connection.close();
    }
    callback.failed(new EofException(failure.get()));
  }
}

package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.Response;
import holdfast.quota.Quota;
import holdfast.storage.RejectedReadException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One request in flight. It holds the request's memory and its place in the quota until `ok` or
/// `reject` is called, which must happen exactly once, even if the connection has closed. Run the
/// request's handler with one of the methods that take an [Action]: they ensure that. Thread-safe.
public final class Responder {
  /// A request's memory is estimated as `BYTES_PER_BYTE` times its length, plus `REQUEST_BYTES`.
  /// Its text may take two bytes per character, and a write is also held as an encoded command.
  private static final int BYTES_PER_BYTE = 3;

  private static final int REQUEST_BYTES = 1 << 10;

  /// The memory of a read's virtual thread and its stack.
  private static final int READ_BYTES = 3 << 10;

  private static final Logger log = LoggerFactory.getLogger(Responder.class);

  private final ClientConnection connection;
  private final Function<Response, byte[]> encoder;
  private final long bytes;
  private final Quota.Scope inFlight;
  private final AtomicBoolean isEnded = new AtomicBoolean();
  private volatile boolean isRead;

  /// @param lineBytes the length of the request as received
  Responder(ClientConnection connection, int lineBytes, Function<Response, byte[]> encoder) {
    this.connection = connection;
    this.encoder = encoder;
    this.bytes = REQUEST_BYTES + (long) BYTES_PER_BYTE * lineBytes;
    this.inFlight = connection.quota().beginRequest();
    connection.window().add(1, 0, bytes);
  }

  public ClientConnection connection() {
    return connection;
  }

  public void ok(OkPayload payload) {
    end(new Response.Ok(payload));
  }

  public void reject(RequestRejectedException rejection) {
    reject(rejection.response());
  }

  public void reject(Response.Rejected rejection) {
    if (rejection.code() == ErrorCode.USERNAME_TAKEN || rejection.code() == ErrorCode.ROOM_EXISTS) {
      connection.allowance().onNameRevealed();
    }
    end(rejection);
  }

  private void end(Response response) {
    if (isEnded.getAndSet(true)) {
      log.error("client {}: dropped a second response to a request", connection.number());
      return;
    }
    try {
      connection.respond(response, encoder);
    } finally {
      // The response must be queued first. As soon as no request is in flight, the connection may
      // close, and a later frame would be lost.
      connection.window().add(-1, isRead ? -1 : 0, -bytes - (isRead ? READ_BYTES : 0));
      inFlight.close();
    }
  }

  /// The handler of one request. It must either send a response or throw.
  public interface Action {
    void run() throws RequestRejectedException, InterruptedException;
  }

  /// Returns the protocol error for a read that the storage layer rejected.
  public static RequestRejectedException rejectionOf(RejectedReadException e) {
    return e.isBehind()
        ? new RequestRejectedException(ErrorCode.BEHIND, e.getMessage() + "; ask another server")
        : new RequestRejectedException(ErrorCode.BUSY, e.getMessage() + "; try again");
  }

  /// Handles the request after the connection's earlier requests. It runs on the calling thread
  /// unless an earlier one is still running in the background, so `action` must not block.
  public void run(Action action) {
    connection.executor().run(this, action);
  }

  /// Handles the request on a background thread, after the connection's earlier requests.
  /// Meanwhile, the connection keeps reading and responds to PING.
  public void runInBackground(Action action) {
    connection.executor().runInBackground(this, action);
  }

  /// Continues the request as a read, on its own thread, so that it does not delay later requests.
  public void continueAsRead(Action action) {
    isRead = true;
    connection.window().add(0, 1, READ_BYTES);
    Thread.ofVirtual().name("client-" + connection.number() + "-read").start(() -> handle(action));
  }

  /// Runs `action` now, on behalf of the connection's quota. Rejects the request if `action`
  /// throws, or if the connection has closed.
  public void handle(Action action) {
    try (var _ = connection.quota().bind()) {
      if (connection.isClosed()) {
        throw RequestRejectedException.closed();
      }
      action.run();
    } catch (RequestRejectedException e) {
      reject(e);
    } catch (RejectedReadException e) {
      reject(rejectionOf(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      reject(RequestRejectedException.shuttingDown());
    } catch (RuntimeException | Error e) {
      log.error("client {}: request failed", connection.number(), e);
      reject(
          new RequestRejectedException(ErrorCode.INTERNAL, "internal error; see the server log"));
    }
  }
}

package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.Response;
import holdfast.storage.RejectedReadException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the response to one request. Either `ok` or `reject` must be called exactly once, from any
/// thread.
public final class Responder {
  private static final Logger log = LoggerFactory.getLogger(Responder.class);

  private final ClientConnection connection;
  private final Function<Response, byte[]> encoder;

  Responder(ClientConnection connection, Function<Response, byte[]> encoder) {
    this.connection = connection;
    this.encoder = encoder;
  }

  public ClientConnection connection() {
    return connection;
  }

  public void ok(OkPayload payload) {
    connection.respond(new Response.Ok(payload), encoder);
  }

  public void reject(RequestRejectedException rejection) {
    reject(rejection.response());
  }

  public void reject(Response.Rejected rejection) {
    if (rejection.code() == ErrorCode.USERNAME_TAKEN || rejection.code() == ErrorCode.ROOM_EXISTS) {
      connection.allowance().onNameRevealed();
    }
    connection.respond(rejection, encoder);
  }

  /// The handler of one request. It must either send a response or throw.
  public interface Action {
    void run() throws RequestRejectedException, InterruptedException;
  }

  /// Returns the protocol error for a read that the storage layer rejected.
  public static RequestRejectedException rejectionOf(RejectedReadException e) {
    return e.isBehind()
        ? new RequestRejectedException(ErrorCode.BEHIND, e.getMessage() + "; ask another server")
        : new RequestRejectedException(
            ErrorCode.BUSY, "too many reads at once; try again in a moment");
  }

  /// Runs `action`, and rejects the request if it throws.
  public void handle(Action action) {
    try {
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

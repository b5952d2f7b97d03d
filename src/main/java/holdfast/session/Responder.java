package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.Answer;
import holdfast.api.service.RequestRefused;
import holdfast.storage.RejectedReadException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Answers one request of a connection. Exactly one of `ok` and `refuse` is called, once, by any
/// thread.
public final class Responder {
  private static final Logger log = LoggerFactory.getLogger(Responder.class);

  private final ClientConnection connection;
  private final Function<Answer, byte[]> encoder;

  Responder(ClientConnection connection, Function<Answer, byte[]> encoder) {
    this.connection = connection;
    this.encoder = encoder;
  }

  public ClientConnection connection() {
    return connection;
  }

  public void ok(OkPayload payload) {
    connection.answer(new Answer.Ok(payload), encoder);
  }

  public void refuse(RequestRefused refusal) {
    refuse(refusal.answer());
  }

  public void refuse(Answer.Refused refusal) {
    if (refusal.code() == ErrorCode.USERNAME_TAKEN || refusal.code() == ErrorCode.ROOM_EXISTS) {
      connection.allowance().onNameTold();
    }
    connection.answer(refusal, encoder);
  }

  /// The handling of one request: it either answers or throws.
  public interface Action {
    void run() throws RequestRefused, InterruptedException;
  }

  /// The error for a request whose read was rejected.
  public static RequestRefused refusalOf(RejectedReadException e) {
    return e.isBehind()
        ? new RequestRefused(ErrorCode.BEHIND, e.getMessage() + "; ask another server")
        : new RequestRefused(ErrorCode.BUSY, "too many reads at once; repeat in a moment");
  }

  /// Runs `action`, and refuses the request if it throws.
  public void answer(Action action) {
    try {
      action.run();
    } catch (RequestRefused e) {
      refuse(e);
    } catch (RejectedReadException e) {
      refuse(refusalOf(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      refuse(RequestRefused.shuttingDown());
    } catch (RuntimeException | Error e) {
      log.error("client {}: request failed", connection.number(), e);
      refuse(new RequestRefused(ErrorCode.INTERNAL, "internal error; see the server log"));
    }
  }
}

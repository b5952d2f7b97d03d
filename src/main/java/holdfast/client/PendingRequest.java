package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.RequestTypes;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A request that has no final response yet. Created by the caller's thread, then owned by the
/// client's loop.
final class PendingRequest<T extends OkPayload> {
  /// How a request affects the ones after it.
  enum Kind {
    READ,
    /// Has a request_id. Writes take effect in the order they were made.
    WRITE,
    /// Later requests wait for the response to a LOGIN or LOGOUT.
    LOGIN,
    LOGOUT;

    static Kind of(ClientRequest request) {
      if (request instanceof ClientRequest.Login) {
        return LOGIN;
      }
      if (request instanceof ClientRequest.Logout) {
        return LOGOUT;
      }
      return request instanceof ClientRequest.Write ? WRITE : READ;
    }
  }

  enum State {
    /// Waiting to be sent or resent.
    WAITING,
    SENT,
    /// Rejected with an error that allows a retry.
    FAILED
  }

  /// Number of bits of a frame's `id` that count the attempts. The other bits are the request's
  /// number.
  private static final int ATTEMPT_BITS = 12;

  private static final long ATTEMPT_MASK = (1L << ATTEMPT_BITS) - 1;

  final long number;
  final Kind kind;
  final Class<T> type;
  final CompletableFuture<T> future = new CompletableFuture<>();

  /// The `System.nanoTime` at which the request expires.
  final long deadline;

  /// False if the request ignores its deadline.
  boolean expires = true;

  State state = State.WAITING;

  /// Whether the request was retried after the loss of a server. The failover is reported as
  /// complete only when every request with this flag has completed.
  boolean retriedAfterFailover;

  private final Optional<String> requestId;
  private final ClientRequest request;
  private long attempts;

  /// The request's `since` field: a log index that some server had already applied when the request
  /// was first sent. It stays the same for all retries, and is empty if the client knew no such
  /// index at that time.
  private Optional<String> since;

  /// @param number unique within the client, starting at 1
  /// @param newId the request_id to use if the request needs one and has none
  /// @param applied a log index that some server is known to have applied, or empty if none is
  ///   known
  PendingRequest(
      long number,
      ClientRequest request,
      String newId,
      Optional<String> applied,
      Class<T> type,
      long deadline) {
    this.number = number;
    this.kind = Kind.of(request);
    this.request = request;
    this.type = type;
    this.deadline = deadline;
    // A LOGOUT needs a request_id too. It may revoke all of the account's tokens, and a retry must
    // not do that a second time.
    boolean needsId = kind == Kind.WRITE || kind == Kind.LOGOUT;
    this.requestId = request.header().requestId().or(() -> Optional.of(newId)).filter(_ -> needsId);
    this.since = request.header().since().or(() -> applied);
  }

  /// Extracts the request's number from a frame's `id`. Returns 0 for the HELLO, LOGIN and PING
  /// requests that the client sends on its own, because their ids are below 4,096.
  static long numberOf(long id) {
    return id >> ATTEMPT_BITS;
  }

  /// Returns the frame `id` of the latest attempt. Each attempt has a different `id`, so that a
  /// late response to an earlier attempt can be recognized.
  long id() {
    return (number << ATTEMPT_BITS) | (attempts & ATTEMPT_MASK);
  }

  boolean wasSent() {
    return attempts > 0;
  }

  /// Returns true if the request was sent more than once. In that case, an earlier attempt may have
  /// taken effect even if the last one was rejected.
  boolean wasRetried() {
    return attempts > 1;
  }

  ClientRequest request() {
    return request;
  }

  /// Encodes the next attempt to send this request.
  ///
  /// @param applied a log index that some server is known to have applied, or empty if none is
  ///   known
  byte[] nextLine(Optional<String> minIndex, Optional<String> applied) {
    attempts++;
    if (attempts == 1) {
      since = since.or(() -> applied);
    }
    RequestHeader given = request.header();
    RequestHeader header =
        new RequestHeader(
            requestId,
            requestId.flatMap(_ -> since),
            given.minIndex().or(() -> minIndex),
            given.ack(),
            given.read());
    return ClientCodec.request(
        Optional.of(Long.toString(id())), RequestTypes.with(request, header));
  }

  /// The result of a request.
  ///
  /// @param isUnknown true if the request may or may not have taken effect
  record Outcome(Optional<OkPayload> payload, boolean isUnknown, Runnable completion) {
    /// Completes the future on a thread of its own, because the caller's code may block.
    void complete() {
      Thread.ofVirtual().name("client-reply").start(completion);
    }
  }

  Outcome accept(byte[] payload) {
    try {
      return done(ClientCodec.payload(type, payload));
    } catch (FrameException e) {
      return expire("invalid response from the server: " + e.getMessage());
    }
  }

  /// Returns a successful outcome with an empty payload.
  Outcome acceptNothing() {
    return done(type.cast(new OkPayload.Empty()));
  }

  private Outcome done(T value) {
    return new Outcome(Optional.of(value), false, () -> future.complete(value));
  }

  Outcome reject(ServerFrame.Error error, boolean unknown) {
    return failed(new ChatException.Rejected(error, unknown));
  }

  Outcome expire(String why) {
    return expire(why, Availability.NO_SERVER);
  }

  Outcome expire(String why, Availability availability) {
    return failed(new ChatException.Timeout(why, wasSent(), availability));
  }

  private Outcome failed(ChatException why) {
    return new Outcome(
        Optional.empty(), why.outcomeUnknown(), () -> future.completeExceptionally(why));
  }
}

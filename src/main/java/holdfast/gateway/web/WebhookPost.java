package holdfast.gateway.web;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import holdfast.api.service.ChatService;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Webhook;
import holdfast.gateway.http.Exchange;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.service.webhook.format.WebhookBody;
import holdfast.service.webhook.format.WebhookHeaders;
import holdfast.session.limits.WorkerPool;
import holdfast.wire.ErrorMessages;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Handles one `POST /hooks/SECRET` as a session with a single request, no login and no events. The
/// body is read only after the secret and the rate limit have been checked. Thread-safe.
public final class WebhookPost implements ClientChannel, ClientProtocol {
  /// The path prefix of a webhook. The secret follows it.
  static final String PREFIX = "/hooks/";

  /// Maximum size of a body, as at GitHub.
  private static final int BODY_BYTES_MAX = 25 << 20;

  /// The size of the start of a body that makes the message. The rest is discarded.
  public static final int FORMATTED_BYTES_MAX = 256 << 10;

  /// Maximum number of posts that continue after their HTTP/2 stream has ended. No connection limit
  /// counts them.
  static final int ABORTED_POSTS_MAX = 128;

  /// Matches the suffixes by which Discord selects a format. Here the body decides.
  private static final Pattern FORMAT_SUFFIX = Pattern.compile("/(slack|github)\\z");

  /// Time allowed for a body to arrive.
  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(10);

  /// The number of threads that parse bodies. It is chosen to leave at least half of the CPUs for
  /// other work.
  private static final int PARSER_THREADS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 4);

  /// Maximum number of bodies that wait to be parsed.
  private static final int WAITING_BODIES_MAX = 256;

  private static final Duration PARSE_TIMEOUT = Duration.ofSeconds(10);

  /// Headers that carry a delivery id, which stays the same when the sender retries. If a request
  /// has several of these headers, the first in this list is used.
  private static final List<String> DELIVERY_IDS =
      List.of("idempotency-key", "webhook-id", "x-github-delivery", "x-gitlab-event-uuid");

  /// The body of a successful response. It must be exactly these bytes, because Alertmanager and
  /// Grafana treat anything else as a failure.
  private static final byte[] POSTED = "ok".getBytes(StandardCharsets.US_ASCII);

  private static final Response.Rejected CLOSED =
      new Response.Rejected(ErrorCode.SHUTTING_DOWN, "this server is closing the connection");

  private static final byte[] NOTHING = {};

  private final Exchange exchange;
  private final WorkerPool parsers;
  private final Semaphore abortedPosts;
  private final String secret;
  private final RequestHeader header;
  private final LifeCycle lifeCycle = new LifeCycle();
  private final CompletableFuture<Response> result = new CompletableFuture<>();

  /// The HTTP status to send if the post is rejected with BAD_REQUEST. It is replaced by a more
  /// specific status if the body cannot be read.
  private volatile int badRequestStatus = 400;

  /// The length of the body, once it has been read.
  private volatile int bodyBytes;

  /// Creates the parser pool that all webhook requests to one server share.
  static WorkerPool newParsers() {
    return new WorkerPool("webhook-parser", PARSER_THREADS, WAITING_BODIES_MAX, PARSE_TIMEOUT);
  }

  WebhookPost(Exchange exchange, WorkerPool parsers, Semaphore abortedPosts) {
    this.abortedPosts = abortedPosts;
    this.exchange = exchange;
    this.parsers = parsers;
    secret = FORMAT_SUFFIX.matcher(exchange.path().substring(PREFIX.length())).replaceFirst("");
    header =
        DELIVERY_IDS.stream()
            .flatMap(name -> exchange.header(name).stream())
            .filter(id -> !id.isEmpty())
            .map(id -> HexFormat.of().formatHex(Digest.of(Digest.bytesOf(id)).toBytes()))
            .map(RequestHeader::of)
            .findFirst()
            .orElse(RequestHeader.PLAIN);
  }

  /// Submits the post, and waits until the response has been sent.
  void run(ChatService chat) throws InterruptedException {
    try {
      ClientRequest.PostWebhook.checkSecret(secret);
      exchange.checkBodyLength(BODY_BYTES_MAX);
    } catch (InvalidRequestException e) {
      exchange.reject(400, ErrorMessages.of(e));
      return;
    } catch (Exchange.BodyException e) {
      exchange.reject(e.status(), e.getMessage());
      return;
    }
    lifeCycle.when(LifeCycle.State.CLOSING, () -> result.complete(CLOSED));
    exchange.whenAborted(this::onAborted);
    try {
      exchange.connection().memory().onRequest();
      if (quota().awaitInput(lifeCycle, LifeCycle.State.CLOSING, secret.length())) {
        chat.open(this, this).submitPost(header, secret, this::readPost, this::onResponse);
      }
      respond(result.join());
      exchange.awaitEnd();
    } finally {
      lifeCycle.advanceTo(LifeCycle.State.CLOSED);
    }
  }

  /// Lets a complete post continue, because some senders never retry. Over HTTP/1, a hang-up aborts
  /// nothing before the body is read.
  private void onAborted() {
    if (exchange.keepsWholeBody() && abortedPosts.tryAcquire()) {
      lifeCycle.when(LifeCycle.State.CLOSED, abortedPosts::release);
    } else {
      close();
    }
  }

  private ClientRequest.PostWebhook readPost()
      throws RequestRejectedException, InterruptedException {
    try {
      Exchange.Body body = exchange.readBody(FORMATTED_BYTES_MAX, BODY_BYTES_MAX, BODY_TIMEOUT);
      if (body.bytes().length == 0) {
        throw new RequestRejectedException(ErrorCode.BAD_REQUEST, "the request has no body");
      }
      bodyBytes = body.bytes().length;
      return parse(WebhookHeaders.of(exchange::header), body);
    } catch (Exchange.BodyException e) {
      badRequestStatus = e.status();
      throw new RequestRejectedException(ErrorCode.BAD_REQUEST, e.getMessage());
    }
  }

  /// Parses a body in the pool, which serves webhooks round-robin.
  private ClientRequest.PostWebhook parse(WebhookHeaders headers, Exchange.Body body)
      throws RequestRejectedException, InterruptedException {
    // The text stays in memory until the response, and may wait long for the creator's quota.
    int bytes = body.bytes().length;
    memory().add(bytes);
    lifeCycle.when(LifeCycle.State.CLOSED, () -> memory().add(-bytes));
    Quota creator = Quota.current().orElseThrow();
    return parsers.call(
        secret,
        () ->
            creator.timed(() ->
                (body.isCut()
                        ? WebhookBody.readStart(headers, body.bytes())
                        : WebhookBody.read(headers, body.bytes()))
                    .toRequest(header, secret)));
  }

  private byte[] onResponse(Response response) {
    result.complete(response);
    return NOTHING;
  }

  /// Sends the HTTP response. Rate limiting is reported as status 503 rather than 429, because
  /// Alertmanager does not retry a 429 until its next interval.
  private void respond(Response response) {
    if (!(response instanceof Response.Rejected rejected)) {
      exchange.closing().with("Content-Type", "text/plain").respond(200, POSTED);
    } else if (rejected.code() == ErrorCode.BAD_CREDENTIALS) {
      exchange.reject(404, Webhook.NOT_VALID);
    } else if (rejected.code() == ErrorCode.BAD_REQUEST) {
      exchange.reject(badRequestStatus, rejected.message());
    } else if (rejected.code() == ErrorCode.UNKNOWN_TYPE) {
      exchange.reject(415, rejected.message());
    } else {
      long seconds = TimeUnit.MILLISECONDS.toSeconds(rejected.retryAfterMs().orElse(0)) + 1;
      exchange.with("Retry-After", Long.toString(seconds)).reject(503, ErrorMessages.of(rejected));
    }
  }

  // ---- the session's view

  /// Returns whether the sender has stopped waiting for the response. Such a sender does not learn
  /// the outcome, so its next post with the same text is treated as a retry.
  @Override
  public boolean isAbandoned() {
    return isClosed() || (bodyBytes > 0 && exchange.isAbandoned());
  }

  @Override
  public LifeCycle lifeCycle() {
    return lifeCycle;
  }

  /// Returns the address's quota, even if an account downloads a file on the same connection.
  @Override
  public Quota quota() {
    return exchange.connection().memory().addressQuota();
  }

  @Override
  public void close() {
    lifeCycle.advanceTo(LifeCycle.State.CLOSING);
  }

  @Override
  public void closeAfterFlush(byte[] last, Duration limit) {
    close();
  }

  @Override
  public void discardAndClose(byte[] last, Duration limit) {
    close();
  }

  @Override
  public String remote() {
    return exchange.connection().remote();
  }

  @Override
  public String origin() {
    return exchange.connection().origin();
  }

  @Override
  public Memory memory() {
    return exchange.connection().memory();
  }

  @Override
  public byte[] event(SharedEvent event) {
    return NOTHING;
  }

  @Override
  public byte[] notice(Response.Rejected notice) {
    return NOTHING;
  }

  @Override
  public boolean send(byte[] frame) {
    return true;
  }

  @Override
  public void flush() {}

  @Override
  public boolean awaitBelow(long bytes, Duration timeout) {
    return true;
  }

  @Override
  public void setIdleTimeout(Duration timeout) {}
}

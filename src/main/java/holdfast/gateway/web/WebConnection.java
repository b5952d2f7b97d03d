package holdfast.gateway.web;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import holdfast.api.service.Answer;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.RequestRefused;
import holdfast.api.service.SharedEvent;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Webhook;
import holdfast.gateway.json.JsonConnection;
import holdfast.gateway.json.JsonFormat;
import holdfast.service.webhook.format.WebhookBody;
import holdfast.service.webhook.format.WebhookHeaders;
import holdfast.transport.LineHandler;
import holdfast.wire.ErrorSentences;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// One connection of a browser or of a webhook's sender. Answers HTTP requests; after the upgrade
/// at `/ws` each text message is a frame of the JSON protocol.
public final class WebConnection implements LineHandler {
  /// A connection without a request for so long is closed.
  private static final Duration HTTP_IDLE_MAX = Duration.ofSeconds(60);

  private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

  /// Time for the last answer to leave.
  private static final Duration DRAIN = Duration.ofSeconds(1);

  /// Answers and events as text messages. One object, so that an event is encoded once for all.
  private static final JsonFormat MESSAGES = WebSocketFrame::ofLine;

  /// Appended to the client's key (RFC 6455, section 1.3).
  private static final String PROTOCOL_ID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

  /// Headers with which senders name a delivery, the same in each repeat. The first one counts.
  private static final List<String> DELIVERY_IDS =
      List.of("idempotency-key", "webhook-id", "x-github-delivery", "x-gitlab-event-uuid");

  /// Exactly these bytes: Alertmanager and Grafana take anything else for a failure.
  private static final HttpResponse POSTED =
      new HttpResponse(
          200, Map.of("Content-Type", "text/plain"), "ok".getBytes(StandardCharsets.US_ASCII));

  private static final byte[] CONTINUE =
      "HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  /// A longer path is not repeated in a redirect: proxies accept only short response heads.
  private static final int REDIRECT_PATH_CHARACTERS_MAX = 512;

  private static final int KEY_BYTES = 16;
  private static final byte[] NOTHING = {};

  private final ClientChannel channel;
  private final WebInput input;
  private final WebSite site;
  private Optional<WebSocket> webSocket = Optional.empty();

  /// The session of a POST to a webhook, which is the last request of its connection.
  private Optional<ChatSession> posting = Optional.empty();

  /// The body of that POST; cancelled when the connection closes.
  private final CompletableFuture<byte[]> body = new CompletableFuture<>();

  /// Memory of the request that awaits its answer, as counted in the budget.
  private final AtomicInteger heldBytes = new AtomicInteger();

  private record WebSocket(WebSocketChannel channel, JsonConnection session) {}

  /// @param input cuts what arrives on `channel`
  public WebConnection(ClientChannel channel, WebInput input, WebSite site) {
    this.channel = channel;
    this.input = input;
    this.site = site;
    channel.closeAfterSilence(HTTP_IDLE_MAX);
  }

  /// The answer to a connection that is one too many.
  public static byte[] refusal(String sentence) {
    return HttpResponse.text(503, sentence)
        .with("Retry-After", "1")
        .with("Connection", "close")
        .bytes();
  }

  @Override
  public boolean onLine(byte[] frame) {
    if (webSocket.isPresent()) {
      return onMessage(webSocket.get(), frame);
    }
    try {
      return posting.isPresent() ? onBody(frame) : onRequest(HttpRequest.parse(frame));
    } catch (HttpRequest.RefusedException e) {
      end(HttpResponse.text(e.status(), e.getMessage()));
      return false;
    }
  }

  // ---- HTTP

  private boolean onRequest(HttpRequest request) throws HttpRequest.RefusedException {
    if (!channel.isEncrypted() && !site.hosts().accepts(request.host())) {
      end(HttpResponse.text(421, HostCheck.refusal(request.host())));
      return false;
    }
    if (request.path().equals("/ws")) {
      return upgrade(request);
    }
    if (request.webhookSecret().isPresent()) {
      return post(request);
    }
    if (!request.isRead()) {
      return answer(request, HttpResponse.ONLY_READ);
    }
    Optional<FileDownloads> downloads = site.downloadsFor(request);
    hold(request.heapBytes());
    if (downloads.isPresent()) {
      return downloads
          .get()
          .begin(request, channel, refusal -> onDownloadEnd(request, refusal))
          .map(refusal -> answer(request, refusal))
          .orElse(false);
    }
    CompletableFuture<HttpResponse> response = site.get(request);
    if (response.isDone()) {
      return answer(request, response.join());
    }
    CompletableFuture<Void> _ =
        response.thenAccept(ready -> {
          answer(request, ready);
          channel.resume();
        });
    return false;
  }

  private void onDownloadEnd(HttpRequest request, Optional<HttpResponse> refusal) {
    hold(0);
    if (refusal.isPresent()) {
      answer(request, refusal.get());
    } else if (!request.isKeptAlive()) {
      channel.closeAfterFlush(NOTHING, DRAIN);
    }
    channel.resume();
  }

  /// Sets the memory that the current request holds. The channel counts only unparsed input.
  private void hold(int bytes) {
    channel.memory().add(bytes - heldBytes.getAndSet(bytes));
  }

  /// Returns true if further requests may follow.
  private boolean answer(HttpRequest request, HttpResponse response) {
    hold(0);
    if (!request.isKeptAlive()) {
      end(request.method().equals("HEAD") ? response.withoutBody() : response);
      return false;
    }
    HttpResponse safe = safe(response);
    boolean isSent =
        channel.send(safe.head())
            && (request.method().equals("HEAD")
                || safe.body().length == 0
                || channel.send(safe.body()));
    if (!isSent) {
      // It reads nothing.
      channel.close();
    }
    channel.flush();
    return isSent;
  }

  private void end(HttpResponse last) {
    channel.closeAfterFlush(safe(last).with("Connection", "close").bytes(), DRAIN);
  }

  private static HttpResponse safe(HttpResponse response) {
    return response
        .with("X-Content-Type-Options", "nosniff")
        .with("Referrer-Policy", "no-referrer");
  }

  // ---- webhooks

  /// Submits the post, and stops reading until its secret is checked. The head is not kept.
  private boolean post(HttpRequest request) throws HttpRequest.RefusedException {
    String secret = request.webhookSecret().orElseThrow();
    try {
      ClientRequest.PostWebhook.checkSecret(secret);
    } catch (InvalidRequestException e) {
      throw new HttpRequest.RefusedException(400, ErrorSentences.of(e));
    }
    input.startBody(request);
    RequestHeader header = deliveryHeader(request);
    WebhookHeaders headers = WebhookHeaders.of(request::header);
    boolean expectsContinue = request.has("expect", "100-continue");
    ChatSession session = site.chat().open(channel, new WithoutEvents());
    posting = Optional.of(session);
    session.submitPost(
        header,
        secret,
        () -> WebhookBody.read(headers, awaitBody(expectsContinue)).toRequest(header, secret),
        answer -> {
          end(answer instanceof Answer.Refused refused ? notPosted(refused) : POSTED);
          return NOTHING;
        });
    return false;
  }

  private static RequestHeader deliveryHeader(HttpRequest request) {
    return DELIVERY_IDS.stream()
        .flatMap(name -> request.header(name).stream())
        .filter(id -> !id.isEmpty())
        .map(id -> HexFormat.of().formatHex(Digest.of(Digest.bytesOf(id)).toBytes()))
        .map(RequestHeader::of)
        .findFirst()
        .orElse(RequestHeader.PLAIN);
  }

  /// Resumes reading and waits for the body, on the session's thread.
  private byte[] awaitBody(boolean expectsContinue) throws RequestRefused, InterruptedException {
    channel.closeAfterSilence(WebInput.BODY_TIME_MAX);
    if (expectsContinue) {
      channel.send(CONTINUE);
      channel.flush();
    }
    channel.resume();
    try {
      return body.get();
    } catch (CancellationException | ExecutionException e) {
      throw new RequestRefused(ErrorCode.BAD_REQUEST, "the body did not arrive");
    }
  }

  /// Hands the body to the session's thread. Reading continues, to notice if the sender gives up.
  private boolean onBody(byte[] bytes) {
    hold(bytes.length);
    channel.closeAfterSilence(HTTP_IDLE_MAX);
    body.complete(bytes);
    return true;
  }

  /// Never 429, after which Alertmanager gives up until its next interval.
  private static HttpResponse notPosted(Answer.Refused refused) {
    if (refused.code() == ErrorCode.BAD_CREDENTIALS) {
      return HttpResponse.text(404, Webhook.NOT_VALID);
    }
    if (refused.code() == ErrorCode.BAD_REQUEST) {
      return HttpResponse.text(400, refused.message());
    }
    if (refused.code() == ErrorCode.UNKNOWN_TYPE) {
      return HttpResponse.text(415, refused.message());
    }
    long seconds = TimeUnit.MILLISECONDS.toSeconds(refused.retryAfterMs().orElse(0)) + 1;
    return HttpResponse.text(503, ErrorSentences.of(refused))
        .with("Retry-After", Long.toString(seconds));
  }

  /// The protocol of a session that has one request and no login.
  private static final class WithoutEvents implements ClientProtocol {
    @Override
    public byte[] event(SharedEvent event) {
      return NOTHING;
    }

    @Override
    public byte[] notice(Answer.Refused notice) {
      return NOTHING;
    }

    @Override
    public void resume() {}
  }

  // ---- WebSocket

  private boolean upgrade(HttpRequest request) {
    Optional<HttpResponse> refusal = refusal(request);
    if (refusal.isPresent()) {
      end(refusal.get());
      return false;
    }
    channel.send(
        HttpResponse.empty(101)
            .with("Upgrade", "websocket")
            .with("Connection", "Upgrade")
            .with("Sec-WebSocket-Accept", accept(request.headers().get("sec-websocket-key")))
            .head());
    channel.flush();
    channel.closeAfterSilence(FOREVER);
    input.startWebSocket(site.frameBytesMax());
    WebSocketChannel framed = new WebSocketChannel(channel);
    webSocket =
        Optional.of(
            new WebSocket(
                framed, new JsonConnection(site.chat(), framed, MESSAGES, site.frameBytesMax())));
    return true;
  }

  /// Why the request becomes no WebSocket. The page asks with POST for the reason, which browsers
  /// do not tell it.
  private Optional<HttpResponse> refusal(HttpRequest request) {
    String origin = request.headers().getOrDefault("origin", "");
    if (!origin.isEmpty() && !site.origins().allows(origin, request.host())) {
      String why =
          "pages from %s may not connect to %s: set web.url to the first, or have the proxy pass on the host"
              .formatted(WebOrigins.printable(origin), request.host());
      site.logRefusal(why);
      return Optional.of(HttpResponse.text(403, why));
    }
    boolean isCut = !request.has("upgrade", "websocket") && !origin.isEmpty();
    if (isCut) {
      String why =
          "a proxy in between does not forward WebSockets: have it pass on the headers Upgrade and Connection at /ws";
      site.logRefusal(why);
      return Optional.of(HttpResponse.text(426, why).with("Upgrade", "websocket"));
    }
    if (!request.method().equals("GET")
        || !request.has("upgrade", "websocket")
        || !request.has("connection", "upgrade")
        || !request.has("sec-websocket-version", "13")) {
      return Optional.of(
          HttpResponse.text(426, "this address is for WebSocket, version 13")
              .with("Upgrade", "websocket")
              .with("Sec-WebSocket-Version", "13"));
    }
    if (!isKey(request.headers().getOrDefault("sec-websocket-key", ""))) {
      return Optional.of(HttpResponse.text(400, "Sec-WebSocket-Key is not 16 bytes in base64"));
    }
    return origin.isEmpty()
        ? Optional.of(HttpResponse.text(403, "the header Origin is missing"))
        : Optional.empty();
  }

  private static boolean isKey(String text) {
    try {
      return Base64.getDecoder().decode(text).length == KEY_BYTES;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static String accept(String key) {
    try {
      return Base64.getEncoder()
          .encodeToString(
              MessageDigest.getInstance("SHA-1")
                  .digest((key + PROTOCOL_ID).getBytes(StandardCharsets.US_ASCII)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-1", e);
    }
  }

  private boolean onMessage(WebSocket open, byte[] payload) {
    return switch (input.opcode()) {
      case WebSocketFrame.TEXT -> open.session().onLine(payload);
      case WebSocketFrame.PING -> {
        // If the queue is full, the client will be told so by the next event.
        channel.send(WebSocketFrame.pong(payload));
        channel.flush();
        yield true;
      }
      case WebSocketFrame.CLOSE -> {
        int code =
            payload.length < Short.BYTES
                ? WebSocketFrame.NORMAL
                : ByteBuffer.wrap(payload).getShort() & 0xffff;
        open.channel().endsBy(new WebSocketReader.Fault(WebSocketFrame.answerTo(code), ""));
        open.session().onEnd();
        yield false;
      }
      default -> true;
    };
  }

  // ---- the end

  @Override
  public void onTooLarge() {
    if (webSocket.isEmpty()) {
      end(input.refusal().orElseThrow());
      return;
    }
    WebSocketReader.Fault fault = input.fault().orElseThrow();
    webSocket.get().channel().endsBy(fault);
    if (fault.code() == WebSocketFrame.TOO_BIG) {
      webSocket.get().session().onTooLarge();
    } else {
      webSocket.get().session().onEnd();
    }
  }

  @Override
  public void onPlainRefused(byte[] begin) {
    end(plainRefused(begin));
  }

  /// Sends browsers to the encrypted page of the host that they asked for.
  private static HttpResponse plainRefused(byte[] begin) {
    String text = new String(begin, StandardCharsets.ISO_8859_1);
    int end = text.indexOf("\r\n\r\n");
    try {
      HttpRequest request = HttpRequest.parse(Arrays.copyOf(begin, Math.max(0, end)));
      String path = request.path().length() <= REDIRECT_PATH_CHARACTERS_MAX ? request.path() : "/";
      return HttpResponse.empty(307).with("Location", "https://" + request.host() + path);
    } catch (HttpRequest.RefusedException e) {
      return HttpResponse.text(
          426, "this server accepts only encrypted connections from other machines: use https");
    }
  }

  @Override
  public void onEnd() {
    webSocket.ifPresentOrElse(
        open -> open.session().onEnd(), () -> channel.closeAfterFlush(NOTHING, DRAIN));
  }

  @Override
  public byte[] onEvicted() {
    return webSocket
        .map(open ->
            WebSocketChannel.joined(
                open.session().onEvicted(),
                WebSocketFrame.close(WebSocketFrame.TRY_AGAIN_LATER, "")))
        .orElse(NOTHING);
  }

  @Override
  public void onClosed(String why) {
    webSocket.ifPresent(open -> open.session().onClosed(why));
    body.cancel(false);
    hold(0);
    posting.ifPresent(session -> session.onClosed(why));
  }
}

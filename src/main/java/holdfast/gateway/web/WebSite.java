package holdfast.gateway.web;

import holdfast.api.service.ChatService;
import holdfast.api.service.RequestRejectedException;
import holdfast.gateway.http.Exchange;
import holdfast.gateway.http.HttpServer;
import holdfast.gateway.web.WebFiles.Catalog;
import holdfast.gateway.web.WebFiles.WebFile;
import holdfast.node.status.ServerHealth;
import holdfast.service.token.FileLinks;
import holdfast.session.limits.WorkerPool;
import holdfast.util.LogThrottle;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Routes the requests on the web port: the web client's files, health checks, WebSockets,
/// downloads and webhooks. Each request runs on its own virtual thread. Thread-safe.
public final class WebSite implements HttpServer.Handler, AutoCloseable {
  /// The response header that tells the web client that this server's certificate was issued by the
  /// cluster rather than by a public CA. The header is needed because scripts cannot inspect
  /// certificates.
  private static final String CERTIFICATE = "Holdfast-Certificate";

  private static final Logger log = LoggerFactory.getLogger(WebSite.class);

  /// Minimum interval between log lines about rejected WebSockets.
  private static final Duration REJECTION_LOG_INTERVAL = Duration.ofMinutes(1);

  /// The header that reports the digest of this server's web client (`Catalog.version`).
  private static final String WEB_VERSION = "Holdfast-Web-Version";

  /// The files that are served with a Content-Security-Policy. Modules and styles inherit their
  /// page's policy.
  private static final Pattern WITH_POLICY =
      Pattern.compile("/|/cluster|.*\\.(?:html|svg)|/worker\\.js");

  /// Matches a valid `Sec-WebSocket-Key`, which is 16 bytes in base64 (RFC 6455, section 4.1).
  private static final Pattern WEBSOCKET_KEY = Pattern.compile("[A-Za-z0-9+/]{22}(?:==)?");

  private final ChatService chat;
  private final Optional<FileDownloads> downloads;
  private final Duration idleMax;
  private final WebOrigins origins;
  private final Supplier<ServerHealth> ready;
  private final BooleanSupplier showsOwnCertificate;
  private final WebFiles files;
  private final WorkerPool webhookParsers = WebhookPost.newParsers();
  private final Semaphore abortedPosts = new Semaphore(WebhookPost.ABORTED_POSTS_MAX);
  private final LogThrottle rejectionLog = new LogThrottle(REJECTION_LOG_INTERVAL);

  /// @param idleMax the time after which a silent WebSocket is closed
  /// @param ready whether the server can serve clients
  /// @param showsOwnCertificate whether browsers get a certificate issued by the cluster rather
  ///   than by a public CA
  /// @throws IOException if the program's jar cannot be opened
  public WebSite(
      ChatService chat,
      Optional<FileDownloads> downloads,
      Duration idleMax,
      WebOrigins origins,
      Supplier<ServerHealth> ready,
      BooleanSupplier showsOwnCertificate)
      throws IOException {
    this.chat = chat;
    this.downloads = downloads;
    this.idleMax = idleMax;
    this.origins = origins;
    this.ready = ready;
    this.showsOwnCertificate = showsOwnCertificate;
    this.files = new WebFiles();
  }

  @Override
  public void handle(Exchange exchange) throws IOException, InterruptedException {
    String path = exchange.path();
    if (path.equals("/ws")) {
      upgrade(exchange);
    } else if (exchange.method().equals("POST") && path.startsWith(WebhookPost.PREFIX)) {
      new WebhookPost(exchange, webhookParsers, abortedPosts).run(chat);
    } else if (!exchange.rejectUnlessRead()) {
      get(exchange, path);
    }
  }

  private void get(Exchange exchange, String path) throws IOException, InterruptedException {
    if (path.startsWith(FileLinks.PREFIX) && downloads.isPresent()) {
      downloads.get().serve(exchange);
      return;
    }
    // These requests never wait for the address's debt, but must leave the carriers to others.
    var client = exchange.connection().memory();
    try (var _ = client.addressQuota().beginWork(client.lifeCycle())) {
      switch (path) {
        case "/readyz" -> health(exchange);
        case "/trusted" ->
            exchange.respondText(
                200, "This browser trusts the server now. Close this tab to continue.");
        default -> file(exchange, path);
      }
    }
  }

  private void health(Exchange exchange) {
    ServerHealth health = ready.get();
    if (exchange.connection().isEncrypted() && showsOwnCertificate.getAsBoolean()) {
      exchange.with(CERTIFICATE, "own").with("Access-Control-Expose-Headers", CERTIFICATE);
    }
    exchange
        .header("Origin")
        .filter(origin -> origins.allows(origin, exchange.host()))
        .ifPresent(origin -> exchange.with("Access-Control-Allow-Origin", origin));
    exchange
        .with("Vary", "Origin")
        .respondText(health.healthy() ? 200 : 503, health.healthy() ? "ready" : health.message());
  }

  private void file(Exchange exchange, String path) throws InterruptedException {
    Catalog catalog;
    Optional<WebFile> found;
    try {
      catalog = files.catalog(exchange.connection().origin());
      found = files.find(exchange.connection().origin(), path);
    } catch (IOException | RequestRejectedException e) {
      exchange.respondText(503, "cannot load the web client: " + e.getMessage());
      return;
    }
    if (found.isEmpty()) {
      exchange.respondText(404, "there is no such page");
      return;
    }
    WebFile file = found.get();
    Optional<byte[]> compressed =
        file.compressed().filter(_ -> exchange.has("Accept-Encoding", "gzip"));
    byte[] body = compressed.orElse(file.content());
    String tag = "\"" + file.tag() + (compressed.isPresent() ? "-gzip\"" : "\"");
    exchange
        .with("ETag", tag)
        .with("Cache-Control", file.cacheControl())
        .with("Vary", "Accept-Encoding");
    if (WITH_POLICY.matcher(path).matches()) {
      exchange
          .with("Content-Security-Policy", origins.policy(exchange.host(), catalog.loaderHash()))
          .with(WEB_VERSION, catalog.version());
    }
    if (exchange.has("If-None-Match", tag) || exchange.has("If-None-Match", "W/" + tag)) {
      exchange.begin(304, body.length);
      exchange.end();
      return;
    }
    compressed.ifPresent(_ -> exchange.with("Content-Encoding", "gzip"));
    exchange.with("Content-Type", file.type()).respond(200, body);
  }

  /// Opens a WebSocket, or responds with the reason why that is not possible. Browsers do not let
  /// scripts read the response to a failed handshake, so the web client repeats the request as a
  /// POST to learn the reason.
  private void upgrade(Exchange exchange) {
    String origin = exchange.header("Origin").orElse("");
    boolean isUpgradeStripped = !origin.isEmpty() && !exchange.has("Upgrade", "websocket");
    if (!origin.isEmpty() && !origins.allows(origin, exchange.host())) {
      rejectAndLog(
          exchange,
          403,
          "pages from %s may not connect to %s; set web.url to the address of the page or, if there is a reverse proxy, make the proxy forward the Host header"
              .formatted(WebOrigins.printable(origin), exchange.host()));
    } else if (isUpgradeStripped) {
      rejectAndLog(
          exchange.offeringUpgrade("websocket"),
          426,
          "a proxy has removed the Upgrade header from the WebSocket request; configure the proxy to forward the Upgrade and Connection headers for /ws");
    } else if (!isHandshake(exchange)) {
      exchange
          .offeringUpgrade("websocket")
          .with("Sec-WebSocket-Version", "13")
          .reject(426, "this endpoint requires WebSocket version 13");
    } else if (!WEBSOCKET_KEY.matcher(exchange.header("Sec-WebSocket-Key").orElse("")).matches()) {
      exchange.reject(400, "Sec-WebSocket-Key is not 16 bytes in base64");
    } else if (origin.isEmpty()) {
      exchange.reject(403, "the Origin header is missing");
    } else if (!exchange.rejectUnlessRead()) {
      exchange.upgrade(new WebSocketChannel(exchange.connection(), chat, idleMax));
    }
  }

  private static boolean isHandshake(Exchange exchange) {
    return exchange.method().equals("GET")
        && exchange.has("Upgrade", "websocket")
        && exchange.has("Connection", "upgrade")
        && exchange.has("Sec-WebSocket-Version", "13");
  }

  private void rejectAndLog(Exchange exchange, int status, String why) {
    rejectionLog
        .next(System.nanoTime())
        .ifPresent(more -> log.warn("rejected a web client's connection: {}{}", why, more));
    exchange.reject(status, why);
  }

  @Override
  public void close() {
    files.close();
  }
}

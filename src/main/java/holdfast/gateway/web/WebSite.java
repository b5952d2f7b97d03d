package holdfast.gateway.web;

import holdfast.api.service.ChatService;
import holdfast.gateway.web.WebFiles.WebFile;
import holdfast.node.status.ServerHealth;
import holdfast.service.token.FileLinks;
import holdfast.util.LogThrottle;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What the web port of one server serves: the page's files, the server's health, and the chat.
/// Thread-safe.
public final class WebSite implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WebSite.class);

  /// At most one line about refused pages in this time.
  private static final Duration REFUSAL_LOG_PAUSE = Duration.ofMinutes(1);

  private static final Map<String, String> SHORT_PATHS =
      Map.of("/", "/index.html", "/cluster", "/cluster.html");

  private final ChatService chat;
  private final Optional<FileDownloads> downloads;
  private final int frameBytesMax;
  private final HostCheck hosts;
  private final WebOrigins origins;
  private final Supplier<ServerHealth> ready;
  private final WebFiles files;
  private final LogThrottle refusalLog = new LogThrottle(REFUSAL_LOG_PAUSE);

  /// @param frameBytesMax the longest frame of a client
  /// @param ready whether the server can serve clients
  /// @throws IOException if the program's own file cannot be opened
  public WebSite(
      ChatService chat,
      Optional<FileDownloads> downloads,
      int frameBytesMax,
      HostCheck hosts,
      WebOrigins origins,
      Supplier<ServerHealth> ready)
      throws IOException {
    this.chat = chat;
    this.downloads = downloads;
    this.frameBytesMax = frameBytesMax;
    this.hosts = hosts;
    this.origins = origins;
    this.ready = ready;
    this.files = new WebFiles();
  }

  ChatService chat() {
    return chat;
  }

  /// What answers `request`, if it asks for the file of a message.
  Optional<FileDownloads> downloadsFor(HttpRequest request) {
    return downloads.filter(_ -> request.path().startsWith(FileLinks.PREFIX));
  }

  int frameBytesMax() {
    return frameBytesMax;
  }

  HostCheck hosts() {
    return hosts;
  }

  WebOrigins origins() {
    return origins;
  }

  void logRefusal(String why) {
    refusalLog
        .next(System.nanoTime())
        .ifPresent(more -> log.warn("a page was refused: {}{}", why, more));
  }

  /// The answer to a GET or HEAD. Complete at once, but for the first request of a file.
  CompletableFuture<HttpResponse> get(HttpRequest request) {
    if (request.path().equals("/readyz")) {
      return CompletableFuture.completedFuture(health(request));
    }
    if (request.path().equals("/trusted")) {
      return CompletableFuture.completedFuture(
          HttpResponse.text(
              200,
              "This browser trusts the server now. Close this tab, and go on where you were."));
    }
    return files
        .all()
        .thenApply(all -> file(request, all))
        .exceptionally(
            failure -> HttpResponse.text(503, "the page cannot be read: " + failure.getMessage()));
  }

  private HttpResponse health(HttpRequest request) {
    ServerHealth health = ready.get();
    HttpResponse response =
        HttpResponse.text(
                health.serves() ? 200 : 503, health.serves() ? "ready" : health.sentence())
            .with("Vary", "Origin");
    return request
        .header("origin")
        .filter(origin -> origins.allows(origin, request.host()))
        .map(origin -> response.with("Access-Control-Allow-Origin", origin))
        .orElse(response);
  }

  private HttpResponse file(HttpRequest request, Map<String, WebFile> all) {
    WebFile file = all.get(SHORT_PATHS.getOrDefault(request.path(), request.path()));
    if (file == null) {
      return HttpResponse.text(404, "there is no such page");
    }
    boolean isCompressed = file.compressed().isPresent() && request.has("accept-encoding", "gzip");
    String tag = "\"" + file.tag() + (isCompressed ? "-gzip\"" : "\"");
    HttpResponse response =
        request.has("if-none-match", tag) || request.has("if-none-match", "W/" + tag)
            ? HttpResponse.empty(304)
            : new HttpResponse(
                200,
                Map.of("Content-Type", file.type()),
                isCompressed ? file.compressed().get() : file.content());
    if (isCompressed && response.status() == 200) {
      response = response.with("Content-Encoding", "gzip");
    }
    return response
        .with("ETag", tag)
        .with("Cache-Control", "no-cache")
        .with("Vary", "Accept-Encoding")
        .with("Content-Security-Policy", origins.policy(request.host()));
  }

  @Override
  public void close() {
    files.close();
  }
}

package holdfast.demo;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import holdfast.util.WebLibraries;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the web demo's page and handles its actions, on loopback only. A random key in the URL
/// authorises the actions.
final class DemoSite implements AutoCloseable {
  /// The operations that the page can request.
  interface Actions {
    /// Returns the state of the cluster as JSON.
    ///
    /// @param sinceMs only writes acknowledged after this time are included
    String state(long sinceMs);

    /// Performs an action on a server. Returns false if there is no such server or action.
    boolean act(String server, String action) throws IOException, InterruptedException;
  }

  private static final Logger log = LoggerFactory.getLogger(DemoSite.class);

  /// The resource directories of the page's files, in lookup order.
  private static final List<String> DIRECTORIES = List.of("holdfast/demo/", "holdfast/web/");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml");

  private static final Pattern FILE = Pattern.compile("/((?:[a-z-]+/)*[a-z-]+\\.([a-z]+))");
  private static final Pattern ACTION = Pattern.compile("/servers/(\\d{1,4})/([a-z]+)");
  private static final Pattern SINCE = Pattern.compile("since=(\\d{1,15})");

  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  private static final int KEY_BYTES = 16;

  private final Actions actions;
  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final String key;

  private DemoSite(Actions actions) throws IOException {
    this.actions = actions;
    byte[] random = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(random);
    key = HexFormat.of().formatHex(random);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
  }

  /// Starts serving on a free port.
  static DemoSite open(Actions actions) throws IOException {
    DemoSite site = new DemoSite(actions);
    site.server.start();
    return site;
  }

  private String host() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  /// Returns the page's URL. The key is in the fragment, which browsers do not send to servers.
  URI address() {
    return URI.create("http://" + host() + "/#" + key);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      // Reject other host names to prevent DNS rebinding.
      if (!host().equals(exchange.getRequestHeaders().getFirst("Host"))) {
        reply(exchange, HttpURLConnection.HTTP_FORBIDDEN, "txt", "use http://" + host());
        return;
      }
      String path = exchange.getRequestURI().getPath();
      Matcher action = ACTION.matcher(path);
      if (path.equals("/state") || action.matches()) {
        handleApi(exchange, action);
      } else {
        file(exchange, path.equals("/") ? "/demo.html" : path);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Handles a state or action request from the page's script.
  private void handleApi(HttpExchange exchange, Matcher action)
      throws IOException, InterruptedException {
    if (!isKey(Optional.ofNullable(exchange.getRequestHeaders().getFirst("X-Key")))) {
      reply(
          exchange,
          HttpURLConnection.HTTP_FORBIDDEN,
          "txt",
          "open the address that the demo printed");
    } else if (!action.matches()) {
      Matcher since =
          SINCE.matcher(Optional.ofNullable(exchange.getRequestURI().getQuery()).orElse(""));
      long sinceMs = since.matches() ? Long.parseLong(since.group(1)) : 0;
      reply(exchange, HttpURLConnection.HTTP_OK, "json", actions.state(sinceMs));
    } else if (!exchange.getRequestMethod().equals("POST")) {
      reply(exchange, HttpURLConnection.HTTP_BAD_METHOD, "txt", "use POST");
    } else {
      act(exchange, action.group(1), action.group(2));
    }
  }

  private void act(HttpExchange exchange, String server, String action)
      throws IOException, InterruptedException {
    try {
      boolean isDone = actions.act(server, action);
      reply(
          exchange,
          isDone ? HttpURLConnection.HTTP_OK : HttpURLConnection.HTTP_NOT_FOUND,
          "txt",
          isDone ? "done" : "no such server or action");
    } catch (IOException e) {
      log.warn("cannot {} server {}", action, server, e);
      reply(exchange, HttpURLConnection.HTTP_INTERNAL_ERROR, "txt", e.getMessage());
    }
  }

  private boolean isKey(Optional<String> given) {
    return given.isPresent()
        && MessageDigest.isEqual(
            key.getBytes(StandardCharsets.UTF_8), given.get().getBytes(StandardCharsets.UTF_8));
  }

  private static void file(HttpExchange exchange, String path) throws IOException {
    Matcher file = FILE.matcher(path);
    Optional<byte[]> content = file.matches() ? read(file.group(1)) : Optional.empty();
    if (content.isPresent()) {
      reply(exchange, HttpURLConnection.HTTP_OK, file.group(2), content.get());
    } else {
      reply(exchange, HttpURLConnection.HTTP_NOT_FOUND, "txt", "not found");
    }
  }

  private static Optional<byte[]> read(String name) throws IOException {
    if (WebLibraries.paths().contains("/" + name)) {
      return Optional.of(WebLibraries.read("/" + name));
    }
    for (String directory : DIRECTORIES) {
      try (InputStream content =
          DemoSite.class.getClassLoader().getResourceAsStream(directory + name)) {
        if (content != null) {
          return Optional.of(content.readAllBytes());
        }
      }
    }
    return Optional.empty();
  }

  private static void reply(HttpExchange exchange, int status, String extension, String text)
      throws IOException {
    reply(exchange, status, extension, text.getBytes(StandardCharsets.UTF_8));
  }

  private static void reply(HttpExchange exchange, int status, String extension, byte[] body)
      throws IOException {
    String type = extension.equals("json") ? "application/json" : "text/plain; charset=utf-8";
    exchange.getResponseHeaders().set("Content-Type", TYPES.getOrDefault(extension, type));
    exchange.getResponseHeaders().set("Content-Security-Policy", POLICY);
    exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
    exchange.getResponseHeaders().set("Referrer-Policy", "no-referrer");
    exchange.getResponseHeaders().set("Cache-Control", "no-store");
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
    threads.close();
  }
}

package holdfast.server;

import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HttpServer;
import holdfast.gateway.web.FileDownloads;
import holdfast.gateway.web.WebOrigins;
import holdfast.gateway.web.WebSite;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.ServerHealth;
import holdfast.replication.log.Member;
import holdfast.service.Services;
import holdfast.transport.Listener;
import holdfast.wire.ErrorSentences;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The port for browsers. It is closed while this server sends its clients away: browsers try the
/// next address of a name only if the first one refuses. A server that cannot have it serves its
/// clients without.
///
/// Servers of one machine can have a second port together, beside one for each: an address that
/// works as long as one of them runs, and for which browsers accept one certificate. Thread-safe.
final class WebPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WebPort.class);

  /// Time for a request's head to arrive, and for a response to leave.
  private static final Duration HTTP_IDLE_MAX = Duration.ofSeconds(60);

  /// Jetty starts at the first connection, or after this time: not while the first election needs
  /// the processors, but before a failover brings browsers here.
  private static final Duration START_DELAY = Duration.ofSeconds(15);

  private final Member own;
  private final WebSite site;
  private final HttpServer server;
  private final HttpAddress address;
  private final int port;
  private final OptionalInt sharedPort;
  private final Optional<String> url;

  // Guarded by `this`. The own port first; empty: closed.
  private List<Listener> listeners;
  private boolean isClosed;

  private WebPort(
      ServerConfig config,
      Member own,
      ClusterViews views,
      ClientPorts ports,
      Services services,
      HttpAddress address)
      throws IOException {
    this.own = own;
    this.address = address;
    this.site =
        new WebSite(
            services.chat(),
            Optional.of(new FileDownloads(services.fileLinks(), services.files())),
            config.idleTimeout(),
            new WebOrigins(() -> addresses(views), config.web().url().stream().toList(), this::url),
            () -> {
              ClusterView view = views.shown();
              return ServerHealth.of(own, Optional.of(view.status(List.of())), false);
            },
            ports::showsOwnCertificate);
    this.server =
        new HttpServer(
            new HttpServer.Settings(
                "web",
                HttpServer.Threads.VIRTUAL,
                ports.limit(),
                () -> ErrorSentences.of(ports.reject()),
                0,
                HTTP_IDLE_MAX,
                ports.browserTls(),
                new ServerHosts(config, views).check()),
            site);
    this.sharedPort = address.sharedPort(config.hasNeighbours(own));
    this.listeners = listen(address.portFor(own.clientPort(), sharedPort.isPresent()));
    this.port = listeners.getFirst().port();
    this.url =
        config.page(own).or(() -> Optional.of(localUrl()).filter(_ -> !config.web().isHidden(own)));
  }

  private List<Listener> listen(int first) throws IOException {
    boolean isOwnShared = sharedPort.equals(OptionalInt.of(first));
    Listener listener = server.listen(address.host(), first, isOwnShared);
    if (sharedPort.isEmpty() || isOwnShared) {
      return List.of(listener);
    }
    try {
      return List.of(listener, server.listen(address.host(), sharedPort.getAsInt(), true));
    } catch (IOException e) {
      listener.close();
      throw e;
    }
  }

  /// Those of all servers, and the one that this machine's servers share.
  private List<String> addresses(ClusterViews views) {
    return Stream.concat(
            views.current().web().values().stream(), sharedPort.stream().mapToObj(this::localUrl))
        .toList();
  }

  /// @param onFault told why there is no page
  static Optional<WebPort> open(
      ServerConfig config,
      Member own,
      ClusterViews views,
      ClientPorts ports,
      Services services,
      Consumer<String> onFault) {
    if (config.web().address().isEmpty()) {
      return Optional.empty();
    }
    HttpAddress address = config.web().address().get();
    boolean isShared = address.sharedPort(config.hasNeighbours(own)).isPresent();
    int port = address.portFor(own.clientPort(), isShared);
    if ((isShared || address.port().isEmpty()) && HttpEndpoints.isPortOfMember(config, port)) {
      onFault.accept("no web page: port " + port + " belongs to a server; set web.address");
      return Optional.empty();
    }
    try {
      WebPort opened = new WebPort(config, own, views, ports, services, address);
      log.info("web page at {}", opened.localUrl());
      CompletableFuture.delayedExecutor(START_DELAY.toSeconds(), TimeUnit.SECONDS)
          .execute(opened.server::start);
      return Optional.of(opened);
    } catch (IOException e) {
      onFault.accept(
          "no web page: %s; set web.address to another HOST:PORT, or to off"
              .formatted(e.getMessage()));
      return Optional.empty();
    }
  }

  /// Where browsers reach this server. Empty if only those on its machine do, and other machines
  /// have servers, too: the address would mean another server there.
  Optional<String> url() {
    return url;
  }

  private String localUrl() {
    return localUrl(port);
  }

  private String localUrl(int port) {
    return address.url(own.host(), port);
  }

  /// Opens or closes the port, if it is not so already. Connections continue.
  synchronized void setOpen(boolean isOpen) {
    if (isClosed || isOpen != listeners.isEmpty()) {
      return;
    }
    if (isOpen) {
      try {
        listeners = listen(port);
        log.info("web page at {} again", localUrl());
      } catch (IOException e) {
        // Tried again soon.
        log.debug("no web page yet: {}", e.getMessage());
      }
    } else {
      listeners.forEach(Listener::close);
      listeners = List.of();
      log.info("the web page is closed while clients are sent to other servers");
    }
  }

  /// Closes the port for good. Connections continue.
  synchronized void stopListening() {
    isClosed = true;
    listeners.forEach(Listener::close);
    listeners = List.of();
  }

  /// Closes the port and all connections.
  @Override
  public void close() {
    stopListening();
    server.close();
    site.close();
  }
}

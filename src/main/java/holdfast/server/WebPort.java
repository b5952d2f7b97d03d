package holdfast.server;

import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HttpServer;
import holdfast.gateway.web.FileDownloads;
import holdfast.gateway.web.WebOrigins;
import holdfast.gateway.web.WebSite;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.node.status.ServerHealth;
import holdfast.replication.log.Member;
import holdfast.service.Services;
import holdfast.transport.Listener;
import holdfast.util.LogThrottle;
import holdfast.wire.ErrorMessages;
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
/// next address of a name only if the first one refuses. If it cannot be opened, or fails, the
/// server reports a `fault`, serves its other clients, and tries again every second.
///
/// Servers of one machine can have a second port together, beside one for each: an address that
/// works as long as one of them runs, and for which browsers accept one certificate. Thread-safe.
final class WebPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WebPort.class);

  /// Time without input or output after which an HTTP connection is closed.
  private static final Duration HTTP_IDLE_MAX = Duration.ofSeconds(60);

  /// Jetty starts at the first connection, or after this time: not while the first election needs
  /// the processors, but before a failover brings browsers here.
  private static final Duration START_DELAY = Duration.ofSeconds(15);

  /// Interval between two checks of the port, and two attempts to open it.
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /// Minimum time between two log lines about faults.
  private static final Duration FAULT_LOG_INTERVAL = Duration.ofMinutes(1);

  private final ServerConfig config;
  private final Member own;
  private final WebSite site;
  private final HttpServer server;
  private final HttpAddress address;
  private final OptionalInt sharedPort;
  private final LogThrottle faultLog = new LogThrottle(FAULT_LOG_INTERVAL);
  private final Workers.Worker worker;
  private volatile boolean isAvoided;

  // Written under this object's lock, which is held while a port is opened or closed.

  /// The own port first; empty: closed.
  private volatile List<Listener> listeners = List.of();

  /// Why the port is closed although it should be open.
  private volatile Optional<String> closedBecause = Optional.empty();

  private volatile Optional<String> url = Optional.empty();

  /// The own port. If the configuration says 0, the one that was opened first.
  private int port;

  private boolean isClosed;

  private WebPort(
      ServerConfig config,
      Member own,
      ClusterViews views,
      ClientPorts ports,
      Services services,
      HttpAddress address)
      throws IOException {
    this.config = config;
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
                () -> ErrorMessages.of(ports.reject()),
                0,
                HTTP_IDLE_MAX,
                ports.browserTls(),
                new ServerHosts(config, views).check()),
            site);
    this.sharedPort = address.sharedPort(config.hasNeighbours(own));
    this.port = address.portFor(own.clientPort(), sharedPort.isPresent());
    update();
    this.worker =
        WorkerThread.start(
            "web-port",
            new Workers.Work() {
              @Override
              public long step() {
                update();
                return CHECK_INTERVAL.toNanos();
              }

              @Override
              public void close() {}
            });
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

  /// @param onFault told why there will be no page until the server is restarted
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
      CompletableFuture.delayedExecutor(START_DELAY.toSeconds(), TimeUnit.SECONDS)
          .execute(opened.server::start);
      return Optional.of(opened);
    } catch (IOException e) {
      onFault.accept("no web page: " + e.getMessage());
      return Optional.empty();
    }
  }

  /// Where browsers reach this server. Empty if only those on its machine do, and other machines
  /// have servers, too: the address would mean another server there.
  Optional<String> url() {
    return url;
  }

  private String localUrl(int port) {
    return address.url(own.host(), port);
  }

  /// Returns why browsers cannot use this port although they should. Never blocks.
  Optional<Condition> fault() {
    return closedBecause
        .or(this::failure)
        .map(why -> new Condition.PortClosed(own.id(), "no web page: " + why));
  }

  private Optional<String> failure() {
    return listeners.stream()
        .flatMap(listener -> listener.failure().stream())
        .findFirst()
        .or(server::failure);
  }

  /// Has the port closed while clients are sent to other servers. Never blocks.
  void setAvoided(boolean avoided) {
    if (isAvoided != avoided) {
      isAvoided = avoided;
      worker.wake();
    }
  }

  /// Closes the port if it has failed or is avoided, and opens it if it should be open.
  private synchronized void update() {
    if (isClosed) {
      return;
    }
    failure()
        .ifPresent(why -> {
          onFault(why);
          closeListeners();
        });
    if (!isAvoided && listeners.isEmpty()) {
      openListeners();
    } else if (isAvoided && !listeners.isEmpty()) {
      closeListeners();
      log.info("the web page is closed while clients are sent to other servers");
    }
  }

  private void openListeners() {
    try {
      server.recover();
      listeners = listen(port);
    } catch (IOException e) {
      onFault(e.getMessage() + "; if this lasts, set web.address to another HOST:PORT, or to off");
      return;
    }
    port = listeners.getFirst().port();
    String local = localUrl(port);
    url = config.page(own).or(() -> Optional.of(local).filter(_ -> !config.web().isHidden(own)));
    closedBecause = Optional.empty();
    log.info("web page at {}", local);
  }

  private void onFault(String why) {
    closedBecause = Optional.of(why);
    faultLog.next(System.nanoTime()).ifPresent(more -> log.warn("no web page: {}{}", why, more));
  }

  /// Connections continue.
  private void closeListeners() {
    listeners.forEach(Listener::close);
    listeners = List.of();
  }

  /// Closes the port for good. Connections continue.
  synchronized void stopListening() {
    isClosed = true;
    worker.end();
    closeListeners();
  }

  /// Closes the port and all connections.
  @Override
  public void close() {
    stopListening();
    server.close();
    site.close();
  }
}

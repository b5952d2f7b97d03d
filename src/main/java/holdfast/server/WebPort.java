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

/// The port for browsers. Thread-safe.
///
/// The port is closed while this server sends its clients to other servers, because a browser tries
/// the next address of a host name only if its connection is refused. If the port cannot be opened
/// or fails, the server reports a `fault`, keeps serving its other clients, and retries every
/// second.
///
/// Servers on the same machine can share a second port, in addition to their individual ports. The
/// shared port works as long as any of those servers is running, and browsers have to accept only
/// one certificate for it.
final class WebPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WebPort.class);

  /// Time without input or output after which an HTTP connection is closed.
  private static final Duration HTTP_IDLE_MAX = Duration.ofSeconds(60);

  /// How long after startup Jetty is started, unless an incoming connection has started it earlier.
  /// The delay keeps Jetty from competing with the first election for CPU. Jetty is started even if
  /// no browser connects, so that it is ready when a failover sends browsers to this server.
  private static final Duration START_DELAY = Duration.ofSeconds(15);

  /// Interval between checks of the port, and between attempts to open it.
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

  // The fields below are written under this object's lock, which is held while a port is opened or
  // closed.

  /// The open listeners: first for this server's own port, then for the shared port if there is
  /// one. Empty while the web port is closed.
  private volatile List<Listener> listeners = List.of();

  /// Why the port is closed although it should be open.
  private volatile Optional<String> closedBecause = Optional.empty();

  private volatile Optional<String> url = Optional.empty();

  /// This server's own port. If the configured port is 0, this is the port that the operating
  /// system assigned at the first opening, and it is reused when the port is reopened.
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
              ClusterView view = views.forClients();
              return ServerHealth.of(own, Optional.of(view.status(List.of())), false);
            },
            ports::usesClusterCertificate);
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

  /// Returns the web client URLs of all servers, and the URL that this machine's servers share.
  private List<String> addresses(ClusterViews views) {
    return Stream.concat(
            views.current().web().values().stream(), sharedPort.stream().mapToObj(this::localUrl))
        .toList();
  }

  /// @param onFault receives the reason if the web client is unavailable until the next restart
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
      onFault.accept(
          "no web page: port "
              + port
              + " is already a server's client or peer port; set web.address to use another port");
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

  /// Returns the URL of this server's web client. Returns empty if the web port listens only on
  /// loopback while the cluster spans several machines, because a loopback URL opened on another
  /// machine would not lead to this server.
  Optional<String> url() {
    return url;
  }

  private String localUrl(int port) {
    return address.url(own.host(), port);
  }

  /// Returns why browsers cannot use this port, or empty if it works or is closed on purpose. Never
  /// blocks.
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

  /// Asks the worker to close the port while clients are sent to other servers. Never blocks.
  void setAvoided(boolean avoided) {
    if (isAvoided != avoided) {
      isAvoided = avoided;
      worker.wake();
    }
  }

  /// Opens or closes the port as needed. The port is closed while clients are being sent to other
  /// servers, and open at all other times. A port that has failed is closed and then reopened.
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
      log.info("the web port is closed while clients are sent to other servers");
    }
  }

  private void openListeners() {
    try {
      server.recover();
      listeners = listen(port);
    } catch (IOException e) {
      onFault(
          e.getMessage() + "; if this persists, set web.address to another HOST:PORT, or to off");
      return;
    }
    port = listeners.getFirst().port();
    String local = localUrl(port);
    url = config.webUrl(own).or(() -> Optional.of(local).filter(_ -> !config.web().isHidden(own)));
    closedBecause = Optional.empty();
    log.info("web page at {}", local);
  }

  private void onFault(String why) {
    closedBecause = Optional.of(why);
    faultLog.next(System.nanoTime()).ifPresent(more -> log.warn("no web page: {}{}", why, more));
  }

  /// Closes the listeners. Existing connections stay open.
  private void closeListeners() {
    listeners.forEach(Listener::close);
    listeners = List.of();
  }

  /// Closes the port permanently. Existing connections stay open.
  synchronized void stopListening() {
    isClosed = true;
    worker.stop();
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

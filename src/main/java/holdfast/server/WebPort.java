package holdfast.server;

import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.gateway.web.FileDownloads;
import holdfast.gateway.web.WebConnection;
import holdfast.gateway.web.WebInput;
import holdfast.gateway.web.WebOrigins;
import holdfast.gateway.web.WebSite;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.ServerHealth;
import holdfast.replication.log.Member;
import holdfast.service.Services;
import holdfast.transport.Listener;
import holdfast.transport.tls.TlsPort;
import holdfast.wire.ClientCodec;
import holdfast.wire.ErrorSentences;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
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

  private final Member own;
  private final ClientPorts ports;
  private final ClientPorts.Protocol protocol;
  private final WebSite site;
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
    this.ports = ports;
    this.address = address;
    this.site =
        new WebSite(
            services.chat(),
            Optional.of(new FileDownloads(services.fileLinks(), services.files())),
            ClientCodec.LINE_BYTES_MAX,
            new ServerHosts(config, views).check(),
            new WebOrigins(() -> addresses(views), config.web().url().stream().toList(), this::url),
            () -> {
              ClusterView view = views.shown();
              return ServerHealth.of(own, Optional.of(view.status(List.of())), false);
            });
    this.protocol =
        new ClientPorts.Protocol(
            () -> {
              WebInput input = new WebInput();
              return new ClientPorts.Begin(
                  input,
                  channel -> new WebConnection(channel, input, site),
                  TlsPort::acceptBrowser);
            },
            refused -> WebConnection.refusal(ErrorSentences.of(refused)));
    this.sharedPort = address.sharedPort(config.hasNeighbours(own));
    this.listeners = listen(address.portFor(own.clientPort(), sharedPort.isPresent()));
    this.port = listeners.getFirst().port();
    this.url =
        config.page(own).or(() -> Optional.of(localUrl()).filter(_ -> !config.web().isHidden(own)));
  }

  private List<Listener> listen(int first) throws IOException {
    boolean isOwnShared = sharedPort.equals(OptionalInt.of(first));
    Listener listener = ports.open(address.host(), first, isOwnShared, protocol);
    if (sharedPort.isEmpty() || isOwnShared) {
      return List.of(listener);
    }
    try {
      return List.of(listener, ports.open(address.host(), sharedPort.getAsInt(), true, protocol));
    } catch (IOException e) {
      ports.close(listener);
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
      listeners.forEach(ports::close);
      listeners = List.of();
      log.info("the web page is closed while clients are sent to other servers");
    }
  }

  @Override
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      listeners.forEach(ports::close);
      site.close();
    }
  }
}

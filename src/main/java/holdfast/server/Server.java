package holdfast.server;

import holdfast.api.OkPayload;
import holdfast.api.service.ChatService;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.ChatLimits;
import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.LocalSecret;
import holdfast.config.LocalServer;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.host.NodeSettings;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.members.ChangeResult;
import holdfast.node.repair.Scrubber;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.node.status.Exposure;
import holdfast.node.status.ServerStatsProbe;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.server.acme.AcmeOrders;
import holdfast.server.acme.AcmeState;
import holdfast.server.keys.ServerEncryption;
import holdfast.server.keys.ServerKeys;
import holdfast.service.Services;
import holdfast.service.backup.ScheduledBackups;
import holdfast.service.login.PasswordHasher;
import holdfast.service.login.TrialGuard;
import holdfast.service.push.PushSender;
import holdfast.session.Clients;
import holdfast.storage.DatabaseFile;
import holdfast.storage.SqliteStore;
import holdfast.storage.restore.DirectorySummary;
import holdfast.storage.restore.NewDirectories;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.util.FileOwner;
import holdfast.util.LocalHost;
import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running server. Creates its components, connects them, and starts and stops them in order.
/// docs/DESIGN.md lists the threads.
public final class Server implements AutoCloseable {
  /// The exit status that asks the caller to start the server again; see `awaitExit`.
  public static final int RESTART = -1;

  /// The exit status that tells the caller to keep the server down; see `awaitExit`.
  public static final int REMOVED = -2;

  /// The `Implementation-Version` from the jar's manifest.
  private static final String VERSION =
      Optional.ofNullable(Server.class.getPackage().getImplementationVersion()).orElse("dev");

  /// How long to wait for each of the store's reader threads to stop when the process is about to
  /// exit.
  private static final Duration READER_STOP_TIMEOUT = Duration.ofSeconds(2);

  /// How long to wait for the store's reader threads to stop before this process reopens the data
  /// directory. The wait is effectively unlimited, because closing a file releases all POSIX locks
  /// that the process holds on it. A reader that closed its file too late would therefore release
  /// the locks of the reopened database. In practice, readers stop soon after an interrupt.
  private static final Duration READER_STOP_TIMEOUT_ON_RESTART = Duration.ofDays(1);

  private static final Logger log = LoggerFactory.getLogger(Server.class);

  private final ServerConfig config;
  private final Member own;
  private final SqliteStore store;
  private final Clients clients;
  private final Gateways gateways;
  private final LinkedPeers peers;
  private final ScheduledBackups backups;
  private final ServerStatsProbe stats;
  private final ProcessHost host;
  private final Node node;
  private final ServerEncryption encryption;
  private final Optional<AcmeOrders> acmeOrders;
  private final Services services;
  private final Watchdog watchdog;
  private final InUseMarker inUse;
  private final AtomicBoolean closed = new AtomicBoolean();
  private Optional<Workers.Worker> acme = Optional.empty();
  private Optional<Workers.Worker> trial = Optional.empty();
  private Optional<Workers.Worker> marker = Optional.empty();

  /// The dependencies that can be replaced in tests.
  ///
  /// @param limits the chat limits, which must be the same on all servers
  /// @param hashKib the memory cost of hashing a password, which also determines how long hashing
  ///   takes
  /// @param heapBytes the heap size from which the memory budget of the connections is derived
  public record Dependencies(
      InstantSource wallClock,
      ChatLimits limits,
      int hashKib,
      PushSender.Settings push,
      Scrubber.Settings scrub,
      Preallocation preallocation,
      long heapBytes) {
    public static final Dependencies DEFAULT =
        new Dependencies(
            InstantSource.system(),
            ChatLimits.defaults(),
            PasswordHasher.MEMORY_KIB,
            PushSender.Settings.DEFAULT,
            Scrubber.Settings.DEFAULT,
            Preallocation.DEFAULT,
            Runtime.getRuntime().maxMemory());
  }

  /// @param configured the members to use until the log contains a membership
  /// @param oldData describes quarantined data or an unfinished restore next to this server's
  ///   directory, if there is any (see `DirectoryContent`)
  private Server(
      ServerConfig config,
      Member own,
      Membership configured,
      SqliteStore store,
      ClusterSecret secret,
      Optional<String> oldData,
      Dependencies dependencies) {
    ServerId self = own.id();
    Path directory = config.directory(self);
    InstantSource clock = dependencies.wallClock();
    ChatLimits limits = dependencies.limits();
    this.config = config;
    this.own = own;
    this.store = store;
    // A database that is being rebuilt shows the past, such as a backup of an earlier release.
    int commandVersion = store.replayTarget() > 0 ? 0 : store.chat().commandVersion();
    Exposure exposure =
        ServerExposure.of(
            config,
            self,
            commandVersion,
            store.storedLog(configured).memberships(),
            store.reads()::firstAccountTime,
            store.chat().time());
    inUse =
        new InUseMarker(
            config,
            store.reads()::accounts,
            () -> exposure.wasOnNetwork() || views().mayLog(Command.VERSION_1_6));
    clients =
        new Clients(
            store,
            () -> views().time(),
            () -> views().current().diskFreeMin(),
            config.tokenLifetime(),
            config.quotaTime(),
            config.quotaBytes());
    gateways = new Gateways(config, own, clients, dependencies.heapBytes());
    peers = new LinkedPeers(config, own);
    backups = new ScheduledBackups(self, config.backups(), config.clusterName(), clock);
    stats =
        new ServerStatsProbe(
            directory, backups::last, backups::reported, gateways::web, gateways::ircPort);
    host =
        new ProcessHost(
            config, self, exposure, clock, clients.connections(), stats, this::warnings);

    NodeSettings settings =
        NodeSettings.of(config, self, configured, limits, VERSION, oldData, secret.isComment());
    node = new Node(settings, dependencies.scrub(), store, peers, clients, host);

    ServerKeys keys =
        new ServerKeys(secret, config.clusterName(), host.ownSalt(), views()::keySalt);
    encryption =
        ServerEncryption.start(
            config, own, keys, new ServerHosts(config, views())::forBrowsers, clock);
    acmeOrders =
        encryption
            .certificates()
            .filter(_ -> AcmeState.isNeeded(config))
            .map(certificates -> new AcmeOrders(config, keys, certificates, node));
    Services.Settings serviceSettings =
        new Services.Settings(config, clock, limits, dependencies.hashKib(), dependencies.push());
    services =
        new Services(
            serviceSettings,
            keys,
            store,
            node,
            clients,
            peers,
            acmeOrders.map(orders -> orders),
            this::status);
    peers.connect(
        keys.linkSettings(self, encryption.certificates()),
        new LocalIdentity(own, store, oldData, views()),
        node,
        services.files());
    watchdog = new Watchdog(views(), clients, gateways, config.requestTimeout());
  }

  /// Returns the amount of each resource that this server holds for its clients, by name. All
  /// amounts return to 0 after the clients have gone.
  public Map<String, Long> clientResources() throws RequestRejectedException, InterruptedException {
    ConnectionLimit limit = gateways.limit();
    Map<String, Long> held = new TreeMap<>();
    held.put("bytes", limit.budget().used());
    held.put("sockets", (long) limit.openConnections());
    held.put("reservations", (long) limit.budget().connections());
    held.put("connections", (long) clients.connections().size());
    held.put("quotas", (long) clients.quotas().size());
    held.put("write slots", (long) clients.quotas().writePool().borrowed());
    held.putAll(
        node.executor()
            .call((driver, sessions) ->
                Map.of(
                    "local clients", (long) sessions.size(),
                    "write sessions", (long) driver.pendingWrites().sessions(),
                    "pending writes", driver.pendingWrites().isEmpty() ? 0L : 1L)));
    return held;
  }

  ReadConsistency consistency() {
    return node.consistency();
  }

  private ClusterViews views() {
    return node.views();
  }

  /// Starts the server `self`, which is either a member or listed in the config file. Returns when
  /// the client and peer ports are listening.
  ///
  /// @throws StartException if a port or the directory is in use, or the database is rejected
  public static Server start(ServerConfig config, ServerId self) throws StartException {
    return start(config, self, Dependencies.DEFAULT);
  }

  /// Starts the server `self` with the given dependencies.
  public static Server start(ServerConfig config, ServerId self, Dependencies dependencies)
      throws StartException {
    CodecWarmUp.begin();
    requireLocal(config, self);
    LeftoverDirectories.checkNoDataIsIgnored(config, self);
    ClusterSecret secret = secret(config);
    rejectCommentSecret(config, self, secret);
    SqliteStore store =
        StoreOpener.open(
            config, self, secret, dependencies.wallClock(), dependencies.preallocation());
    Membership configured = new Membership(0, config.servers());
    try {
      return start(
          config,
          ServerAddresses.own(config, self, store.storedLog(configured)),
          configured,
          store,
          secret,
          dependencies);
    } catch (ConfigException e) {
      store.close();
      throw new StartException(StartException.CONFIG, e.getMessage());
    }
  }

  /// Asks a cluster to accept this server as a new member, unless it is one already, and starts it.
  ///
  /// @throws StartException if the server cannot start, or the cluster rejects it
  public static Server join(ServerConfig config, JoinClient joinClient) throws StartException {
    requireLocal(config, joinClient.own().id());
    ClusterSecret secret = secret(config);
    SqliteStore store =
        StoreOpener.open(
            config, joinClient.own().id(), secret, InstantSource.system(), Preallocation.DEFAULT);
    try {
      List<Member> members = joinClient.admitted(config, secret, store);
      return start(
          config,
          joinClient.own(),
          new Membership(0, members),
          store,
          secret,
          Dependencies.DEFAULT);
    } catch (StartException e) {
      store.close();
      throw e;
    }
  }

  /// Fails if `local.server` says that this machine runs a different server than `self`. Called
  /// before the data directory of `self` is created.
  private static void requireLocal(ServerConfig config, ServerId self) throws StartException {
    Optional<ServerId> declared = config.local().map(LocalServer::id);
    if (declared.isPresent() && !declared.get().equals(self)) {
      throw new StartException(
          StartException.CONFIG,
          "server %s does not run on this machine, which has local.server=%s"
              .formatted(self, declared.get()));
    }
  }

  /// Fails if a new cluster would get a comment as its secret. If other machines may have data,
  /// only `ClusterBootstrap` can tell that the cluster is new.
  private static void rejectCommentSecret(ServerConfig config, ServerId self, ClusterSecret secret)
      throws StartException {
    if (secret.isComment()
        && config.servers().stream().allMatch(config::isLocal)
        && Stream.concat(Stream.of(self), config.servers().stream().map(Member::id))
            .noneMatch(id -> DirectorySummary.hasData(config.directory(id)))) {
      throw new StartException(StartException.CONFIG, new Condition.SecretIsComment(self).text());
    }
  }

  /// Returns the cluster secret, without which the peer port cannot be opened.
  private static ClusterSecret secret(ServerConfig config) throws StartException {
    try {
      return LocalSecret.forServer(config);
    } catch (IOException e) {
      // A permission error is permanent, but another error such as a full disk may go away.
      throw new StartException(
          e instanceof AccessDeniedException ? StartException.REJECTED : StartException.FAILED,
          "cannot load the cluster secret: " + FileOwner.describe(e));
    }
  }

  private static Server start(
      ServerConfig config,
      Member own,
      Membership configured,
      SqliteStore store,
      ClusterSecret secret,
      Dependencies dependencies)
      throws StartException {
    Optional<String> oldData;
    try {
      oldData = NewDirectories.describeNearbyData(config.directory(own.id()));
      if (oldData.isEmpty() && store.lastIndex() == 0) {
        oldData = InUseMarker.describeLostData(config);
      }
    } catch (IOException e) {
      store.close();
      throw new StartException(
          StartException.FAILED, "the data directory cannot be used: " + FileOwner.describe(e));
    }
    Server server;
    try {
      server = new Server(config, own, configured, store, secret, oldData, dependencies);
    } catch (DiskFailedException e) {
      store.close();
      throw new StartException(
          DatabaseFile.markIfCorrupt(e) ? RESTART : StartException.FAILED, e.getMessage());
    }
    try {
      server.open();
      LeftoverDirectories.renameOthers(config, own.id());
      return server;
    } catch (IOException e) {
      server.close();
      String advice =
          LocalHost.matches(own.host()) || config.local().flatMap(LocalServer::host).isPresent()
              ? ""
              : ". " + config.natAdvice(own.id().toString());
      throw new StartException(StartException.IN_USE, e.getMessage() + advice);
    }
  }

  private void open() throws IOException {
    CodecWarmUp.await();
    encryption.logState(own);
    peers.start();
    node.start();
    watchdog.start();
    if (store.hasState()) {
      backups.start(
          node, store.snapshots(), services.files()::verifyAgain, config.directory(own.id()));
      services.start();
      marker = Optional.of(WorkerThread.start("marker", inUse));
      trial = Optional.of(WorkerThread.start("trial", new TrialGuard(node)));
    }
    gateways.openJson(services.chat(), encryption.certificates());
    log.info(
        "server {} of {} serves clients at {}:{} and peers at {}:{}",
        own.id(),
        config.clusterName(),
        own.host(),
        own.clientPort(),
        own.host(),
        own.peerPort());
    if (!config.listening(own).sameAddress(own)) {
      log.info("behind NAT: listening at {}", MemberReader.text(config.listening(own)));
    }
    if (store.hasState()) {
      gateways.openWeb(services, views());
      gateways.openIrc(services.chat(), VERSION);
      ServerAddresses.adopt(own, views().current().membership(), node::changeMembers);
      acme = acmeOrders.map(orders -> WorkerThread.start("acme", orders));
    }
    gateways.openMetrics(
        services,
        node,
        VERSION,
        this::status,
        watchdog::isBusy,
        stats::diskBytes,
        encryption.certificates());
  }

  /// Opens a port for an additional protocol on this server's address, and returns its number.
  ///
  /// @param port the port number, or 0 for any free port
  /// @param protocol creates the protocol for this server's chat service
  int open(int port, Function<ChatService, ClientPorts.Protocol> protocol) throws IOException {
    return gateways.open(port, protocol.apply(services.chat()));
  }

  /// Returns the warnings about this server, for STATUS.
  private List<Condition> warnings() {
    List<Condition> certificates =
        Stream.of(encryption.warning(), acmeOrders.flatMap(AcmeOrders::warning))
            .flatMap(Optional::stream)
            .<Condition>map(text -> new Condition.ExternalProblem(own.id(), text))
            .toList();
    return Stream.of(
            certificates,
            backups.warnings(views().current()),
            node.warnings(),
            inUse.warnings(own.id()),
            services.warnings(own.id()),
            gateways.warnings())
        .flatMap(List::stream)
        .toList();
  }

  private OkPayload.Status status() {
    OkPayload.Status status = views().forClients().status(warnings());
    return gateways.webFault().map(Condition::text).map(status::withFaultIfAbsent).orElse(status);
  }

  /// Returns true if this server knows a primary and has applied everything that the cluster has
  /// committed.
  public boolean isServing() {
    OkPayload.Status status = status();
    return status.primary().isPresent()
        && status
            .row(own.id())
            .map(row -> row.lagMs() == 0 && row.appliedIndex() > 0)
            .orElse(false);
  }

  /// Returns the number of scrub rounds that this server has completed as primary.
  public Scrubber.Counts scrubs() {
    return node.scrubs();
  }

  /// Returns the URL of this server's web client, if it serves one.
  public Optional<String> web() {
    return gateways.web();
  }

  /// Returns the URL of the metrics, if they are served.
  public Optional<URI> metrics() {
    return gateways.metrics();
  }

  /// Submits a membership change to the current primary. The future completes within about ten
  /// seconds, or never if this server stops.
  public CompletableFuture<ChangeResult> change(MemberChange change) {
    return node.changeMembers(change);
  }

  // ---- shutdown

  /// Shuts down gracefully: moves clients to other servers ([GracefulShutdown]), and then closes.
  public void stop() {
    log.info("server {} is stopping", own.id());
    new GracefulShutdown(node, clients, gateways).run(host.exitsWith(REMOVED));
    log.info("server {} has stopped", own.id());
    close();
  }

  /// Stops immediately, but closes the store properly if possible.
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    gateways.stopListening();
    watchdog.close();
    acme.ifPresent(Workers.Worker::stop);
    services.stop();
    node.stop();
    gateways.close();
    encryption.close();
    // These components' threads read the store, so they must exit before it is closed.
    Duration readerTimeout =
        host.exitsWith(RESTART) ? READER_STOP_TIMEOUT_ON_RESTART : READER_STOP_TIMEOUT;
    services.close(readerTimeout);
    node.close(readerTimeout);
    backups.close(readerTimeout);
    trial.ifPresent(worker -> worker.close(readerTimeout));
    marker.ifPresent(worker -> worker.close(readerTimeout));
    peers.close();
    store.close();
    host.onClosed();
  }

  /// Waits for the exit status, which is 0 after `stop`. If the status is `RESTART` or `REMOVED`,
  /// the server is still running, and the caller must close it. `RESTART` asks the caller to start
  /// it again, for example to install a snapshot. `REMOVED` means that it must stay down, because
  /// the cluster rejects it or was replaced, or no member has a database.
  public int awaitExit() throws InterruptedException {
    return host.awaitExit();
  }
}

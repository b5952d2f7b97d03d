package holdfast.server;

import holdfast.api.OkPayload;
import holdfast.api.RequestTypes;
import holdfast.api.ServerStats;
import holdfast.api.service.ChatService;
import holdfast.api.service.RequestRefused;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.EntryId;
import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.HttpAddress;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.gateway.json.JsonConnection;
import holdfast.gateway.json.JsonFormat;
import holdfast.gateway.metrics.HttpPort;
import holdfast.gateway.metrics.ServerMetrics;
import holdfast.gateway.web.FileDownloads;
import holdfast.gateway.web.HostCheck;
import holdfast.node.PeerLinkHandler;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaDriver;
import holdfast.node.ReplicaExecutor;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.members.ChangeResult;
import holdfast.node.repair.Scrubber;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.ServerStatsProbe;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.server.acme.AcmeOrders;
import holdfast.server.acme.AcmeState;
import holdfast.server.keys.ServerEncryption;
import holdfast.server.keys.ServerKeys;
import holdfast.service.RequestDispatcher;
import holdfast.service.admin.AdminHandler;
import holdfast.service.backup.ScheduledBackups;
import holdfast.service.files.FileService;
import holdfast.service.login.KnownAddresses;
import holdfast.service.login.LoginHandler;
import holdfast.service.login.PasswordHasher;
import holdfast.service.purge.MessagePurge;
import holdfast.service.push.PushSender;
import holdfast.service.push.WebPush;
import holdfast.service.request.RequestGate;
import holdfast.session.CatchUp;
import holdfast.session.ClientConnections;
import holdfast.session.EventPublisher;
import holdfast.session.FlushQueue;
import holdfast.session.NameCache;
import holdfast.session.Presence;
import holdfast.session.PresenceNotifier;
import holdfast.session.SessionRegistry;
import holdfast.session.limits.DiskBudget;
import holdfast.storage.DatabaseFile;
import holdfast.storage.FileDirectory;
import holdfast.storage.Reads;
import holdfast.storage.SqliteStore;
import holdfast.storage.snapshot.NewDirectories;
import holdfast.storage.snapshot.SnapshotInstall;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.transport.PeerLinks;
import holdfast.transport.tls.KeySalt;
import holdfast.util.FileOwner;
import holdfast.util.ProcessEnd;
import holdfast.wire.ClientCodec;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One running server: makes the parts, connects them, and takes them down again. docs/DESIGN.md
/// lists the threads.
public final class Server implements AutoCloseable {
  /// Exit statuses that ask the caller to act; see `awaitExit`.
  public static final int RESTART = -1;

  public static final int REMOVED = -2;

  /// From `Implementation-Version` of the jar.
  private static final String VERSION =
      Optional.ofNullable(Server.class.getPackage().getImplementationVersion()).orElse("dev");

  /// Time for the replica thread to finish its current pass.
  private static final Duration REPLICA_END_MAX = Duration.ofSeconds(30);

  /// Time to wait for each reader of the store when the process ends.
  private static final Duration READERS_END_MAX = Duration.ofSeconds(2);

  /// Time to wait when this process opens the directory again: a file closed later would release
  /// the new locks of SQLite (POSIX locks belong to the process). The threads check for
  /// interruption after each step, so this bound is never reached.
  private static final Duration READERS_END_ANEW_MAX = Duration.ofDays(1);

  private static final Logger log = LoggerFactory.getLogger(Server.class);

  private final ServerConfig config;
  private final ServerId self;
  private final Member own;
  private final SqliteStore store;
  private final PasswordHasher hasher;
  private final CompletableFuture<Integer> exit = new CompletableFuture<>();
  private final ClusterViews views;

  private final FlushQueue flushQueue = new FlushQueue();
  private final DiskBudget diskBudget = new DiskBudget(this::chatTime, this::diskFree);
  private final ClientConnections connections = new ClientConnections(flushQueue);
  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final RequestGate gate;
  private final RequestDispatcher dispatcher;
  private final Watchdog watchdog;
  private final AdminHandler admin;
  private final ReplicaDriver replica;
  private final ServerAddresses addresses;
  private final PeerLinks links;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final KeySalt ownSalt = KeySalt.ofServer();
  private final ServerEncryption encryption;
  private final HostCheck hosts = new HostCheck(this::ownHosts);
  private final ScheduledBackups backups;
  private final MessagePurge messagePurge;
  private final Scrubber scrubber;
  private final FileService files;
  private final Optional<AcmeOrders> acmeOrders;
  private final PushSender pushSender;
  private Optional<Workers.Worker> push = Optional.empty();
  private Optional<Workers.Worker> purge = Optional.empty();
  private Optional<Workers.Worker> acme = Optional.empty();
  private volatile Optional<ClientPorts> clientPorts = Optional.empty();
  private Optional<HttpPort> httpPort = Optional.empty();
  private volatile Optional<WebPort> webPort = Optional.empty();

  /// Why optional ports are not open, for STATUS.
  private final List<String> closedPorts = new CopyOnWriteArrayList<>();

  private volatile Optional<Long> ircPort = Optional.empty();

  /// What tests replace.
  ///
  /// @param limits the same on all servers
  /// @param hashKib the memory, and so the time, that hashing a password takes
  public record Surroundings(
      InstantSource wallClock,
      ChatLimits limits,
      int hashKib,
      PushSender.Settings push,
      Scrubber.Settings scrub) {
    public static final Surroundings USUAL =
        new Surroundings(
            InstantSource.system(),
            ChatLimits.defaults(),
            PasswordHasher.MEMORY_KIB,
            PushSender.Settings.USUAL,
            Scrubber.Settings.USUAL);
  }

  /// @param configured the members until the log has a membership
  /// @param putAside older data beside this server's directory (`DirectoryContent`)
  private Server(
      ServerConfig config,
      Member own,
      Membership configured,
      SqliteStore store,
      ClusterSecret secret,
      Optional<String> putAside,
      Surroundings surroundings) {
    InstantSource wallClock = surroundings.wallClock();
    ChatLimits limits = surroundings.limits();
    this.config = config;
    this.self = own.id();
    this.own = own;
    this.addresses = new ServerAddresses(config);
    this.store = store;
    this.gate = new RequestGate(store.hasState());
    this.hasher = new PasswordHasher(surroundings.hashKib());
    this.backups = new ScheduledBackups(self, config.backups(), config.clusterName(), wallClock);
    Reads reads = store.reads();
    NameCache nameCache = new NameCache(reads);
    Presence presence = new Presence();
    LinkedPeers peers = new LinkedPeers(self, addresses);
    SessionRegistry sessionRegistry =
        new SessionRegistry(
            self,
            store.chat(),
            new EventPublisher(store.chat(), nameCache, store.appliedId(), reads::clusterId),
            presence,
            peers,
            catchUp(reads, nameCache),
            presenceNotifier(reads, nameCache, presence),
            flushQueue,
            diskBudget);
    this.replicaExecutor =
        new ReplicaExecutor(
            NodeSettings.of(config, self, configured, limits, VERSION, putAside),
            store,
            peers,
            sessionRegistry,
            flushQueue,
            new ProcessHost(wallClock));
    this.replica = replicaExecutor.loop().driver();
    this.views = replica.views();
    ServerKeys keys = keys(secret);
    this.encryption = ServerEncryption.start(config, own, keys, this::browserHosts, wallClock);
    this.consistency = new ReadConsistency(replicaExecutor, reads);
    this.messagePurge = messagePurge(limits);
    this.scrubber = replica.addScrubber(surroundings.scrub(), scrubbedDatabase());
    this.files = files(surroundings);
    this.acmeOrders = acmeOrders(keys, reads);
    this.admin = admin(keys, nameCache, presence);
    WebPush webPush =
        new WebPush(views::tokenKey, surroundings.push().isService(), config.web().url());
    this.pushSender = pushSender(surroundings.push().unread(), webPush, nameCache, presence);
    this.dispatcher = dispatcher(reads, nameCache, presence, keys, webPush);
    OwnIdentity identity = new OwnIdentity(own, store, putAside, views);
    this.links =
        new PeerLinks(
            keys.linkSettings(self, encryption.certificates()),
            identity,
            new PeerLinkHandler(
                self, identity, replicaExecutor::postFromPeer, replica, files::onFrame),
            replicaExecutor.inbox(),
            addresses);
    peers.attach(links);
    this.watchdog = watchdog();
  }

  private Watchdog watchdog() {
    return new Watchdog(
        views.heartbeat(),
        views,
        gate,
        connections,
        avoided -> webPort.ifPresent(port -> port.setOpen(!avoided)),
        () -> clientPorts.map(ClientPorts::isResponsive).orElse(true),
        config.requestTimeout());
  }

  private Optional<AcmeOrders> acmeOrders(ServerKeys keys, Reads reads) {
    return encryption
        .certificates()
        .filter(_ -> AcmeState.isNeeded(config))
        .map(shown -> new AcmeOrders(config, keys, shown, reads, views, replicaExecutor));
  }

  private MessagePurge messagePurge(ChatLimits limits) {
    return new MessagePurge(store.reads(), views, limits.requestAgeMs(), replicaExecutor::propose);
  }

  private Scrubber.Database scrubbedDatabase() {
    return new Scrubber.Database(
        store.check()::digests,
        replicaExecutor.loop()::commitStore,
        replicaExecutor::postFromPeer,
        new SnapshotInstall.UnverifiedMark(config.directory(self)));
  }

  private FileService files(Surroundings surroundings) {
    return new FileService(
        new FileService.Settings(
            self,
            config.directory(self),
            config.filesLimitBytes(),
            Duration.ofMillis(surroundings.limits().requestAgeMs()),
            surroundings.wallClock()),
        store.reads(),
        consistency,
        views,
        new FileService.Links() {
          @Override
          public boolean isLinked(ServerId peer) {
            return links.frameVersion(peer.value()) > 0;
          }

          @Override
          public void send(ServerId peer, PeerFrame.FileFrame frame) {
            if (isLinked(peer) && links.send(peer.value(), PeerCodec.encode(self, frame))) {
              links.flush();
            }
          }
        });
  }

  private PushSender pushSender(
      Duration unread, WebPush webPush, NameCache nameCache, Presence presence) {
    return new PushSender(
        unread,
        config.tokenLifetime(),
        webPush,
        store.reads(),
        nameCache,
        presence,
        views,
        replicaExecutor::propose);
  }

  private long diskFree() {
    return views.current().servers().stream()
        .flatMap(server -> server.vitals().stream())
        .mapToLong(ServerStats::diskFree)
        .min()
        .orElse(0);
  }

  private long chatTime() {
    return views.time();
  }

  /// Names and addresses under which browsers reach the servers, the same at all of them.
  private List<String> browserHosts() {
    return Stream.of(
            views.current().membership().members().stream().map(Member::host),
            Stream.concat(config.web().url().stream(), views.current().web().values().stream())
                .flatMap(url -> HostCheck.name(url.substring(url.lastIndexOf('/') + 1)).stream()),
            Stream.of("localhost", "127.0.0.1", "::1"))
        .flatMap(hosts -> hosts)
        .map(host -> host.replaceAll("[\\[\\]]", ""))
        .toList();
  }

  /// The hosts and URLs under which the operator has made the servers known.
  private Stream<String> ownHosts() {
    return Stream.of(
            browserHosts().stream(),
            Stream.of(config.http(), config.web().address())
                .flatMap(Optional::stream)
                .map(HttpAddress::host))
        .flatMap(hosts -> hosts);
  }

  private ServerKeys keys(ClusterSecret secret) {
    return new ServerKeys(secret, config.clusterName(), ownSalt, views::keySalt);
  }

  private RequestDispatcher dispatcher(
      Reads reads, NameCache nameCache, Presence presence, ServerKeys keys, WebPush webPush) {
    return new RequestDispatcher(
        new RequestDispatcher.Settings(
            config.clusterName(), self.toString(), String.join(" ", RequestTypes.names())),
        connections,
        gate,
        reads,
        replicaExecutor,
        consistency,
        views,
        nameCache,
        presence,
        this::warnings,
        hasher,
        diskBudget,
        webPush,
        logins(reads, keys),
        admin,
        files);
  }

  private LoginHandler logins(Reads reads, ServerKeys keys) {
    return new LoginHandler(
        reads,
        replicaExecutor,
        consistency,
        views,
        hasher,
        new KnownAddresses(
            config.directory(self).resolve("known-addresses"),
            () -> keys.key(ClusterSecret.Use.ADDRESSES)),
        () -> keys.keys(ClusterSecret.Use.TOKENS),
        config.tokenLifetime());
  }

  private AdminHandler admin(ServerKeys keys, NameCache nameCache, Presence presence) {
    return new AdminHandler(
        self,
        keys::forOperators,
        config.secret().isPresent(),
        store,
        replicaExecutor,
        consistency,
        views,
        hasher,
        nameCache,
        presence,
        files);
  }

  private CatchUp catchUp(Reads reads, NameCache nameCache) {
    return new CatchUp(
        reads,
        nameCache,
        (connection, epoch, position) ->
            replicaExecutor.post((_, sessions) -> sessions.caughtUp(connection, epoch, position)));
  }

  private PresenceNotifier presenceNotifier(Reads reads, NameCache nameCache, Presence presence) {
    return new PresenceNotifier(
        reads,
        nameCache,
        presence,
        found -> replicaExecutor.post((_, sessions) -> sessions.pushPresence(found)));
  }

  /// Starts the server `self`: a member, or one of the founders in the configuration file. Returns
  /// when both ports listen.
  ///
  /// @throws StartException if a port or the directory is in use, or the database is refused
  public static Server start(ServerConfig config, ServerId self) throws StartException {
    return start(config, self, Surroundings.USUAL);
  }

  /// Starts it with other surroundings.
  public static Server start(ServerConfig config, ServerId self, Surroundings surroundings)
      throws StartException {
    ClusterSecret secret = secret(config);
    SqliteStore store = StoreOpening.open(config, self, secret, surroundings.wallClock());
    Membership configured = new Membership(0, config.servers());
    try {
      return start(
          config,
          ServerAddresses.own(config, self, store.storedLog(configured)),
          configured,
          store,
          secret,
          surroundings);
    } catch (ConfigException e) {
      store.close();
      throw new StartException(2, e.getMessage());
    }
  }

  /// Asks a cluster to accept a new member, unless it is one already, and starts it.
  ///
  /// @throws StartException as above, or with the cluster's reason for refusing
  public static Server join(ServerConfig config, JoinClient joinClient) throws StartException {
    ClusterSecret secret = secret(config);
    SqliteStore store =
        StoreOpening.open(config, joinClient.own().id(), secret, InstantSource.system());
    try {
      List<Member> members = joinClient.admitted(config, secret, store);
      return start(
          config, joinClient.own(), new Membership(0, members), store, secret, Surroundings.USUAL);
    } catch (StartException e) {
      store.close();
      throw e;
    }
  }

  /// Without a secret there is no peer port.
  private static ClusterSecret secret(ServerConfig config) throws StartException {
    try {
      return LocalSecret.forServer(config);
    } catch (IOException e) {
      // Another user's file does not change by itself; a full disk may.
      throw new StartException(
          e instanceof AccessDeniedException ? 4 : 1,
          "no secret for the cluster: " + FileOwner.sentence(e));
    }
  }

  private static Server start(
      ServerConfig config,
      Member own,
      Membership configured,
      SqliteStore store,
      ClusterSecret secret,
      Surroundings surroundings)
      throws StartException {
    Optional<String> putAside;
    try {
      putAside = NewDirectories.putAside(config.directory(own.id()));
    } catch (IOException e) {
      store.close();
      throw new StartException(1, "the data directory cannot be used: " + FileOwner.sentence(e));
    }
    Server server;
    try {
      server = new Server(config, own, configured, store, secret, putAside, surroundings);
    } catch (DiskFailedException e) {
      store.close();
      throw new StartException(DatabaseFile.condemnIfDamaged(e) ? RESTART : 1, e.getMessage());
    }
    try {
      server.open();
      return server;
    } catch (IOException e) {
      server.close();
      throw new StartException(3, e.getMessage());
    }
  }

  private void open() throws IOException {
    encryption.logState(own);
    links.start(own.host(), own.peerPort());
    long committed = store.hasState() ? store.savedCommitIndex() : 0;
    replicaExecutor.start();
    awaitRecovery(committed);
    watchdog.start();
    store.reads().onFailure(this::onReadFailure);
    if (store.hasState()) {
      backups.start(
          views,
          store.snapshots(),
          FileDirectory.in(config.directory(self)),
          replica.snapshots()::suspects);
      files.start();
    }
    ClientPorts ports = new ClientPorts(config, connections, encryption.certificates());
    clientPorts = Optional.of(ports);
    ports.open(own.host(), own.clientPort(), false, json());
    log.info(
        "server {} of {} serves clients at {}:{} and peers at {}:{}",
        self,
        config.clusterName(),
        own.host(),
        own.clientPort(),
        own.host(),
        own.peerPort());
    if (store.hasState()) {
      startServices(ports);
    }
    httpPort =
        HttpEndpoints.open(
            config,
            own,
            watchdog::isBusy,
            hosts,
            new ServerMetrics.Sources(
                self,
                VERSION,
                config.directory(self),
                this::status,
                replica,
                replicaExecutor.loop(),
                store.syncTimes(),
                connections.answers(),
                dispatcher.logins(),
                encryption.certificates()),
            this::onClosedPort);
  }

  /// Gives up a damaged database if the cluster can spare this server. Otherwise the rest of it is
  /// better than none.
  private void onReadFailure(DiskFailedException failure) {
    if (views.current().failuresTolerated() > 0 && DatabaseFile.condemnIfDamaged(failure)) {
      exit.complete(RESTART);
    }
  }

  /// Waits until the database has what was committed before this start, or the replica thread makes
  /// no progress with that.
  private void awaitRecovery(long committed) {
    long applied = -1;
    while (applied != store.reads().appliedId()
        && EntryId.indexOf(store.reads().appliedId()) < committed) {
      applied = store.reads().appliedId();
      try {
        consistency.awaitIndex(committed, ReadConsistency.CATCH_UP);
        return;
      } catch (RequestRefused e) {
        log.info("applying the log: at entry {} of {}", EntryId.indexOf(applied), committed);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /// Opens the further ports and starts the jobs of a server that has its database.
  private void startServices(ClientPorts ports) throws IOException {
    FileDownloads downloads = new FileDownloads(dispatcher.fileLinks(), files);
    webPort =
        WebPort.open(config, own, views, hosts, ports, dispatcher, downloads, this::onClosedPort);
    ircPort = IrcPort.open(config, own, VERSION, this::open, this::onClosedPort);
    ServerAddresses.adopt(own, views.current().membership(), this::change);
    purge = Optional.of(WorkerThread.start("purge", messagePurge));
    push = Optional.of(WorkerThread.start("push", pushSender));
    acme = acmeOrders.map(orders -> WorkerThread.start("acme", orders));
  }

  /// An optional port cannot be opened: the server goes on without it, with a warning.
  private void onClosedPort(String why) {
    log.warn(why);
    closedPorts.add("server " + self + ": " + why);
  }

  private ClientPorts.Protocol json() {
    return new ClientPorts.Protocol(
        ClientCodec.LINE_BYTES_MAX,
        channel ->
            new JsonConnection(dispatcher, channel, JsonFormat.LINES, ClientCodec.LINE_BYTES_MAX),
        refusal -> JsonFormat.LINES.answer(Optional.empty(), refusal));
  }

  /// Opens a port for a further protocol on this server's address, and returns its number.
  ///
  /// @param port 0: any free one
  /// @param protocol makes the protocol for the chat of this server
  int open(int port, Function<ChatService, ClientPorts.Protocol> protocol) throws IOException {
    return clientPorts
        .orElseThrow()
        .open(own.host(), port, false, protocol.apply(dispatcher))
        .port();
  }

  /// Warnings about this server, for STATUS.
  private List<String> warnings() {
    return Stream.of(
            encryption.warnings(),
            acmeOrders.flatMap(orders -> orders.warning()).stream().toList(),
            pushSender.warning().stream().toList(),
            backups.warnings(views.current()),
            files.warnings(),
            closedPorts)
        .flatMap(List::stream)
        .toList();
  }

  private OkPayload.Status status() {
    return views.shown().status(warnings());
  }

  /// Whether it knows a primary and has everything that the cluster has committed.
  public boolean isServing() {
    OkPayload.Status status = status();
    return status.primary().isPresent()
        && status.row(self).map(own -> own.lagMs() == 0 && own.appliedIndex() > 0).orElse(false);
  }

  /// The comparisons of all rows that this server has led.
  public Scrubber.Counts scrubs() {
    return scrubber.counts();
  }

  /// Where browsers reach this server, if they do.
  public Optional<String> web() {
    return webPort.flatMap(WebPort::url);
  }

  /// The address of the metrics, if they are served.
  public Optional<URI> metrics() {
    return httpPort.map(http -> http.address("/metrics"));
  }

  /// Submits a membership change to the current primary. Completes within about ten seconds, or
  /// never if this server stops.
  public CompletableFuture<ChangeResult> change(MemberChange change) {
    return replicaExecutor.change((driver, result) -> driver.changeMembers(change, result));
  }

  // ---- shutdown

  /// Shuts down in order: takes leave of the clients (`GracefulStop`), and closes.
  public void stop() {
    log.info("server {} is stopping", self);
    new GracefulStop(views, replicaExecutor, gate, connections, this::stopListening)
        .run(exitsWith(REMOVED));
    log.info("server {} has stopped", self);
    close();
  }

  private void stopListening() {
    webPort.ifPresent(WebPort::close);
    clientPorts.ifPresent(ClientPorts::stopListening);
    httpPort.ifPresent(HttpPort::close);
  }

  private boolean exitsWith(int status) {
    return exit.isDone() && !exit.isCompletedExceptionally() && exit.join() == status;
  }

  /// Stops immediately, but closes the store properly if possible.
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    stopListening();
    watchdog.close();
    purge.ifPresent(Workers.Worker::end);
    push.ifPresent(Workers.Worker::end);
    acme.ifPresent(Workers.Worker::end);
    files.close();
    try {
      if (!replicaExecutor.stop(REPLICA_END_MAX)) {
        // Only the replica thread may use the store. Its writes are in the log.
        log.error(
            "the replica thread has not stopped within {} s, probably because the disk does not"
                + " respond: halting the process",
            REPLICA_END_MAX.toSeconds());
        ProcessEnd.halt(1);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    clientPorts.ifPresent(ClientPorts::close);
    encryption.close();
    // Their threads read the store, so they must end before it is closed.
    Duration readersMax = exitsWith(RESTART) ? READERS_END_ANEW_MAX : READERS_END_MAX;
    admin.close(readersMax);
    replica.snapshots().close(readersMax);
    scrubber.close(readersMax);
    backups.close(readersMax);
    links.close();
    hasher.close();
    store.close();
    exit.complete(0);
  }

  /// Waits for the exit status: 0 after `stop`. Two statuses ask the caller to close this server,
  /// which still runs: `RESTART`, to start it again with a received snapshot; `REMOVED`, for good,
  /// because the cluster refuses it or no member has a database.
  public int awaitExit() throws InterruptedException {
    try {
      return exit.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("the server failed", e.getCause());
    }
  }

  /// This process, as the replica sees it.
  private final class ProcessHost implements Host {
    private final InstantSource wallClock;
    private final RandomGenerator random = RandomGenerator.of("L64X128MixRandom");
    private final ServerStatsProbe stats =
        new ServerStatsProbe(
            config.directory(self), backups::last, Server.this::web, () -> ircPort);

    ProcessHost(InstantSource wallClock) {
      this.wallClock = wallClock;
    }

    @Override
    public InstantSource wallClock() {
      return wallClock;
    }

    @Override
    public LongSupplier nanoTime() {
      return System::nanoTime;
    }

    @Override
    public RandomGenerator random() {
      return random;
    }

    @Override
    public RandomGenerator secrets() {
      return new SecureRandom();
    }

    @Override
    public String newClusterId() {
      return ownSalt.text();
    }

    @Override
    public Worker start(String name, Work work) {
      return WorkerThread.start(name, work);
    }

    @Override
    public int connections() {
      return connections.size();
    }

    @Override
    public ServerStats stats() {
      return stats.now();
    }

    @Override
    public Optional<String> page(Member member) {
      return config.page(member);
    }

    @Override
    public List<String> warnings() {
      return Server.this.warnings();
    }

    @Override
    public void restart() {
      exit.complete(RESTART);
    }

    @Override
    public void onDatabaseLost() {
      if (exit.complete(REMOVED)) {
        log.error(
            "this server must stop: it has lost its database, and no other server has one that fits the log. Put the newest backup{} in the place of holdfast.db in {}; if you just did, it is older than the log: run `restore` with it",
            config.backups().map(schedule -> " in " + schedule.folder()).orElse(""),
            config.directory(self));
      }
    }

    @Override
    public void onRefused(PeerLinks.Refusal refusal) {
      if (exit.complete(REMOVED)) {
        log.error("this server must stop: {}", refusal.sentence());
        if (refusal.code().equals(PeerLinks.Refusal.REMOVED)) {
          RemovalNote.write(config.directory(self), refusal.sentence());
        }
      }
    }
  }
}

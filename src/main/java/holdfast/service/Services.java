package holdfast.service;

import holdfast.api.OkPayload;
import holdfast.api.service.ChatService;
import holdfast.chat.model.ChatLimits;
import holdfast.config.ClusterSecret;
import holdfast.config.ServerConfig;
import holdfast.node.Node;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.service.admin.AdminHandler;
import holdfast.service.admin.CertificateOrders;
import holdfast.service.backup.ScheduledBackups;
import holdfast.service.files.FileService;
import holdfast.service.login.ClaimAddresses;
import holdfast.service.login.KnownAddresses;
import holdfast.service.login.LoginHandler;
import holdfast.service.login.PasswordHasher;
import holdfast.service.oidc.OidcProvider;
import holdfast.service.purge.IdleTick;
import holdfast.service.purge.MessagePurge;
import holdfast.service.purge.RequestPurge;
import holdfast.service.purge.RetentionPurge;
import holdfast.service.push.PushSender;
import holdfast.service.push.WebPush;
import holdfast.service.token.FileLinks;
import holdfast.service.write.WriteHandler;
import holdfast.session.Clients;
import holdfast.session.ResultCounts;
import holdfast.storage.SqliteStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Assembles the services of one server, and starts and stops their threads. Gateways send their
/// requests to `chat()`. Thread-safe, but the same thread must start and stop it.
public final class Services {
  private final FileService files;
  private final LoginHandler logins;
  private final AdminHandler admin;
  private final MessagePurge purge;
  private final RetentionPurge retention;
  private final RequestPurge clearing;
  private final IdleTick tick;
  private final PushSender push;
  private final Optional<OidcProvider> provider;
  private final RequestDispatcher dispatcher;
  private final KnownAddresses known;
  private final BooleanSupplier isSsoRequired;
  private final List<Workers.Worker> workers = new ArrayList<>();

  /// The server's configuration, plus the parameters that tests override.
  ///
  /// @param limits must be the same on all servers
  /// @param hashKib the memory cost of a password hash, which also determines its CPU time
  public record Settings(
      ServerConfig config,
      InstantSource wallClock,
      ChatLimits limits,
      int hashKib,
      PushSender.Settings push) {}

  /// @param links sends file frames to the other servers
  /// @param certificates empty if this server does not order certificates
  /// @param status supplies the payload of STATUS; must not block
  public Services(
      Settings settings,
      ServiceKeys keys,
      SqliteStore store,
      Node node,
      Clients clients,
      FileService.Links links,
      Optional<CertificateOrders> certificates,
      Supplier<OkPayload.Status> status) {
    ServerConfig config = settings.config();
    Path directory = config.directory(node.self());
    long requestAgeMs = settings.limits().requestAgeMs();
    PasswordHasher hasher = new PasswordHasher(settings.hashKib());
    files =
        new FileService(
            new FileService.Settings(
                node.self(),
                directory,
                config.filesLimitBytes(),
                Duration.ofMillis(requestAgeMs),
                settings.wallClock(),
                config.survivorTakeover().isPresent(),
                ScheduledBackups.areOnDiskOf(directory, config)),
            node.reads(),
            node.consistency(),
            node.views(),
            links);
    known =
        new KnownAddresses(
            directory.resolve("known-addresses"), () -> keys.key(ClusterSecret.Use.ADDRESSES));
    logins =
        new LoginHandler(
            node,
            clients,
            hasher,
            known,
            () -> keys.keys(ClusterSecret.Use.TOKENS),
            config.tokenLifetime());
    ClaimAddresses claims =
        new ClaimAddresses(() -> keys.keys(ClusterSecret.Use.CLAIMS), node.reads());
    WriteHandler writes = new WriteHandler(node, clients, logins::token);
    admin =
        new AdminHandler(
            node,
            clients,
            store,
            files,
            writes,
            hasher,
            claims,
            keys::forOperators,
            certificates,
            config.missingSecret());
    purge = new MessagePurge(node.reads(), node.views(), requestAgeMs, node.executor()::propose);
    retention =
        new RetentionPurge(node.reads(), node.views(), requestAgeMs, node.executor()::propose);
    clearing = new RequestPurge(node.reads(), node.views(), requestAgeMs, node.executor()::propose);
    tick = new IdleTick(node.reads(), node.views(), node.executor()::propose);
    WebPush webPush =
        new WebPush(node.views()::tokenKey, settings.push().isService(), config.web().url());
    push =
        new PushSender(
            node, clients, webPush, settings.push().unreadDelay(), config.tokenLifetime());
    provider = config.oidc().map(oidc -> new OidcProvider(oidc, settings.wallClock()));
    isSsoRequired = node.views()::isSsoRequired;
    ServerInfo info =
        new ServerInfo(config.clusterName(), config.web().url(), provider, node, status);
    dispatcher =
        new RequestDispatcher(info, node, clients, logins, claims, writes, admin, files, webPush);
  }

  /// Returns the entry point for the requests of all protocols.
  public ChatService chat() {
    return dispatcher;
  }

  /// Returns the service that stores the files attached to messages.
  public FileService files() {
    return files;
  }

  /// Returns the signer and verifier of file links.
  public FileLinks fileLinks() {
    return logins.fileLinks();
  }

  /// Returns the counts of all logins by result.
  public ResultCounts loginResults() {
    return logins.results();
  }

  /// Returns the services' warnings for STATUS.
  public List<Condition> warnings(ServerId self) {
    Stream<Condition> external =
        Stream.of(push.warning(), provider.flatMap(OidcProvider::warning), missingProvider(self))
            .flatMap(Optional::stream)
            .map(text -> new Condition.ExternalProblem(self, text));
    return Stream.concat(external, files.warnings().stream()).toList();
  }

  private Optional<String> missingProvider(ServerId self) {
    return provider.isEmpty() && isSsoRequired.getAsBoolean()
        ? Optional.of(
            "single sign-on is required, but server %s has no oidc.issuer, so users cannot sign in there: configure it, or run `sso optional`"
                .formatted(self))
        : Optional.empty();
  }

  /// Starts the background work. Call this only if the server has a database.
  public void start() throws IOException {
    files.start();
    workers.add(WorkerThread.start("purge", purge));
    workers.add(WorkerThread.start("retention", retention));
    workers.add(WorkerThread.start("clearing", clearing));
    workers.add(WorkerThread.start("tick", tick));
    workers.add(WorkerThread.start("push", push));
    provider.ifPresent(poll -> workers.add(WorkerThread.start("oidc", poll)));
  }

  /// Stops the background work. Call this while the replica thread is still running.
  public void stop() {
    workers.forEach(Workers.Worker::stop);
    files.close();
  }

  /// Stops the threads that serve requests. Waits for those that use the data directory to finish.
  public void close(Duration timeout) {
    admin.close(timeout);
    known.awaitSaved(timeout);
  }
}

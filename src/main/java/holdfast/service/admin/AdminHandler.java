package holdfast.service.admin;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.ImportAdmin;
import holdfast.api.OkPayload;
import holdfast.api.ServerAdmin;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.config.OperatorKey;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaDriver;
import holdfast.node.ReplicaExecutor;
import holdfast.node.log.Applier;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.ServerId;
import holdfast.service.files.FileService;
import holdfast.service.login.ClaimAddresses;
import holdfast.service.login.PasswordHasher;
import holdfast.service.request.AuditLog;
import holdfast.service.request.NameResolver;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.session.limits.RateLimits;
import holdfast.storage.DatabaseCheck;
import holdfast.storage.SqliteStore;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Authorizes and dispatches the requests of operators and administrators. Handles transfers of the
/// primary role and database checks itself, and delegates all other requests. Thread-safe; blocks
/// the calling virtual thread.
public final class AdminHandler {
  /// Time allowed for the target of a primary transfer to catch up.
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(5);

  /// Time allowed for the target of a primary transfer to be elected once it has caught up.
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

  /// How long CHECK waits for this server to apply the log up to the requested index.
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final int NONCE_BYTES = 32;

  private static final Logger log = LoggerFactory.getLogger(AdminHandler.class);

  private final ServerId self;
  private final Supplier<List<OperatorKey>> keys;
  private final SqliteStore store;
  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final ClusterViews views;
  private final RateLimits limits;
  private final MemberRequests members;
  private final SurvivorRequests survivor;
  private final UserRequests users;
  private final WriteHandler writes;
  private final AdminCommands commands;
  private final RetentionRequests retention;
  private final DeletionRequests deletions;
  private final HandOverRequests handOvers;
  private final AdditionRequests additions;
  private final FileRequests storage;
  private final ImportRequests imports;
  private final SecureRandom random = new SecureRandom();
  private final OperatorThread operatorThread = new OperatorThread();
  private final Semaphore checkSlot = new Semaphore(1);
  private final BackupRequests backups;
  private final DifferenceRequests differences;
  private final FileService files;
  private final Optional<CertificateOrders> certificates;

  /// @param certificates empty if this server does not order certificates
  /// @param missingSecret see `ServerConfig.missingSecret`
  public AdminHandler(
      Node node,
      Clients clients,
      SqliteStore store,
      FileService files,
      WriteHandler writes,
      PasswordHasher hasher,
      ClaimAddresses claims,
      Supplier<List<OperatorKey>> keys,
      Optional<CertificateOrders> certificates,
      Optional<Path> missingSecret) {
    this.certificates = certificates;
    this.self = node.self();
    this.keys = keys;
    this.files = files;
    this.store = store;
    this.replicaExecutor = node.executor();
    this.consistency = node.consistency();
    this.views = node.views();
    this.limits = clients.limits();
    this.members = new MemberRequests(node::changeMembers, missingSecret);
    this.backups = new BackupRequests(store, views, operatorThread);
    this.differences = new DifferenceRequests(node, store, operatorThread);
    this.survivor = new SurvivorRequests(self, replicaExecutor, views);
    this.deletions = new DeletionRequests(writes, consistency, store.reads());
    this.storage =
        new FileRequests(consistency, store.reads(), clients.names(), files.limitBytes());
    this.imports =
        new ImportRequests(replicaExecutor, consistency, store.reads(), files, views, claims);
    this.retention = new RetentionRequests(consistency, store.reads(), views);
    this.users = new UserRequests(consistency, store.reads(), clients.names(), clients.presence());
    this.writes = writes;
    NameResolver names = new NameResolver(clients.names(), store.reads());
    this.additions = new AdditionRequests(writes, consistency, store.reads(), names);
    this.commands = new AdminCommands(names, hasher, additions);
    this.handOvers = new HandOverRequests(consistency, store.reads(), names);
  }

  public OkPayload handle(ClientConnection connection, ClientRequest.Operator request)
      throws RequestRejectedException, InterruptedException {
    if (request instanceof ClientRequest.Admin admin) {
      return authenticate(connection, admin);
    }
    if (connection.operatorAuth().isAuthenticated()) {
      return AuditLog.runAndLog(
          connection,
          "operator",
          request,
          () -> dispatch(connection, UserRequests.OPERATOR, request));
    }
    if (request instanceof UserAdmin.PreviewHandOver preview
        && connection.login().filter(own -> handOvers.isOwn(own, preview)).isPresent()) {
      return handOvers.preview(RequestGate.requireLogin(connection).account(), preview);
    }
    Login login = requireAdministrator(connection, request);
    return AuditLog.runAndLog(
        connection,
        "administrator " + login.username(),
        request,
        () -> dispatch(connection, login.account(), request));
  }

  /// Checks that the connection is logged in as an administrator who is allowed to make this
  /// request, and returns the login. If the request changes replicated state, the state machine
  /// checks the administrator role again when it applies the command.
  private Login requireAdministrator(ClientConnection connection, ClientRequest.Operator request)
      throws RequestRejectedException, InterruptedException {
    if (connection.login().isEmpty() || !(request instanceof UserAdmin.Delegated)) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN, "this request is only for operators; authenticate with ADMIN first");
    }
    // This server may not yet have applied a recent grant or revocation of the role, or a
    // revocation of the login.
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Login login = RequestGate.requireLogin(connection);
    if (!store.reads().run(view -> view.rows().isAdministrator(login.account()))) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Account.NOT_ADMINISTRATOR);
    }
    if (request instanceof UserAdmin.Change) {
      RequestGate.requireRecent(login, views.time());
      limits.onAdministratorChange(login.account());
    }
    return login;
  }

  /// @param by the administrator's account, or `UserRequests.OPERATOR`
  private OkPayload dispatch(ClientConnection connection, long by, ClientRequest.Operator request)
      throws RequestRejectedException, InterruptedException {
    return switch (request) {
      case ClientRequest.Admin admin -> authenticate(connection, admin);
      case UserAdmin.AddAccounts add -> additions.add(connection, by, add);
      case UserAdmin.Change change ->
          writes.change(connection, change, by, key -> commands.command(change, key));
      case ImportAdmin imported -> imports.handle(connection, imported);
      case UserAdmin.ExportAccount export -> users.export(export);
      case UserAdmin.AccountSessions sessions -> users.sessions(by, sessions);
      case UserAdmin.AllInviteCodes codes -> users.inviteCodes(by, codes);
      case UserAdmin.AdminActions actions -> users.actions(by, actions);
      case UserAdmin.PreviewHandOver preview -> handOvers.preview(by, preview);
      case UserAdmin.AllRooms rooms -> deletions.rooms(by, rooms);
      case UserAdmin.RemoveMessages remove -> deletions.removeMessages(connection, remove);
      case UserAdmin.Retention preview -> retention.preview(preview);
      case UserAdmin.FileUsage _ -> storage.usage();
      case UserAdmin.StoredFiles list -> storage.list(by, list);
      case UserAdmin.Accounts accounts -> users.accounts(by, accounts);
      case ServerAdmin.MemberRequest change -> changeMembers(change);
      case ServerAdmin.BackupFile piece ->
          new OkPayload.BackupPiece(
              Base64.getEncoder()
                  .encodeToString(
                      files.piece(piece.file(), piece.at(), ClientRequest.PIECE_BYTES_MAX)));
      case ServerAdmin.TransferPrimary transfer -> transfer(transfer.serverId());
      case ServerAdmin.BackupDatabase backup -> backups.part(connection, backup);
      case ServerAdmin.Check check -> check(check);
      case ServerAdmin.ReadSlice slice -> differences.slice(slice);
      case ServerAdmin.AcceptDatabase accept -> differences.accept(accept.serverId());
      case ServerAdmin.FoundCluster _ ->
          members.bootstrap(() -> replicaExecutor.change(ReplicaDriver::bootstrapCluster));
      case ServerAdmin.AcceptLoss _ -> acceptLoss();
      case ServerAdmin.OrderCertificate _ -> orderCertificate();
      case ServerAdmin.Survive _ -> survivor.survive();
      case ServerAdmin.Unreplayable lost -> survivor.unreplayable(lost);
    };
  }

  private OkPayload orderCertificate() throws RequestRejectedException, InterruptedException {
    if (certificates.isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "server %s does not order certificates; to enable ordering, put web.address on port 443, use a DNS name in web.url, remove tls.certificate, and restart the server"
              .formatted(self));
    }
    certificates.get().orderNow();
    return new OkPayload.Empty();
  }

  private OkPayload changeMembers(ServerAdmin.MemberRequest request)
      throws RequestRejectedException, InterruptedException {
    boolean removes =
        request instanceof ServerAdmin.RemoveServer || request instanceof ServerAdmin.ReplaceServer;
    if (removes && !request.loseFiles()) {
      files.checkRemoval(request.change().subject());
    }
    return members.handle(request.change());
  }

  private OkPayload authenticate(ClientConnection connection, ClientRequest.Admin request)
      throws RequestRejectedException {
    if (request.proof().isEmpty()) {
      byte[] bytes = new byte[NONCE_BYTES];
      random.nextBytes(bytes);
      String nonce = HexFormat.of().formatHex(bytes);
      List<OperatorKey> now = keys.get();
      connection.operatorAuth().challenge(now.stream().map(key -> key.proof(nonce, self)).toList());
      return new OkPayload.AdminChallenge(nonce, now.getFirst().salt());
    }
    boolean isChallenged = connection.operatorAuth().isChallenged();
    if (!connection.operatorAuth().accept(request.proof().get())) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN,
          isChallenged
              ? "the `proof` is invalid: it was computed with the wrong secret, for the wrong server, or from an expired nonce"
              : "this connection has no unused nonce; request a nonce first by sending ADMIN without `proof`");
    }
    connection.markOperator();
    log.info("client {}: authenticated as operator", connection.number());
    return new OkPayload.Empty();
  }

  // ---- lost log entries

  private OkPayload acceptLoss() throws RequestRejectedException, InterruptedException {
    Condition mayHaveLostEntries =
        () ->
            replicaExecutor.call(
                (driver, _) -> driver.core().mayHaveLostEntries() || driver.core().isRolledBack());
    if (!mayHaveLostEntries.holds()) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "server %s has lost no log entries, so this command is not needed".formatted(self));
    }
    Optional<ServerId> primary = views.current().primary();
    if (primary.isPresent()) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "server %s will get its missing log entries from the primary, server %s, so this command is not needed"
              .formatted(self, primary.get()));
    }
    replicaExecutor.run((driver, _) -> driver.acceptLoss());
    if (!await(() -> !mayHaveLostEntries.holds(), APPLY_TIMEOUT)) {
      throw new RequestRejectedException(
          ErrorCode.TIMEOUT, "timed out; the request may still take effect: check `status`");
    }
    return new OkPayload.Empty();
  }

  // ---- transfer of the primary role

  private OkPayload transfer(ServerId target)
      throws RequestRejectedException, InterruptedException {
    if (isPrimary(target)) {
      return primaryMoved();
    }
    checkTarget(target);
    awaitInSync(target);
    replicaExecutor.run((driver, _) -> driver.transferPrimary(Optional.of(target)));
    if (!await(() -> isPrimary(target), ELECTION_TIMEOUT)) {
      throw new RequestRejectedException(
          ErrorCode.TIMEOUT,
          "timed out: server %s is not primary yet; %s"
              .formatted(
                  target,
                  views
                      .current()
                      .primary()
                      .map(primary -> "server " + primary + " is primary")
                      .orElse("an election is running")));
    }
    return primaryMoved();
  }

  private boolean isPrimary(ServerId server) {
    return views.current().primary().equals(Optional.of(server));
  }

  private OkPayload primaryMoved() {
    ClusterView view = views.current();
    return new OkPayload.PrimaryMoved(ClusterViews.name(view.primary()).orElse(""), view.term());
  }

  private void checkTarget(ServerId target) throws RequestRejectedException {
    ClusterView view = views.current();
    if (!view.isPrimary()) {
      throw new RequestRejectedException(
          ErrorCode.NO_PRIMARY,
          "cannot transfer: server %s is not primary; %s"
              .formatted(
                  self,
                  view.primary()
                      .map(primary -> "ask server " + primary + ", which is primary")
                      .orElse("there is no primary at the moment")));
    }
    if (!view.membership().isVoter(target)) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "server %s is not a voter of this cluster; the voters are %s"
              .formatted(target, view.membership().voters()));
    }
  }

  /// Waits until the target has nearly the whole log. This keeps the transfer short, which matters
  /// because it blocks clients' writes.
  private void awaitInSync(ServerId target) throws RequestRejectedException, InterruptedException {
    if (!await(
        () -> replicaExecutor.call((driver, _) -> driver.core().isInSync(target)),
        CATCH_UP_TIMEOUT)) {
      throw new RequestRejectedException(
          ErrorCode.BEHIND,
          "cannot transfer: server %s is not in sync with the primary; `status` shows the reason and its progress"
              .formatted(target));
    }
  }

  private interface Condition {
    boolean holds() throws RequestRejectedException, InterruptedException;
  }

  private static boolean await(Condition condition, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.holds()) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
    }
    return true;
  }

  // ---- check

  private OkPayload check(ServerAdmin.Check request)
      throws RequestRejectedException, InterruptedException {
    long logIndex =
        request.logIndex().isPresent()
            ? request.logIndex().get()
            : replicaExecutor.call((driver, _) -> driver.appliedIndex());
    consistency.awaitIndex(logIndex, APPLY_TIMEOUT);
    long digestIndex = logIndex - logIndex % Applier.DIGEST_INTERVAL;
    Optional<String> digest =
        replicaExecutor
            .call((driver, _) -> driver.digestAt(digestIndex))
            .map(HexFormat.of()::formatHex);
    DatabaseCheck.Result result = runCheck(logIndex);
    // Start a scrub now, ahead of schedule, so that any difference that this check finds between
    // the databases is repaired soon.
    replicaExecutor.post((driver, _) -> driver.scrubNow());
    return new OkPayload.Checked(
        logIndex,
        digestIndex,
        digest,
        result.tables().stream()
            .map(t -> new OkPayload.TableCheck(t.name(), t.logIndex(), t.rows(), t.digest()))
            .toList(),
        result.faults());
  }

  private DatabaseCheck.Result runCheck(long logIndex)
      throws RequestRejectedException, InterruptedException {
    if (!checkSlot.tryAcquire()) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "this server is busy with another check; try again later");
    }
    try {
      return operatorThread.run(() -> {
        // The check reads the database file, so wait until SQLite has committed all applied
        // commands.
        store.reads().awaitAnnounced();
        return store.check().run(logIndex);
      });
    } finally {
      checkSlot.release();
    }
  }

  /// Handles a closed connection. If the connection was fetching a backup, ends that backup.
  public void onClosed(ClientConnection connection) {
    backups.onClosed(connection);
  }

  /// Stops the operator thread, which reads the store, and waits for it to exit.
  public void close(Duration timeout) {
    if (operatorThread.close(timeout)) {
      backups.end();
    }
  }
}

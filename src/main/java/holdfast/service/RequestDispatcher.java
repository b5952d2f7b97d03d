package holdfast.service;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.ImportAdmin;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.UserAdmin;
import holdfast.api.service.ChatService;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.Response;
import holdfast.chat.model.ConversationId;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaExecutor;
import holdfast.node.status.ClusterViews;
import holdfast.quota.Quota;
import holdfast.service.admin.AdminHandler;
import holdfast.service.files.FileService;
import holdfast.service.login.AccountWrites;
import holdfast.service.login.ClaimAddresses;
import holdfast.service.login.LoginHandler;
import holdfast.service.login.LoginWrites;
import holdfast.service.login.SsoHandler;
import holdfast.service.push.WebPush;
import holdfast.service.read.ReadHandler;
import holdfast.service.request.Audiences;
import holdfast.service.request.NameResolver;
import holdfast.service.webhook.WebhookPosts;
import holdfast.service.write.WriteCommands;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.session.Responder;
import holdfast.session.limits.RateLimits;
import holdfast.storage.RejectedReadException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/// The chat service of this server. Passes each request to its handler: reads are served from the
/// local database (`ReadHandler`), and writes go through the replica thread (`WriteHandler`).
/// Thread-safe.
final class RequestDispatcher implements ChatService {

  private final ServerInfo info;
  private final Clients clients;
  private final RequestGate gate;
  private final RateLimits limits;
  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final LoginHandler loginHandler;
  private final NameResolver names;
  private final ReadHandler readHandler;
  private final WriteHandler writeHandler;
  private final LoginWrites loginWrites;
  private final SsoHandler sso;
  private final AccountWrites accountWrites;
  private final WebhookPosts webhookPosts;
  private final WriteCommands commands;
  private final AdminHandler admin;
  private final FileService files;
  private final ClusterViews views;

  /// Creates the dispatcher and its stateless handlers. Handlers that own a thread or a file are
  /// passed in.
  RequestDispatcher(
      ServerInfo info,
      Node node,
      Clients clients,
      LoginHandler loginHandler,
      ClaimAddresses claims,
      WriteHandler writeHandler,
      AdminHandler admin,
      FileService files,
      WebPush webPush) {
    this.info = info;
    this.clients = clients;
    this.gate = clients.gate();
    this.limits = clients.limits();
    this.replicaExecutor = node.executor();
    this.consistency = node.consistency();
    this.views = node.views();
    this.loginHandler = loginHandler;
    this.admin = admin;
    this.files = files;
    this.names = new NameResolver(clients.names(), node.reads());
    Audiences audiences = new Audiences(clients.names(), node.reads());
    this.commands = new WriteCommands(names, node.reads(), files, audiences);
    this.readHandler = new ReadHandler(node, clients, loginHandler, names, webPush);
    this.writeHandler = writeHandler;
    this.loginWrites = new LoginWrites(node, clients, loginHandler, writeHandler);
    this.sso =
        new SsoHandler(
            info.provider(), info.clusterName(), node, loginHandler, claims, writeHandler);
    this.accountWrites = new AccountWrites(node, clients, loginHandler, writeHandler, webPush);
    this.webhookPosts = new WebhookPosts(node, clients, writeHandler, audiences);
  }

  @Override
  public ChatSession open(ClientChannel channel, ClientProtocol protocol) {
    return new ClientSession(clients.open(channel, protocol, this::onClosing));
  }

  /// Releases what the services hold for a connection.
  private void onClosing(ClientConnection connection) {
    replicaExecutor.onClosing(connection);
    admin.onClosed(connection);
  }

  private void invitation(Responder responder, ClientRequest.Invitation request)
      throws RequestRejectedException, InterruptedException {
    gate.checkAvailable();
    responder.ok(
        loginHandler
            .registrations()
            .invitation(request.inviteCode(), responder.connection().origin()));
  }

  private void post(
      Responder responder, RequestHeader header, String secret, ChatSession.PostText text)
      throws RequestRejectedException, InterruptedException {
    gate.checkAvailable();
    responder.ok(webhookPosts.post(responder.connection(), header, secret, text));
  }

  /// Handles an operator's request. The request may take a long time, but it delays only the
  /// connection that sent it.
  private void handleOperator(Responder responder, ClientRequest.Operator request)
      throws RequestRejectedException, InterruptedException {
    gate.checkAvailable();
    if (request instanceof UserAdmin.CreateAccount create) {
      checkNotClusterName(create.username());
    }
    if (request instanceof UserAdmin.CreateAdministrator create) {
      checkNotClusterName(create.username());
    }
    if (request instanceof UserAdmin.RenameAccount rename) {
      checkNotClusterName(rename.name());
    }
    if (request instanceof ImportAdmin.ImportAccount account && !account.existing()) {
      checkNotClusterName(account.username());
    }
    if (responder.connection().isOperator()
        && (request instanceof UserAdmin.CreateAccount
            || request instanceof UserAdmin.CreateAdministrator
            || request instanceof ImportAdmin.ImportAccount)) {
      loginHandler.registrations().beforeAdmittedAccount(responder.connection());
    }
    responder.ok(admin.handle(responder.connection(), request));
  }

  /// Passes a request to its handler. Requests that need no chat state are answered immediately;
  /// all others run after the connection's earlier requests. Requests that may have to wait for a
  /// worker pool run in the background, so that the connection's thread stays free to answer PING
  /// and STATUS.
  private void dispatch(Responder responder, ClientRequest request) {
    ClientConnection connection = responder.connection();
    switch (request) {
      case ClientRequest.Ping _ -> respond(responder, info::pong);
      case ClientRequest.Hello hello -> {
        hello.client().ifPresent(connection::setClient);
        hello.silenceMaxMs().map(Duration::ofMillis).ifPresent(connection::setIdleTimeout);
        respond(responder, info::hello);
      }
      case ClientRequest.Status _ -> respond(responder, info::status);
      case ClientRequest.Elections _ -> respond(responder, info::elections);
      case ClientRequest.Help _ -> respond(responder, info::help);
      case ClientRequest.Exists exists ->
          responder.runInBackground(() -> responder.ok(readHandler.exists(connection, exists)));
      case ClientRequest.Invitation invitation ->
          responder.runInBackground(() -> invitation(responder, invitation));
      case ClientRequest.PostWebhook post ->
          responder.runInBackground(
              () -> post(responder, post.header(), post.secret(), () -> post));
      case ClientRequest.Quit _ -> {
        // Wait for all requests except QUIT itself, which gets the last response.
        connection.awaitResponses(1);
        responder.ok(new OkPayload.Empty());
        connection.closeAfterFlush();
      }
      case ClientRequest.Login login -> responder.runInBackground(() -> login(responder, login));
      case ClientRequest.SingleSignOn step ->
          responder.runInBackground(() -> handleSso(responder, step));
      case ClientRequest.Operator operator ->
          responder.runInBackground(() -> handleOperator(responder, operator));
      case ClientRequest.Typing typing ->
          responder.runInBackground(() -> typing(responder, typing));
      case ClientRequest.Upload upload ->
          responder.runInBackground(() -> upload(responder, upload));
      case ClientRequest.Links links -> responder.run(() -> links(responder, links));
      case ClientRequest.Read read -> responder.run(() -> readHandler.read(responder, read));
      case ClientRequest.Write write -> responder.runInBackground(() -> write(responder, write));
    }
  }

  // ---- without login

  /// Responds from memory, without blocking.
  private void respond(Responder responder, Supplier<OkPayload> payload) {
    responder.handle(() -> responder.ok(Quota.charged(payload).get()));
  }

  private void login(Responder responder, ClientRequest.Login request)
      throws RequestRejectedException, InterruptedException {
    gate.checkAvailable();
    if (views.isLagging()) {
      throw RequestRejectedException.lagging();
    }
    responder.connection().awaitReads();
    if (request.guest()) {
      checkNewName(responder.connection(), request.username().orElseThrow());
    }
    if (request.guest() || request.ticket().isPresent()) {
      loginWrites.login(responder, request);
    } else {
      loginHandler.login(responder, request);
    }
  }

  private void handleSso(Responder responder, ClientRequest.SingleSignOn request)
      throws RequestRejectedException, InterruptedException {
    gate.checkAvailable();
    responder.ok(sso.handle(responder.connection(), request));
  }

  // ---- with login

  /// Handles UPLOAD. Stores the piece of the file in order with the connection's other requests. A
  /// separate thread then waits for the other servers to copy the file, so that the connection's
  /// later requests are not delayed.
  private void upload(Responder responder, ClientRequest.Upload request)
      throws RequestRejectedException, InterruptedException {
    ClientConnection connection = responder.connection();
    Login login = RequestGate.requireLogin(connection);
    gate.checkAvailable();
    FileService.Receipt receipt = files.upload(login.account(), request);
    responder.continueAsRead(() -> responder.ok(receipt.await()));
  }

  private void links(Responder responder, ClientRequest.Links request)
      throws RequestRejectedException {
    Login login = RequestGate.requireLogin(responder.connection());
    responder.ok(
        new OkPayload.Links(
            request.files().stream()
                .map(file -> new OkPayload.Link(file, loginHandler.fileLinks().path(login, file)))
                .toList()));
  }

  /// Handles TYPING: notifies the conversation's other participants, provided that the account is a
  /// participant too.
  private void typing(Responder responder, ClientRequest.Typing request)
      throws RequestRejectedException, InterruptedException {
    ClientConnection connection = responder.connection();
    Login login = RequestGate.requireLogin(connection);
    gate.checkAvailable();
    ConversationId conversation =
        consistency.confirmed(() -> names.conversationOfParty(request.conversation(), login));
    replicaExecutor.run((_, sessions) -> {
      sessions
          .find(connection)
          .ifPresent(client -> sessions.typingNotifier().onRequest(client, conversation));
      responder.ok(new OkPayload.Empty());
    });
  }

  private void write(Responder responder, ClientRequest.Write write)
      throws RequestRejectedException, InterruptedException {
    ClientConnection connection = responder.connection();
    if (gate.isStalled()) {
      // Reject the write and close the connection, so that the connection's later writes cannot be
      // applied before the client retries this write. Normally, the replica thread preserves that
      // order by holding back the later writes, but it cannot do so while it is stalled.
      responder.reject(RequestGate.diskStalled());
      connection.closeWith(
          ErrorCode.SHUTTING_DOWN, "the disk of this server does not respond; use another server");
      return;
    }
    writeHandler.unblockIfRetry(connection, write);
    int epoch = connection.epoch();
    Login login =
        write instanceof ClientRequest.Open
            ? connection.login().orElse(Login.NONE)
            : RequestGate.requireLogin(connection);
    try {
      checkLimits(connection, write, login);
      if (write instanceof ClientRequest.Logout || write instanceof ClientRequest.DeleteAccount) {
        connection.awaitReads();
      }
      switch (write) {
        case ClientRequest.AccountWrite account -> accountWrites.write(responder, account, login);
        case ClientRequest.PlainWrite plain -> {
          WriteHandler.CommandBuilder builder =
              key ->
                  consistency.inTurn(connection, epoch, () -> commands.command(plain, login, key));
          writeHandler.submit(responder, plain, login, builder);
        }
      }
    } catch (RequestRejectedException e) {
      if (!e.code().retry()) {
        throw e;
      }
      writeHandler.reject(responder, write, e);
    } catch (RejectedReadException e) {
      writeHandler.reject(responder, write, Responder.rejectionOf(e));
    }
  }

  private void checkLimits(ClientConnection connection, ClientRequest.Write write, Login login)
      throws RequestRejectedException {
    switch (write) {
      case ClientRequest.Register register -> checkNewName(connection, register.username());
      case ClientRequest.CreateRoom _, ClientRequest.RenameRoom _ ->
          limits.checkNames(connection.allowance());
      case ClientRequest.CreateGroup group -> {
        limits.checkNames(connection.allowance());
        limits.onInvitations(login.account(), group.usernames().size());
      }
      case ClientRequest.AddMembers add ->
          limits.onInvitations(login.account(), add.usernames().size());
      case ClientRequest.Invite _ -> limits.onInvitations(login.account(), 1);
      case ClientRequest.Write _ -> {}
    }
  }

  private void checkNewName(ClientConnection connection, String username)
      throws RequestRejectedException {
    checkNotClusterName(username);
    limits.checkNames(connection.allowance());
  }

  /// Rejects a username that equals the cluster's name. IRC clients see that name as the sender of
  /// server notices, so a user with the same name could impersonate the server.
  private void checkNotClusterName(String username) throws RequestRejectedException {
    if (username.equals(NameSyntax.fold(info.clusterName()))) {
      throw new RequestRejectedException(
          ErrorCode.USERNAME_TAKEN, username + " is the name of this cluster; choose another name");
    }
  }

  /// The session of one client.
  private final class ClientSession implements ChatSession {
    private final ClientConnection connection;

    ClientSession(ClientConnection connection) {
      this.connection = connection;
    }

    @Override
    public void submit(ClientRequest request, int bytes, Function<Response, byte[]> encoder) {
      dispatch(connection.beginRequest(bytes, encoder), request);
    }

    @Override
    public void submitAfterEvents(int bytes, Function<Response, byte[]> encoder) {
      Responder responder = connection.beginRequest(bytes, encoder);
      responder.run(() -> replicaExecutor.run((_, _) -> responder.ok(new OkPayload.Empty())));
    }

    @Override
    public void submitPost(
        RequestHeader header, String secret, PostText text, Function<Response, byte[]> encoder) {
      Responder responder = connection.beginRequest(secret.length(), encoder);
      responder.runInBackground(() -> post(responder, header, secret, text));
    }

    @Override
    public void awaitReady() {
      connection.awaitCapacity();
    }

    @Override
    public void reject(
        Response.Rejected rejection,
        boolean needsLogin,
        int bytes,
        Function<Response, byte[]> encoder) {
      Responder responder = connection.beginRequest(bytes, encoder);
      responder.run(() ->
          responder.reject(
              needsLogin && connection.login().isEmpty()
                  ? RequestGate.notLoggedIn().response()
                  : rejection));
    }

    @Override
    public Optional<String> fileLink(String file) {
      return info.webUrl()
          .flatMap(web ->
              connection.login().map(login -> web + loginHandler.fileLinks().path(login, file)));
    }

    @Override
    public boolean isExternal() {
      return connection.login().filter(clients.names()::isExternal).isPresent();
    }

    @Override
    public long clusterTime() {
      return info.clusterTime();
    }

    @Override
    public void end() {
      connection.awaitResponses(0);
      connection.closeAfterFlush();
    }

    @Override
    public void endWithError(Response.Rejected last, Function<Response, byte[]> encoder) {
      connection.awaitResponses(0);
      connection.closeWith(last, encoder);
    }

    @Override
    public byte[] onEvicted() {
      return connection.notice(
          ErrorCode.BUSY,
          "this server is short of memory and is closing the connections that use the most; reconnect later, or use another server");
    }
  }
}

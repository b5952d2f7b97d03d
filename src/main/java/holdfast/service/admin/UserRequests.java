package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.PayloadDigest;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.RoomRoles;
import holdfast.api.SearchToken;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.SsoPolicy;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaExecutor;
import holdfast.service.login.PasswordHasher;
import holdfast.service.read.PageBudget;
import holdfast.service.read.Queries;
import holdfast.service.request.NameResolver;
import holdfast.service.write.WriteFuture;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Login;
import holdfast.session.NameCache;
import holdfast.session.Presence;
import holdfast.session.RequestGate;
import holdfast.storage.Reads;
import holdfast.storage.chat.AdminReads.AccountRow;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.ExportReads.ExportPage;
import holdfast.storage.chat.ExportReads.ExportProfile;
import holdfast.storage.chat.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/// Handles the requests of operators and administrators about users: passwords, disabled accounts,
/// announcements and exports. Changes go through the log, so any server accepts them, and a retry
/// with the same request_id is idempotent. Thread-safe; blocks the calling virtual thread.
final class UserRequests {
  /// Maximum number of messages on one page of an export.
  private static final int PAGE_MESSAGES = 200;

  /// The value of the parameter `by` for requests from an operator. For all other requests, `by` is
  /// the administrator's account id.
  static final long OPERATOR = 0;

  /// The placeholder client address under which operators' and administrators' passwords are
  /// hashed. The password hasher needs an address because it serves addresses round-robin.
  private static final String HASHING_ORIGIN = "operator";

  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final Reads reads;
  private final PasswordHasher hasher;
  private final PageBudget budget;
  private final Queries messages;
  private final NameCache nameCache;
  private final Presence presence;

  UserRequests(
      ReplicaExecutor replicaExecutor,
      ReadConsistency consistency,
      Reads reads,
      PasswordHasher hasher,
      NameCache nameCache,
      Presence presence) {
    this.replicaExecutor = replicaExecutor;
    this.consistency = consistency;
    this.reads = reads;
    this.hasher = hasher;
    this.nameCache = nameCache;
    this.presence = presence;
    this.budget = PageBudget.ofFrame();
    this.messages =
        new Queries(reads, nameCache, new NameResolver(nameCache, reads), presence, budget);
  }

  /// Submits the change to the replicated log, and waits until this server has applied it.
  OkPayload change(ClientConnection connection, long by, UserAdmin.Change request)
      throws RequestRejectedException, InterruptedException {
    long startNanos = System.nanoTime();
    Optional<String> requestId = request.header().requestId();
    RequestKey key =
        new RequestKey(
            by,
            Optional.empty(),
            requestId.orElseGet(() -> "~" + UUID.randomUUID()),
            PayloadDigest.of(request),
            consistency.since(request.header()),
            by == OPERATOR
                ? Optional.empty()
                : Optional.of(RequestGate.requireLogin(connection).id()));
    WriteFuture pending = new WriteFuture();
    try {
      replicaExecutor.submit(
          connection,
          command(request, key),
          AckLevel.MAJORITY,
          requestId.isPresent(),
          pending,
          startNanos);
    } catch (RequestRejectedException e) {
      // An earlier attempt may have deleted what the request names.
      if (requestId.isEmpty() || !replicaExecutor.respondIfDuplicate(connection, key, pending)) {
        throw e;
      }
    }

    Outcome outcome = pending.await().outcome();
    if (outcome instanceof Outcome.Rejected rejected) {
      throw RequestRejectedException.of(rejected);
    }
    return new OkPayload.Written(consistency.indexOf(outcome.id()), OptionalInt.empty());
  }

  private Command.Write command(UserAdmin.Change request, RequestKey key)
      throws RequestRejectedException, InterruptedException {
    return switch (request) {
      case UserAdmin.ResetPassword reset ->
          new Command.ResetPassword(
              WriteHandler.UNSTAMPED,
              key,
              account(reset.username()).id(),
              hasher.hash(reset.password(), HASHING_ORIGIN));
      case UserAdmin.DisableAccount disable ->
          new Command.DisableAccount(
              WriteHandler.UNSTAMPED, key, account(disable.username()).id(), true);
      case UserAdmin.EnableAccount enable ->
          new Command.DisableAccount(
              WriteHandler.UNSTAMPED, key, account(enable.username()).id(), false);
      case UserAdmin.EndAccountSession end ->
          new Command.EndAccountSession(
              WriteHandler.UNSTAMPED, key, account(end.username()).id(), end.session());
      case UserAdmin.CreateAccount create ->
          new Command.CreateAccount(
              WriteHandler.UNSTAMPED,
              key,
              create.username(),
              hasher.hash(create.password(), HASHING_ORIGIN),
              create.bot());
      case UserAdmin.CreateAdministrator create ->
          new Command.CreateAdministrator(
              WriteHandler.UNSTAMPED,
              key,
              create.username(),
              hasher.hash(create.password(), HASHING_ORIGIN));
      case UserAdmin.SetAdministrator set ->
          new Command.SetAdministrator(
              WriteHandler.UNSTAMPED, key, account(set.username()).id(), set.remove());
      case UserAdmin.SetRegistration set ->
          new Command.SetRegistration(
              WriteHandler.UNSTAMPED, key, Registration.of(set.registration()).orElseThrow());
      case UserAdmin.SetSsoRequired set ->
          new Command.SetSsoRequired(WriteHandler.UNSTAMPED, key, set.required());
      case UserAdmin.SetSsoExempt set ->
          new Command.SetSsoExempt(
              WriteHandler.UNSTAMPED, key, account(set.username()).id(), set.remove());
      case UserAdmin.SetRetention set ->
          new Command.SetRetention(WriteHandler.UNSTAMPED, key, set.days() * ChatLimits.DAY_MS);
      case UserAdmin.SetReadOnly set ->
          new Command.SetReadOnly(WriteHandler.UNSTAMPED, key, set.readOnly());
      case UserAdmin.IssueInviteCode issue ->
          new Command.SetInviteCode(
              WriteHandler.UNSTAMPED,
              key,
              issue.uses() == 0
                  ? InviteCode.digestToRevoke(issue.inviteCode())
                  : InviteCode.digest(issue.inviteCode()),
              roomOfCode(key.account(), issue.room()),
              issue.uses(),
              issue.days());
      case UserAdmin.GiveRoom give ->
          new Command.GiveRoom(
              WriteHandler.UNSTAMPED,
              key,
              room(key.account(), give.room()),
              account(give.username()).id());
      case UserAdmin.RemoveRoom remove ->
          new Command.RemoveRoom(WriteHandler.UNSTAMPED, key, room(key.account(), remove.room()));
      case UserAdmin.RemoveAccount remove ->
          new Command.RemoveAccount(
              WriteHandler.UNSTAMPED,
              key,
              account(remove.username()).id(),
              reads.roomIds(remove.rooms()),
              remove.messages());
      case UserAdmin.RemoveFiles remove ->
          new Command.RemoveFiles(WriteHandler.UNSTAMPED, key, remove.files());
      case UserAdmin.Announce announce ->
          new Command.Announce(WriteHandler.UNSTAMPED, key, announce.text(), announce.seconds());
    };
  }

  /// Returns the login sessions of an account. The read is linearizable.
  OkPayload sessions(long by, UserAdmin.AccountSessions request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    long account = account(request.username()).id();
    if (by != OPERATOR && reads.run(view -> view.rows().isAdministrator(account))) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Account.IS_ADMINISTRATOR);
    }
    return messages.sessions(account, 0);
  }

  /// Returns a page of the recorded administrative actions. The read is linearizable.
  OkPayload actions(long by, UserAdmin.AdminActions request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    long before = request.before().map(SearchToken::parse).orElse(Long.MAX_VALUE);
    Page<AdminAction> page = reads.run(view -> view.admin().actions(before, request.limit()));
    return new OkPayload.AdminActions(
        page.items().stream().map(action -> messages.action(action, by)).toList(),
        page.more()
            ? Optional.of(SearchToken.text(page.items().getLast().id()))
            : Optional.empty());
  }

  /// Returns a page of all accounts. The read is linearizable.
  OkPayload accounts(long by, UserAdmin.Accounts request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    String name = request.name().map(NameSyntax::foldForSearch).orElse("");
    Page<AccountRow> page =
        reads.run(view ->
            view.admin().accounts(request.pattern(), name, request.after(), request.limit()));
    SsoPolicy policy = reads.ssoPolicy();
    return new OkPayload.Accounts(
        page.items().stream().map(row -> state(by, row, policy, request.pattern())).toList(),
        page.more());
  }

  private OkPayload.AccountState state(long by, AccountRow row, SsoPolicy policy, String pattern) {
    Account account = row.account();
    return new OkPayload.AccountState(
        /* username= */ account.username(),
        /* created= */ account.created(),
        /* lastSeen= */ account.lastSeen(),
        /* disabled= */ account.isDisabled(),
        /* oneTimePassword= */ account.isReset(),
        /* unclaimed= */ account.isUnclaimed(),
        /* guest= */ account.isGuest(),
        /* online= */ presence.isOnline(account.id()),
        /* administrator= */ row.administrator(),
        /* sso= */ account.isSso(),
        /* name= */ row.name(),
        /* exempt= */ policy.isExempt(account.id()),
        /* suspended= */ account.isPerson() && policy.suspends(account),
        /* webhooks= */ Optional.of(account)
            .filter(named -> named.username().equals(pattern))
            .map(named -> webhooks(by, named.id()))
            .filter(found -> !found.isEmpty()));
  }

  /// Returns the working webhooks that `creator` has created, as `by` may see them.
  private List<OkPayload.AccountWebhook> webhooks(long by, long creator) {
    return reads.run(view -> view.admin().webhooks(creator)).stream()
        .filter(reads::works)
        .map(webhook ->
            new OkPayload.AccountWebhook(
                nameCache.accountName(webhook.account()), messages.roomName(webhook.room(), by)))
        .toList();
  }

  /// Returns a page of all invite codes. Administrators see only the codes that belong to no room.
  /// The read is linearizable.
  OkPayload inviteCodes(long by, UserAdmin.AllInviteCodes request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    OptionalLong room = by == OPERATOR ? OptionalLong.empty() : OptionalLong.of(0);
    return Queries.codes(
        reads.run(view -> view.lists().inviteCodes(room, request.after(), request.limit())));
  }

  /// Returns the id of the room for a new invite code, or 0 if the code belongs to no room.
  /// Administrators may not specify a room, because they could then use the code to enter that room
  /// themselves.
  private long roomOfCode(long by, Optional<String> name)
      throws RequestRejectedException, InterruptedException {
    if (name.isPresent() && by != OPERATOR) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN,
          "only the owners of a room can create invite codes for it: use SET_INVITE_CODE");
    }
    return name.isPresent() ? room(by, name.get()) : 0;
  }

  /// Returns the id of the room `name`. A private room is reported as missing to an administrator
  /// who is not a member of it.
  private long room(long by, String name) throws RequestRejectedException, InterruptedException {
    return consistency
        .confirmed(() -> reads.roomNamed(name), Optional::isEmpty)
        .filter(
            room -> by == OPERATOR || !room.isPrivate() || reads.member(room.id(), by).isPresent())
        .map(Room::id)
        .orElseThrow(
            () -> new RequestRejectedException(ErrorCode.NO_SUCH_ROOM, "no room is named " + name));
  }

  private Account account(String username) throws RequestRejectedException, InterruptedException {
    return consistency
        .confirmed(() -> reads.accountNamed(username), Optional::isEmpty)
        .orElseThrow(() ->
            new RequestRejectedException(
                ErrorCode.NO_SUCH_USER, "no account is named " + username));
  }

  /// Returns a page of the messages that an account wrote and received. Each page is a linearizable
  /// read, because a lagging server would end the export too early.
  OkPayload export(UserAdmin.ExportAccount request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Account account = account(request.username());
    Login login = new Login(account.id(), account.username(), account.generation());
    // The first page contains only the profile, whose rooms and blocks can fill half of a frame.
    if (request.after().isEmpty()) {
      ExportProfile profile = reads.run(view -> view.exports().profile(account.id()));
      long bytesMax = budget.pageBytes() / 2 - profile.face().orElse("").length();
      OkPayload.Preferences preferences =
          messages.preferences(account.id(), request.afterPreference(), bytesMax);
      return new OkPayload.Exported(
          Optional.of(exported(account, profile, preferences.preferences())),
          List.of(),
          Optional.of(consistency.indexOf(0)),
          preferences.next(),
          List.of());
    }
    long after = position(request);
    ExportPage page =
        reads.run(view -> view.exports().exported(account.id(), after, PAGE_MESSAGES));
    List<OkPayload.FoundMessage> shown = new ArrayList<>();
    List<String> files = new ArrayList<>();
    long last = page.lastId();
    long before = position(request);
    long bytes = 0;
    for (ShownMessage message : page.messages()) {
      OkPayload.FoundMessage next = messages.foundMessage(message, login);
      List<String> keys = ownFiles(message, account);
      bytes += budget.bytesOf(next.message());
      bytes += keys.stream().mapToLong(key -> key.length() + "'',".length()).sum();
      if (!shown.isEmpty() && bytes > budget.pageBytes()) {
        last = before;
        break;
      }
      shown.add(next);
      files.addAll(keys);
      before = message.message().id();
    }
    return new OkPayload.Exported(
        Optional.empty(),
        shown,
        page.more() ? Optional.of(consistency.indexOf(last)) : Optional.empty(),
        Optional.empty(),
        files);
  }

  /// Returns the keys of a message's files, if `account` sent it.
  private static List<String> ownFiles(ShownMessage shown, Account account) {
    return shown.message().files().stream()
        .filter(file -> shown.message().sender() == account.id() && !file.removed())
        .map(file -> file.content().key())
        .toList();
  }

  private long position(UserAdmin.ExportAccount request) throws RequestRejectedException {
    return consistency
        .idOf(request.after().orElseThrow())
        .orElseThrow(() ->
            new RequestRejectedException(
                ErrorCode.BAD_REQUEST,
                "`after` is no longer valid because the cluster was restored; restart the export without `after`"));
  }

  private OkPayload.ExportedAccount exported(
      Account account, ExportProfile profile, Map<String, String> preferences) {
    return new OkPayload.ExportedAccount(
        account.username(),
        account.created(),
        account.lastSeen(),
        account.isDisabled(),
        preferences,
        reads.run(view -> view.rows().blocked(account.id())).stream()
            .map(nameCache::accountName)
            .toList(),
        reads.run(view -> view.rows().roomsOf(account.id())).stream()
            .flatMap(room -> reads.member(room, account.id()).stream())
            .map(member ->
                new OkPayload.ExportedRoom(
                    nameCache.roomName(member.room()), RoomRoles.text(member.role())))
            .toList(),
        profile.name(),
        profile.face());
  }
}

package holdfast.service.admin;

import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RoomRoles;
import holdfast.api.SearchToken;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.SsoPolicy;
import holdfast.node.ReadConsistency;
import holdfast.service.read.PageBudget;
import holdfast.service.read.Queries;
import holdfast.service.request.NameResolver;
import holdfast.session.Login;
import holdfast.session.NameCache;
import holdfast.session.Presence;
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
import java.util.OptionalLong;

/// Answers the queries of operators and administrators about users: accounts, sessions, invite
/// codes, the audit log and exports. Thread-safe; blocks the calling virtual thread.
final class UserRequests {
  /// Maximum number of messages on one page of an export.
  private static final int PAGE_MESSAGES = 200;

  /// The value of the parameter `by` for requests from an operator. For all other requests, `by` is
  /// the administrator's account id.
  static final long OPERATOR = 0;

  private final ReadConsistency consistency;
  private final Reads reads;
  private final PageBudget budget;
  private final Queries messages;
  private final NameCache nameCache;
  private final NameResolver names;
  private final Presence presence;

  UserRequests(ReadConsistency consistency, Reads reads, NameCache nameCache, Presence presence) {
    this.consistency = consistency;
    this.reads = reads;
    this.nameCache = nameCache;
    this.names = new NameResolver(nameCache, reads);
    this.presence = presence;
    this.budget = PageBudget.ofFrame();
    this.messages = new Queries(reads, nameCache, names, presence, budget);
  }

  /// Returns the login sessions of an account. The read is linearizable.
  OkPayload sessions(long by, UserAdmin.AccountSessions request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    long account = names.account(request.username());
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
            .filter(found -> !found.isEmpty()),
        /* kind= */ account.kind().mark(),
        /* responsible= */ row.responsible());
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
    return messages.codes(
        reads.run(view -> view.lists().inviteCodes(room, request.after(), request.limit())), by);
  }

  /// Returns a page of the messages that an account wrote and received. Each page is a linearizable
  /// read, because a lagging server would end the export too early.
  OkPayload export(UserAdmin.ExportAccount request)
      throws RequestRejectedException, InterruptedException {
    consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
    Account account = reads.account(names.account(request.username())).orElseThrow();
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
        reads.run(
            view -> view.exports().exported(account.id(), request.own(), after, PAGE_MESSAGES));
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

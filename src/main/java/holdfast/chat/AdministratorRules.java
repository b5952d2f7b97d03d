package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import java.util.List;
import java.util.Optional;

/// The rules for administrators, and the audit log that records the actions of administrators and
/// operators.
///
/// An administrator uses the same commands as an operator, but the request key contains the
/// administrator's account id instead of 0. Permission is checked when the command is applied, so a
/// dismissal takes effect at the same log index on every server.
final class AdministratorRules {
  /// The maximum number of times that administrators may reset one account's password. The audit
  /// log keeps such resets permanently, so without a limit it could grow without bound.
  static final int RESETS_MAX = 100;

  private static final int DETAIL_CHARACTERS_MAX = 200;

  /// The maximum number of expired audit log entries to delete while applying one command.
  private static final int EXPIRED_PER_COMMAND_MAX = 100;

  private final ChatState state;
  private final CredentialRules credentials;

  AdministratorRules(ChatState state, CredentialRules credentials) {
    this.state = state;
    this.credentials = credentials;
  }

  /// Appoints or dismisses an administrator.
  Outcome set(ChatChange change, Command.SetAdministrator set) {
    Optional<Account> account = state.account(set.account()).filter(found -> !found.isDeleted());
    if (account.isEmpty()) {
      return AccountRules.noSuchUser(change);
    }
    if (account.get().isGuest()) {
      return change.reject(RejectionCode.FORBIDDEN, "a guest cannot be an administrator");
    }
    if (state.isAdministrator(set.account()) != set.remove()) {
      return change.doneWithoutEffect();
    }
    state.setAdministrator(set.account(), !set.remove());
    if (set.remove()) {
      credentials.onAdministratorLost();
    } else {
      credentials.onPrivileged(set.account());
    }
    return change.done();
  }

  /// Returns a rejection if the write is reserved for operators and administrators, and the account
  /// `actor` is not permitted to issue it.
  Optional<Outcome> checkPermission(ChatChange change, long actor, Command.Write write) {
    WritePolicy policy = write.policy();
    if (policy.issuer() != WritePolicy.Issuer.USER && !state.isAdministrator(actor)) {
      return forbidden(change, Account.NOT_ADMINISTRATOR);
    }
    long account = policy.account();
    long room = policy.room();
    return switch (policy.issuer()) {
      case USER -> Optional.empty();
      case ADMINISTRATOR -> checkRoom(change, actor, room);
      case ADMINISTRATOR_FOR_USER ->
          checkRoom(change, actor, room).or(() -> checkTarget(change, account));
      case ADMINISTRATOR_FOR_PASSWORD ->
          checkRoom(change, actor, room)
              .or(() -> checkTarget(change, account))
              .or(() -> checkReset(change, account));
      case ADMINISTRATOR_FOR_PUBLIC_ROOM ->
          checkRoom(change, actor, room).or(() -> checkPublic(change, room));
      case OPERATOR -> forbidden(change, "only an operator can do that");
    };
  }

  private Optional<Outcome> checkTarget(ChatChange change, long account) {
    return state.isAdministrator(account)
        ? forbidden(change, Account.IS_ADMINISTRATOR)
        : Optional.empty();
  }

  private Optional<Outcome> checkReset(ChatChange change, long account) {
    // A reset would give the account a password, with which the administrator could bypass the
    // single sign-on provider and its second factor.
    if (state.account(account).filter(Account::isSso).isPresent()) {
      return forbidden(
          change, "that account uses single sign-on; its password is reset at the provider");
    }
    if (state.ssoPolicy().isExempt(account)) {
      return forbidden(
          change,
          "that account is exempt from single sign-on; only an operator can reset its password");
    }
    // Administrators may not reset the password of an unclaimed account, which is an imported
    // account whose user has never signed in. They could otherwise read its direct messages, and no
    // one would notice.
    if (state.account(account).filter(Account::isUnclaimed).isPresent()) {
      return forbidden(change, "that account has not been claimed; ask an operator for its link");
    }
    return state.resetsByAdministrators(account) < RESETS_MAX
        ? Optional.empty()
        : Optional.of(
            change.reject(
                RejectionCode.LIMIT,
                "administrators have reset this password %d times, which is the limit; ask an operator"
                    .formatted(RESETS_MAX)));
  }

  /// Returns a rejection if the room is private and the administrator `actor` is not a member.
  /// Administrators must not be able to give themselves access to private rooms.
  private Optional<Outcome> checkRoom(ChatChange change, long actor, long room) {
    return mayChoose(state, actor, room)
        ? Optional.empty()
        : Optional.of(change.reject(RejectionCode.NO_SUCH_ROOM, "that room is private or closed"));
  }

  /// Returns false if the room is private, and the administrator is not a member.
  static boolean mayChoose(OwnershipState state, long administrator, long room) {
    return state.room(room).filter(Room::isPrivate).isEmpty()
        || state.member(room, administrator).isPresent();
  }

  private Optional<Outcome> checkPublic(ChatChange change, long room) {
    return state.room(room).filter(Room::isPrivate).isPresent()
        ? forbidden(change, "only an owner or an operator can delete a private room")
        : Optional.empty();
  }

  private static Optional<Outcome> forbidden(ChatChange change, String why) {
    return Optional.of(change.reject(RejectionCode.FORBIDDEN, why));
  }

  /// Adds a successful administrative write to the audit log. The behaviour depends on the command
  /// version:
  /// - Command version 1 has no audit log.
  /// - Command version 2 records every administrative write, and keeps only the newest entries.
  /// - Command version 3 omits writes that changed nothing, and keeps each entry for at least
  ///   `AdminAction.RETENTION_MS`.
  /// - Command version 5 also records the rooms and accounts that users delete.
  /// - Command version 6 records every write that closes a room.
  void record(ChatChange change, Command.Write write) {
    if (!(isAudited(write) || closedRoom(change).isPresent())
        || state.commandVersion() < Command.VERSION_1_1) {
      return;
    }
    if (state.commandVersion() < Command.VERSION_1_2) {
      add(change, write);
      state.evictAdminAction();
    } else if (change.hasEffect()) {
      add(change, write);
      state.expireAdminActions(change.time() - AdminAction.RETENTION_MS, EXPIRED_PER_COMMAND_MAX);
    }
  }

  private boolean isAudited(Command.Write write) {
    return write instanceof Command.DeleteAccount
        ? state.commandVersion() >= Command.VERSION_1_5
            && !state.account(write.request().account()).orElseThrow().isFormerGuest()
        : write.policy().audit().isPresent();
  }

  /// Returns the first room that the command has closed, from command version 6 on. Deleting an
  /// account or making it external can close several, and `AdminReads` lists those from the events.
  private Optional<Long> closedRoom(ChatChange change) {
    for (ChatEvent event : change.events()) {
      if (event instanceof ChatEvent.RoomChanged changed
          && changed.change() == ChatEvent.RoomChange.CLOSED
          && state.commandVersion() >= Command.VERSION_1_6) {
        return Optional.of(changed.room());
      }
    }
    return Optional.empty();
  }

  private void add(ChatChange change, Command.Write write) {
    WritePolicy policy = completedPolicy(change, write);
    state.addAdminAction(
        new AdminAction(
            change.id(),
            change.time(),
            write.request().account(),
            policy.audit().orElseThrow(),
            policy.account(),
            policy.room(),
            excerpt(policy.detail())));
  }

  /// Returns the write's policy, with the values that are known only once it has been applied.
  private WritePolicy completedPolicy(ChatChange change, Command.Write write) {
    WritePolicy policy = write.policy();
    return switch (write) {
      case Command.CreateAccount c ->
          naming(policy.withAccount(change.id()), "responsible", c.responsible());
      case Command.SetBot c -> naming(policy, "responsible", c.responsible());
      case Command.DisableAccount c -> naming(policy, "successor", c.successor());
      case Command.RemoveAccount c -> naming(policy, "successor", c.successor());
      case Command.CreateAdministrator c ->
          policy.withAccount(state.accountNamed(c.username()).orElseThrow().id());
      case Command.AddAccounts _ -> withAdded(policy, change);
      case Command.RenameAccount c ->
          policy.withDetail(state.accountAliases(c.account()).getLast());
      case Command.RenameRoom c when !state.room(c.room()).orElseThrow().isPrivate() ->
          policy.withDetail(state.roomAliases(c.room()).getLast());
      case Command.DeleteRoom _, Command.RemoveRoom _ -> deletionOf(policy, policy.room());
      case Command.Write _ when policy.audit().isEmpty() ->
          deletionOf(policy, closedRoom(change).orElseThrow());
      case Command.RemoveFiles c -> policy.withDetail(filesRemoved(change, c));
      case Command.Write _ -> policy;
    };
  }

  private WritePolicy deletionOf(WritePolicy policy, long room) {
    ConversationId conversation = ConversationId.room(room);
    return WritePolicy.of(policy.issuer(), AdminAction.Kind.DELETE_ROOM, policy.isReplayed())
        .withRoom(room)
        .withDetail(state.lastSeq(conversation) - state.expired(conversation).seq());
  }

  private static WritePolicy withAdded(WritePolicy policy, ChatChange change) {
    List<Long> added = change.arrivals();
    return policy.withAccount(added.size() == 1 ? added.getFirst() : 0).withDetail(added.size());
  }

  /// Appends a second account that the write names, if any, to the detail.
  private WritePolicy naming(WritePolicy policy, String role, long account) {
    String before = policy.detail().isEmpty() ? "" : policy.detail() + ", ";
    return state
        .account(account)
        .map(named -> policy.withDetail(before + role + " " + named.username()))
        .orElse(policy);
  }

  /// Returns the number of removed files to record in the audit log. From command version 3 on,
  /// only files that were actually removed are counted. Before that, every id in the command is
  /// counted, even if no such file exists.
  private int filesRemoved(ChatChange change, Command.RemoveFiles remove) {
    if (state.commandVersion() < Command.VERSION_1_2) {
      return remove.files().size();
    }
    return change.events().stream()
        .mapToInt(
            event -> event instanceof ChatEvent.FilesRemoved removed ? removed.files().size() : 0)
        .sum();
  }

  /// Shortens the text for the audit log. It cuts at a code point, not at a grapheme boundary,
  /// because servers with different Unicode versions could disagree on grapheme boundaries.
  private static String excerpt(String text) {
    return text.codePointCount(0, text.length()) <= DETAIL_CHARACTERS_MAX
        ? text
        : text.substring(0, text.offsetByCodePoints(0, DETAIL_CHARACTERS_MAX)) + "…";
  }
}

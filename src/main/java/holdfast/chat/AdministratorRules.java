package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.AdminAction.Kind;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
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
    if (!isAdministrative(write)) {
      return Optional.empty();
    }
    if (!state.isAdministrator(actor)) {
      return forbidden(change, Account.NOT_ADMINISTRATOR);
    }
    if (!(write instanceof Command.OperatorWrite delegated)) {
      return Optional.empty();
    }
    return switch (delegated) {
      case Command.ResetPassword reset ->
          checkTarget(change, reset.account()).or(() -> checkReset(change, reset.account()));
      case Command.DisableAccount disable -> checkTarget(change, disable.account());
      case Command.EndAccountSession end -> checkTarget(change, end.account());
      case Command.GiveRoom give -> checkRoom(change, actor, give.room());
      case Command.RemoveRoom remove ->
          checkRoom(change, actor, remove.room()).or(() -> checkPublic(change, remove.room()));
      case Command.CreateAccount _,
          Command.SetRegistration _,
          Command.RemoveFiles _,
          Command.Announce _ ->
          Optional.empty();
      case Command.CreateAdministrator _,
          Command.SetAdministrator _,
          Command.RemoveAccount _,
          Command.RemoveMessages _,
          Command.SetReadOnly _,
          Command.SetRetention _,
          Command.SsoPolicyWrite _ ->
          forbidden(change, "only an operator can do that");
    };
  }

  /// Returns whether only operators and administrators may make this write.
  private static boolean isAdministrative(Command.Write write) {
    return write instanceof Command.OperatorWrite
        || (write instanceof Command.SetInviteCode set
            && (set.room() == 0 || set.request().account() == 0));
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
    return state
        .room(room)
        .filter(Room::isPrivate)
        .filter(_ -> state.member(room, actor).isEmpty())
        .map(_ -> change.reject(RejectionCode.NO_SUCH_ROOM, "that room is private or closed"));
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
  void record(ChatChange change, Command.Write write) {
    if (!isAudited(write) || state.commandVersion() < Command.VERSION_1_1) {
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
    return switch (write) {
      case Command.DeleteRoom _ -> true;
      // The entry of `RemoveAccount` covers these commands, of which there may be thousands.
      case Command.RemoveMessages _ -> false;
      case Command.DeleteAccount c ->
          state.commandVersion() >= Command.VERSION_1_5
              && !state.account(c.request().account()).orElseThrow().isFormerGuest();
      case Command.Write _ -> isAdministrative(write);
    };
  }

  private void add(ChatChange change, Command.Write write) {
    Entry entry =
        switch (write) {
          case Command.SetInviteCode set -> entry(set);
          case Command.DeleteRoom delete -> deletedRoom(delete.room());
          case Command.DeleteAccount c -> new Entry(Kind.DELETE_ACCOUNT, c.request().account());
          case Command.Write _ -> entry(change, (Command.OperatorWrite) write);
        };
    state.addAdminAction(
        new AdminAction(
            change.id(),
            change.time(),
            write.request().account(),
            entry.kind,
            entry.account,
            entry.room,
            entry.detail));
  }

  /// The part of an `AdminAction` that depends on the type of the command.
  private record Entry(Kind kind, long account, long room, String detail) {
    Entry(Kind kind, long account) {
      this(kind, account, 0, "");
    }

    Entry(Kind kind, String detail) {
      this(kind, 0, 0, detail);
    }
  }

  private static Entry entry(Command.SetInviteCode set) {
    return set.uses() == 0
        ? new Entry(Kind.END_INVITE_CODE, "")
        : new Entry(Kind.ISSUE_INVITE_CODE, 0, set.room(), Long.toString(set.uses()));
  }

  private Entry entry(ChatChange change, Command.OperatorWrite write) {
    return switch (write) {
      case Command.CreateAccount _ -> new Entry(Kind.CREATE_ACCOUNT, change.id());
      case Command.CreateAdministrator c ->
          new Entry(
              Kind.APPOINT_ADMINISTRATOR, state.accountNamed(c.username()).orElseThrow().id());
      case Command.ResetPassword c -> new Entry(Kind.RESET_PASSWORD, c.account());
      case Command.DisableAccount c ->
          new Entry(c.disabled() ? Kind.DISABLE_ACCOUNT : Kind.ENABLE_ACCOUNT, c.account());
      case Command.EndAccountSession c -> new Entry(Kind.END_SESSION, c.account());
      case Command.SetAdministrator c ->
          new Entry(
              c.remove() ? Kind.DISMISS_ADMINISTRATOR : Kind.APPOINT_ADMINISTRATOR, c.account());
      case Command.SetRegistration c -> new Entry(Kind.SET_REGISTRATION, c.registration().text());
      case Command.GiveRoom c -> new Entry(Kind.GIVE_ROOM, c.account(), c.room(), "");
      case Command.RemoveRoom c -> deletedRoom(c.room());
      case Command.RemoveAccount c ->
          new Entry(Kind.DELETE_ACCOUNT, c.account(), 0, c.messages() ? "with messages" : "");
      case Command.RemoveMessages _ -> throw new IllegalArgumentException("not audited: " + write);
      case Command.RemoveFiles c ->
          new Entry(Kind.REMOVE_FILES, Integer.toString(filesRemoved(change, c)));
      case Command.Announce c -> new Entry(Kind.ANNOUNCE, excerpt(c.text()));
      case Command.SetSsoRequired c ->
          new Entry(c.required() ? Kind.REQUIRE_SSO : Kind.LIFT_SSO, "");
      case Command.SetSsoExempt c ->
          new Entry(c.remove() ? Kind.END_SSO_EXEMPTION : Kind.EXEMPT_FROM_SSO, c.account());
      case Command.SetRetention c ->
          new Entry(Kind.SET_RETENTION, Long.toString(c.ageMs() / ChatLimits.DAY_MS));
      case Command.SetReadOnly c ->
          new Entry(c.readOnly() ? Kind.STOP_WRITES : Kind.RESUME_WRITES, "");
    };
  }

  private Entry deletedRoom(long room) {
    ConversationId conversation = ConversationId.room(room);
    long messages = state.lastSeq(conversation) - state.expired(conversation).seq();
    return new Entry(Kind.DELETE_ROOM, 0, room, Long.toString(messages));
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

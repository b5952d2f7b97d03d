package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Webhook;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The rules for accounts, their profiles and preferences, and the accounts they block.
final class AccountRules {
  /// The maximum number of sessions that are listed per account before command version 5; see
  /// [SessionLimits] for later ones. Beyond that, the least recently used one is dropped from the
  /// list, but its token stays valid.
  private static final int SESSIONS_MAX = 64;

  /// How many of them may have signed in with a ticket, from command version 3 on. Such a session
  /// is never dropped, because its row is the only record of its parent, and that its ticket is
  /// used. Beyond this number, the least recently used one is ended instead.
  private static final int TICKET_SESSIONS_MAX = SESSIONS_MAX / 2;

  /// The maximum number of ended sessions per account before command version 5. Their rows are then
  /// the only record that their tokens have been revoked.
  private static final int ENDED_SESSIONS_MAX = 1_024;

  /// The maximum number of push subscriptions per account. Beyond that, the least recently used
  /// session loses its subscription.
  private static final int SUBSCRIPTIONS_MAX = 16;

  private final ChatState state;
  private final ChatLimits limits;
  private final RoomRules rooms;
  private final RoomMemberRules members;
  private final InviteRules invites;
  private final CredentialRules credentials;
  private final SessionLimits sessions;
  private final HandOverRules handOvers;
  private final BotRules bots;
  private final NameRules names;

  AccountRules(
      ChatState state,
      ChatLimits limits,
      RoomRules rooms,
      RoomMemberRules members,
      InviteRules invites,
      CredentialRules credentials) {
    this.state = state;
    this.limits = limits;
    this.rooms = rooms;
    this.members = members;
    this.invites = invites;
    this.credentials = credentials;
    this.sessions = new SessionLimits(state);
    this.handOvers = new HandOverRules(state, limits, members);
    this.bots = new BotRules(state);
    this.names = new NameRules(state);
  }

  void onVersionRaised() {
    if (hasTokenFloor()) {
      sessions.revokeDropped(SESSIONS_MAX);
    }
  }

  private boolean hasTokenFloor() {
    return state.commandVersion() >= Command.VERSION_1_5;
  }

  /// Sets the last-seen time of the accounts.
  void seen(List<Long> accounts, long time) {
    for (long account : accounts) {
      if (active(account).isPresent()) {
        state.setLastSeen(account, time);
      }
    }
  }

  /// Adds or updates login sessions. Skips a session whose token has been revoked.
  void sessionsSeen(List<Command.SeenSession> seen, long time) {
    for (Command.SeenSession session : seen) {
      boolean isValid =
          active(session.account())
              .filter(account -> account.generation() == session.generation())
              .isPresent();
      if (isValid && !state.isTokenRevoked(session.account(), session.id(), session.begin())) {
        seen(session, 0, time);
      }
    }
  }

  private void seen(Command.SeenSession seen, long asker, long time) {
    Optional<LoginSession> known = state.loginSession(seen.account(), seen.id());
    if (known.isPresent()) {
      if (!known.get().ended()) {
        state.putLoginSession(known.get().seenAt(time, seen.client()));
      }
      return;
    }
    if (hasTokenFloor()) {
      sessions.makeRoom(seen.account(), seen.client(), time);
    } else if (state.loginSessionCount(seen.account(), false) >= SESSIONS_MAX) {
      Stream<Long> droppable =
          state.commandVersion() < Command.VERSION_1_2
              ? state.validLoginSessions(seen.account(), 1).stream().map(LoginSession::id)
              : state.validLoginSessionIds(seen.account(), false).stream();
      droppable.findFirst().ifPresent(oldest -> state.removeLoginSession(seen.account(), oldest));
    }
    state.putLoginSession(
        new LoginSession(
            seen.account(),
            seen.id(),
            seen.client(),
            seen.begin(),
            time,
            false,
            asker,
            Optional.empty()));
  }

  private List<LoginSession> validSessions(long account) {
    return state.validLoginSessions(account, Integer.MAX_VALUE);
  }

  /// Ends the login session `id`. If the request comes from another session or from an operator,
  /// this also ends the descendants of `id` (see `withDescendants`).
  ///
  /// @param own the session that made the request, or 0 for an operator. This session is not ended
  ///   even if it is a descendant of `id`
  Outcome endSession(ChatChange change, long account, long id, long own) {
    if (state.loginSession(account, id).isEmpty()) {
      return change.reject(
          RejectionCode.BAD_REQUEST, "there is no such session; SESSIONS lists the current ones");
    }
    // The floor must not revoke the caller, whose row may still be in flight.
    boolean isCallerListed = own == 0 || state.loginSession(account, own).isPresent();
    if (hasTokenFloor() && id != own && isCallerListed) {
      sessions.revokeUnlisted(account, change.time());
    }
    Set<Long> ending = id == own ? Set.of(id) : withDescendants(id, account, own);
    List<LoginSession> valid =
        validSessions(account).stream().filter(found -> ending.contains(found.id())).toList();
    return end(change, account, valid);
  }

  private Outcome end(ChatChange change, long account, List<LoginSession> valid) {
    if (!hasTokenFloor()
        && !valid.isEmpty()
        && state.loginSessionCount(account, true) + valid.size() > ENDED_SESSIONS_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "at most %d sessions can be ended individually; end all of them with LOGOUT and `all`"
              .formatted(ENDED_SESSIONS_MAX));
    }
    if (hasTokenFloor()) {
      sessions.end(account, valid, change.time());
    } else {
      valid.forEach(session -> state.putLoginSession(session.endAt(session.lastSeen())));
    }
    return valid.isEmpty() ? change.doneWithoutEffect() : change.done();
  }

  /// Returns the session `id` and its descendants. A session is the child of another if it signed
  /// in with a ticket requested by that other session. The session `own` and its descendants are
  /// skipped.
  private Set<Long> withDescendants(long id, long account, long own) {
    Map<Long, Long> askers = state.loginSessionAskers(account);
    Map<Long, List<Long>> children =
        askers.keySet().stream().collect(Collectors.groupingBy(askers::get));
    Set<Long> found = new HashSet<>(List.of(id));
    Queue<Long> parents = new ArrayDeque<>(found);
    while (!parents.isEmpty()) {
      for (long child : children.getOrDefault(parents.remove(), List.of())) {
        if (child != own && found.add(child)) {
          parents.add(child);
        }
      }
    }
    return found;
  }

  /// Signs in with a one-time ticket. Each ticket contains the id of the session that it will
  /// start, so a ticket is treated as used if that session already has a row. Before command
  /// version 3, that row can be dropped before the ticket has expired.
  Outcome useTicket(ChatChange change, long account, Command.UseTicket use) {
    boolean isValid =
        state.account(account).orElseThrow().generation() == use.generation()
            && change.time() < use.until()
            && state.loginSession(account, use.session()).isEmpty()
            && !state.loginSession(account, use.asker()).map(LoginSession::ended).orElse(false);
    if (!isValid) {
      return change.reject(
          RejectionCode.BAD_CREDENTIALS,
          "this ticket has already been used or has expired; ask for a new one");
    }
    List<Long> earlier = state.validLoginSessionIds(account, true);
    if (state.commandVersion() >= Command.VERSION_1_2 && earlier.size() >= TICKET_SESSIONS_MAX) {
      LoginSession oldest = state.loginSession(account, earlier.getFirst()).orElseThrow();
      if (end(change, account, List.of(oldest)) instanceof Outcome.Rejected rejected) {
        return rejected;
      }
    }
    seen(
        new Command.SeenSession(
            account, use.generation(), use.session(), use.client(), change.time()),
        use.asker(),
        change.time());
    return change.done();
  }

  /// Sets or removes a session's push subscription. A browser keeps its push endpoint when it signs
  /// in again, so an older session may have the same endpoint. That session loses its subscription,
  /// which prevents duplicate notifications.
  Outcome setPush(ChatChange change, long account, Command.SetPush set) {
    Optional<LoginSession> session =
        state.loginSession(account, set.session()).filter(found -> !found.ended());
    if (session.isEmpty()) {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "push notifications need a login session; sign in with a password");
    }
    state.putLoginSession(session.get().with(Optional.empty()));
    if (set.subscription().isPresent()) {
      endPush(change, account, set.subscription().get().endpoint());
      validSessions(account).stream()
          .filter(other -> other.subscription().isPresent())
          .sorted(Comparator.comparingLong(LoginSession::lastSeen).reversed())
          .skip(SUBSCRIPTIONS_MAX - 1)
          .forEach(oldest -> state.putLoginSession(oldest.with(Optional.empty())));
      state.putLoginSession(session.get().with(set.subscription()));
    }
    return change.done();
  }

  Outcome endPush(ChatChange change, long account, String endpoint) {
    for (LoginSession session : validSessions(account)) {
      if (session.subscription().filter(own -> own.endpoint().equals(endpoint)).isPresent()) {
        state.putLoginSession(session.with(Optional.empty()));
      }
    }
    return change.done();
  }

  Outcome register(ChatChange change, Command.Register register) {
    Optional<Account> guest =
        state
            .account(register.guest())
            .filter(found -> found.isGuest() && found.username().equals(register.username()));
    long account = guest.map(Account::id).orElse(change.id());
    Optional<Outcome> rejection =
        (guest.isPresent()
                ? Optional.<Outcome>empty()
                : names.checkUsername(change, register.username()))
            .or(() -> invites.checkRegistration(change, account, register.inviteCode()));
    if (rejection.isPresent()) {
      return rejection.get();
    }
    boolean isFirst = register.general() && !state.hasPasswords();
    if (guest.isPresent()) {
      state.setPassword(account, register.passwordHash());
    } else {
      add(change, register.username(), register.passwordHash(), true);
    }
    register.inviteCode().ifPresent(code -> invites.onRegistered(change, account, code));
    if (register.general()) {
      rooms.enterDefaultRooms(change, account, isFirst);
    }
    return change.done();
  }

  /// Creates an account for a single sign-on identity, or links the identity to an existing
  /// account.
  Outcome addIdentity(ChatChange change, long account, Command.SsoWrite write) {
    Optional<Account> owner = state.accountOf(write.identity());
    if (owner.isPresent()) {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "this single sign-on already belongs to the account " + owner.get().username());
    }
    return switch (write) {
      case Command.SsoRegister register -> registerIdentity(change, register);
      case Command.SsoLink link -> linkIdentity(change, account, link);
    };
  }

  private Outcome registerIdentity(ChatChange change, Command.SsoRegister register) {
    Optional<Outcome> taken = names.checkUsername(change, register.username());
    if (taken.isPresent()) {
      return taken.get();
    }
    boolean isFirst = !state.hasPasswords();
    add(change, register.username(), Account.SSO_PASSWORD_HASH, false);
    state.setIdentity(change.id(), register.identity());
    if (!register.name().isEmpty()) {
      Profile.Changes changes = new Profile.Changes(change.time(), 0, 0);
      state.putProfile(
          new Profile(change.id(), register.name(), register.folded(), "", 0, changes));
    }
    rooms.enterDefaultRooms(change, change.id(), isFirst);
    return change.done();
  }

  private Outcome linkIdentity(ChatChange change, long account, Command.SsoLink link) {
    Account before = state.account(account).orElseThrow();
    if (before.isGuest() || before.isSso()) {
      return change.reject(
          RejectionCode.FORBIDDEN, "only an account with a password can be linked");
    }
    if (!matchesPassword(account, link.verified())) {
      return passwordChanged(change);
    }
    if (state.commandVersion() >= Command.VERSION_1_2 && before.isResetExpired(change.time())) {
      return change.reject(RejectionCode.BAD_CREDENTIALS, Account.RESET_EXPIRED);
    }
    state.setIdentity(account, link.identity());
    state.setInvited(account);
    revokeTokens(change, account, change.id(), false);
    return change.done();
  }

  Outcome enterAsGuest(ChatChange change, Command.EnterAsGuest enter) {
    if (invites.registration() != Registration.GUESTS) {
      return change.reject(RejectionCode.FORBIDDEN, Registration.NO_GUESTS);
    }
    Optional<Outcome> taken = names.checkUsername(change, enter.username());
    if (taken.isPresent()) {
      return taken.get();
    }
    if (state.guests().size() >= ChatLimits.GUESTS_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "the limit of %d guests has been reached; sign up, or try again later"
              .formatted(ChatLimits.GUESTS_MAX));
    }
    add(change, enter.username(), "", true);
    return change.done();
  }

  /// Creates an account on behalf of an operator, even if registration is closed.
  Outcome create(ChatChange change, Command.CreateAccount create) {
    Optional<Outcome> rejection =
        names
            .checkUsername(change, create.username())
            .or(() -> bots.checkResponsible(change, change.id(), create.responsible()));
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (create.bot() && state.commandVersion() >= Command.VERSION_1_5) {
      add(change, create.username(), create.passwordHash(), false);
    } else {
      addWithOneTimePassword(change, create.username(), create.passwordHash());
    }
    bots.onCreated(change, create);
    if (!create.bot() && state.commandVersion() >= Command.VERSION_1_3) {
      rooms.enterDefaultRooms(change, change.id(), false);
    }
    return change.done();
  }

  Outcome createAdministrator(ChatChange change, Command.CreateAdministrator create) {
    Optional<Account> existing =
        state
            .accountNamed(create.username())
            .filter(found -> state.isAdministrator(found.id()) && !found.isDisabled());
    if (existing.isPresent()) {
      return rooms.createGeneral(change, existing.get().id());
    }
    Optional<Outcome> rejection = names.checkUsername(change, create.username());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    addWithOneTimePassword(change, create.username(), create.passwordHash());
    state.setAdministrator(change.id(), true);
    rooms.enterDefaultRooms(change, change.id(), true);
    return change.done();
  }

  private void addWithOneTimePassword(ChatChange change, String username, String passwordHash) {
    add(change, username, passwordHash, false);
    state.resetPassword(change.id(), passwordHash, change.time());
  }

  private void add(ChatChange change, String username, String passwordHash, boolean uninvited) {
    state.addAccount(
        new Account(
            change.id(),
            username,
            passwordHash,
            0,
            change.time(),
            change.time(),
            0,
            0,
            0,
            uninvited,
            Optional.empty(),
            AccountKind.ORDINARY));
  }

  Outcome logoutAll(ChatChange change, long account) {
    revokeTokens(change, account, state.account(account).orElseThrow().generation() + 1, false);
    return change.done();
  }

  /// Changes the password, and revokes all tokens. The command's id becomes the account's new token
  /// generation. The outcome contains that id, so the server can issue a new token as soon as it
  /// has the outcome.
  Outcome setPassword(ChatChange change, long account, Command.SetPassword set) {
    if (!matchesPassword(account, set.verified())) {
      return passwordChanged(change);
    }
    if (state.account(account).orElseThrow().isResetExpired(change.time())) {
      return change.reject(RejectionCode.BAD_CREDENTIALS, Account.RESET_EXPIRED);
    }
    state.setPassword(account, set.passwordHash());
    revokeTokens(change, account, change.id(), false);
    return change.done();
  }

  /// Sets a one-time password, or a bot's permanent one. All sessions of the account end.
  Outcome resetPassword(ChatChange change, Command.ResetPassword reset) {
    Optional<Account> account = active(reset.account());
    if (account.isEmpty()) {
      return noSuchUser(change);
    }
    if (account.get().isGuest()) {
      return change.reject(RejectionCode.FORBIDDEN, Account.NO_PASSWORD);
    }
    if (!reset.bot()) {
      state.resetPassword(reset.account(), reset.passwordHash(), change.time());
    } else if (account.get().kind() == AccountKind.BOT) {
      state.setPassword(reset.account(), reset.passwordHash());
      if (reset.request().account() != 0) {
        state.setBotPasswordIssuer(reset.account(), reset.request().account());
      }
    } else {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "that account is not a bot; it can only get a one-time password");
    }
    revokeTokens(change, reset.account(), change.id(), false);
    credentials.onPasswordReset(reset.account());
    return change.done();
  }

  /// Revokes the bots' passwords that end with a successful write, and their tokens.
  void endBotPasswords(ChatChange change, Command.Write write) {
    for (long bot : bots.endedPasswords(write)) {
      String passwordHash = state.account(bot).orElseThrow().passwordHash();
      state.resetPassword(bot, passwordHash, Account.RESET_REVOKED);
      revokeTokens(change, bot, change.id(), false);
    }
  }

  Outcome disable(ChatChange change, Command.DisableAccount disable) {
    Optional<Account> account = active(disable.account());
    if (account.isEmpty()) {
      return noSuchUser(change);
    }
    HandOver handOver =
        new HandOver(
            state,
            disable.account(),
            disable.successor(),
            disable.request().account(),
            /* isDeletion= */ false);
    Optional<Outcome> rejection = handOvers.check(change, handOver);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    boolean isChanged = account.get().isDisabled() != disable.disabled();
    if (isChanged) {
      // This event comes first, because a command's room events must have consecutive parts.
      revokeTokens(change, disable.account(), change.id(), false);
    }
    boolean isHandedOver = handOvers.apply(change, handOver);
    boolean isAdmitted = !disable.disabled() && account.get().uninvited();
    if (isAdmitted) {
      state.setInvited(disable.account());
    }
    if (!isChanged) {
      return isAdmitted || isHandedOver ? change.done() : change.doneWithoutEffect();
    }
    state.setDisabled(disable.account(), disable.disabled() ? change.time() : 0);
    if (disable.disabled()) {
      onDisabled(change, disable.account(), RoomOwnership.of(state));
    }
    return change.done();
  }

  /// Hands over the rooms of an account that has been disabled, and revokes what it has issued.
  /// `restore` does this, too.
  void onDisabled(ChatChange change, long account, RoomOwnership ownership) {
    members.addOwners(change, account, ownership);
    credentials.onDisabled(change, account);
  }

  Outcome deleteAccount(ChatChange change, long account, Command.DeleteAccount delete) {
    if (!matchesPassword(account, delete.verified())) {
      return passwordChanged(change);
    }
    rooms.deleteSolitary(change, account, delete.rooms());
    delete(change, state.account(account).orElseThrow());
    return change.done();
  }

  /// Deletes an account at an operator's request.
  Outcome removeAccount(ChatChange change, Command.RemoveAccount remove) {
    Optional<Account> account = state.account(remove.account());
    if (account.isEmpty()) {
      return noSuchUser(change);
    }
    if (account.get().username().endsWith(Webhook.SUFFIX)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "webhooks post as that account; delete the webhooks instead");
    }
    if (account.get().isDeleted()) {
      return remove.messages() ? change.done() : change.doneWithoutEffect();
    }
    HandOver handOver =
        new HandOver(state, remove.account(), remove.successor(), 0, /* isDeletion= */ true);
    Optional<Outcome> rejection = handOvers.check(change, handOver);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    rooms.deleteSolitary(change, remove.account(), remove.rooms());
    handOvers.apply(change, handOver);
    delete(change, account.get());
    return change.done();
  }

  private void delete(ChatChange change, Account before) {
    long account = before.id();
    boolean wasAdministrator = state.isAdministrator(account);
    members.leaveAll(change, account);
    state.deleteAccount(account, change.time());
    if (wasAdministrator) {
      credentials.onAdministratorLost();
    }
    if (before.isGuest()) {
      state.freeName(account, before.nameAfterLeaving());
    }
    revokeTokens(change, account, change.id(), true);
  }

  private boolean matchesPassword(long account, Digest verified) {
    return state.account(account).orElseThrow().passwordDigest().equals(verified);
  }

  private static Outcome passwordChanged(ChatChange change) {
    return change.reject(
        RejectionCode.BAD_CREDENTIALS,
        "the password was changed in the meantime; enter the current one");
  }

  private void revokeTokens(ChatChange change, long account, long generation, boolean deleted) {
    state.setGeneration(account, generation);
    // A session that changes the password keeps its start time, but not its row.
    if (state.tokenFloor(account) > 0) {
      state.setTokenFloor(account, 0);
    }
    for (long session : state.loginSessionAskers(account).keySet()) {
      state.removeLoginSession(account, session);
    }
    change.emit(
        part -> new ChatEvent.TokensRevoked(change.id(), part, account, generation, deleted));
  }

  /// Sets the real name, the avatar, or both. Changes are limited per day, but removing a name or
  /// an avatar does not count toward that limit.
  Outcome setProfile(ChatChange change, long account, Command.SetProfile set) {
    if (state.account(account).orElseThrow().isGuest()) {
      return change.reject(
          RejectionCode.FORBIDDEN,
          "guests cannot set a real name or an avatar; choose a password first");
    }
    Profile old = state.profile(account).orElse(Profile.empty(account));
    String name = set.name().orElse(old.name());
    String avatar = set.face().orElse(old.face());
    boolean isNewName = !name.equals(old.name());
    boolean isNewAvatar = !avatar.equals(old.face());
    if (!isNewName && !isNewAvatar) {
      return change.done();
    }
    Profile.Changes today =
        change.time() - old.changes().since() < ChatLimits.DAY_MS
            ? old.changes()
            : new Profile.Changes(change.time(), 0, 0);
    int names = today.names() + (isNewName && !name.isEmpty() ? 1 : 0);
    int avatars = today.faces() + (isNewAvatar && !avatar.isEmpty() ? 1 : 0);
    if (names > Profile.NAMES_PER_DAY || avatars > Profile.AVATARS_PER_DAY) {
      return change.reject(
          RejectionCode.LIMIT,
          "you can change your name %d times a day and your avatar %d times a day; try again tomorrow"
              .formatted(Profile.NAMES_PER_DAY, Profile.AVATARS_PER_DAY));
    }
    long avatarId = isNewAvatar ? change.id() : old.faceId();
    state.putProfile(
        new Profile(
            account,
            name,
            isNewName ? set.folded() : old.folded(),
            avatar,
            avatar.isEmpty() ? 0 : avatarId,
            new Profile.Changes(today.since(), names, avatars)));
    return change.done();
  }

  Outcome block(ChatChange change, long account, long blocked) {
    if (account == blocked) {
      return change.reject(RejectionCode.BAD_REQUEST, "you cannot block yourself");
    }
    if (active(blocked).isEmpty()) {
      return noSuchUser(change);
    }
    if (state.isBlocked(account, blocked)) {
      return change.done();
    }
    if (state.blockCount(account) >= limits.blocksMax()) {
      return change.reject(
          RejectionCode.LIMIT,
          "you have blocked "
              + limits.blocksMax()
              + " accounts, which is the limit; unblock one first");
    }
    state.addBlock(account, blocked);
    members.removeInvitations(change, account, blocked);
    return change.done();
  }

  /// Unblocks an account, even if it has been deleted.
  Outcome unblock(ChatChange change, long account, long blocked) {
    if (state.account(blocked).isEmpty()) {
      return noSuchUser(change);
    }
    if (state.isBlocked(account, blocked)) {
      state.removeBlock(account, blocked);
    }
    return change.done();
  }

  private Optional<Account> active(long account) {
    return state.account(account).filter(found -> !found.isDeleted());
  }

  static Outcome blocked(ChatChange change) {
    return change.reject(RejectionCode.BLOCKED, "that user has blocked you");
  }

  static Outcome noSuchUser(ChatChange change) {
    return change.reject(RejectionCode.NO_SUCH_USER, "that account does not exist; check the name");
  }
}

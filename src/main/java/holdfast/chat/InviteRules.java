package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;

/// The rules for signing up and for invite codes.
final class InviteRules {
  /// The pseudo-account that represents the cluster. Operators act as this account.
  private static final long CLUSTER = 0;

  /// The maximum number of valid invite codes per room. The same limit applies to the codes that
  /// have no room.
  static final int CODES_MAX = 1_000;

  /// The maximum number of expired codes that one command deletes. A command adds at most one code,
  /// so expired codes cannot accumulate.
  static final int DELETED_CODES_MAX = 32;

  private final ChatState state;
  private final RoomMemberRules members;
  private final RoomAccess access;
  private final ExternalRules externals;

  InviteRules(ChatState state, RoomMemberRules members, ExternalRules externals) {
    this.externals = externals;
    this.state = state;
    this.members = members;
    this.access = new RoomAccess(state);
  }

  Registration registration() {
    return Registration.ofPreference(state.preference(CLUSTER, Registration.PREFERENCE));
  }

  Outcome setRegistration(ChatChange change, Command.SetRegistration set) {
    Registration before = registration();
    state.setPreference(CLUSTER, Registration.PREFERENCE, set.registration().text());
    return before == set.registration() ? change.doneWithoutEffect() : change.done();
  }

  /// Creates an invite code, or updates a code that the same account created earlier. If `uses` is
  /// 0, revokes the code.
  Outcome set(ChatChange change, long requester, Command.SetInviteCode set) {
    // Before command version 3, a sign-up code is always attributed to an operator, even if an
    // administrator created it.
    long actor =
        set.room() == 0 && state.commandVersion() < Command.VERSION_1_2 ? CLUSTER : requester;
    Optional<Outcome> rejection = checkCreator(change, actor, set.room());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (!set.externalRooms().stream().allMatch(room -> mayAdmit(actor, room))) {
      return change.reject(RejectionCode.NO_SUCH_ROOM, "one of these rooms is private or closed");
    }
    if (set.externalRooms().stream().anyMatch(members::awaitsMembers)) {
      return change.reject(
          RejectionCode.FORBIDDEN, "one of these rooms is being imported; try again later");
    }
    // Release 1.1 deletes all expired codes at once, and all servers must keep the same rows.
    state.removeInviteCodesUntil(
        change.time(),
        state.commandVersion() < Command.VERSION_1_2 ? Integer.MAX_VALUE : DELETED_CODES_MAX);
    if (set.uses() == 0) {
      return revoke(change, actor, set);
    }
    Optional<InviteCode> existing =
        state.inviteCode(set.code()).filter(code -> code.until() > change.time());
    if (existing.isPresent()
        && (existing.get().by() != actor
            || existing.get().room() != set.room()
            || existing.get().isExternal() == set.externalRooms().isEmpty())) {
      return change.reject(
          RejectionCode.BAD_REQUEST, "that invite code is already in use; create another one");
    }
    if (existing.isEmpty() && state.inviteCodeCount(set.room()) >= CODES_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "there are %d valid invite codes, which is the limit; revoke some first"
              .formatted(CODES_MAX));
    }
    if (existing.isEmpty() && actor != CLUSTER) {
      rejection = AccountLimit.INVITE_CODES.check(state, change, actor);
      if (rejection.isPresent()) {
        return rejection.get();
      }
    }
    long until = change.time() + set.days() * ChatLimits.DAY_MS;
    state.putInviteCode(
        new InviteCode(
            set.code(),
            set.room(),
            actor,
            set.uses(),
            until,
            existing.map(InviteCode::made).orElse(change.id()),
            set.externalRooms().stream().distinct().toList()));
    return change.done();
  }

  /// Revokes an invite code. A room's owners may revoke the codes for that room. Administrators may
  /// revoke the codes that have no room, and operators may revoke any code.
  private Outcome revoke(ChatChange change, long actor, Command.SetInviteCode set) {
    // A request may give the invite code's public id instead of the code itself. That id is only
    // the first half of the code's digest, so the command then has 0 as the second half.
    boolean isId = set.code().low() == 0;
    Optional<InviteCode> revoked =
        (isId ? state.inviteCodeWithId(set.code().high()) : state.inviteCode(set.code()))
            .filter(code -> code.until() > change.time())
            .filter(code -> actor == CLUSTER || code.room() == set.room());
    if (revoked.isEmpty()) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "there is no such invite code; it may have expired or been revoked");
    }
    state.removeInviteCode(revoked.get().code());
    return change.done();
  }

  private Optional<Outcome> checkCreator(ChatChange change, long actor, long room) {
    // AdministratorRules has already checked the permission for a code without a room.
    if (actor == CLUSTER || room == 0) {
      return room == 0 || isOpen(room)
          ? Optional.empty()
          : Optional.of(change.reject(RejectionCode.NO_SUCH_ROOM, "that room is closed"));
    }
    return access
        .checkAccess(change, actor, room)
        .or(() ->
            state.account(actor).filter(Account::isGuest).isPresent()
                ? Optional.of(
                    change.reject(
                        RejectionCode.FORBIDDEN,
                        "guests cannot create invite codes; choose a password first"))
                : Optional.empty())
        .or(() ->
            isOwner(room, actor)
                ? Optional.empty()
                : Optional.of(
                    change.reject(
                        RejectionCode.FORBIDDEN,
                        "only an owner of the room can create invite codes")));
  }

  /// Adds an account to the room of an invite code.
  Outcome use(ChatChange change, long account, Command.UseInviteCode use) {
    Optional<InviteCode> code = valid(change, use.code());
    if (code.isEmpty()) {
      return change.reject(RejectionCode.INVITE_CODE_NEEDED, InviteCode.NOT_VALID);
    }
    if (code.get().isExternal()) {
      return useExternal(change, account, code.get());
    }
    if (code.get().room() == 0) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "that invite code is for signing up only, and you already have an account");
    }
    if (state.member(code.get().room(), account).isPresent()) {
      return change.done();
    }
    Optional<Outcome> rejection = checkNotKicked(change, account, code.get(), code.get().room());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Outcome entered = members.enter(change, account, code.get().room());
    if (!(entered instanceof Outcome.Rejected)) {
      onUsed(account, code.get());
    }
    return entered;
  }

  /// Adds an existing account to the rooms of a link for external accounts. Its kind stays.
  private Outcome useExternal(ChatChange change, long account, InviteCode code) {
    List<Long> missing =
        roomsOf(code).stream().filter(room -> state.member(room, account).isEmpty()).toList();
    if (missing.isEmpty()) {
      return change.done();
    }
    Optional<Outcome> rejection = checkAnyEntry(change, account, code, missing);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    enterAll(change, account, code);
    onUsed(account, code);
    return change.done();
  }

  /// Returns the rejection for the first of the rooms, unless the account can enter any of them.
  private Optional<Outcome> checkAnyEntry(
      ChatChange change, long account, InviteCode code, List<Long> rooms) {
    return rooms.stream().anyMatch(room -> checkEntry(change, account, code, room).isEmpty())
        ? Optional.empty()
        : checkEntry(change, account, code, rooms.getFirst());
  }

  private Optional<Outcome> checkEntry(
      ChatChange change, long account, InviteCode code, long room) {
    return state.member(room, account).isPresent()
        ? Optional.empty()
        : checkNotKicked(change, account, code, room)
            .or(() -> members.checkEntry(change, account, room));
  }

  /// Adds the account to each room of an external link that it can enter.
  private void enterAll(ChatChange change, long account, InviteCode code) {
    for (long room : roomsOf(code)) {
      if (state.member(room, account).isEmpty()
          && checkEntry(change, account, code, room).isEmpty()) {
        members.add(change, account, room);
      }
    }
  }

  /// Returns the rooms of an external link into which its creator may still let others.
  private List<Long> roomsOf(InviteCode code) {
    return code.externalRooms().stream().filter(room -> mayAdmit(code.by(), room)).toList();
  }

  /// An administrator admits external accounts only to public rooms and their own. They could
  /// otherwise enter a private room with a new account.
  private boolean mayAdmit(long issuer, long room) {
    return access
        .openRoom(room)
        .filter(found ->
            issuer == CLUSTER || !found.isPrivate() || state.member(room, issuer).isPresent())
        .isPresent();
  }

  /// Returns a rejection if signing up is not allowed.
  ///
  /// @param account the id that the new account would get or, if a guest is signing up, the id of
  ///   the guest account
  Optional<Outcome> checkRegistration(ChatChange change, long account, Optional<Digest> digest) {
    Registration registration = registration();
    if (registration == Registration.CLOSED) {
      return Optional.of(change.reject(RejectionCode.FORBIDDEN, Registration.IS_CLOSED));
    }
    if (digest.isEmpty()) {
      return registration == Registration.INVITE || registration == Registration.TEAM
          ? Optional.of(change.reject(RejectionCode.INVITE_CODE_NEEDED, Registration.NEEDS_CODE))
          : Optional.empty();
    }
    Optional<InviteCode> code = valid(change, digest.get());
    if (code.isEmpty()) {
      return Optional.of(change.reject(RejectionCode.INVITE_CODE_NEEDED, InviteCode.NOT_VALID));
    }
    if (registration == Registration.TEAM && !code.get().isOfficial()) {
      return Optional.of(change.reject(RejectionCode.FORBIDDEN, Registration.NEEDS_OFFICIAL_CODE));
    }
    if (code.get().isExternal()) {
      return checkAnyEntry(change, account, code.get(), roomsOf(code.get()));
    }
    return code.get().room() == 0
        ? Optional.empty()
        : checkEntry(change, account, code.get(), code.get().room());
  }

  private Optional<Outcome> checkNotKicked(
      ChatChange change, long account, InviteCode code, long room) {
    return state.wasKickedSince(code.made(), room, account)
        ? Optional.of(
            change.reject(
                RejectionCode.FORBIDDEN,
                "you were removed from the room after this code was created; ask to be invited"))
        : Optional.empty();
  }

  /// Redeems the invite code of an account that has just signed up. The code must be valid.
  void onRegistered(ChatChange change, long account, Digest digest) {
    InviteCode code = state.inviteCode(digest).orElseThrow();
    if (code.isExternal()) {
      externals.limit(change, account);
      enterAll(change, account, code);
    }
    if (code.room() != 0 && state.member(code.room(), account).isEmpty()) {
      members.enter(change, account, code.room());
    }
    onUsed(account, code);
  }

  /// Returns the invite code with this digest if it is valid. A code is invalid if it has expired,
  /// if its room is closed, or if its creator has lost the right to issue it.
  private Optional<InviteCode> valid(ChatChange change, Digest digest) {
    return state
        .inviteCode(digest)
        .filter(code -> code.until() > change.time())
        .filter(code -> code.room() == 0 || isOpen(code.room()))
        .filter(code -> !code.isExternal() || !roomsOf(code).isEmpty())
        .filter(this::isCreatorAuthorized);
  }

  /// Returns whether the code's creator still has the right to issue it.
  ///
  /// From command version 3 on, a code created by an administrator is always accepted, because
  /// `CredentialRules` deletes the code when its creator stops being an administrator.
  ///
  /// Before command version 3, a code that is attributed to an administrator is rejected, because a
  /// server of release 1.1 would reject it, and all servers must agree. This case arises after a
  /// restore from a backup: the cluster keeps its invite codes, but starts at command version 1
  /// again.
  private boolean isCreatorAuthorized(InviteCode code) {
    return code.by() == CLUSTER
        || isOwner(code.room(), code.by())
        || (code.room() == 0 && state.commandVersion() >= Command.VERSION_1_2);
  }

  /// Counts a use of the code, and clears the `uninvited` flag of the account that used it. The
  /// flag stays set if the code's creator is also uninvited, because otherwise uninvited users
  /// could admit each other.
  private void onUsed(long account, InviteCode code) {
    boolean isTrusted = code.isOfficial() || !state.account(code.by()).orElseThrow().uninvited();
    if (isTrusted && state.account(account).orElseThrow().uninvited()) {
      state.setInvited(account);
    }
    if (code.uses() == 1) {
      state.removeInviteCode(code.code());
    } else {
      state.putInviteCode(code.used());
    }
  }

  private boolean isOpen(long room) {
    return state.room(room).filter(found -> !found.closed()).map(Room::id).isPresent();
  }

  private boolean isOwner(long room, long account) {
    return state.member(room, account).filter(m -> m.role() == RoomRole.OWNER).isPresent();
  }
}

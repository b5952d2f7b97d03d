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
import java.util.Optional;

/// The rules for who may register, and for invite codes.
final class InviteRules {
  /// The account that stands for the cluster: operators act for it.
  private static final long CLUSTER = 0;

  /// The maximum number of valid codes for one room, and of those for none.
  static final int CODES_MAX = 1_000;

  private final ChatState state;
  private final RoomRules rooms;

  InviteRules(ChatState state, RoomRules rooms) {
    this.state = state;
    this.rooms = rooms;
  }

  Registration registration() {
    return Registration.ofPreference(state.preference(CLUSTER, Registration.PREFERENCE));
  }

  Outcome setRegistration(ChatChange change, Command.SetRegistration set) {
    Registration before = registration();
    state.setPreference(CLUSTER, Registration.PREFERENCE, set.registration().text());
    return before == set.registration() ? change.doneWithoutEffect() : change.done();
  }

  /// Adds a code, changes one of the same maker, or removes one if no use is left.
  Outcome set(ChatChange change, long requester, Command.SetInviteCode set) {
    // Before version 3, an administrator's code was stored as an operator's.
    long actor =
        set.room() == 0 && state.commandVersion() < Command.VERSION_1_2 ? CLUSTER : requester;
    Optional<Outcome> rejection = checkCreator(change, actor, set.room());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    state.removeInviteCodesUntil(change.time());
    if (set.uses() == 0) {
      return revoke(change, actor, set);
    }
    Optional<InviteCode> existing = state.inviteCode(set.code());
    if (existing.isPresent()
        && (existing.get().by() != actor || existing.get().room() != set.room())) {
      return change.reject(
          RejectionCode.BAD_REQUEST, "that invite code is in use; make another one");
    }
    if (existing.isEmpty() && state.inviteCodeCount(set.room()) >= CODES_MAX) {
      return change.reject(
          RejectionCode.LIMIT,
          "there are %d valid invite codes, which is the limit; withdraw some"
              .formatted(CODES_MAX));
    }
    long until = change.time() + set.days() * ChatLimits.DAY_MS;
    state.putInviteCode(
        new InviteCode(
            set.code(),
            set.room(),
            actor,
            set.uses(),
            until,
            existing.map(InviteCode::made).orElse(change.id())));
    return change.done();
  }

  /// Removes an invite code. Owners may remove any code of their room, administrators any code for
  /// no room, and operators any code at all.
  private Outcome revoke(ChatChange change, long actor, Command.SetInviteCode set) {
    // A digest that is an id has no second half.
    boolean isId = set.code().low() == 0;
    Optional<InviteCode> revoked =
        (isId ? state.inviteCodeWithId(set.code().high()) : state.inviteCode(set.code()))
            .filter(code -> actor == CLUSTER || code.room() == set.room());
    if (revoked.isEmpty()) {
      return change.reject(
          RejectionCode.BAD_REQUEST, "there is no such invite code; it may have ended");
    }
    state.removeInviteCode(revoked.get().code());
    return change.done();
  }

  private Optional<Outcome> checkCreator(ChatChange change, long actor, long room) {
    // AdministratorRules has checked who sets a code for no room.
    if (actor == CLUSTER || room == 0) {
      return room == 0 || isOpen(room)
          ? Optional.empty()
          : Optional.of(change.reject(RejectionCode.NO_SUCH_ROOM, "that room is closed"));
    }
    return rooms
        .checkAccess(change, actor, room)
        .or(() ->
            state.account(actor).filter(Account::isGuest).isPresent()
                ? Optional.of(
                    change.reject(
                        RejectionCode.FORBIDDEN,
                        "guests cannot make invite codes; choose a password first"))
                : Optional.empty())
        .or(() ->
            isOwner(room, actor)
                ? Optional.empty()
                : Optional.of(
                    change.reject(
                        RejectionCode.FORBIDDEN,
                        "only an owner of the room can make invite codes")));
  }

  /// An account uses a code to enter its room.
  Outcome use(ChatChange change, long account, Command.UseInviteCode use) {
    Optional<InviteCode> code = valid(change, use.code());
    if (code.isEmpty()) {
      return change.reject(RejectionCode.INVITE_CODE_NEEDED, InviteCode.NOT_VALID);
    }
    if (code.get().room() == 0) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "that invite code is for signing up only, and you have an account");
    }
    if (state.member(code.get().room(), account).isPresent()) {
      return change.done();
    }
    Optional<Outcome> rejection = checkNotKicked(change, account, code.get());
    if (rejection.isPresent()) {
      return rejection.get();
    }
    Outcome entered = rooms.enter(change, account, code.get().room());
    if (!(entered instanceof Outcome.Rejected)) {
      onUsed(account, code.get());
    }
    return entered;
  }

  /// Returns why `account`, which this command would make or give a password, may not register, or
  /// empty.
  Optional<Outcome> checkRegistration(ChatChange change, long account, Optional<Digest> digest) {
    Registration registration = registration();
    if (registration == Registration.CLOSED) {
      return Optional.of(change.reject(RejectionCode.FORBIDDEN, Registration.IS_CLOSED));
    }
    if (digest.isEmpty()) {
      return registration == Registration.INVITE
          ? Optional.of(change.reject(RejectionCode.INVITE_CODE_NEEDED, Registration.NEEDS_CODE))
          : Optional.empty();
    }
    Optional<InviteCode> code = valid(change, digest.get());
    if (code.isEmpty()) {
      return Optional.of(change.reject(RejectionCode.INVITE_CODE_NEEDED, InviteCode.NOT_VALID));
    }
    return code.get().room() == 0 || state.member(code.get().room(), account).isPresent()
        ? Optional.empty()
        : checkNotKicked(change, account, code.get())
            .or(() -> rooms.checkEntry(change, account, code.get().room()));
  }

  private Optional<Outcome> checkNotKicked(ChatChange change, long account, InviteCode code) {
    return state.wasKickedSince(code.made(), code.room(), account)
        ? Optional.of(
            change.reject(
                RejectionCode.FORBIDDEN,
                "you were removed from the room after this code was made; ask to be invited"))
        : Optional.empty();
  }

  /// The account that has just registered uses its code, which is valid.
  void onRegistered(ChatChange change, long account, Digest digest) {
    InviteCode code = state.inviteCode(digest).orElseThrow();
    if (code.room() != 0 && state.member(code.room(), account).isEmpty()) {
      rooms.enter(change, account, code.room());
    }
    onUsed(account, code);
  }

  /// Returns the code unless it has expired, its room is closed, or its maker has lost the right.
  private Optional<InviteCode> valid(ChatChange change, Digest digest) {
    return state
        .inviteCode(digest)
        .filter(code -> code.until() > change.time())
        .filter(code -> code.room() == 0 || isOpen(code.room()))
        .filter(this::isCreatorAuthorized);
  }

  /// From version 3 on, `CredentialRules` removes the codes that fail this check. A restored
  /// cluster begins with version 1 again, and must then reject administrators' codes as release 1.1
  /// does.
  private boolean isCreatorAuthorized(InviteCode code) {
    return code.by() == CLUSTER
        || isOwner(code.room(), code.by())
        || (code.room() == 0 && state.commandVersion() >= Command.VERSION_1_2);
  }

  /// Counts a use of the code, and marks the account as invited if the code's maker is invited.
  /// Otherwise strangers could invite each other.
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

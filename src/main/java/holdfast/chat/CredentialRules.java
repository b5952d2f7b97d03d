package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;

/// Revokes the credentials issued by an account when that account loses the right to issue them.
/// The credentials are invite codes, invitations, webhook secrets and one-time passwords. They stay
/// revoked even if the account regains the right. See the table in SECURITY.md. Also detects writes
/// from revoked logins.
///
/// This class does nothing before command version 3. Until then the cluster may include servers of
/// release 1.1, which lack these rules, and all servers must reach the same state.
final class CredentialRules {
  /// The issuer id of a credential that was created by an operator, or whose issuer was not
  /// recorded.
  private static final long OPERATOR = 0;

  /// The room of an invite code that only allows signing up.
  private static final long NO_ROOM = 0;

  private final ChatState state;

  CredentialRules(ChatState state) {
    this.state = state;
  }

  /// Revokes all credentials whose issuers have already lost the right to issue them. This takes
  /// effect when the cluster reaches command version 3, because earlier command versions left those
  /// credentials in place.
  void onVersionRaised() {
    if (!isActive()) {
      return;
    }
    onAdministratorLost();
    state
        .roomsWithCredentials()
        .forEach(room ->
            revokeInRoom(room, _ -> true, invitee -> state.removeInvitation(room, invitee)));
    for (long id : state.accountsWithOneTimePassword()) {
      Account account = state.account(id).orElseThrow();
      if (account.isDisabled() && account.reset() <= account.disabled()) {
        revokeOneTimePassword(id);
      } else if (state.isAdministrator(id)) {
        onPrivileged(id);
      }
    }
  }

  /// Returns whether the login that sent `write` has been revoked. Returns false for a password
  /// change, which proves knowledge of the password, and for a deleted or disabled account, whose
  /// writes are rejected with a more specific error. A REGISTER has a login only if a guest sent
  /// it, and has no such error.
  boolean isFromRevokedLogin(Command.Write write) {
    RequestKey request = write.request();
    if (request.login().isEmpty() || write instanceof Command.SetPassword || !isActive()) {
      return false;
    }
    LoginId login = request.login().get();
    Optional<Account> sender =
        write instanceof Command.Register register
            ? state.account(register.guest())
            : state.account(request.account()).filter(a -> !a.isDeleted() && !a.isDisabled());
    return sender
        .filter(account ->
            login.generation() < account.generation()
                || state.isLoginSessionEnded(account.id(), login.session()))
        .isPresent();
  }

  /// Handles an account that has become an administrator, or exempt from single sign-on. Revokes
  /// its one-time password if an administrator set it. That administrator knows the password, and
  /// could otherwise take over the account.
  void onPrivileged(long account) {
    if (isActive() && state.passwordIssuer(account).orElse(OPERATOR) != OPERATOR) {
      revokeOneTimePassword(account);
    }
  }

  /// Handles the loss of a role in a room. Revokes each credential that `account` has issued for
  /// the room, unless its current role is still sufficient to issue that credential.
  void onRoleLost(ChatChange change, long room, long account) {
    if (isActive()) {
      revokeInRoom(
          room,
          issuer -> issuer == account,
          invitee -> endInvitation(change, room, invitee, account));
    }
  }

  /// Removes an invitation that was not accepted, and tells the invited account and the members.
  void endInvitation(ChatChange change, long room, long account, long by) {
    state.removeInvitation(room, account);
    if (state.commandVersion() >= Command.VERSION_1_5) {
      change.emitRoomChange(state, room, ChatEvent.RoomChange.UNINVITED, account, by);
    }
  }

  /// Revokes each of the room's credentials whose issuer no longer has the role required to issue
  /// it.
  ///
  /// @param isChecked selects the issuers to check
  private void revokeInRoom(long room, LongPredicate isChecked, LongConsumer removeInvitation) {
    LongPredicate isNotOwner =
        issuer -> isChecked.test(issuer) && !hasRole(issuer, room, RoomRole.OWNER);
    revokeInviteCodes(room, isNotOwner);
    for (Webhook webhook : state.webhooks(room)) {
      if (!webhook.isRevoked() && isNotOwner.test(webhook.by())) {
        state.removeWebhook(webhook.secret());
        state.putWebhook(webhook.revoked());
      }
    }
    state
        .inviters(room)
        .forEach((invitee, inviter) -> {
          if (isChecked.test(inviter) && !hasRole(inviter, room, RoomRole.MODERATOR)) {
            removeInvitation.accept(invitee);
          }
        });
  }

  /// Revokes the invite codes and one-time passwords that were issued by administrators who have
  /// since been dismissed, deleted or disabled.
  void onAdministratorLost() {
    if (!isActive()) {
      return;
    }
    revokeInviteCodes(NO_ROOM, issuer -> !isAdministrator(issuer));
    for (long account : state.accountsWithOneTimePassword()) {
      if (state
          .passwordIssuer(account)
          .filter(issuer -> issuer != OPERATOR && !isAdministrator(issuer))
          .isPresent()) {
        revokeOneTimePassword(account);
      }
    }
  }

  /// Handles the disabling of an account. Revokes the credentials issued by the account, and also
  /// the account's own one-time password or claim link.
  void onDisabled(ChatChange change, long account) {
    if (!isActive()) {
      return;
    }
    revokeOneTimePassword(account);
    if (state.isAdministrator(account)) {
      onAdministratorLost();
    }
    for (long room : state.roomsOf(account)) {
      if (state.member(room, account).orElseThrow().role() != RoomRole.MEMBER) {
        onRoleLost(change, room, account);
      }
    }
  }

  /// Revokes the invite codes that the account has created. The password may have been reset
  /// because the account was compromised, and the intruder may have created a code to get back in.
  void onPasswordReset(long account) {
    if (isActive()) {
      state.removeInviteCodesOf(account);
    }
  }

  private boolean isActive() {
    return state.commandVersion() >= Command.VERSION_1_2;
  }

  private void revokeInviteCodes(long room, LongPredicate hasLostRight) {
    for (InviteCode code : state.inviteCodes(room)) {
      if (code.by() != OPERATOR && hasLostRight.test(code.by())) {
        state.removeInviteCode(code.code());
      }
    }
  }

  private void revokeOneTimePassword(long id) {
    Account account = state.account(id).orElseThrow();
    if (account.isReset()) {
      state.resetPassword(id, account.passwordHash(), Account.RESET_REVOKED);
    }
  }

  private boolean isAdministrator(long account) {
    return state.isAdministrator(account) && isEnabled(account);
  }

  private boolean hasRole(long account, long room, RoomRole least) {
    return state.member(room, account).filter(m -> m.role().compareTo(least) >= 0).isPresent()
        && isEnabled(account);
  }

  private boolean isEnabled(long account) {
    return !state.account(account).orElseThrow().isDisabled();
  }
}

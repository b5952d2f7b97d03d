package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.SsoPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Changes the [SsoPolicy], and enforces it on every write.
final class SsoRules {
  /// The pseudo-account that represents the cluster.
  private static final long CLUSTER = 0;

  private final ChatState state;
  private final CredentialRules credentials;

  /// A copy of the stored policy, because it is checked on every write.
  private SsoPolicy policy;

  SsoRules(ChatState state, CredentialRules credentials) {
    this.state = state;
    this.credentials = credentials;
    this.policy = state.ssoPolicy();
  }

  /// Returns a rejection if the policy forbids the write.
  ///
  /// @param actor the acting account, or 0 if there is none
  Optional<Outcome> check(ChatChange change, long actor, Command.Write write) {
    if (!policy.required()) {
      return Optional.empty();
    }
    if (write instanceof Command.Register || write instanceof Command.EnterAsGuest) {
      return Optional.of(change.reject(RejectionCode.FORBIDDEN, SsoPolicy.NO_SIGN_UP));
    }
    return state
        .account(actor)
        .filter(account -> policy.suspends(account) && !isAllowedWhileSuspended(write))
        .map(_ -> change.reject(RejectionCode.FORBIDDEN, SsoPolicy.SUSPENDED));
  }

  /// Returns true for linking, for a webhook's post, and for the writes with which servers clean up
  /// after an account.
  private static boolean isAllowedWhileSuspended(Command.Write write) {
    return switch (write) {
      case Command.SsoLink _, Command.PostWebhook _, Command.EndPush _ -> true;
      case Command.DeleteAccount delete -> delete.isOfGuestWhoLeft();
      case Command.Write _ -> false;
    };
  }

  Outcome setRequired(ChatChange change, Command.SetSsoRequired set) {
    if (set.required() && !policy.required() && !state.hasLinkedAccount()) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "no enabled account uses single sign-on yet, so every user could be locked out; sign in through the provider once, then try again");
    }
    return store(change, new SsoPolicy(set.required(), policy.exempt()));
  }

  Outcome setExempt(ChatChange change, Command.SetSsoExempt set) {
    Optional<Account> account = state.account(set.account()).filter(found -> !found.isDeleted());
    if (account.isEmpty()) {
      return AccountRules.noSuchUser(change);
    }
    List<Long> exempt = new ArrayList<>(policy.exempt());
    if (set.remove()) {
      exempt.remove(Long.valueOf(set.account()));
    } else if (!policy.isExempt(set.account())) {
      if (!account.get().isPerson()) {
        return change.reject(
            RejectionCode.BAD_REQUEST, "a guest cannot be exempt, and a webhook need not be");
      }
      exempt.removeIf(id -> state.account(id).orElseThrow().isDeleted());
      if (exempt.size() >= SsoPolicy.EXEMPT_ACCOUNTS_MAX) {
        return change.reject(
            RejectionCode.LIMIT,
            "%d accounts are exempt, which is the limit; remove an exemption first"
                .formatted(SsoPolicy.EXEMPT_ACCOUNTS_MAX));
      }
      exempt.add(set.account());
      credentials.onPrivileged(set.account());
    }
    return store(change, new SsoPolicy(policy.required(), exempt));
  }

  private Outcome store(ChatChange change, SsoPolicy next) {
    if (next.equals(policy)) {
      return change.doneWithoutEffect();
    }
    state.setPreference(CLUSTER, SsoPolicy.PREFERENCE, next.text());
    policy = next;
    return change.done();
  }
}

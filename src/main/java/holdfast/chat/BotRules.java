package holdfast.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import java.util.List;
import java.util.Optional;

/// The rules for marking bots, and for who is responsible for them, from command version 6 on.
/// Being responsible gives no rights: it says whom to ask, and passes on in a [HandOver].
final class BotRules {
  private final ChatState state;

  BotRules(ChatState state) {
    this.state = state;
  }

  /// Returns a rejection unless `responsible` is 0, or may be responsible for `bot`.
  Optional<Outcome> checkResponsible(ChatChange change, long bot, long responsible) {
    return responsible == 0
            || (responsible != bot
                && state.account(responsible).filter(HandOver::mayTakeOver).isPresent())
        ? Optional.empty()
        : Optional.of(change.reject(RejectionCode.BAD_REQUEST, HandOver.NOT_ELIGIBLE));
  }

  /// Marks the account that the command has created. Unless it names another, the administrator who
  /// issued it is responsible.
  void onCreated(ChatChange change, Command.CreateAccount create) {
    if (create.bot() && state.commandVersion() >= Command.VERSION_1_6) {
      state.setKind(change.id(), AccountKind.BOT);
      state.setResponsible(
          change.id(),
          create.responsible() != 0 ? create.responsible() : create.request().account());
      if (create.request().account() != 0) {
        state.setBotPasswordIssuer(change.id(), ChatState.LASTING_PASSWORD);
      }
    }
  }

  /// Returns the bots whose password ends with `write`, which has been applied. As with a one-time
  /// password, an administrator must not know that of a privileged account, and one that they have
  /// replaced ends with their role. A bot that they have created keeps running, as do the other
  /// accounts that they have created.
  List<Long> endedPasswords(Command.Write write) {
    if (state.commandVersion() < Command.VERSION_1_6) {
      return List.of();
    }
    return switch (write) {
      case Command.SetAdministrator c when c.remove() -> state.botsWithPasswordFrom(c.account());
      case Command.DisableAccount c when c.disabled() -> state.botsWithPasswordFrom(c.account());
      case Command.RemoveAccount c -> state.botsWithPasswordFrom(c.account());
      case Command.DeleteAccount c -> state.botsWithPasswordFrom(c.request().account());
      case Command.SetAdministrator c -> ifKnownToAdministrator(c.account());
      case Command.SetSsoExempt c when !c.remove() -> ifKnownToAdministrator(c.account());
      case Command.Write _ -> List.of();
    };
  }

  private List<Long> ifKnownToAdministrator(long account) {
    return state.hasBotPasswordIssuer(account) ? List.of(account) : List.of();
  }

  /// @param actor the administrator, or 0 for an operator
  Outcome set(ChatChange change, long actor, Command.SetBot set) {
    long id = set.account();
    Optional<Account> account = state.account(id).filter(found -> !found.isDeleted());
    if (account.isEmpty()) {
      return AccountRules.noSuchUser(change);
    }
    boolean isBot = account.get().kind() == AccountKind.BOT;
    if (actor != 0 && (!isBot || set.remove())) {
      return change.reject(
          RejectionCode.FORBIDDEN, "only an operator can mark an account as a bot, or undo that");
    }
    if (set.remove()) {
      return isBot ? store(change, id, AccountKind.ORDINARY, 0) : change.doneWithoutEffect();
    }
    if (!account.get().isPerson() || account.get().kind() == AccountKind.EXTERNAL) {
      return change.reject(
          RejectionCode.BAD_REQUEST,
          "a guest or an external account cannot be marked as a bot, and a webhook need not be");
    }
    if (isBot && (set.responsible() == 0 || state.botsOf(set.responsible()).contains(id))) {
      return change.doneWithoutEffect();
    }
    return checkResponsible(change, id, set.responsible())
        .orElseGet(() -> store(change, id, AccountKind.BOT, set.responsible()));
  }

  private Outcome store(ChatChange change, long account, AccountKind kind, long responsible) {
    state.setKind(account, kind);
    state.setResponsible(account, responsible);
    return change.done();
  }
}

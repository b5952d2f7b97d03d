package holdfast.chat;

import holdfast.chat.model.AdminAction;
import java.util.Optional;

/// Says who may issue a write, how it is audited, and whether it is replayed after a split.
/// `AdministratorRules` and [IdTranslation] act on it.
///
/// @param audit the kind of the write's entry in the audit log, or empty if it has none
/// @param isReplayed whether the write is repeated if its timeline is lost. An operator's write
///   should be replayed only if it restricts access or stops deletions, or if later writes by users
///   may depend on it. Any other could overwrite a password or a setting that has been changed
///   since, so the operator has to issue it again
/// @param account the affected account, or 0. Both the permission and the audit log refer to it
/// @param room the affected room, or 0, like `account`
/// @param detail see [AdminAction]
public record WritePolicy(
    Issuer issuer,
    Optional<AdminAction.Kind> audit,
    boolean isReplayed,
    long account,
    long room,
    String detail) {
  /// The policy of an ordinary write by a user.
  static final WritePolicy DEFAULT = unaudited(Issuer.USER, /* isReplayed= */ true);

  /// Who may issue a write, besides an operator.
  public enum Issuer {
    /// Any account, subject to the command's own rule.
    USER,
    /// An administrator, if the `room` is public or the administrator is a member. The next three
    /// require this, too.
    ADMINISTRATOR,
    /// An administrator, unless the `account` is an administrator, too.
    ADMINISTRATOR_FOR_USER,
    /// An administrator who may replace the password of the `account`.
    ADMINISTRATOR_FOR_PASSWORD,
    /// An administrator, if the `room` is public.
    ADMINISTRATOR_FOR_PUBLIC_ROOM,
    /// No account.
    OPERATOR
  }

  static WritePolicy of(Issuer issuer, AdminAction.Kind audit, boolean isReplayed) {
    return new WritePolicy(issuer, Optional.of(audit), isReplayed, 0, 0, "");
  }

  static WritePolicy unaudited(Issuer issuer, boolean isReplayed) {
    return new WritePolicy(issuer, Optional.empty(), isReplayed, 0, 0, "");
  }

  WritePolicy withAccount(long id) {
    return new WritePolicy(issuer, audit, isReplayed, id, room, detail);
  }

  WritePolicy withRoom(long id) {
    return new WritePolicy(issuer, audit, isReplayed, account, id, detail);
  }

  WritePolicy withDetail(Object value) {
    return new WritePolicy(issuer, audit, isReplayed, account, room, value.toString());
  }
}

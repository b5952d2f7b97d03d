package holdfast.chat.model;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Whether single sign-on is required, and which accounts are exempt. It is part of the replicated
/// state, and only operators can change it.
///
/// [#suspends] is the only definition of who is locked out. `SsoRules` applies it to every write,
/// and `SessionRegistry` to every login, both in log order. File links and push notifications work
/// without a connection, so they apply it themselves.
///
/// @param exempt the ids of the accounts that may keep their passwords, in ascending order
public record SsoPolicy(boolean required, List<Long> exempt) {
  /// The name of the preference that stores the policy. It belongs to account 0, which represents
  /// the cluster.
  public static final String PREFERENCE = "sso";

  /// The maximum number of exempt accounts.
  public static final int EXEMPT_ACCOUNTS_MAX = 200;

  /// The policy of a new cluster.
  public static final SsoPolicy DEFAULT = new SsoPolicy(false, List.of());

  /// The error message for the user of a suspended account.
  public static final String SUSPENDED =
      "this chat requires single sign-on; sign in that way in the web client, and link this account";

  /// The error message for signing up with a password or as a guest.
  public static final String NO_SIGN_UP =
      "this chat requires single sign-on; sign in that way in the web client";

  private static final String REQUIRED = "required";
  private static final String OPTIONAL = "optional";

  public SsoPolicy {
    exempt = exempt.stream().distinct().sorted().toList();
  }

  /// Parses the value of [#PREFERENCE].
  public static SsoPolicy ofPreference(Optional<String> value) {
    return value
        .map(text -> text.split(" ", -1))
        .map(words ->
            new SsoPolicy(
                words[0].equals(REQUIRED),
                Arrays.stream(words).skip(1).map(Long::valueOf).toList()))
        .orElse(DEFAULT);
  }

  /// Returns the value of [#PREFERENCE], such as `required 17 42`.
  public String text() {
    return (required ? REQUIRED : OPTIONAL)
        + exempt.stream().map(id -> " " + id).collect(Collectors.joining());
  }

  /// Returns whether an operator has exempted the account with this id.
  public boolean isExempt(long account) {
    return exempt.contains(account);
  }

  /// Returns whether the account can do nothing but link itself to the provider. Its credentials
  /// are not revoked: they work again if it is exempted, or the requirement is lifted.
  public boolean suspends(Account account) {
    return required && !account.isSso() && !isExempt(account.id());
  }
}

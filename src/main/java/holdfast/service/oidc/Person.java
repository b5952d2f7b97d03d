package holdfast.service.oidc;

import holdfast.chat.model.Identity;
import holdfast.config.AllowList;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// A user whom the provider has authenticated and whom `oidc.allow` admits.
///
/// @param username the user's name or e-mail address at the provider; not necessarily unique
/// @param email the user's e-mail address, if the provider has verified it
/// @param authenticatedAt when the provider last asked for credentials, in ms since the epoch. If
///   it does not report that: empty, which means now, after a reauthentication, and otherwise 0
public record Person(
    Identity identity,
    Optional<String> username,
    Optional<String> realName,
    Optional<String> email,
    Optional<Long> authenticatedAt) {
  /// Reads the standard claims (OpenID Connect Core, §5.1).
  ///
  /// @param isReauthentication whether the provider was told to ask for credentials. One that never
  ///   reports `auth_time` is trusted to have done so, or its administrators could change nothing
  static Person of(String issuer, Map<String, Object> claims, boolean isReauthentication) {
    return new Person(
        new Identity(issuer, text(claims, "sub").orElseThrow()),
        text(claims, "preferred_username").or(() -> text(claims, "email")),
        text(claims, "name"),
        text(claims, "email").filter(_ -> AllowList.isEmailVerified(claims)),
        claims.get("auth_time") instanceof Number seconds
            ? Optional.of(TimeUnit.SECONDS.toMillis(seconds.longValue()))
            : isReauthentication ? Optional.empty() : Optional.of(0L));
  }

  private static Optional<String> text(Map<String, Object> claims, String name) {
    return claims.get(name) instanceof String text ? Optional.of(text) : Optional.empty();
  }
}

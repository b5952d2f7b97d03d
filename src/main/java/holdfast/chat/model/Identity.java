package holdfast.chat.model;

/// A person as an OpenID provider identifies them. Only this pair is unique and stable: names and
/// e-mail addresses are not (OpenID Connect Core, §5.7).
///
/// @param issuer the provider's URL, which contains no space
/// @param subject the provider's id of the person
public record Identity(String issuer, String subject) {
  /// Starts every [#credential].
  public static final String PREFIX = "oidc ";

  /// Returns what an account stores in place of a password hash. An account therefore has either a
  /// password or an identity, and resetting its password or deleting it removes the identity.
  public String credential() {
    return PREFIX + issuer + " " + subject;
  }
}

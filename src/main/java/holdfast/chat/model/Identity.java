package holdfast.chat.model;

import java.util.Optional;

/// A user as identified by an OpenID provider. Only the combination of issuer and subject is unique
/// and stable; names and e-mail addresses are not (OpenID Connect Core, §5.7).
///
/// @param issuer the provider's URL, which contains no space
/// @param subject the provider's id for the user
public record Identity(String issuer, String subject) {
  /// The prefix of every [#credential].
  private static final String CREDENTIAL_PREFIX = "oidc ";

  /// Parses the result of [#text]. Returns empty for an empty string.
  public static Optional<Identity> ofText(String text) {
    int space = text.indexOf(' ');
    return space < 0
        ? Optional.empty()
        : Optional.of(new Identity(text.substring(0, space), text.substring(space + 1)));
  }

  /// Parses the result of [#credential]. Returns empty for a password hash.
  public static Optional<Identity> ofCredential(String credential) {
    return credential.startsWith(CREDENTIAL_PREFIX)
        ? ofText(credential.substring(CREDENTIAL_PREFIX.length()))
        : Optional.empty();
  }

  /// Returns the issuer and the subject, as an account stores them.
  public String text() {
    return issuer + " " + subject;
  }

  /// Returns this identity as a string that cannot be mistaken for a password hash.
  /// `Account.passwordDigest` hashes this string. Before schema version 3, it is also stored in
  /// place of the account's password hash.
  public String credential() {
    return CREDENTIAL_PREFIX + text();
  }
}

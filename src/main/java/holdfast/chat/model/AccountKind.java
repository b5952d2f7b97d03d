package holdfast.chat.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Optional;

/// The kind of an account. Before command version 6, every account is ordinary. The names are
/// stored in the database.
public enum AccountKind {
  @JsonProperty("ordinary")
  ORDINARY,
  /// A user who is limited to their own rooms.
  @JsonProperty("external")
  EXTERNAL,
  /// A program that signs in with a password. The accounts of webhooks are marked by their names.
  @JsonProperty("bot")
  BOT;

  /// Returns the protocol's field `kind`, which an ordinary account does not have.
  public Optional<AccountKind> mark() {
    return this == ORDINARY ? Optional.empty() : Optional.of(this);
  }
}

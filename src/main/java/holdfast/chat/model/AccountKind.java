package holdfast.chat.model;

import com.fasterxml.jackson.annotation.JsonProperty;

/// The kind of an account. Before command version 6, every account is ordinary.
public enum AccountKind {
  @JsonProperty("ordinary")
  ORDINARY,
  /// A user who is limited to their own rooms.
  @JsonProperty("external")
  EXTERNAL,
  /// A program that signs in with a password. The accounts of webhooks are marked by their names.
  @JsonProperty("bot")
  BOT
}

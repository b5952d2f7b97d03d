package holdfast.chat.model;

/// Identifies the token with which a client is signed in to an account. It contains no secret.
///
/// @param generation the account's token generation when the token was issued
/// @param session the id of the token's [LoginSession], or 0 if it has none
public record LoginId(long generation, long session) {}

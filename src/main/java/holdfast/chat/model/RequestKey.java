package holdfast.chat.model;

import java.util.Optional;

/// Identifies a request, so that a retry is recognized as a duplicate. The key consists of the
/// requester, the client's request_id, and a digest of the content.
///
/// @param account the requesting account's id, or 0 for REGISTER
/// @param username the name to register, which identifies the requester of a REGISTER
/// @param requestId 1 to 64 characters, chosen by the client or by the server that accepted the
///   request
/// @param payload the digest of the parsed request, without passwords
/// @param since the id of a command that was applied before the client first sent this request.
///   Every attempt of the request therefore comes after that command in the log. If the
///   deduplication table has dropped any entry from that part of the log, a duplicate might go
///   unnoticed, so the request is rejected. The value is 0 if the command is not part of this
///   cluster's history, and empty if the client did not send `since`
/// @param login the login that sent this attempt, or empty if the request does not depend on one. A
///   server that lags may accept a login that has been revoked, so it is checked again when the
///   request is applied. It has no `Since`: earlier releases ignore the field, and the check begins
///   with command version 3
public record RequestKey(
    long account,
    Optional<String> username,
    String requestId,
    Digest payload,
    Optional<Long> since,
    Optional<LoginId> login) {
  /// The prefix of a withdrawal's request id. A client's request id cannot contain a tab.
  private static final String WITHDRAWAL_PREFIX = "withdraw\t";

  /// Creates a key without `login`.
  public RequestKey(
      long account,
      Optional<String> username,
      String requestId,
      Digest payload,
      Optional<Long> since) {
    this(account, username, requestId, payload, since, Optional.empty());
  }

  /// Creates a key without `since` and `login`.
  public RequestKey(long account, Optional<String> username, String requestId, Digest payload) {
    this(account, username, requestId, payload, Optional.empty());
  }

  /// Returns this key for an attempt that is sent by `sender`.
  public RequestKey sentBy(LoginId sender) {
    return new RequestKey(account, username, requestId, payload, since, Optional.of(sender));
  }

  /// Returns this key with another `since`.
  public RequestKey withSince(long id) {
    return new RequestKey(account, username, requestId, payload, Optional.of(id), login);
  }

  public RequestKey withoutSince() {
    return new RequestKey(account, username, requestId, payload, Optional.empty(), login);
  }

  /// Returns the key of this request's withdrawal. It has a request id of its own, so that each id
  /// keeps one content and one outcome.
  public RequestKey withdrawal() {
    return new RequestKey(account, username, WITHDRAWAL_PREFIX + requestId, payload, since, login);
  }

  /// Returns the key of the request that this key withdraws. Its `payload` is not that request's.
  public RequestKey withdrawn() {
    String id = requestId.substring(WITHDRAWAL_PREFIX.length());
    return new RequestKey(account, username, id, payload, since, login);
  }

  /// Returns whether the command with the key `logged` may have come from this key's login. That is
  /// also true of a command without a login, such as one that release 1.1 has logged.
  public boolean hasSameLoginAs(RequestKey logged) {
    return logged.login.isEmpty() || logged.login.equals(login);
  }

  /// Returns whether the command with the key `logged` is an attempt of this request by this key's
  /// login. The request id alone does not prove that, because another client may guess it.
  public boolean isOwnAttempt(RequestKey logged) {
    return stored().equals(logged.stored()) && hasSameLoginAs(logged);
  }

  /// Returns the key as it is stored, without `since` and `login`, which matter only while the
  /// request is applied.
  public RequestKey stored() {
    return new RequestKey(account, username, requestId, payload);
  }
}

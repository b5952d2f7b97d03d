package holdfast.chat.dedup;

import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;

/// A request that reached the log. The look-up table is rebuilt from these at the start.
///
/// @param id the command's id
/// @param time the command's time; never decreases
/// @param principal who made the request: the account's id, or for REGISTER a negative number
///   derived from the username
/// @param key digest of principal and request_id
/// @param payload digest of the request's content
public record DedupEntry(long id, long time, long principal, Digest key, Digest payload) {
  /// The record of `request`, which the command `id` carried at `time`.
  public static DedupEntry of(long id, long time, RequestKey request) {
    return new DedupEntry(id, time, principalOf(request), keyOf(request), request.payload());
  }

  /// The account's id, or for REGISTER the top bit and 63 bits of the name's digest.
  static long principalOf(RequestKey request) {
    return request
        .username()
        .map(name -> Long.MIN_VALUE | Digest.of(Digest.bytesOf(name)).high())
        .orElse(request.account());
  }

  /// The digest that a repeat has in common with the first request: of the principal and the
  /// request_id.
  public static Digest keyOf(RequestKey request) {
    return Digest.of(Digest.bytesOf(principalOf(request)), Digest.bytesOf(request.requestId()));
  }
}

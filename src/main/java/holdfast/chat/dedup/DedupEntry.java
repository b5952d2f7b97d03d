package holdfast.chat.dedup;

import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;

/// The deduplication record of a request that reached the log. At startup, the [RequestTable] is
/// rebuilt from these records.
///
/// @param id the command's id
/// @param time the command's time, which never decreases
/// @param principal the requester: the account's id, or for REGISTER a negative number derived from
///   the username
/// @param key the digest of the principal and the request_id
/// @param payload the digest of the request's content
public record DedupEntry(long id, long time, long principal, Digest key, Digest payload) {
  /// Returns the entry for `request`. `id` and `time` are those of the command that contained the
  /// request.
  public static DedupEntry of(long id, long time, RequestKey request) {
    return new DedupEntry(id, time, principalOf(request), keyOf(request), request.payload());
  }

  /// Returns an entry that records only the attempt in command `id`. No retry has its key, so the
  /// request id stays unused.
  public static DedupEntry ofAttempt(long id, long time, RequestKey request) {
    return new DedupEntry(id, time, principalOf(request), keyOfAttempt(id), request.payload());
  }

  /// Returns the key of the entry that [#ofAttempt] creates for command `id`.
  public static Digest keyOfAttempt(long id) {
    return Digest.of(Digest.bytesOf(id));
  }

  /// Returns a number that identifies the requester, normally the account's id. A REGISTER has no
  /// account yet, so it uses the first 64 bits of the username's digest, with the sign bit set.
  static long principalOf(RequestKey request) {
    return request
        .username()
        .map(name -> Long.MIN_VALUE | Digest.of(Digest.bytesOf(name)).high())
        .orElse(request.account());
  }

  /// Returns the deduplication key: a digest of the requester and the request_id. A retry has the
  /// same key as the original request.
  public static Digest keyOf(RequestKey request) {
    return Digest.of(Digest.bytesOf(principalOf(request)), Digest.bytesOf(request.requestId()));
  }
}

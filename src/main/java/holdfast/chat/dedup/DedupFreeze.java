package holdfast.chat.dedup;

import holdfast.chat.model.EntryId;
import holdfast.util.Check;
import java.util.OptionalLong;

/// Suspends the expiry of deduplication entries while a cluster member may still have writes from
/// another timeline to resubmit. Those writes are replayed under their original request ids, so
/// duplicates must still be recognized (DESIGN, rule 33).
///
/// The code calls such a member *outside*. Either it has lost its vote and may return with writes
/// that it accepted in the meantime, or it has returned and has not yet resubmitted all of those
/// writes. All other members are *inside*.
///
/// The freeze starts when a member is first reported as outside, and ends `requestAgeMs` after all
/// members are inside again. During that time, an entry is evicted only if it had already expired
/// when the freeze started, or if the table is full. While a member is outside, no server compacts
/// its log beyond [#index]. The freeze depends only on the applied commands, so it is the same on
/// every server. A large jump of the cluster time is enclosed in such a freeze too.
///
/// @param id the id of the MEMBERS command that first reported a member as outside, or 0 if all are
///   inside
/// @param since the time at which entries stopped ageing, in ms. Normally this is the time of the
///   command `id`. If the previous freeze was still in effect then, it is the start of that freeze,
///   advanced by [RequestAges]
/// @param until when expiry resumes, in ms, or 0 while a member is outside
public record DedupFreeze(long id, long since, long until) {
  /// The initial state, in which expiry has never been suspended.
  public static final DedupFreeze NONE = new DedupFreeze(0, 0, 0);

  public DedupFreeze {
    Check.that(
        id >= 0 && since >= 0 && (id == 0 || until == 0),
        "the deduplication freeze has inconsistent fields: id=%d, since=%d, until=%d",
        id,
        since,
        until);
  }

  /// Returns whether a cluster member may still have writes from another timeline to resubmit.
  public boolean outside() {
    return id != 0;
  }

  /// Returns the last log index before the freeze started. The log must not be compacted beyond it.
  /// Returns empty if no member has writes from another timeline to resubmit.
  public OptionalLong index() {
    return outside() ? OptionalLong.of(EntryId.indexOf(id) - 1) : OptionalLong.empty();
  }

  /// Returns the new state after a command has reported that a member may have writes from another
  /// timeline to resubmit. This starts the freeze. If an earlier report of this kind is still in
  /// effect, the state is unchanged.
  ///
  /// @param command the id of the reporting command
  /// @param now the time of that command
  public DedupFreeze onMemberOutside(long command, long now) {
    return outside() ? this : new DedupFreeze(command, isFrozen(now) ? since : now, 0);
  }

  /// Returns the new state after a command has reported that no member has writes left to resubmit.
  /// The freeze then ends `requestAgeMs` after `now`.
  public DedupFreeze onAllInside(long now, long requestAgeMs) {
    return outside() ? new DedupFreeze(0, since, now + requestAgeMs) : this;
  }

  /// Returns whether expiry is suspended at `now`.
  boolean isFrozen(long now) {
    return outside() || now < until;
  }

  /// Returns the expiry cutoff at `now`: entries that are older than the result have expired. The
  /// result never decreases as `now` advances.
  public long retentionStart(long now, long requestAgeMs) {
    return (isFrozen(now) ? since : now) - requestAgeMs;
  }
}

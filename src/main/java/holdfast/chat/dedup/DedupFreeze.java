package holdfast.chat.dedup;

import holdfast.chat.model.EntryId;
import holdfast.util.Check;
import java.util.OptionalLong;

/// Suspends the expiry of deduplication entries while a member is *outside*. A member is outside if
/// it has lost its vote and may return with writes of its own, or if it has returned and has not
/// yet resubmitted all of them. Those writes are replayed under their original request ids, so
/// duplicates must still be recognized (survivor rule 8).
///
/// The freeze lasts from the moment a member is outside until `requestAgeMs` after all members are
/// inside again. During that time, an entry is evicted only if it had already expired at the start,
/// or if the table is full. While a member is outside, no server compacts its log beyond [#index].
/// All of this depends only on the applied commands.
///
/// @param id the MEMBERS command that first reported a member as outside, or 0 if all are inside
/// @param since the time at which entries stopped ageing, in ms: that of the command `id`, or the
///   start of an earlier freeze that had not ended yet
/// @param until when expiry resumes, in ms, or 0 while a member is outside
public record DedupFreeze(long id, long since, long until) {
  /// The initial state, in which no member has ever been outside.
  public static final DedupFreeze NONE = new DedupFreeze(0, 0, 0);

  public DedupFreeze {
    Check.that(
        id >= 0 && since >= 0 && (id == 0 || until == 0),
        "invalid freeze: id %d, since %d, until %d",
        id,
        since,
        until);
  }

  /// Returns whether a member is outside.
  public boolean outside() {
    return id != 0;
  }

  /// Returns the last log index at which all members were inside, or empty if they are all inside
  /// now.
  public OptionalLong index() {
    return outside() ? OptionalLong.of(EntryId.indexOf(id) - 1) : OptionalLong.empty();
  }

  /// Returns the state after the command with the id `command` has reported, at `now`, that a
  /// member is outside.
  public DedupFreeze onMemberOutside(long command, long now) {
    return outside() ? this : new DedupFreeze(command, isFrozen(now) ? since : now, 0);
  }

  /// Returns the state after a command has reported, at `now`, that all members are inside.
  public DedupFreeze onAllInside(long now, long requestAgeMs) {
    return outside() ? new DedupFreeze(0, since, now + requestAgeMs) : this;
  }

  /// Returns whether expiry is suspended at `now`.
  boolean isFrozen(long now) {
    return outside() || now < until;
  }

  /// Returns the time before which entries count as expired at `now`. The result never decreases as
  /// `now` advances.
  public long retentionStart(long now, long requestAgeMs) {
    return (isFrozen(now) ? since : now) - requestAgeMs;
  }
}

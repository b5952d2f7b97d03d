package holdfast.chat.dedup;

import holdfast.chat.model.EntryId;
import holdfast.util.Check;
import java.util.OptionalLong;

/// Suspends the forgetting of requests while a member is *outside*. That means that it has no vote
/// and may return with writes of its own, or that it has returned and not submitted all of them
/// yet. They are applied again under their request ids (survivor rule 8).
///
/// From the moment a member is outside until all are inside again, and for `requestAgeMs` after
/// that, requests do not age. Only those that were too old at the beginning, or that exceed the
/// table's size, are forgotten. While a member is outside, no server compacts its log beyond
/// `index`. All this follows from the applied commands alone.
///
/// @param id the MEMBERS command by which a member was outside first; 0: all are inside
/// @param since the time of that command in ms, or of an earlier one if all were inside only for a
///   short time; requests are as old as they were then
/// @param until when forgetting resumes, in ms; 0 while a member is outside
public record DedupFreeze(long id, long since, long until) {
  /// No member was ever outside.
  public static final DedupFreeze NONE = new DedupFreeze(0, 0, 0);

  public DedupFreeze {
    Check.that(
        id >= 0 && since >= 0 && (id == 0 || until == 0), "held: %d %d %d", id, since, until);
  }

  /// Whether a member is outside.
  public boolean outside() {
    return id != 0;
  }

  /// The last log index at which all members were inside; empty if they are now.
  public OptionalLong index() {
    return outside() ? OptionalLong.of(EntryId.indexOf(id) - 1) : OptionalLong.empty();
  }

  /// The state after the command `command` has stated, at `now`, that a member is outside.
  public DedupFreeze onMemberOutside(long command, long now) {
    return outside() ? this : new DedupFreeze(command, isFrozen(now) ? since : now, 0);
  }

  /// The state after a command has stated, at `now`, that all members are inside.
  public DedupFreeze onAllInside(long now, long requestAgeMs) {
    return outside() ? new DedupFreeze(0, since, now + requestAgeMs) : this;
  }

  /// Whether requests do not age at `now`.
  boolean isFrozen(long now) {
    return outside() || now < until;
  }

  /// Requests before this time are forgotten at `now`. Never decreases as `now` advances.
  public long retentionStart(long now, long requestAgeMs) {
    return (isFrozen(now) ? since : now) - requestAgeMs;
  }
}

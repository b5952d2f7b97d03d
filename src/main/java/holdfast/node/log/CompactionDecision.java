package holdfast.node.log;

/// Decides which log entries may be deleted.
///
/// @param upTo the last index that may be deleted. If there is nothing to delete, this is an index
///   that has already been deleted.
record CompactionDecision(long upTo, Reason reason) {
  enum Reason {
    /// The log is not longer than `log.keep`, and has no old entries.
    NOTHING_TO_DELETE,
    /// The log is longer than `log.keep`. Any member that still needs the deleted entries will get
    /// a snapshot.
    TOO_LONG,
    /// The entries are old, and every member has applied them.
    APPLIED_BY_ALL,
    /// The entries are old, and the grace period for members that lack them has ended.
    GRACE_PERIOD_OVER,
    /// The entries exceed the maximum age, but are kept because a cluster member lacks them and may
    /// still fetch them.
    KEPT_FOR_MEMBER
  }

  /// The inputs of the decision.
  ///
  /// @param logBytes the size of the log
  /// @param keepBytes the value of `log.keep`
  /// @param deleted the last index that is already deleted
  /// @param applied the last index that is durably applied on this server
  /// @param unpinned the last index not needed by a member that is receiving a snapshot
  /// @param heldByVoters the last index held by every voter that follows the primary
  /// @param old the last index that exceeds the maximum age, or 0 if there is none
  /// @param appliedByAll the last index that every member is known to have applied
  /// @param fetchable the last index that absent members have had enough time to fetch
  record Inputs(
      long logBytes,
      long keepBytes,
      long deleted,
      long applied,
      long unpinned,
      long heldByVoters,
      long old,
      long appliedByAll,
      long fetchable) {}

  /// While a member is receiving a snapshot, the log may grow to this multiple of `log.keep`.
  static final int PINNED_FACTOR = 4;

  /// The log may exceed `log.keep` by this many bytes to retain entries that responsive voters
  /// still lack. Deleting those entries would force such a voter to receive a snapshot, and commits
  /// would stall if the quorum needs that voter. The value is a few seconds of writes at full
  /// speed, which is more than the lag of an in-sync voter.
  static final long FOR_VOTERS_BYTES_MAX = 32L << 20;

  static CompactionDecision of(Inputs inputs) {
    if (inputs.logBytes() > inputs.keepBytes()) {
      long upTo = inputs.applied();
      if (inputs.logBytes() <= PINNED_FACTOR * inputs.keepBytes()) {
        upTo = Math.min(upTo, inputs.unpinned());
      }
      if (inputs.logBytes() <= inputs.keepBytes() + FOR_VOTERS_BYTES_MAX) {
        upTo = Math.min(upTo, inputs.heldByVoters());
      }
      return new CompactionDecision(upTo, Reason.TOO_LONG);
    }
    long old = Math.min(Math.min(inputs.applied(), inputs.unpinned()), inputs.old());
    if (old <= inputs.deleted()) {
      return new CompactionDecision(inputs.deleted(), Reason.NOTHING_TO_DELETE);
    }
    long unneeded = Math.max(inputs.appliedByAll(), inputs.fetchable());
    if (unneeded <= inputs.deleted()) {
      return new CompactionDecision(inputs.deleted(), Reason.KEPT_FOR_MEMBER);
    }
    long upTo = Math.min(old, unneeded);
    return new CompactionDecision(
        upTo, upTo <= inputs.appliedByAll() ? Reason.APPLIED_BY_ALL : Reason.GRACE_PERIOD_OVER);
  }
}

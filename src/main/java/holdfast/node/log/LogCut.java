package holdfast.node.log;

/// The decision which log entries may be deleted.
///
/// @param upTo the last entry that may be deleted; entries that are already deleted if there is
///   nothing to do
record LogCut(long upTo, Reason reason) {
  enum Reason {
    /// The log is not longer than `log.keep`, and has no old entries.
    NOTHING_TO_DELETE,
    /// The log is longer than `log.keep`. Members that lack these entries get a snapshot.
    TOO_LONG,
    /// The entries are old, and every member has applied them.
    APPLIED_BY_ALL,
    /// The entries are old, and members that lack them had time to fetch them.
    TIME_TO_RETURN_OVER,
    /// The entries are old, but a member lacks them and may still fetch them.
    KEPT_FOR_MEMBER
  }

  /// What the decision depends on. Each index is that of the last entry of its kind.
  ///
  /// @param logBytes the size of the log
  /// @param keepBytes from `log.keep`
  /// @param deleted the start of the log
  /// @param applied applied here, for good
  /// @param unpinned not needed by a member that is getting a snapshot
  /// @param heldByVoters held by every voter that follows the primary
  /// @param old older than the maximum age; 0: none
  /// @param appliedByAll known to be applied by every member
  /// @param fetchable members that were away had time to fetch it
  record Facts(
      long logBytes,
      long keepBytes,
      long deleted,
      long applied,
      long unpinned,
      long heldByVoters,
      long old,
      long appliedByAll,
      long fetchable) {}

  /// While a member is getting a snapshot, the log may grow to this multiple of `log.keep`.
  static final int PINNED_FACTOR = 4;

  /// The log may exceed `log.keep` by this much for voters that follow the primary: a few seconds
  /// of writing at full speed, which is more than a voter in sync lags. The next commit may need
  /// such a voter, and must not wait for a snapshot.
  static final long FOR_VOTERS_BYTES_MAX = 32L << 20;

  static LogCut of(Facts facts) {
    if (facts.logBytes() > facts.keepBytes()) {
      long upTo = facts.applied();
      if (facts.logBytes() <= PINNED_FACTOR * facts.keepBytes()) {
        upTo = Math.min(upTo, facts.unpinned());
      }
      if (facts.logBytes() <= facts.keepBytes() + FOR_VOTERS_BYTES_MAX) {
        upTo = Math.min(upTo, facts.heldByVoters());
      }
      return new LogCut(upTo, Reason.TOO_LONG);
    }
    long old = Math.min(Math.min(facts.applied(), facts.unpinned()), facts.old());
    if (old <= facts.deleted()) {
      return new LogCut(facts.deleted(), Reason.NOTHING_TO_DELETE);
    }
    if (facts.appliedByAll() > facts.deleted()) {
      return new LogCut(Math.min(old, facts.appliedByAll()), Reason.APPLIED_BY_ALL);
    }
    return facts.fetchable() > facts.deleted()
        ? new LogCut(Math.min(old, facts.fetchable()), Reason.TIME_TO_RETURN_OVER)
        : new LogCut(facts.deleted(), Reason.KEPT_FOR_MEMBER);
  }
}

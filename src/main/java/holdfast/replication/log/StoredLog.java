package holdfast.replication.log;

import java.util.List;

/// The replication state that a server reads from its disk at the start.
///
/// @param hardState as last saved
/// @param compacted the position before the first entry that is kept; `NONE` if nothing was
///   compacted
/// @param last the last entry's position; equals `compacted` if no entry is kept
/// @param terms the first position of each run of entries with the same term, ascending; covers
///   `compacted.index()+1 .. last.index()`
/// @param memberships the memberships up to `last` that are in force or may still be rolled back,
///   ascending by index; the first may lie at or before `compacted`; empty if the cluster is not
///   founded
/// @param configured the members from the configuration file, in force while `memberships` is empty
/// @param appliedIndex the index of the last applied command
/// @param commitIndex the last index known to be committed; at least `appliedIndex`
/// @param hasState false if the server has lost its database and the log does not reach back to the
///   first entry. Then it applies nothing, and `appliedIndex` equals `commitIndex`
/// @param doubtTerm the server's term when it lost the end of its log to damage; 0 if it has not.
///   It may have acknowledged entries up to that term that it no longer has
public record StoredLog(
    HardState hardState,
    LogPosition compacted,
    LogPosition last,
    List<LogPosition> terms,
    List<Membership> memberships,
    Membership configured,
    long appliedIndex,
    long commitIndex,
    boolean hasState,
    long doubtTerm) {
  public StoredLog {
    terms = List.copyOf(terms);
    memberships = List.copyOf(memberships);
  }

  /// The state of a server that has never been part of a cluster.
  public static StoredLog empty(Membership configured) {
    LogPosition none = LogPosition.NONE;
    return new StoredLog(
        HardState.INITIAL, none, none, List.of(), List.of(), configured, 0, 0, true, 0);
  }
}

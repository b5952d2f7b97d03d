package holdfast.replication.log;

import java.util.List;

/// The replication state that a server reads from its disk at startup.
///
/// @param hardState the last saved term and vote
/// @param compacted the position just before the first retained entry, or `NONE` if nothing was
///   compacted
/// @param last the position of the last entry, or `compacted` if no entry is retained
/// @param terms the position of the first retained entry of each term, in ascending order; covers
///   `compacted.index()+1 .. last.index()`
/// @param memberships the current membership, preceded by any earlier ones that could take effect
///   again if the log is truncated. The first may be at or before `compacted`. Empty before
///   bootstrap.
/// @param configured the members from the configuration file, in effect while `memberships` is
///   empty
/// @param appliedIndex the index of the last applied command
/// @param commitIndex the last index known to be committed; at least `appliedIndex`
/// @param hasState false if the server has lost its database and cannot rebuild it from the log.
///   The server then applies nothing, and `appliedIndex` equals `commitIndex`.
/// @param lostTailTerm the server's term when it lost the end of its log to corruption, or 0 if
///   that has not happened. The lost entries are from this term or earlier, and the server may have
///   acknowledged them.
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
    long lostTailTerm) {
  public StoredLog {
    terms = List.copyOf(terms);
    memberships = List.copyOf(memberships);
  }

  /// Returns the state of a server that has never been part of a cluster.
  public static StoredLog empty(Membership configured) {
    LogPosition none = LogPosition.NONE;
    return new StoredLog(
        HardState.INITIAL, none, none, List.of(), List.of(), configured, 0, 0, true, 0);
  }
}

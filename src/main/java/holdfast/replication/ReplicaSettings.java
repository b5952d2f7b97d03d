package holdfast.replication;

import holdfast.util.Check;

/// The timeouts and limits of the replication core. The server defines the length of a tick (10
/// ms). Use [#withTimers] to create an instance.
///
/// @param electionTicksMin the minimum election timeout, which [ElectionTimeout] raises if
///   round-trip times are high
/// @param electionTicksMax the maximum election timeout
/// @param heartbeatTicks the heartbeat interval
/// @param failoverTicksMax the maximum random delay before a pre-vote, once the primary is known to
///   have died
/// @param caughtUpTicks how long a learner must stay in sync before it is promoted
/// @param windowEntriesMax the maximum number of entries in flight per backup
/// @param windowBytesMax the maximum number of command bytes in flight per backup; [SendWindow]
///   allows fewer on slow links
/// @param batchEntriesMax the maximum number of entries in one REPLICATE
/// @param batchBytesMax the maximum number of command bytes in one REPLICATE; a larger command is
///   sent on its own
/// @param uncommittedBytesMax the maximum size of all uncommitted commands; further proposals are
///   rejected as BUSY
/// @param cacheBytesMax the maximum size of the applied commands that are kept in memory for
///   lagging backups
/// @param survivorTicks how long the other of two voters must be silent before a server may
///   continue alone (DESIGN, rule 28), or 0 to disable both this and the demotion of silent voters
public record ReplicaSettings(
    int electionTicksMin,
    int electionTicksMax,
    int heartbeatTicks,
    int failoverTicksMax,
    int caughtUpTicks,
    int windowEntriesMax,
    long windowBytesMax,
    int batchEntriesMax,
    int batchBytesMax,
    long uncommittedBytesMax,
    long cacheBytesMax,
    int survivorTicks) {
  public ReplicaSettings {
    Check.that(heartbeatTicks >= 1, "heartbeatTicks is %d, but must be at least 1", heartbeatTicks);
    Check.that(
        electionTicksMin > heartbeatTicks && electionTicksMax >= electionTicksMin,
        "electionTicks is %d..%d, but must be a non-empty range above heartbeatTicks (%d)",
        electionTicksMin,
        electionTicksMax,
        heartbeatTicks);
    Check.that(
        batchEntriesMax >= 1 && batchBytesMax >= 1,
        "batchEntriesMax and batchBytesMax must be positive");
    Check.that(
        windowEntriesMax >= batchEntriesMax, "windowEntriesMax must be at least batchEntriesMax");
    Check.that(
        survivorTicks == 0 || survivorTicks > electionTicksMax,
        "survivorTicks is %d, but must be 0 or greater than electionTicksMax (%d)",
        survivorTicks,
        electionTicksMax);
  }

  /// Returns the defaults, which assume a tick of 10 ms and disable survivor mode.
  public static ReplicaSettings defaults() {
    return withTimers(60, 120, 10, 0);
  }

  /// Returns settings with the timers that operators can change, and the defaults otherwise.
  public static ReplicaSettings withTimers(
      int electionTicksMin, int electionTicksMax, int heartbeatTicks, int survivorTicks) {
    return new ReplicaSettings(
        electionTicksMin,
        electionTicksMax,
        heartbeatTicks,
        /* failoverTicksMax= */ 3,
        /* caughtUpTicks= */ 200,
        /* windowEntriesMax= */ 65_536,
        /* windowBytesMax= */ 8L << 20,
        /* batchEntriesMax= */ 8_192,
        /* batchBytesMax= */ 1 << 20,
        /* uncommittedBytesMax= */ 32L << 20,
        /* cacheBytesMax= */ 128L << 10,
        survivorTicks);
  }
}

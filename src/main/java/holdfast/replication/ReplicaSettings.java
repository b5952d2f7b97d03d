package holdfast.replication;

import holdfast.util.Check;

/// Limits and times of the core. The server defines the length of a tick (10 ms).
///
/// @param electionTicksMin the shortest election time-out, which [ElectionTimeout] raises where
///   answers take long
/// @param electionTicksMax the longest election time-out
/// @param diedTicksMax after evidence of the primary's death a pre-vote starts within 1 to this
///   many ticks
/// @param windowEntriesMax entries sent and not yet acknowledged, per backup
/// @param windowBytesMax bytes of commands sent and not yet acknowledged, per backup, on the
///   fastest line: see `SendWindow`
/// @param batchEntriesMax entries in one REPLICATE
/// @param batchBytesMax bytes of commands in one REPLICATE; a single larger command is sent alone
/// @param uncommittedBytesMax bytes of uncommitted commands; beyond it, proposals are refused as
///   BUSY
/// @param caughtUpTicks how long a learner must have had everything before it is promoted
/// @param cacheBytesMax bytes of applied commands kept in memory for lagging backups
/// @param survivorTicks how long one of two voters must hear nothing from the other before it may
///   go on alone (survivor rule 3); 0: never, and silent voters are not demoted
public record ReplicaSettings(
    int electionTicksMin,
    int electionTicksMax,
    int heartbeatTicks,
    int diedTicksMax,
    int caughtUpTicks,
    int windowEntriesMax,
    long windowBytesMax,
    int batchEntriesMax,
    int batchBytesMax,
    long uncommittedBytesMax,
    long cacheBytesMax,
    int survivorTicks) {
  public ReplicaSettings {
    Check.that(heartbeatTicks >= 1, "heartbeatTicks %d", heartbeatTicks);
    Check.that(
        electionTicksMin > heartbeatTicks && electionTicksMax >= electionTicksMin,
        "electionTicks %d..%d with a heartbeat every %d",
        electionTicksMin,
        electionTicksMax,
        heartbeatTicks);
    Check.that(batchEntriesMax >= 1 && batchBytesMax >= 1, "empty batches");
    Check.that(windowEntriesMax >= batchEntriesMax, "window below one batch");
    Check.that(
        survivorTicks == 0 || survivorTicks > electionTicksMax,
        "survivorTicks %d, an election takes %d",
        survivorTicks,
        electionTicksMax);
  }

  public ReplicaSettings withSurvivorTicks(int ticks) {
    return new ReplicaSettings(
        electionTicksMin,
        electionTicksMax,
        heartbeatTicks,
        diedTicksMax,
        caughtUpTicks,
        windowEntriesMax,
        windowBytesMax,
        batchEntriesMax,
        batchBytesMax,
        uncommittedBytesMax,
        cacheBytesMax,
        ticks);
  }

  /// The defaults, for a tick of 10 ms, without the last-survivor mode.
  public static ReplicaSettings defaults() {
    return new ReplicaSettings(
        60, 120, 10, 3, 200, 65_536, 8L << 20, 8_192, 1 << 20, 32L << 20, 128L << 10, 0);
  }
}

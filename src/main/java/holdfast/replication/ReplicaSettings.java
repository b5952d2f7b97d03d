package holdfast.replication;

import holdfast.util.Check;

/// The timeouts and limits of the replication core. The server defines the length of a tick (10
/// ms). Use [#builder] to create an instance.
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
///   continue alone (survivor rule 3), or 0 to disable both this and the demotion of silent voters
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

  /// Returns the default settings.
  public static ReplicaSettings defaults() {
    return builder().build();
  }

  /// Returns a builder with the defaults, which assume a tick of 10 ms and disable survivor mode.
  public static Builder builder() {
    return new Builder();
  }

  /// Builds [ReplicaSettings]. Each method sets the component with the same name.
  public static final class Builder {
    private int electionTicksMin = 60;
    private int electionTicksMax = 120;
    private int heartbeatTicks = 10;
    private int failoverTicksMax = 3;
    private int caughtUpTicks = 200;
    private int windowEntriesMax = 65_536;
    private long windowBytesMax = 8L << 20;
    private int batchEntriesMax = 8_192;
    private int batchBytesMax = 1 << 20;
    private long uncommittedBytesMax = 32L << 20;
    private long cacheBytesMax = 128L << 10;
    private int survivorTicks;

    private Builder() {}

    public Builder electionTicks(int min, int max) {
      electionTicksMin = min;
      electionTicksMax = max;
      return this;
    }

    public Builder heartbeatTicks(int ticks) {
      heartbeatTicks = ticks;
      return this;
    }

    public Builder failoverTicksMax(int ticks) {
      failoverTicksMax = ticks;
      return this;
    }

    public Builder caughtUpTicks(int ticks) {
      caughtUpTicks = ticks;
      return this;
    }

    public Builder windowEntriesMax(int entries) {
      windowEntriesMax = entries;
      return this;
    }

    public Builder windowBytesMax(long bytes) {
      windowBytesMax = bytes;
      return this;
    }

    public Builder batchEntriesMax(int entries) {
      batchEntriesMax = entries;
      return this;
    }

    public Builder batchBytesMax(int bytes) {
      batchBytesMax = bytes;
      return this;
    }

    public Builder uncommittedBytesMax(long bytes) {
      uncommittedBytesMax = bytes;
      return this;
    }

    public Builder cacheBytesMax(long bytes) {
      cacheBytesMax = bytes;
      return this;
    }

    public Builder survivorTicks(int ticks) {
      survivorTicks = ticks;
      return this;
    }

    public ReplicaSettings build() {
      return new ReplicaSettings(
          electionTicksMin,
          electionTicksMax,
          heartbeatTicks,
          failoverTicksMax,
          caughtUpTicks,
          windowEntriesMax,
          windowBytesMax,
          batchEntriesMax,
          batchBytesMax,
          uncommittedBytesMax,
          cacheBytesMax,
          survivorTicks);
    }
  }
}

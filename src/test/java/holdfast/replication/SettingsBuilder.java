package holdfast.replication;

/// Derives variants of [ReplicaSettings]. Each method sets the component with the same name.
public final class SettingsBuilder {
  private int electionTicksMin;
  private int electionTicksMax;
  private int heartbeatTicks;
  private int failoverTicksMax;
  private int caughtUpTicks;
  private int windowEntriesMax;
  private long windowBytesMax;
  private int batchEntriesMax;
  private int batchBytesMax;
  private long uncommittedBytesMax;
  private long cacheBytesMax;
  private int survivorTicks;

  /// Starts with the settings `from`.
  public SettingsBuilder(ReplicaSettings from) {
    electionTicksMin = from.electionTicksMin();
    electionTicksMax = from.electionTicksMax();
    heartbeatTicks = from.heartbeatTicks();
    failoverTicksMax = from.failoverTicksMax();
    caughtUpTicks = from.caughtUpTicks();
    windowEntriesMax = from.windowEntriesMax();
    windowBytesMax = from.windowBytesMax();
    batchEntriesMax = from.batchEntriesMax();
    batchBytesMax = from.batchBytesMax();
    uncommittedBytesMax = from.uncommittedBytesMax();
    cacheBytesMax = from.cacheBytesMax();
    survivorTicks = from.survivorTicks();
  }

  public SettingsBuilder electionTicks(int min, int max) {
    electionTicksMin = min;
    electionTicksMax = max;
    return this;
  }

  public SettingsBuilder heartbeatTicks(int ticks) {
    heartbeatTicks = ticks;
    return this;
  }

  public SettingsBuilder failoverTicksMax(int ticks) {
    failoverTicksMax = ticks;
    return this;
  }

  public SettingsBuilder caughtUpTicks(int ticks) {
    caughtUpTicks = ticks;
    return this;
  }

  public SettingsBuilder windowEntriesMax(int entries) {
    windowEntriesMax = entries;
    return this;
  }

  public SettingsBuilder windowBytesMax(long bytes) {
    windowBytesMax = bytes;
    return this;
  }

  public SettingsBuilder batchEntriesMax(int entries) {
    batchEntriesMax = entries;
    return this;
  }

  public SettingsBuilder batchBytesMax(int bytes) {
    batchBytesMax = bytes;
    return this;
  }

  public SettingsBuilder uncommittedBytesMax(long bytes) {
    uncommittedBytesMax = bytes;
    return this;
  }

  public SettingsBuilder cacheBytesMax(long bytes) {
    cacheBytesMax = bytes;
    return this;
  }

  public SettingsBuilder survivorTicks(int ticks) {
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

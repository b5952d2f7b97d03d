package holdfast.replication;

/// Derives variants of [ReplicaSettings].
public final class TestSettings {
  private TestSettings() {}

  /// Returns a builder that starts with the settings `of`.
  public static ReplicaSettings.Builder toBuilder(ReplicaSettings of) {
    return ReplicaSettings.builder()
        .electionTicks(of.electionTicksMin(), of.electionTicksMax())
        .heartbeatTicks(of.heartbeatTicks())
        .failoverTicksMax(of.failoverTicksMax())
        .caughtUpTicks(of.caughtUpTicks())
        .windowEntriesMax(of.windowEntriesMax())
        .windowBytesMax(of.windowBytesMax())
        .batchEntriesMax(of.batchEntriesMax())
        .batchBytesMax(of.batchBytesMax())
        .uncommittedBytesMax(of.uncommittedBytesMax())
        .cacheBytesMax(of.cacheBytesMax())
        .survivorTicks(of.survivorTicks());
  }
}

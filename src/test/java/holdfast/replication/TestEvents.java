package holdfast.replication;

/// Creates inputs of a replica with the usual values for the fields that a test does not vary.
public final class TestEvents {
  private TestEvents() {}

  /// Returns a tick of a server that listened for one of `elapsed` ticks, and may campaign.
  public static Event.Tick tick(int elapsed) {
    return new Event.Tick(elapsed, 1, true);
  }

  /// Returns the acknowledgement of a backup that has its database and can apply entries.
  public static PeerMessage.HeartbeatAck heartbeatAck(
      long term, long round, long lastIndex, long appliedIndex) {
    return new PeerMessage.HeartbeatAck(term, round, lastIndex, appliedIndex, false, false);
  }
}

package holdfast.wire.peer;

import static holdfast.wire.Json.INTEGER_MAX;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.util.Max;

/// The last committed entry that a server was seen to have on its disk.
public record SeenPosition(
    ServerId serverId, @Max(INTEGER_MAX) long logTerm, @Max(INTEGER_MAX) long logIndex) {
  public static SeenPosition of(ServerId server, LogPosition position) {
    return new SeenPosition(server, position.term(), position.index());
  }

  public LogPosition position() {
    return new LogPosition(logTerm, logIndex);
  }
}

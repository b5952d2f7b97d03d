package holdfast.node.status;

import holdfast.api.ServerStats;
import holdfast.replication.log.Member;
import holdfast.util.MonotonicClock;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Supplies the clocks and the process information that are needed to publish this server's status.
public interface StatusSource {
  InstantSource wallClock();

  MonotonicClock monotonicClock();

  /// Returns the number of connected clients.
  int connections();

  ServerStats stats();

  /// Returns the configured URL of `member`'s web client.
  Optional<String> webUrl(Member member);

  default Exposure exposure() {
    return Exposure.LOOPBACK;
  }

  /// Returns the warnings of components outside the replica thread.
  List<Condition> warnings();
}

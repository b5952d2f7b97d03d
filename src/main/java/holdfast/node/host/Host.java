package holdfast.node.host;

import holdfast.api.ServerStats;
import holdfast.node.status.Condition;
import holdfast.replication.log.Member;
import holdfast.transport.PeerLinks;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// The process that a replica runs in: its clocks, random sources, threads and lifecycle. A server
/// provides real ones, and the simulation provides virtual ones.
public interface Host extends Workers {
  InstantSource wallClock();

  /// Returns a monotonic clock such as `System.nanoTime`.
  LongSupplier nanoTime();

  RandomGenerator random();

  /// Returns a random generator suitable for secrets.
  RandomGenerator secrets();

  /// Returns the id for a cluster that this server bootstraps: 128 random bits in hex.
  String newClusterId();

  /// Returns the number of connected clients.
  int connections();

  ServerStats stats();

  /// Returns the configured URL of `member`'s web client.
  Optional<String> webUrl(Member member);

  /// Returns the warnings of components outside the replica thread.
  List<Condition> warnings();

  /// Restarts this server, for example to install a received snapshot. May be called from any
  /// thread.
  void restart();

  /// Stops this server permanently, because it has lost its database and no other member can send
  /// one.
  void onDatabaseLost();

  /// Stops this server, because the cluster rejects it.
  void onRejected(PeerLinks.Rejection rejection);
}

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

/// The process that a replica runs in: its clocks, its randomness, its threads and its end. A
/// server provides the real ones, the simulation virtual ones.
public interface Host extends Workers {
  InstantSource wallClock();

  /// The monotonic clock, as `System.nanoTime`.
  LongSupplier nanoTime();

  RandomGenerator random();

  /// A random generator suitable for secrets.
  RandomGenerator secrets();

  /// The id of a cluster that this server founds: 128 random bits, hex.
  String newClusterId();

  /// The number of connected clients.
  int connections();

  ServerStats stats();

  /// Where browsers reach `member`, according to the configuration.
  Optional<String> page(Member member);

  /// Warnings that the replica thread does not find itself.
  List<Condition> warnings();

  /// Any thread: restarts this server with a received snapshot.
  void restart();

  /// Ends this server for good: it has lost its database, and no other member can send one.
  void onDatabaseLost();

  /// Stops this server, because the cluster refuses it.
  void onRefused(PeerLinks.Rejection refusal);
}

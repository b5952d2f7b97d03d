package holdfast.node.host;

import holdfast.node.status.StatusSource;
import holdfast.transport.PeerLinks;
import java.util.random.RandomGenerator;

/// The process that a replica runs in: its clocks, random sources, threads and lifecycle. A server
/// provides real ones, and the simulation provides virtual ones.
public interface Host extends StatusSource, Workers {
  RandomGenerator random();

  /// Returns a random generator suitable for secrets.
  RandomGenerator secrets();

  /// Returns the id for a cluster that this server bootstraps: 128 random bits in hex.
  String newClusterId();

  /// Restarts this server, for example to install a received snapshot. May be called from any
  /// thread.
  void restart();

  /// Stops this server permanently, because it has lost its database and no other member can send a
  /// snapshot.
  void onDatabaseLost();

  /// Returns whether an operator has revived this server after cluster `successor` retired it.
  boolean isRevivedAfter(String successor);

  /// Stops this server permanently, because a restore has replaced its cluster by `successor`.
  void retire(String successor);

  /// Stops this server, because the cluster rejects it.
  void onRejected(PeerLinks.Rejection rejection);
}

package holdfast.node.members;

import holdfast.replication.log.ServerId;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/// How long a write takes on average with each voter as primary, in microseconds: the round trip
/// from the client's server to the primary, and that from the primary to a majority.
record WriteTimes(Map<ServerId, Long> micros) {
  /// Measured round trips between servers.
  interface RoundTrips {
    /// In microseconds; empty if not known.
    OptionalLong between(ServerId one, ServerId other);
  }

  /// Computes the times. Empty if a round trip is not known, or if nobody writes.
  ///
  /// @param writers how many people write at each server, in any unit
  static Optional<WriteTimes> of(
      List<ServerId> voters, ToDoubleFunction<ServerId> writers, RoundTrips trips) {
    double all = voters.stream().mapToDouble(writers).sum();
    if (all <= 0) {
      return Optional.empty();
    }
    Map<ServerId, Long> micros = new TreeMap<>();
    for (ServerId primary : voters) {
      double toPrimary = 0;
      long[] others = new long[voters.size()];
      for (int i = 0; i < others.length; i++) {
        OptionalLong trip = trips.between(voters.get(i), primary);
        if (trip.isEmpty()) {
          return Optional.empty();
        }
        others[i] = trip.getAsLong();
        toPrimary += others[i] * writers.applyAsDouble(voters.get(i)) / all;
      }
      micros.put(primary, Math.round(toPrimary) + toMajority(others));
    }
    return Optional.of(new WriteTimes(micros));
  }

  /// The round trip to the farthest voter that the nearest majority needs.
  ///
  /// @param trips from the primary to all voters, itself included
  private static long toMajority(long[] trips) {
    long[] sorted = trips.clone();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }

  boolean hasVoter(ServerId server) {
    return micros.containsKey(server);
  }

  long with(ServerId primary) {
    return micros.get(primary);
  }

  /// The voters, from the shortest time to the longest.
  List<ServerId> ranking() {
    return micros.keySet().stream().sorted(Comparator.comparing(micros::get)).toList();
  }
}

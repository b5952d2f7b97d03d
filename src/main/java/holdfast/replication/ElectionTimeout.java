package holdfast.replication;

import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.log.ServerId;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;

/// The effective election timeout, in ticks. It is the configured timeout, or a longer one if the
/// round-trip time to a quorum is high. The primary measures round-trip times with its vote
/// requests and heartbeats. It announces the resulting timeout in each heartbeat, so that all
/// servers use the same one.
///
/// Safety does not depend on the timeout. Different timeouts can only cause an unnecessary or a
/// late election (DESIGN, Elections).
final class ElectionTimeout {
  /// The maximum timeout, as a multiple of the configured one. The limit is needed because a slow
  /// disk inflates the measured round-trip times. Without it, the backups could take very long to
  /// detect a failed primary.
  static final int FACTOR_MAX = 5;

  /// The timeout is the sum of `ROUND_TRIPS` round-trip times and `HEARTBEATS` heartbeat intervals.
  /// This leaves time for TCP to retransmit a lost packet. The first retransmission takes a round
  /// trip plus 200 ms, and the second takes twice as long.
  private static final int ROUND_TRIPS = 3;

  private static final int HEARTBEATS = 2;

  /// The number of round-trip samples from which the median is taken. There is about one sample per
  /// heartbeat. The median ignores a short process pause, which affects only a few samples, but
  /// follows a lasting rise in network latency.
  private static final int SAMPLES_MAX = 10;

  private final ReplicaSettings settings;
  private final TreeMap<ServerId, Samples> measured = new TreeMap<>();
  private int timeoutTicks;
  private int roundTripTicks;
  private int rank;

  /// The most recent round-trip times to one peer.
  private static final class Samples {
    private final ArrayDeque<Long> roundTrips = new ArrayDeque<>();
    private long lastTick;

    private int median() {
      List<Long> sorted = roundTrips.stream().sorted().toList();
      return (int) (long) sorted.get(sorted.size() / 2);
    }
  }

  /// @param rank the initial election rank: the number of voters that start an election before this
  ///   server does. It applies until a primary announces another rank.
  ElectionTimeout(ReplicaSettings settings, int rank) {
    this.settings = settings;
    this.timeoutTicks = settings.electionTicksMin();
    this.rank = rank;
  }

  /// Returns the minimum election timeout. The same value serves as the check-quorum interval, and
  /// as the time for which a backup considers its primary alive after a heartbeat.
  int min() {
    return timeoutTicks;
  }

  /// Returns the maximum timeout.
  int max() {
    return (int) ((long) timeoutTicks * settings.electionTicksMax() / settings.electionTicksMin());
  }

  /// Returns how long the other voter of a two-voter cluster must be silent before this server may
  /// continue as the only voter. The result is always longer than the election timeout.
  int survivorTicks() {
    return Math.max(settings.survivorTicks(), max() + 1);
  }

  /// Returns the last known round-trip time to the farthest voter.
  int roundTripTicks() {
    return roundTripTicks;
  }

  /// Returns how long this server delays its election, so that vote requests from voters with a
  /// lower rank can arrive first. Returns 0 if a round trip takes less than a tick.
  int rankDelayTicks() {
    return roundTripTicks == 0 ? 0 : rank * (roundTripTicks + settings.failoverTicksMax());
  }

  /// Returns the median of the recent round-trip times to `peer`, or empty if none was measured.
  OptionalInt roundTripTo(ServerId peer) {
    Samples samples = measured.get(peer);
    return samples == null ? OptionalInt.empty() : OptionalInt.of(samples.median());
  }

  /// Discards all samples. Called when this server starts an election, because latencies may have
  /// changed.
  void reset() {
    measured.clear();
  }

  /// Records that a voter responded at `tick` to a request sent at `requestTick`. Responses that
  /// arrive in a burst count as one round-trip sample. Bursts occur after a process was paused, and
  /// when reads start extra heartbeat rounds.
  void onResponse(ServerId peer, long requestTick, long tick) {
    Samples samples = measured.computeIfAbsent(peer, _ -> new Samples());
    if (!samples.roundTrips.isEmpty()
        && 2 * (tick - samples.lastTick) < settings.heartbeatTicks()) {
      return;
    }
    if (samples.roundTrips.size() == SAMPLES_MAX) {
      samples.roundTrips.removeFirst();
    }
    samples.roundTrips.addLast(Math.min(tick - requestTick, maxTicks()));
    samples.lastTick = tick;
  }

  /// Records the round-trip time of a vote request, and raises the timeout to cover it. Otherwise
  /// every attempt on a slow network would time out before its votes arrive, and no server would
  /// ever be elected.
  void onVote(ServerId peer, long requestTick, long tick) {
    onResponse(peer, requestTick, tick);
    long wanted =
        (long) HEARTBEATS * settings.heartbeatTicks() + ROUND_TRIPS * (tick - requestTick);
    timeoutTicks = (int) Math.max(timeoutTicks, Math.min(wanted, maxTicks()));
  }

  private int maxTicks() {
    return FACTOR_MAX * settings.electionTicksMin();
  }

  /// Recomputes the timeout. A primary calls this before each heartbeat. The timeout stays
  /// unchanged until a quorum has responded.
  ///
  /// @param responsive the other voters that are responsive
  /// @param needed the number of other voters that the primary needs for a quorum
  void update(Collection<ServerId> responsive, int needed) {
    rank = 0;
    int[] trips =
        responsive.stream().flatMapToInt(voter -> roundTripTo(voter).stream()).sorted().toArray();
    if (trips.length >= needed) {
      int toQuorum = needed == 0 ? 0 : trips[needed - 1];
      int wanted = HEARTBEATS * settings.heartbeatTicks() + ROUND_TRIPS * toQuorum;
      timeoutTicks = Math.clamp(wanted, settings.electionTicksMin(), maxTicks());
      roundTripTicks = trips.length == 0 ? 0 : trips[trips.length - 1];
    }
  }

  /// Returns the timing that the primary announces to the backup with the given election rank.
  ElectionTiming timingFor(int backupRank) {
    return new ElectionTiming(timeoutTicks, roundTripTicks, backupRank);
  }

  /// Adopts the election timing announced by the primary. An announced timeout that is shorter than
  /// this server's configured timeout is raised to the configured value.
  void adopt(ElectionTiming timing) {
    int wanted = Math.min(timing.timeoutTicks(), maxTicks());
    timeoutTicks = Math.max(settings.electionTicksMin(), wanted);
    roundTripTicks = Math.min(timing.roundTripTicks(), timeoutTicks);
    rank = timing.rank();
  }
}

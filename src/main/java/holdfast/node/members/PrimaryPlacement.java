package holdfast.node.members;

import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaSettings.PrimaryPreference;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers the primary role to the server with which people wait least for their writes, unless
/// `primary.preference` is set. Only for a clear gain that has lasted, and seldom: the role must
/// not wander. Each primary decides by itself, from what it has seen since it was elected. Owned by
/// the replica thread.
public final class PrimaryPlacement {
  /// A gain is clear if a write takes so much less, in microseconds and in percent.
  static final long GAIN_MICROS_MIN = TimeUnit.MILLISECONDS.toMicros(10);

  static final int GAIN_PERCENT_MIN = 20;

  /// How long a clear gain must have lasted.
  public static final long GAIN_NANOS_MIN = TimeUnit.MINUTES.toNanos(10);

  /// How long the role stays after any transfer, also an operator's.
  public static final long STAY_NANOS_MIN = TimeUnit.HOURS.toNanos(1);

  /// How long the cluster must have been sound (`Situation`).
  static final long SOUND_NANOS_MIN = TimeUnit.MINUTES.toNanos(1);

  private static final int PERCENT = 100;

  private static final Logger log = LoggerFactory.getLogger(PrimaryPlacement.class);

  private final ServerId self;
  private final boolean isOn;
  private final PlacementProbes probes;

  /// The term in which this server is primary; 0: none.
  private long term;

  /// The servers with which people would wait clearly less, and since when.
  private final Map<ServerId, Long> betterSince = new HashMap<>();

  private Optional<Long> soundSince = Optional.empty();
  private Optional<Long> attemptNanos = Optional.empty();
  private Optional<String> reason = Optional.empty();

  /// What else must be right for a transfer.
  ///
  /// @param isFit whether a server's disk is fast enough for a primary
  /// @param isQuiet whether no change of the membership, no snapshot and no write of a lost
  ///   timeline is under way
  /// @param transferNanos when the role was last transferred, if this server has seen it
  public record Situation(
      Predicate<ServerId> isFit, boolean isQuiet, Optional<Long> transferNanos) {}

  public PrimaryPlacement(ServerId self, PrimaryPreference preference, PlacementProbes probes) {
    this.self = self;
    this.isOn = preference.equals(PrimaryPreference.NONE);
    this.probes = probes;
  }

  /// Why the primary is where it is, as a sentence; empty on other servers, and if it hardly
  /// matters where it is.
  public Optional<String> reason() {
    return reason;
  }

  /// Compares the places. Returns a request to transfer the role if people would wait clearly less
  /// elsewhere, and have for long enough.
  public Optional<Event> check(Replica replica, Situation situation, long nowNanos) {
    if (replica.role() != Role.PRIMARY || replica.term() != term) {
      betterSince.clear();
      soundSince = Optional.empty();
      term = replica.role() == Role.PRIMARY ? replica.term() : 0;
    }
    reason = Optional.empty();
    Optional<WriteTimes> known =
        isOn && term > 0
            ? probes.writeTimes(replica.membership().voters()).filter(t -> t.hasVoter(self))
            : Optional.empty();
    if (known.isEmpty()) {
      betterSince.clear();
      return Optional.empty();
    }
    WriteTimes times = known.get();
    updateBetter(times, situation.isFit(), nowNanos);
    soundSince =
        isSound(replica, situation) ? soundSince.or(() -> Optional.of(nowNanos)) : Optional.empty();
    Optional<ServerId> best = times.ranking().stream().filter(betterSince::containsKey).findFirst();
    long waitNanos = best.map(id -> waitNanos(id, situation, nowNanos)).orElse(0L);
    reason = reason(times, best, waitNanos);
    if (best.isEmpty() || waitNanos > 0 || replica.handingOver()) {
      return Optional.empty();
    }
    attemptNanos = Optional.of(nowNanos);
    log.info("transferring the primary role to server {}: {}", best.get(), waits(times, self));
    return Optional.of(new Event.TakeOverRequested(best));
  }

  /// Whether every member can do without the transfer, and none is about to change.
  private static boolean isSound(Replica replica, Situation situation) {
    return situation.isQuiet()
        && replica.committedInOwnTerm()
        && !replica.views().pending()
        && replica.lacking().isEmpty()
        && replica.membership().members().stream()
            .allMatch(member -> member.voter() && replica.isInSync(member.id()));
  }

  private void updateBetter(WriteTimes times, Predicate<ServerId> isFit, long nowNanos) {
    for (ServerId voter : times.ranking()) {
      if (isClearGain(times.with(self), times.with(voter)) && isFit.test(voter)) {
        betterSince.putIfAbsent(voter, nowNanos);
      } else {
        betterSince.remove(voter);
      }
    }
    betterSince.keySet().removeIf(server -> !times.hasVoter(server));
  }

  static boolean isClearGain(long nowMicros, long thenMicros) {
    long gain = nowMicros - thenMicros;
    return gain >= GAIN_MICROS_MIN && gain * PERCENT >= nowMicros * GAIN_PERCENT_MIN;
  }

  /// How long the role stays at least before it goes to `best`; 0: it may go now.
  private long waitNanos(ServerId best, Situation situation, long nowNanos) {
    long wait = left(betterSince.get(best), GAIN_NANOS_MIN, nowNanos);
    wait = Math.max(wait, left(soundSince.orElse(nowNanos), SOUND_NANOS_MIN, nowNanos));
    for (Optional<Long> last : List.of(situation.transferNanos(), attemptNanos)) {
      wait = Math.max(wait, last.map(at -> left(at, STAY_NANOS_MIN, nowNanos)).orElse(0L));
    }
    return wait;
  }

  private static long left(long sinceNanos, long neededNanos, long nowNanos) {
    return Math.max(0, sinceNanos + neededNanos - nowNanos);
  }

  private Optional<String> reason(WriteTimes times, Optional<ServerId> best, long waitNanos) {
    List<ServerId> ranking = times.ranking();
    long most = times.with(ranking.getLast());
    if (most - times.with(ranking.getFirst()) < GAIN_MICROS_MIN) {
      return Optional.empty();
    }
    String why =
        best.map(server ->
                "it moves to server %s in %d min if that lasts and all servers are in sync"
                    .formatted(server, TimeUnit.NANOSECONDS.toMinutes(waitNanos) + 1))
            .orElse(
                ranking.getFirst().equals(self)
                    ? "it is where people wait least"
                    : "it stays, since another place would be little better");
    return Optional.of(waits(times, self) + "; " + why);
  }

  /// How long a write takes with the present primary, and with the others.
  private static String waits(WriteTimes times, ServerId primary) {
    List<String> others = new ArrayList<>();
    for (ServerId voter : times.ranking()) {
      if (!voter.equals(primary)) {
        others.add("%d ms with server %s".formatted(millis(times.with(voter)), voter));
      }
    }
    return "a write takes %d ms on average with server %s as primary, %s"
        .formatted(millis(times.with(primary)), primary, String.join(", ", others));
  }

  private static long millis(long micros) {
    return Math.round(micros / 1e3);
  }
}

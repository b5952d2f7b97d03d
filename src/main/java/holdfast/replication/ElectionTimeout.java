package holdfast.replication;

import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.log.ServerId;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;

/// The election time-out in force, in ticks: that of the settings, or a longer one where the voters
/// that a quorum needs are far away. A primary measures it by the answers to its vote requests and
/// heartbeats, and tells it to the backups with each heartbeat, so that all wait equally long.
///
/// Safety does not depend on it: if servers have different ones, there may be one election too
/// many, or it may come later (DESIGN, Elections).
final class ElectionTimeout {
  /// The greatest time-out, as a multiple of the configured one. A slow disk delays answers, too,
  /// and must not keep the others from noticing a dead primary.
  static final int RISE_MAX = 5;

  /// The timeout in round trips and heartbeat intervals. TCP retransmits a lost packet after a
  /// round trip and 200 ms, and after twice that if it is lost again.
  private static final int ROUND_TRIPS = 3;

  private static final int HEARTBEATS = 2;

  /// The number of answers, about one per heartbeat, whose median counts. A pause delays a few of
  /// them; a greater distance delays all.
  private static final int ANSWERS_KEPT = 10;

  private final ReplicaSettings settings;
  private final TreeMap<ServerId, Answers> measured = new TreeMap<>();
  private int timeoutTicks;
  private int roundTripTicks;
  private int rank;

  /// The last answers of a peer.
  private static final class Answers {
    private final ArrayDeque<Long> tookTicks = new ArrayDeque<>();
    private long lastTick;

    private int median() {
      List<Long> sorted = tookTicks.stream().sorted().toList();
      return (int) (long) sorted.get(sorted.size() / 2);
    }
  }

  /// @param rank how many voters stand before this server as long as no primary tells it
  ElectionTimeout(ReplicaSettings settings, int rank) {
    this.settings = settings;
    this.timeoutTicks = settings.electionTicksMin();
    this.rank = rank;
  }

  /// The shortest time-out; also the check-quorum interval, and how long a primary counts as alive
  /// after a heartbeat.
  int min() {
    return timeoutTicks;
  }

  /// The longest time-out.
  int max() {
    return (int) ((long) timeoutTicks * settings.electionTicksMax() / settings.electionTicksMin());
  }

  /// How long one of two voters must hear nothing from the other before it may go on alone: longer
  /// than an election takes.
  int survivorTicks() {
    return Math.max(settings.survivorTicks(), max() + 1);
  }

  /// The round trip to the farthest voter, as far as it is known.
  int roundTripTicks() {
    return roundTripTicks;
  }

  /// How long this server lets others stand first, so that it hears of their candidacy before it
  /// stands itself. 0 where a round trip takes less than a tick.
  int turnTicks() {
    return roundTripTicks == 0 ? 0 : rank * (roundTripTicks + settings.diedTicksMax());
  }

  /// The median of the last round trips to `peer`; empty if none was measured.
  OptionalInt roundTripTo(ServerId peer) {
    Answers answers = measured.get(peer);
    return answers == null ? OptionalInt.empty() : OptionalInt.of(answers.median());
  }

  /// Forgets all answers: this server stands for election, perhaps because the way has become
  /// longer.
  void reset() {
    measured.clear();
  }

  /// Handles the answer of a voter at `tick` to what it was asked at `askedTick`. Of answers that
  /// come together, as after a pause, or because reads begin more heartbeat rounds, one counts.
  void onAnswer(ServerId peer, long askedTick, long tick) {
    Answers answers = measured.computeIfAbsent(peer, _ -> new Answers());
    if (!answers.tookTicks.isEmpty() && 2 * (tick - answers.lastTick) < settings.heartbeatTicks()) {
      return;
    }
    if (answers.tookTicks.size() == ANSWERS_KEPT) {
      answers.tookTicks.removeFirst();
    }
    answers.tookTicks.addLast(Math.min(tick - askedTick, maxTicks()));
    answers.lastTick = tick;
  }

  /// Handles a vote as `onAnswer` does. The candidate's next attempt waits at least as long as
  /// votes take: otherwise each one would end before its votes arrive, and nobody would ever be
  /// elected.
  void onVote(ServerId peer, long askedTick, long tick) {
    onAnswer(peer, askedTick, tick);
    long wanted = (long) HEARTBEATS * settings.heartbeatTicks() + ROUND_TRIPS * (tick - askedTick);
    timeoutTicks = (int) Math.max(timeoutTicks, Math.min(wanted, maxTicks()));
  }

  private int maxTicks() {
    return RISE_MAX * settings.electionTicksMin();
  }

  /// Called by a primary before each heartbeat. Changes nothing before a quorum has answered.
  ///
  /// @param answering the other voters that answer
  /// @param needed how many of them make a quorum with the primary
  void update(Collection<ServerId> answering, int needed) {
    rank = 0;
    int[] trips =
        answering.stream().flatMapToInt(voter -> roundTripTo(voter).stream()).sorted().toArray();
    if (trips.length >= needed) {
      int toQuorum = needed == 0 ? 0 : trips[needed - 1];
      int wanted = HEARTBEATS * settings.heartbeatTicks() + ROUND_TRIPS * toQuorum;
      timeoutTicks = Math.clamp(wanted, settings.electionTicksMin(), maxTicks());
      roundTripTicks = trips.length == 0 ? 0 : trips[trips.length - 1];
    }
  }

  /// What a primary tells the backup that is to stand after `before` others.
  ElectionTiming told(int before) {
    return new ElectionTiming(timeoutTicks, roundTripTicks, before);
  }

  /// Takes what the primary told this backup. The configured time-out is the floor here, too.
  void follow(ElectionTiming told) {
    int wanted = Math.min(told.timeoutTicks(), maxTicks());
    timeoutTicks = Math.max(settings.electionTicksMin(), wanted);
    roundTripTicks = Math.min(told.roundTripTicks(), timeoutTicks);
    rank = told.rank();
  }
}

package holdfast.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// The simulated links between servers, one for each direction. Messages may be lost, delayed,
/// duplicated, reordered, or buffered until a partition heals.
final class Network {
  /// The fault rates of a link. Probabilities are in thousandths.
  record Quality(int lossPermille, int twicePermille, long delayUsMax, boolean ordered) {
    static final Quality PERFECT = new Quality(0, 0, Scheduler.MS, true);
    private static final int[] LOSS_PERMILLE = {0, 0, 0, 5, 30, 150};
    private static final int[] TWICE_PERMILLE = {0, 0, 10, 100};
    private static final long[] DELAY_MS_MAX = {1, 1, 3, 10, 40, 200};

    static Quality drawn(RandomGenerator random) {
      return new Quality(
          LOSS_PERMILLE[random.nextInt(LOSS_PERMILLE.length)],
          TWICE_PERMILLE[random.nextInt(TWICE_PERMILLE.length)],
          DELAY_MS_MAX[random.nextInt(DELAY_MS_MAX.length)] * Scheduler.MS,
          random.nextBoolean());
    }
  }

  private static final long DELAY_US_MIN = 50;

  private static final long RETRANSMISSION_US_MIN = 200 * Scheduler.MS;

  /// The maximum number of messages buffered on a cut link. Further messages are lost.
  private static final int PARKED_MAX = 200;

  private static final class Link {
    private Quality quality = Quality.PERFECT;
    private Optional<Uplink> uplink = Optional.empty();
    private boolean cut;
    private boolean parks;
    private long latestArrival;
    private final List<Runnable> parked = new ArrayList<>();
  }

  private final Scheduler scheduler;
  private final RandomGenerator random;
  private final Link[][] links;

  /// The one-way propagation delay between servers.
  private final long distanceUs;

  /// @param distanceUs the one-way delay. If it is not 0, links behave like TCP: a lost message is
  ///   retransmitted, and later messages wait for it
  Network(Scheduler scheduler, RandomGenerator random, int servers, long distanceUs) {
    this.distanceUs = distanceUs;
    this.scheduler = scheduler;
    this.random = random;
    links = new Link[servers + 1][servers + 1];
    for (int from = 1; from <= servers; from++) {
      for (int to = 1; to <= servers; to++) {
        links[from][to] = new Link();
      }
    }
  }

  /// Sends a message, and runs `arrival` when it is delivered. If `unreliable` is true, the link's
  /// fault rates apply. Otherwise delivery is in order and without loss, unless the link is cut.
  ///
  /// @param bytes the message size, which matters only if bandwidth is limited
  void send(int from, int to, boolean unreliable, LongSupplier bytes, Runnable arrival) {
    Link link = links[from][to];
    Runnable delivery =
        link.uplink
            .<Runnable>map(uplink ->
                () -> scheduler.after(uplink.send(scheduler.now(), bytes.getAsLong()), arrival))
            .orElse(arrival);
    if (link.cut) {
      if (link.parks && link.parked.size() < PARKED_MAX) {
        link.parked.add(delivery);
      }
      return;
    }
    Quality quality = link.quality;
    if (!unreliable) {
      schedule(link, delivery, true);
      return;
    }
    if (distanceUs > 0) {
      schedule(link, delivery, true, retransmissionDelayUs(quality.lossPermille()));
      return;
    }
    if (hits(quality.lossPermille())) {
      return;
    }
    schedule(link, delivery, quality.ordered());
    if (hits(quality.twicePermille())) {
      schedule(link, delivery, quality.ordered());
    }
  }

  /// Returns whether a message sent now can arrive.
  boolean reaches(int from, int to) {
    return !links[from][to].cut;
  }

  /// Cuts one direction of a link. If `parks` is true, messages are buffered and delivered after
  /// the link heals.
  void cut(int from, int to, boolean parks) {
    links[from][to].cut = true;
    links[from][to].parks = parks;
  }

  void heal(int from, int to) {
    Link link = links[from][to];
    link.cut = false;
    link.parked.forEach(delivery -> schedule(link, delivery, true));
    link.parked.clear();
  }

  void setQuality(int from, int to, Quality quality) {
    links[from][to].quality = quality;
  }

  /// Gives each server an uplink that all its outgoing links share.
  void limitBandwidth(long bytesPerSecond, long delayUs) {
    for (int from = 1; from < links.length; from++) {
      Uplink uplink = new Uplink(bytesPerSecond, delayUs);
      for (int to = 1; to < links.length; to++) {
        links[from][to].uplink = Optional.of(uplink);
      }
    }
  }

  /// Returns the delay caused by TCP retransmissions, with exponential back-off, or 0 if the packet
  /// is not lost.
  private long retransmissionDelayUs(int lossPermille) {
    long waited = 0;
    long next = 2 * distanceUs + RETRANSMISSION_US_MIN;
    while (hits(lossPermille)) {
      waited += next;
      next *= 2;
    }
    return waited;
  }

  private void schedule(Link link, Runnable delivery, boolean ordered) {
    schedule(link, delivery, ordered, 0);
  }

  private void schedule(Link link, Runnable delivery, boolean ordered, long lateUs) {
    long delay = DELAY_US_MIN + random.nextLong(link.quality.delayUsMax()) + distanceUs + lateUs;
    if (ordered) {
      delay = Math.max(delay, link.latestArrival - scheduler.now());
      link.latestArrival = scheduler.now() + delay;
    }
    scheduler.after(delay, delivery);
  }

  private boolean hits(int permille) {
    return permille > 0 && random.nextInt(1_000) < permille;
  }
}

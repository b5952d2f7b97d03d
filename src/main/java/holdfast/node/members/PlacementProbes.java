package holdfast.node.members;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.session.WriteSession;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Measures how far apart the servers are and how many people write at each. Once a minute every
/// server asks each other one, which replies at once, and tells it what it has measured. So all
/// know the same, and the next primary need not begin anew. Owned by the replica thread.
public final class PlacementProbes {
  /// Interval between two probes.
  public static final long EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// The shortest of so many round trips counts: the others had to wait for something.
  private static final int TRIPS_KEPT = 10;

  /// After so many minutes people who have written count half.
  private static final double HALF_LIFE_MINUTES = 180;

  private static final double KEPT_EACH_MINUTE = Math.pow(0.5, 1 / HALF_LIFE_MINUTES);

  private final ServerId self;
  private final Peers peers;
  private final LongSupplier nanoTime;
  private final Map<ServerId, Server> servers = new TreeMap<>();

  /// The last probe, and when it was sent.
  private long number;

  private long sentNanos;

  /// What is known of a server.
  private static final class Server {
    /// The last round trips from here, in microseconds.
    private final ArrayDeque<Long> trips = new ArrayDeque<>();

    /// What it has measured itself.
    private Map<ServerId, Long> measured = Map.of();

    /// Clients that have written there since the last probe.
    private int newWriters;

    /// The same of all earlier minutes, the longer ago, the less.
    private double writers;
  }

  public PlacementProbes(ServerId self, Peers peers, LongSupplier nanoTime) {
    this.self = self;
    this.peers = peers;
    this.nanoTime = nanoTime;
    this.sentNanos = nanoTime.getAsLong();
  }

  private Server server(ServerId id) {
    return servers.computeIfAbsent(id, _ -> new Server());
  }

  /// A client of this server writes. Counts each connection once a minute, however much it writes.
  public void onWrite(WriteSession session) {
    if (session.countedBy != number + 1) {
      session.countedBy = number + 1;
      server(self).newWriters++;
    }
  }

  /// Asks the others if it is time.
  public void onTime(List<Member> members, long nowNanos) {
    if (nowNanos - sentNanos < EVERY_NANOS) {
      return;
    }
    List<ServerId> ids = members.stream().map(Member::id).toList();
    servers.keySet().retainAll(ids);
    int ownWriters = server(self).newWriters;
    for (Server one : servers.values()) {
      one.writers = KEPT_EACH_MINUTE * one.writers + one.newWriters;
      one.newWriters = 0;
    }
    List<PeerFrame.MeasuredTrip> measured = new ArrayList<>();
    servers.forEach((id, one) ->
        one.trips.stream()
            .min(Long::compare)
            .ifPresent(micros -> measured.add(new PeerFrame.MeasuredTrip(id, micros))));
    number++;
    sentNanos = nanoTime.getAsLong();
    PeerFrame probe = new PeerFrame.Probe(0, number, ownWriters, measured);
    ids.stream().filter(id -> !id.equals(self)).forEach(id -> peers.send(id, probe));
  }

  public void onProbe(ServerId from, PeerFrame.Probe probe) {
    peers.send(from, new PeerFrame.ProbeReply(0, probe.number()));
    Server sender = server(from);
    sender.newWriters += probe.writers();
    Map<ServerId, Long> measured = new TreeMap<>();
    probe.trips().forEach(trip -> measured.put(trip.serverId(), trip.roundTripUs()));
    sender.measured = measured;
  }

  public void onReply(ServerId from, PeerFrame.ProbeReply reply) {
    if (reply.number() != number) {
      return;
    }
    ArrayDeque<Long> trips = server(from).trips;
    if (trips.size() == TRIPS_KEPT) {
      trips.removeFirst();
    }
    trips.addLast(TimeUnit.NANOSECONDS.toMicros(nanoTime.getAsLong() - sentNanos));
  }

  /// How long a write takes with each of `voters` as primary, as far as this server knows.
  Optional<WriteTimes> writeTimes(List<ServerId> voters) {
    return WriteTimes.of(voters, id -> server(id).writers, this::between);
  }

  private OptionalLong between(ServerId one, ServerId other) {
    if (one.equals(other)) {
      return OptionalLong.of(0);
    }
    OptionalLong there = measured(one, other);
    OptionalLong back = measured(other, one);
    return there.isPresent() && back.isPresent()
        ? OptionalLong.of(Math.min(there.getAsLong(), back.getAsLong()))
        : there.isPresent() ? there : back;
  }

  private OptionalLong measured(ServerId by, ServerId to) {
    if (by.equals(self)) {
      return server(to).trips.stream().mapToLong(Long::longValue).min();
    }
    Long micros = server(by).measured.get(to);
    return micros == null ? OptionalLong.empty() : OptionalLong.of(micros);
  }
}

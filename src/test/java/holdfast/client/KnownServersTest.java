package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ServerAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KnownServersTest {
  private static final ClientTimeouts TIMING = ClientTimeouts.STANDARD;
  private static final long MS = Duration.ofMillis(1).toNanos();

  private static KnownServers targets(int count) {
    List<HostPort> addresses =
        IntStream.range(0, count).mapToObj(i -> new HostPort("10.0.0.1", 1_000 + i)).toList();
    return new KnownServers(addresses, TIMING, new Random(7), 0);
  }

  @Test
  void backoffDoublesUpToMaximum() {
    KnownServers knownServers = targets(1);
    KnownServer target = knownServers.due(0).getFirst();
    long now = 0;
    List<Long> waits = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      knownServers.failed(target, now);
      waits.add((target.nextAttemptAt() - now) / MS);
      now = target.nextAttemptAt();
      assertEquals(List.of(target), knownServers.due(now));
    }
    assertTrue(waits.getFirst() >= 25 && waits.getFirst() <= 50, waits.toString());
    assertTrue(waits.get(3) >= 200 && waits.get(3) <= 400, waits.toString());
    assertTrue(waits.getLast() >= 1_000 && waits.getLast() <= 2_000, waits.toString());
  }

  @Test
  void firstAttemptsAreStaggered() {
    KnownServers knownServers = targets(5);
    knownServers.spread(0);
    assertEquals(1, knownServers.due(0).size());
    assertTrue(knownServers.untilDue(0, Long.MAX_VALUE) == 0);
    assertEquals(5, knownServers.due(5 * 2 * TIMING.stagger().toNanos()).size());
  }

  @Test
  void simultaneousAttemptsAreBounded() {
    KnownServers knownServers = targets(100);
    List<KnownServer> due = knownServers.due(0);
    assertEquals(KnownServers.ATTEMPTS_MAX, due.size());
    due.forEach(KnownServer::attemptBegan);
    assertEquals(List.of(), knownServers.due(0));
    assertEquals(77, knownServers.untilDue(0, 77));
    due.getFirst().attemptEnded();
    assertEquals(1, knownServers.due(0).size());
  }

  @Test
  void reportedMembersReplaceOldOnesButNotConfiguredOnes() {
    KnownServers knownServers = targets(1);
    knownServers.learn(List.of(new ServerAddress("2", "10.0.0.2", 2_000)), 0);
    knownServers.learn(List.of(new ServerAddress("3", "10.0.0.3", 3_000)), 0);
    assertEquals(
        List.of(new HostPort("10.0.0.1", 1_000), new HostPort("10.0.0.3", 3_000)),
        knownServers.due(0).stream().map(KnownServer::address).toList());
  }

  @Test
  void addressesAreBounded() {
    KnownServers knownServers = targets(1);
    List<ServerAddress> many =
        IntStream.range(0, 4_000)
            .mapToObj(i -> new ServerAddress("" + i, "10.0.0.2", 1 + i))
            .toList();
    knownServers.learn(many, 0);
    int tried = 0;
    for (List<KnownServer> due = knownServers.due(0); !due.isEmpty(); due = knownServers.due(0)) {
      tried += due.size();
      due.forEach(target -> target.notBefore(1));
    }
    assertEquals(KnownServers.TARGETS_MAX, tried);
  }
}

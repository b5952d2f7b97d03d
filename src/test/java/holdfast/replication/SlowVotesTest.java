package holdfast.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.HardState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Tests servers whose votes take longer than their election timeout, because of distance or slow
/// disks.
final class SlowVotesTest {
  private static final int SERVERS = 3;
  private static final int ONE_WAY_TICKS = 65;
  private static final int TICKS_MAX = 5_000;

  /// @param number keeps messages of one tick in order
  private record Message(long at, int number, int from, int to, PeerMessage content) {}

  private final TreeMap<Integer, TestServer> servers = new TreeMap<>();
  private final PriorityQueue<Message> underWay =
      new PriorityQueue<>(Comparator.comparingLong(Message::at).thenComparingInt(Message::number));
  private long now;
  private int sent;

  private void start(long seed) {
    ReplicaSettings settings =
        new SettingsBuilder(ReplicaSettings.defaults())
            .electionTicks(60, 120)
            .heartbeatTicks(10)
            .build();
    for (int id = 1; id <= SERVERS; id++) {
      int from = id;
      TestServer server =
          new TestServer(
              TestLog.id(id),
              TestLog.configured(SERVERS),
              new HardState(1, Optional.empty()),
              TestLog.log(SERVERS, 1),
              1,
              settings,
              seed + id);
      server.connect(
          message ->
              underWay.add(
                  new Message(
                      now + ONE_WAY_TICKS, sent++, from, message.to().value(), message.message())),
          _ -> {});
      servers.put(id, server);
    }
  }

  private boolean hasPrimary() {
    return servers.values().stream().anyMatch(server -> server.replica().committedInOwnTerm());
  }

  @Test
  void aPrimaryIsStillElected() {
    List<Long> failed = new ArrayList<>();
    for (long seed = 10; seed <= 60; seed += 10) {
      servers.clear();
      underWay.clear();
      now = 0;
      start(seed);
      while (!hasPrimary() && now < TICKS_MAX) {
        now++;
        while (!underWay.isEmpty() && underWay.peek().at() <= now) {
          Message message = underWay.remove();
          servers.get(message.to()).receive(message.from(), message.content());
        }
        servers.values().forEach(server -> server.tick(1));
      }
      if (!hasPrimary()) {
        failed.add(seed);
      }
    }
    assertTrue(failed.isEmpty(), "no primary with seeds " + failed);
  }
}

package holdfast.node.status;

import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.Effects;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaSettings;
import holdfast.server.TestCore;
import holdfast.util.LogLines;
import holdfast.wire.CommandCodec;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests the primary of a three-server cluster.
final class SlowWriteLogTest {
  private final Replica replica = TestCore.primary(ReplicaSettings.defaults()).replica;
  private final LogLines lines = new LogLines(SlowWriteLog.class);
  private long nowMs;
  private final SlowWriteLog log = new SlowWriteLog(this::now);

  @AfterEach
  void close() {
    lines.close();
  }

  private long now() {
    return TimeUnit.MILLISECONDS.toNanos(nowMs);
  }

  private void step(int diskMs, Event event) {
    Effects effects = replica.step(event);
    log.onStep(replica, effects);
    nowMs += diskMs;
    log.onPersisted(effects, effects.commitIndex());
    if (effects.hardState().isPresent() || !effects.entries().isEmpty()) {
      replica.step(new Event.Synced(replica.last()));
    }
  }

  private void write(int queueMs, int diskMs, int quorumMs) {
    log.onProposed(now());
    nowMs += queueMs;
    Event.Proposal proposal = new Event.Proposal(1, CommandCodec.noop());
    step(diskMs, new Event.Proposed(List.of(proposal)));
    nowMs += quorumMs;
    log.onTime(replica, OptionalLong.empty(), now());
    long index = replica.last().index();
    step(0, new Event.Received(TWO, new PeerMessage.ReplicateAck(replica.term(), index)));
  }

  @Test
  void slowWriteIsLoggedWithABreakdown() {
    write(20, 30, 40);
    assertEquals(List.of(), lines.take());
    write(3, 20, 900);
    List<String> taken = lines.take();
    assertEquals(1, taken.size());
    for (String fact :
        List.of("923 ms", "queue 3 ms", "disk 20 ms", "quorum 900 ms", TWO + ", " + THREE)) {
      assertTrue(taken.getFirst().contains(fact), taken.getFirst());
    }
  }

  @Test
  void manySlowWritesAreCounted() {
    for (int i = 0; i < 12; i++) {
      write(0, 1_000, 0);
    }
    List<String> taken = lines.take();
    assertEquals(2, taken.size(), taken.toString());
    assertTrue(taken.getLast().endsWith("suppressed: 9"), taken.getLast());
  }

  private void clientWaits(Replica of, int ms) {
    long arrived = now();
    nowMs += ms;
    log.onTime(of, OptionalLong.of(arrived), now());
    log.onTime(of, OptionalLong.empty(), now());
  }

  @Test
  void outageWithoutPrimaryIsLoggedWhenItBeginsAndWhenItEnds() {
    Replica alone = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3").replica;
    for (int i = 0; i < 10; i++) {
      clientWaits(alone, 12_000);
    }
    log.onTime(replica, OptionalLong.empty(), now());
    log.onTime(replica, OptionalLong.empty(), now());
    List<String> logged = lines.take();
    assertEquals(2, logged.size(), logged::toString);
    assertMentions(logged.get(0), "WARN slow writes", "no primary");
    assertMentions(logged.get(1), "INFO", "108 s", "slow writes", "no primary");
  }
}
